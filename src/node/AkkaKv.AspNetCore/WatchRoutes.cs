using System.Net.ServerSentEvents;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Security;

namespace AkkaKv.AspNetCore;

/// <summary>The routes that report writes, as a long poll or as server-sent events. See docs/using/watching.md.</summary>
/// <param name="node">The node.</param>
/// <param name="stopping">Ends all waits, so that they do not delay the stop of the program.</param>
internal sealed class WatchRoutes(Lazy<IAkkaKvNode> node, CancellationToken stopping)
{
    public const string EventStream = "text/event-stream";

    public static KvError Stopping { get; } =
        new(KvErrorCode.NotReady, "The node is stopping. Watch on another node, with the last cursor.", Retryable: true);

    /// <summary>Adds the routes.</summary>
    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapMethods("/watch/{bucket?}", [HttpMethods.Get], AnswerAsync).WithMetadata(this);

    public static bool IsWatchStream(HttpContext context) =>
        context.GetEndpoint()?.Metadata.GetMetadata<WatchRoutes>() is not null && IsStream(context.Request);

    /// <summary>Refuses a stream for now. An EventSource connects again after a stream has ended, but never after another status.</summary>
    public static Task PostponeAsync(HttpResponse response, ProblemDocument problem)
    {
        (response.ContentType, response.Headers.CacheControl) = (EventStream, "no-store");

        // Without an empty line, which would be an event and could clear the client's cursor.
        return response.WriteAsync($"retry: 1000\n: {problem.Detail.ReplaceLineEndings(" ")}\n", response.HttpContext.RequestAborted);
    }

    public static bool IsStream(HttpRequest request) => request.GetTypedHeaders().Accept.Any(static type => type.MediaType == EventStream);

    private static ProblemDocument? Parse(HttpRequest request, out WatchQuery watch)
    {
        ProblemDocument? problem = KvQueryParser.Parse(request.QueryString, KvQueryScope.Watch, out KvQuery query);
        watch = query.Watch! with
        {
            Bucket = request.RouteValues["bucket"] is null ? null : KeyRoutes.BucketOf(request),
            Prefix = query.Key ?? query.Keys!.Prefix,
            IsExact = query.Key is not null,

            // A browser that reconnects keeps the first URL.
            Cursor = request.Headers["Last-Event-ID"] is { Count: > 0 } last ? last.ToString() : query.Watch!.Cursor,
        };
        if (query is { Key: not null, Keys.Prefix.IsEmpty: false })
            problem ??= Problems.InvalidQuery("prefix", $"{request.Query["prefix"]}", "left out when a key is given", null);
        return problem ?? (RequestBodies.IsAnnounced(request) ? Problems.UnexpectedBody() : null);
    }

    // A watch is checked again before it shows events, because it may outlast its permission.
    public static ProblemDocument? Authorize(HttpContext context, WatchQuery query) =>
        Caller.Check(context, Permissions.Read, query.Bucket, query.Prefix.Span);

    private async Task AnswerAsync(HttpContext context)
    {
        if ((Parse(context.Request, out WatchQuery query) ?? Authorize(context, query)) is { } problem)
        {
            await ProblemWriter.WriteAsync(context, problem);
            return;
        }

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        context.Response.Headers.CacheControl = "no-store";
        try
        {
            await (IsStream(context.Request) ? StreamAsync(context, query, ended.Token) : PollAsync(context, query, ended.Token));
        }
        catch (Exception failure) when (failure is AkkaKvException or OperationCanceledException)
        {
            // A stream just ends. Its client connects again, and gets the error then.
            KvError error = (failure as AkkaKvException)?.Error ?? Stopping;
            if (!context.Response.HasStarted)
                await ProblemWriter.WriteAsync(context, Problems.Of(error));
        }
    }

    // The body is written in pieces, so that clients that do not read hold little memory.
    private async Task PollAsync(HttpContext context, WatchQuery query, CancellationToken ended)
    {
        KeyEventPage page = (await node.Value.PollEventsAsync(query, ended)).Value;
        if (Authorize(context, query) is { } refusal)
        {
            await ProblemWriter.WriteAsync(context, refusal);
            return;
        }

        context.Response.ContentType = "application/json";
        var body = new KeyEventPageBody(page.Events.Select(KeyEventBody.Of), page.Cursor, page.MissingNodes, page.IsBehind ? true : null);
        await JsonSerializer.SerializeAsync(context.Response.Body, body, PlainJson.Bodies.KeyEventPageBody, context.RequestAborted);
    }

    private Task StreamAsync(HttpContext context, WatchQuery query, CancellationToken ended)
    {
        if (query.Wait == TimeSpan.Zero)
            return ProblemWriter.WriteAsync(context, Problems.InvalidQuery("wait", "0", "more than zero for a stream", null));
        context.Response.ContentType = EventStream;
        IAsyncEnumerable<KeyEvent> events = node.Value.WatchAsync(query, ended).TakeWhile(_ => Authorize(context, query) is null);
        IAsyncEnumerable<SseItem<string>> items = events.Select(static one =>
            new SseItem<string>(JsonSerializer.Serialize(KeyEventBody.Of(one), PlainJson.Bodies.KeyEventBody)) { EventId = one.Cursor });
        return SseFormatter.WriteAsync(items, context.Response.Body, context.RequestAborted);
    }
}

/// <summary>The response of a long poll.</summary>
internal sealed record KeyEventPageBody(IEnumerable<KeyEventBody> Events, string Cursor, IReadOnlyList<string> MissingNodes, bool? Behind);
