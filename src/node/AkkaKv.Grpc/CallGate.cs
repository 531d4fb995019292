using System.IO.Pipelines;
using AkkaKv.AspNetCore;
using AkkaKv.Listeners.Connections;
using Google.Protobuf.Reflection;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Grpc;

/// <summary>Applies the login and the limits of HTTP to a call. An interceptor would run only after the message is in memory.</summary>
internal sealed partial class CallGate(RouteServices shared, ILogger<CallGate> log)
{
    // The library adds its metadata after the ordinary conventions of a group.
    public void Guard(IEndpointConventionBuilder routes) => routes.Finally(endpoint =>
    {
        // The other endpoints only respond that a method does not exist.
        if (endpoint.Metadata.OfType<GrpcMethodMetadata>().FirstOrDefault() is not { } method || endpoint.RequestDelegate is not { } next)
            return;
        bool isPublic = method.ServiceType == typeof(HealthService);
        endpoint.Metadata.Add((isPublic ? RoutePermissions.Public : RoutePermissions.ByHandler) with { Protocol = CallMetrics.Protocol });
        RequestDelegate limited = isPublic ? next : Limited(method, next);
        endpoint.RequestDelegate = CallMetrics.Measure(method.Method.Name, shared.Node, context => AdmitAsync(context, isPublic, limited));
    });

    private RequestDelegate Limited(GrpcMethodMetadata method, RequestDelegate next)
    {
        if (method.ServiceType == typeof(BucketsService))
        {
            MethodDescriptor call = V1.Buckets.Descriptor.FindMethodByName(method.Method.Name);
            return context => shared.Listings.AnswerAsync(context, admitted => ServeAsync(admitted, call, next), CallErrors.WriteAsync);
        }

        if (method.ServiceType != typeof(KeyValueService))
            return context => shared.Watchers.AnswerAsync(context, admitted => ReflectAsync(admitted, next), CallErrors.WriteAsync);
        MethodDescriptor described = V1.KeyValue.Descriptor.FindMethodByName(method.Method.Name);
        RequestDelegate serve = context => ServeAsync(context, described, next);
        return described.Name switch
        {
            nameof(KeyValueService.Watch) => context => shared.Watchers.AnswerAsync(context, serve, CallErrors.WriteAsync),
            nameof(KeyValueService.Scan) or nameof(KeyValueService.Count) =>
                context => shared.Listings.AnswerAsync(context, serve, CallErrors.WriteAsync),
            _ => context => TakePlaceAsync(context, serve),
        };
    }

    private async Task AdmitAsync(HttpContext context, bool isPublic, RequestDelegate next)
    {
        using var call = new CallState(shared, context);
        context.Features.Set(call);
        ProblemDocument? refusal = isPublic ? null : await shared.Guard.Value.AdmitAsync(context);

        // Valid credentials end the connection's deadline for a login, which would interrupt a watch of the health.
        if (isPublic)
            _ = await shared.Guard.Value.IsOperatorAsync(context);

        // A compressed message could take any amount of memory.
        if (context.Request.Headers["grpc-encoding"] is { Count: > 0 } encoding && encoding != "identity")
            refusal ??= CallErrors.Compressed;
        try
        {
            await (refusal is null ? next(context) : CallErrors.WriteAsync(context, refusal));
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has left, so there is no response.
        }
    }

    private async Task TakePlaceAsync(HttpContext context, RequestDelegate next)
    {
        (KvEndpoint entries, OpenConnection? connection) = (shared.Entries.Value, context.Features.Get<OpenConnection>());
        if (entries.Enter(connection) is { } busy)
        {
            await CallErrors.WriteAsync(context, busy);
            return;
        }

        try
        {
            await next(context);
        }
        finally
        {
            entries.Leave(connection);
        }
    }

    private async Task ServeAsync(HttpContext context, MethodDescriptor method, RequestDelegate next)
    {
        CallState call = CallState.Of(context);
        if (await call.ReceiveAsync(method.InputType) is { } refusal)
        {
            await CallErrors.WriteAsync(context, refusal);
            return;
        }

        await next(context);
        Status? status = CallMetrics.StatusOf(context);
        if (status?.DebugException is { } failure and not OperationCanceledException && !HasEnded(context))
            LogFailure(log, method.Name, failure);
        if (status?.StatusCode != StatusCode.OK)
            return;

        // The library leaves the response in the web server's buffer. The call keeps its reservations until the client has taken it.
        ValueTask<FlushResult> flush = context.Response.BodyWriter.FlushAsync(context.RequestAborted);
        await using ITimer? deadline = flush.IsCompleted ? null : ResponseBytes.AbortLate(context, call.ResponseBytes, shared.Clock);
        await flush;
    }

    // At a deadline the library closes the response before it cancels the call, so a write may fail in between.
    private static bool HasEnded(HttpContext context) => context.RequestAborted.IsCancellationRequested
        || context.Features.Get<IServerCallContextFeature>()?.ServerCallContext.Deadline <= TimeProvider.System.GetUtcNow().UtcDateTime;

    // Tools keep this stream open, which must not delay the stop of the node.
    private async Task ReflectAsync(HttpContext context, RequestDelegate next)
    {
        await using CancellationTokenRegistration stop = shared.Stopping.Register(context.Abort);
        await next(context);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "The gRPC call {Method} failed unexpectedly. Its status was UNKNOWN.")]
    private static partial void LogFailure(ILogger log, string method, Exception failure);
}
