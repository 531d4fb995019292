using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.AspNetCore.Connections;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Writes;

namespace AkkaKv.AspNetCore;

/// <summary>Requests below <c>/batch/</c>. A batch uses the same limits as the single requests that it replaces.</summary>
internal sealed class KvBatches(
    IAkkaKvNode store, BodyReader bodies, RequestGate gate, EntryWrites entries, RefusalPace refusals, TimeProvider clock)
{
    // They apply to one key, or to a body that is stored.
    private static readonly string[] RefusedHeaders =
    [
        KvHeaders.Context, KvHeaders.Expires, KvHeaders.Id, "If-Match", "If-None-Match", "If-Unmodified-Since", "Content-Encoding",
        "Content-Range",
    ];

    private readonly StrongRequests strong = new(entries, gate, clock);

    public async Task AnswerAsync(HttpContext context, KvTargetKind kind)
    {
        ProblemDocument? problem = KvQueryParser.Parse(context.Request.QueryString, KvQueryScope.Batch, out KvQuery query)
            ?? Check(context.Request)
            ?? RequestedOrder.Read(context.Request.Headers, ref query)
            ?? await ReadAndRunAsync(context, kind, query.Options);
        if (problem is null)
            return;
        await ProblemWriter.WriteAsync(context, problem);
        refusals.Apply(context);
    }

    // A browser lets any page post a form or plain text to any server, but not JSON. So the type keeps pages from writing keys.
    private static ProblemDocument? Check(HttpRequest request)
    {
        if (RefusedHeaders.FirstOrDefault(request.Headers.ContainsKey) is { } header)
            return Problems.InvalidHeader(header, request.Headers[header].ToString(), "absent from a batch");
        return request.HasJsonContentType()
            ? null
            : Problems.InvalidHeader("Content-Type", request.ContentType ?? "", "application/json (curl --json)");
    }

    private async Task<ProblemDocument?> ReadAndRunAsync(HttpContext context, KvTargetKind kind, RequestOptions options)
    {
        if (kind == KvTargetKind.BatchPut && entries.Window.IsClosedFor(context.Request.ContentLength ?? 0))
            return Problems.Of(gate.Shed(WriteWindow.Limit));
        (byte[] body, long reserved, ProblemDocument? problem) = await bodies.ReadAsync(context);
        try
        {
            if (problem is not null)
                return problem.Status == StatusCodes.Status413PayloadTooLarge ? Problems.BatchTooLarge(gate.Limits.ValueBytesMax) : problem;

            // This may be an event loop.
            if (body.Length > ResponseBudget.SmallBytes)
                await Task.Yield();
            return Parse(context, kind, body, options, out Func<Task<ProblemDocument?>> run) ?? await run();
        }
        finally
        {
            gate.Release(reserved);
        }
    }

    // The function keeps the entries and not the body, so that the body's reservation covers them.
    private ProblemDocument? Parse(
        HttpContext context, KvTargetKind kind, byte[] body, RequestOptions options, out Func<Task<ProblemDocument?>> run)
    {
        (int bytes, DateTimeOffset now) = (body.Length, clock.GetUtcNow() + gate.ClockCorrection);
        CancellationToken cancellation = StreamBudget.TokenOfLargeWork(context);
        ProblemDocument? malformed;
        switch (kind)
        {
            case KvTargetKind.Strong:
                return strong.Parse(context, body, options, out run);
            case KvTargetKind.BatchGet:
                malformed = BatchBody.Read(body, static entry => entry.ToGet(), out List<EntryKey> keys);
                run = () => GetAsync(context, keys, options with { ObjectBytesMax = ResponseBudget.SmallBytes });
                return malformed ?? RefusalOf(context, keys);
            case KvTargetKind.BatchPut:
                malformed = BatchBody.Read(body, entry => entry.ToPut(now), out List<BatchPut> puts);
                run = () => WriteAsync(context, puts, some => PutAsync(some, bytes / puts.Count * some.Length, options, cancellation));
                return malformed ?? RefusalOf(context, puts);
            default:
                malformed = BatchBody.Read(body, static entry => entry.ToDelete(), out List<BatchDelete> deletes);
                run = () => WriteAsync(context, deletes, some => store.DeleteManyAsync(some, options, cancellation));
                return malformed ?? RefusalOf(context, deletes);
        }
    }

    private async Task<ProblemDocument?> GetAsync(HttpContext context, List<EntryKey> keys, RequestOptions options)
    {
        using ResponseLease lease = gate.Responses.Open();
        if (!lease.TryHold(keys.Count * ResponseBudget.SmallBytes))
            return Problems.Of(gate.Responses.Busy());
        var result = await RunAsync(keys, some => store.GetManyAsync(some, options, StreamBudget.TokenOfLargeWork(context)));
        if (!result.TryGetValue(out var reads, out KvError? error))
            return Problems.Of(error);

        // Shrinking a reservation always succeeds.
        long bytes = reads.Sum(static read => read.ValueOrDefault?.Siblings.Sum(static sibling => (long)sibling.Value.Length) ?? 0);
        _ = lease.TryHold(bytes);
        await using ITimer deadline = ResponseBytes.AbortLate(context, bytes, clock);
        await BatchWriter.WriteAsync(context, reads);
        return null;
    }

    private async Task<ProblemDocument?> WriteAsync<TItem>(
        HttpContext context, List<TItem> items, Func<TItem[], ValueTask<IReadOnlyList<KvResult<WriteReceipt>>>> write)
    {
        if (!(await RunAsync(items, write)).TryGetValue(out var writes, out KvError? error))
            return Problems.Of(error);
        await using ITimer deadline = ResponseBytes.AbortLate(context, bytes: 0, clock);
        await BatchWriter.WriteAsync(context, writes);
        return null;
    }

    public async ValueTask<IReadOnlyList<KvResult<WriteReceipt>>> PutAsync(
        BatchPut[] puts, int bytes, RequestOptions options, CancellationToken cancellation)
    {
        if (!entries.Window.TryEnter(bytes, out long began))
            return Batch.Refused<WriteReceipt>(puts.Length, gate.Shed(WriteWindow.Limit));
        IReadOnlyList<KvResult<WriteReceipt>> writes = [];
        try
        {
            return writes = await store.PutManyAsync(puts, options, cancellation);
        }
        finally
        {
            entries.Window.Leave(bytes, began, isDone: !writes.Any(static write => WriteWindow.ShowsOverload(write.Error)));
        }
    }

    // The keys return their places before the response is written, so that a slow reader keeps only the place of its request.
    public async Task<KvResult<List<KvResult<T>>>> RunAsync<TItem, T>(
        List<TItem> items, Func<TItem[], ValueTask<IReadOnlyList<KvResult<T>>>> call)
        where T : class
    {
        if (!gate.TryEnterKeys(items.Count, out int places))
            return gate.TooManyRequests();
        var results = new List<KvResult<T>>(items.Count);
        try
        {
            foreach (TItem[] some in items.Chunk(places + 1))
                results.AddRange(await call(some));
        }
        finally
        {
            gate.Leave(places);
        }

        // Clients and proxies must see from the status that the node is not ready, or they would keep using it.
        return results is [{ Error: { } first }, ..] && results.TrueForAll(result => IsAboutAllKeys(result.Error, first.Code))
            ? first
            : results;
    }

    public static ProblemDocument? RefusalOf(HttpContext context, List<EntryKey> keys) =>
        FirstOf(context, keys, AuthorizeGet) ?? ProblemOf(Batch.RefusalOf(keys, isWrite: false));

    public static ProblemDocument? RefusalOf(HttpContext context, List<BatchPut> puts) =>
        FirstOf(context, puts, AuthorizePut) ?? ProblemOf(Batch.RefusalOf(puts));

    public static ProblemDocument? RefusalOf(HttpContext context, List<BatchDelete> deletes) =>
        FirstOf(context, deletes, AuthorizeDelete) ?? ProblemOf(Batch.RefusalOf(deletes));

    // One forbidden key refuses the whole batch.
    private static ProblemDocument? FirstOf<T>(HttpContext context, List<T> items, Func<HttpContext, T, ProblemDocument?> authorize) =>
        items.Select(item => authorize(context, item)).FirstOrDefault(static problem => problem is not null);

    public static ProblemDocument? AuthorizeGet(HttpContext context, EntryKey key) =>
        Caller.Check(context, Permissions.Read, key.Bucket, key.Name.Span);

    public static ProblemDocument? AuthorizePut(HttpContext context, BatchPut put) =>
        Caller.CheckWrite(context, Permissions.Write, put.Key, showsValue: put.Put.ContentType == ContentTypes.Update);

    public static ProblemDocument? AuthorizeDelete(HttpContext context, BatchDelete delete) =>
        Caller.CheckWrite(context, Permissions.Delete, delete.Key, showsValue: false);

    private static bool IsAboutAllKeys(KvError? error, KvErrorCode code) => error?.Code == code
        && error.Outcome == KvOutcome.NotAttempted
        && code is KvErrorCode.NotReady or KvErrorCode.Busy or KvErrorCode.InvalidQuorum or KvErrorCode.InvalidTimeout;

    private static ProblemDocument? ProblemOf(KvError? error) => error is null ? null : Problems.Of(error);
}
