using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Api.Telemetry;
using AkkaKv.Listeners.Connections;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Metrics;
using AkkaKv.Serving.Writes;
using Microsoft.AspNetCore.Http.Features;

namespace AkkaKv.AspNetCore;

/// <summary>
/// Requests below <c>/kv/</c>, as middleware or as an endpoint. Both read the raw target, because a key may have any bytes and the decoded
/// path has lost some. The server uses the middleware, which is faster because it runs before routing.
/// </summary>
internal sealed partial class KvEndpoint
{
    // The segments of its route: "kv" and the rest.
    private const int OwnSegments = 2;

    private const string EntryMethods = "GET, HEAD, PUT, POST, PATCH, DELETE";
    private const string PlacementMethods = "GET, HEAD";

    private readonly RequestGate gate;
    private readonly KvReads reads;
    private readonly KvWrites writes;
    private readonly RefusalPace refusals;
    private readonly ILogger<KvEndpoint> log;

    public KvEndpoint(IAkkaKvNode node, RequestGate gate, TimeSpan bodyTimeout, TimeProvider clock, ILogger<KvEndpoint> log)
    {
        this.gate = gate;
        reads = new KvReads(node, node, gate.Responses, clock);
        refusals = new RefusalPace(gate, clock);
        BodyReader bodies = Bodies = new BodyReader(gate, bodyTimeout, clock);
        Writes = new EntryWrites(node, gate, clock);
        writes = new KvWrites(Writes, bodies, gate, refusals, clock);
        Batches = new KvBatches(node, bodies, gate, Writes, refusals, clock);
        this.log = log;
    }

    public BodyReader Bodies { get; }

    public EntryWrites Writes { get; }

    public KvBatches Batches { get; }

    /// <summary>Takes the place of a request until <see cref="Leave"/>, or returns the refusal.</summary>
    public ProblemDocument? Enter(OpenConnection? connection)
    {
        if (connection is { IsReserved: true })
            return Problems.Of(gate.Shed("HTTP connections (Limits:ConnectionsMax)"));
        if (!gate.TryEnter())
            return Problems.Of(gate.TooManyRequests());
        connection?.BeginRequest();
        return null;
    }

    public void Leave(OpenConnection? connection)
    {
        connection?.EndRequest();
        gate.Leave();
    }

    /// <summary>Middleware: answers requests below <c>/kv/</c> of the root and passes the others on.</summary>
    public Task InvokeAsync(HttpContext context, RequestGuard guard, RequestDelegate next)
    {
        var rawTarget = RawTargetOf(context);
        var target = KvTarget.Parse(rawTarget);
        if (target.Kind == KvTargetKind.Elsewhere)
            return next(context);
        RequestTimer timer =
            target.Kind == KvTargetKind.Placement ? default : HttpMetrics.Start(gate.Metrics, HttpOperation.OfKey(context.Request.Method));

        // An admitted request needs no further state machine, neither for the guard nor for its timer.
        return target.Kind == KvTargetKind.Entry && guard.TryAdmit(context) is { } caller
            ? GuardAsync(context, target, rawTarget, timer, caller)
            : HttpMetrics.StopAfterAsync(timer, AnswerAfterAsync(guard.AdmitAsync(context).AsTask(), context, target, rawTarget), context);
    }

    /// <summary>The endpoint of a route that ends with <c>kv/{**entry}</c>, behind any prefix.</summary>
    public Task AnswerAsync(HttpContext context)
    {
        var segments = ((RouteEndpoint)context.GetEndpoint()!).RoutePattern.PathSegments.Count - OwnSegments;
        var rawTarget = RawTargetOf(context);
        return AnswerAsync(context, KvTarget.Parse(rawTarget, context.Request.PathBase, context.Request.Path, segments), rawTarget);
    }

    /// <summary>The endpoint of a batch.</summary>
    public Task AnswerBatchAsync(HttpContext context, KvTargetKind kind) => GuardAsync(context, new KvTarget(kind, "", [], 0), "");

    // The server of WebApplicationFactory keeps no raw target.
    private static string RawTargetOf(HttpContext context) =>
        context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget is { Length: > 0 } raw
            ? raw
            : context.Request.PathBase.Add(context.Request.Path).Add(context.Request.QueryString);

    private Task AnswerAsync(HttpContext context, in KvTarget target, string rawTarget) => target.Kind switch
    {
        KvTargetKind.Malformed => ProblemWriter.WriteAsync(context, Problems.MalformedTarget()),
        KvTargetKind.Entry or KvTargetKind.Placement => GuardAsync(context, target, rawTarget),
        _ => ProblemWriter.WriteAsync(context, Problems.UnknownRoute(context.Request.Method, context.Request.Path)),
    };

    private async Task AnswerAfterAsync(Task<ProblemDocument?> admission, HttpContext context, KvTarget target, string rawTarget) =>
        await (await admission is { } refusal ? ProblemWriter.WriteAsync(context, refusal) : AnswerAsync(context, target, rawTarget));

