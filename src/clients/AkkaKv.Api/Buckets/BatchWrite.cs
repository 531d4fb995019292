using AkkaKv.Api.Structures;

namespace AkkaKv.Api.Buckets;

/// <summary>Puts or deletes for many keys of one bucket: each batch may read the contexts, and writes with them.</summary>
internal sealed class BatchWrite<TWrite>(
    IKeyValueStore store,
    RequestOptions? options,
    Func<EntryKey, CausalContext?, TWrite> writeOf,
    Func<IReadOnlyList<TWrite>, RequestOptions?, CancellationToken, ValueTask<IReadOnlyList<KvResult<WriteReceipt>>>> send)
{
    private const int AttemptsMax = 8;

    private readonly Dictionary<string, KvError> _errors = new(StringComparer.Ordinal);

    public required bool ReadsContexts { get; init; }

    public async ValueTask RunAsync(IReadOnlyCollection<EntryKey> keys, CancellationToken cancellation)
    {
        foreach (EntryKey[] batch in keys.Chunk(Batch.KeysMax))
        {
            // With an unreachable cluster, each further batch would wait for its whole deadline.
            if (_errors.Count > 0)
                Array.ForEach(batch, key => Record(key, BucketErrors.NotSent));
            else
                await WriteAsync(batch, attempt: 1, cancellation).ConfigureAwait(false);
        }

        if (_errors.Count > 0)
            throw BucketErrors.Partial(_errors, keys.Count);
    }

    private async ValueTask WriteAsync(EntryKey[] batch, int attempt, CancellationToken cancellation)
    {
        RequestOptions withoutValues = (options ?? RequestOptions.Default) with { WithoutValues = true };
        IReadOnlyList<KvResult<EntrySnapshot>>? reads = ReadsContexts
            ? await store.GetManyAsync(batch, withoutValues, cancellation).ConfigureAwait(false)
            : null;
        for (int at = 0; at < batch.Length; at++)
            Record(batch[at], reads?[at].Error);

        int[] ready = [.. Enumerable.Range(0, batch.Length).Where(at => reads?[at].Error is null)];
        TWrite[] writes = [.. ready.Select(at => writeOf(batch[at], reads?[at].Value.Context))];
        var renewed = new List<EntryKey>();
        foreach ((int at, KvResult<WriteReceipt> result) in ready.Zip(await send(writes, options, cancellation).ConfigureAwait(false)))
        {
            if (ReadsContexts && attempt < AttemptsMax && UpdateErrors.NeedsNewRead(result.Error))
                renewed.Add(batch[at]);
            else
                Record(batch[at], result.Error);
        }

        // These values got another expiry between the read and the delete.
        if (renewed.Count > 0)
            await WriteAsync([.. renewed], attempt + 1, cancellation).ConfigureAwait(false);
    }

    private void Record(EntryKey key, KvError? error)
    {
        if (error is not null)
            _errors[BucketErrors.TextOf(key)] = error;
    }
}
