using AkkaKv.Api;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Serving.Writes;

/// <summary>A write of one key, as HTTP or gRPC has parsed it. Without a put it is a delete.</summary>
internal readonly record struct EntryWrite(EntryKey Key, PutRequest? Put, CausalContext? Seen, WriteCondition? Condition)
{
    /// <summary>For a request with one deadline: its options with the time that is left. Null gives each step the whole timeout.</summary>
    public Func<RequestOptions>? OptionsNow { get; init; }
}

/// <summary>Runs the writes of HTTP and gRPC under their conditions, and within the window of large writes. See ADR 121.</summary>
internal sealed class EntryWrites(IAkkaKvNode store, RequestGate gate, TimeProvider clock)
{
    private const int StrongTriesMax = 8;

    private readonly LargeReads reads = new(store, gate.Responses);

    public WriteWindow Window { get; } = new(store, clock);

    /// <summary>Writes to an ordinary bucket. The error of a failed condition has the <see cref="KvError.Tags"/> that were found.</summary>
    public ValueTask<KvResult<WriteReceipt>> WriteAsync(EntryWrite write, RequestOptions options, CancellationToken ended) => write switch
    {
        { Condition: { } condition } => WriteIfAsync(write with { Condition = null }, condition, options, ended),
        { Put: null } => store.DeleteAsync(write.Key, write.Seen, options, ended),
        { Put.Value.Length: > WriteWindow.LargeBytes } => PutLargeAsync(write.Key, write.Put, options, ended),
        _ => store.PutAsync(write.Key, write.Put, options, ended),
    };

    /// <summary>Writes to a strong bucket. After a failed condition the result has the present state of the key.</summary>
    public async ValueTask<KvResult<StrongResult>> WriteStrongAsync(EntryWrite write, string? id, RequestOptions options)
    {
        (EntryKey key, PutRequest? put, CausalContext? seen, WriteCondition? condition) = write;
        if (!StrongKeys.RequestOf(key, StrongKeys.StepOf(key, put), seen, options).TryGetValue(out var request, out KvError? error))
            return error;
        (request, StrongStep step) = (request with { Id = id ?? request.Id }, request.Steps[0]);
        if (condition is null)
            return await ExecuteAsync(request);
        if (condition.Version is { } version && (step.IfVersion ?? version) == version)
            return await ExecuteAsync(request with { Steps = [step with { IfVersion = version }] });
        if (request.Id is not null || step.IfVersion is not null)
            return StrongErrors.Condition();

        // The condition allows several versions, so the write names the one that was read.
        KvResult<StrongResult> result = await ExecuteAsync(request with { Steps = [new StrongStep(StepKind.Get, step.Key)] });
        for (int tries = 0; result.ValueOrDefault is { Steps: [var current] } found && (tries == 0 || !found.Succeeded); tries++)
        {
            if (!condition.HoldsFor(StrongKeys.ValuesOf(current)))
                return found with { Succeeded = false };
            result = tries < StrongTriesMax
                ? await ExecuteAsync(request with { Steps = [step with { IfVersion = current.Version }] })
                : StrongErrors.Contended();
        }

        return result;
    }

    /// <summary>The request keeps its place and its memory until it ends, also when its client has left.</summary>
    public ValueTask<KvResult<StrongResult>> ExecuteAsync(StrongRequest request) =>
        InWindowAsync(request.Steps.Sum(static step => step.Value.Length), () => store.ExecuteAsync(request, CancellationToken.None));

    private ValueTask<KvResult<WriteReceipt>> WriteIfAsync(
        EntryWrite write, WriteCondition condition, RequestOptions options, CancellationToken ended)
    {
        var check = new CheckedWrite(write.Key, write.Seen, options) { Holds = condition.HoldsFor, NamesValues = condition.NamesValues };
        return check.RunAsync(
            mode => reads.SummaryAsync(write.Key, OptionsOfStep() with { Mode = mode }, ended),
            seen => WriteAsync(
                write with { Seen = seen, Put = write.Put is { } put ? put with { Context = seen } : null },
                OptionsOfStep() with { Order = WriteOrder.IfUnchanged },
                ended));

        RequestOptions OptionsOfStep() => write.OptionsNow?.Invoke() ?? options;
    }

    private ValueTask<KvResult<WriteReceipt>> PutLargeAsync(
        EntryKey key, PutRequest put, RequestOptions options, CancellationToken ended) =>
        InWindowAsync(put.Value.Length, () => store.PutAsync(key, put, options, ended));

    private async ValueTask<KvResult<T>> InWindowAsync<T>(int bytes, Func<ValueTask<KvResult<T>>> write)
        where T : class
    {
        if (!Window.TryEnter(bytes, out long began))
            return gate.Shed(WriteWindow.Limit);

        // A client that disconnects does not show that the node is slow.
        KvResult<T> result = default;
        try
        {
            return result = await write();
        }
        finally
        {
            Window.Leave(bytes, began, isDone: !WriteWindow.ShowsOverload(result.Error));
        }
    }
}