    private async Task GuardAsync(
        HttpContext context, KvTarget target, string rawTarget, RequestTimer timer = default, Caller? caller = null)
    {
        var connection = context.Features.Get<OpenConnection>();
        if (Enter(connection) is { } busy)
        {
            await HttpMetrics.StopAfterAsync(timer, ProblemWriter.WriteAsync(context, busy), context);
            refusals.Apply(context);
            return;
        }

        RequestFailure? thrown = null;
        try
        {
            await DispatchAsync(context, target, rawTarget, caller);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has disconnected, so there is no response.
        }
        catch (IOException unreadable) when (!context.Response.HasStarted)
        {
            await ProblemWriter.WriteAsync(context, RequestBodies.ProblemOf(unreadable, context));
        }
        catch (Exception failure) when (!context.Response.HasStarted)
        {
            LogFailure(log, context.Request.Method, failure);
            context.Response.Clear();
            await ProblemWriter.WriteAsync(context, Problems.Internal());
        }
        catch (Exception failure)
        {
            thrown = RequestFailure.Of(failure);
            throw;
        }
        finally
        {
            Leave(connection);
            timer.Stop(thrown ?? HttpMetrics.FailureOf(context));
        }
    }

    private ValueTask DispatchAsync(HttpContext context, in KvTarget target, string rawTarget, Caller? caller)
    {
        if (target.Kind is not (KvTargetKind.Entry or KvTargetKind.Placement))
            return new(Batches.AnswerAsync(context, target.Kind));
        var method = context.Request.Method;
        if (!TryScope(method, target.Kind, out var scope))
            return new(MethodNotAllowedAsync(context, target.Kind));
        if (KvQueryParser.Parse(rawTarget.AsSpan(target.QueryStart), scope, out var query) is { } problem)
            return new(ProblemWriter.WriteAsync(context, problem));
        if (RequestedOrder.Read(context.Request.Headers, ref query) is { } undefined)
            return new(ProblemWriter.WriteAsync(context, undefined));
        if (scope is not (KvQueryScope.Write or KvQueryScope.Update) && RequestBodies.IsAnnounced(context.Request))
            return new(ProblemWriter.WriteAsync(context, Problems.UnexpectedBody()));
        if (query.Key is not null && target.Key.Length > 0)
        {
            return new(ProblemWriter.WriteAsync(
                context, Problems.InvalidQuery("key", "a key in the path as well", "the only place that names the key", null)));
        }

        // A path that ends early is more often a mistake than the empty key.
        if (query.Key is null && target.Key.Length == 0)
            return new(ProblemWriter.WriteAsync(context, Problems.Of(RequestErrors.KeyMissing())));

        var key = new EntryKey(target.Bucket, query.Key ?? target.Key);
        if (Authorize(context, caller ?? Caller.Of(context), scope, key) is { } refusal)
            return new(ProblemWriter.WriteAsync(context, refusal));
        return scope switch
        {
            KvQueryScope.Read => reads.GetAsync(context, key, query),
            KvQueryScope.Write or KvQueryScope.Update => writes.PutAsync(context, key, query),
            KvQueryScope.Delete => new(writes.DeleteAsync(context, key, query)),
            _ => new(reads.PlacementAsync(context, key, query)),
        };
    }

    private static ProblemDocument? Authorize(HttpContext context, Caller caller, KvQueryScope scope, EntryKey key)
    {
        if (scope == KvQueryScope.Placement && caller.Principal?.Has(Permissions.Operator) == true)
            return null;
        if (scope is KvQueryScope.Read or KvQueryScope.Placement)
            return Caller.Check(context, Permissions.Read, key.Bucket, key.Name.Span, caller);
        Permissions needed = scope == KvQueryScope.Delete ? Permissions.Delete : Permissions.Write;
        return Caller.CheckWrite(context, needed, key, showsValue: scope == KvQueryScope.Update, caller);
    }

    private static bool TryScope(string method, KvTargetKind kind, out KvQueryScope scope)
    {
        var reading = HttpMethods.IsGet(method) || HttpMethods.IsHead(method);
        if (kind == KvTargetKind.Placement)
        {
            scope = KvQueryScope.Placement;
            return reading;
        }

        scope = reading ? KvQueryScope.Read : HttpMethods.IsPut(method) ? KvQueryScope.Write
            : StructuredBodies.IsUpdate(method) ? KvQueryScope.Update : KvQueryScope.Delete;
        return scope != KvQueryScope.Delete || HttpMethods.IsDelete(method);
    }

    private static Task MethodNotAllowedAsync(HttpContext context, KvTargetKind kind)
    {
        var allowed = kind == KvTargetKind.Placement ? PlacementMethods : EntryMethods;
        context.Response.Headers.Allow = allowed;
        return ProblemWriter.WriteAsync(context, Problems.MethodNotAllowed(context.Request.Method, allowed));
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "A {Method} of keys failed unexpectedly. The response was 500.")]
    private static partial void LogFailure(ILogger log, string method, Exception failure);
}
