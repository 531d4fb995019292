using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Node.Listings;

/// <summary>A key that has a value.</summary>
internal readonly record struct LiveKey(EntryKey Key, long Bytes, bool Expires);

/// <summary>Turns the keys of the indexes into those that have a value. Only the unsure ones are read, without their values.</summary>
/// <param name="skipping">The advice for a key that cannot be read.</param>
internal sealed class KeyResolver(IndexCalls calls, Func<StoreKey, string> skipping)
{
    private static readonly RequestOptions Strict = LargeReads.SmallSummary(new(Mode: QuorumMode.Strict) { WithoutContext = true });

    private readonly IAkkaKvClient _store = calls.Source.Store;

    /// <returns>For each key in turn: its position, its live keys, and whether the reads have used up their time.</returns>
    public async IAsyncEnumerable<(int At, LiveKey[] Live, bool IsLate)> ResolveAsync(IReadOnlyList<IndexedKey> keys)
    {
        long began = calls.Source.Clock.GetTimestamp();
        var reads = new Queue<KvResult<LiveKey[]>>();
        for (int at = 0; at < keys.Count; at++)
        {
            IndexedKey one = keys[at];
            if (one.HasValue)
            {
                yield return (at, LiveOf(one, exists: true), false);
                continue;
            }

            if (reads.Count == 0)
            {
                var next = keys.Skip(at).Where(static key => !key.HasValue).Take(Math.Min(calls.Width, calls.Query.Limit));
                reads = new(await Task.WhenAll(next.Select(key => ReadAsync(key, isLarge: false))));
                await Task.Yield();
            }

            // Large objects are read one at a time, so that a listing does not take the memory of all responses.
            KvResult<LiveKey[]> read = reads.Dequeue();
            bool isLarge = read.Error is { Code: KvErrorCode.ObjectTooLarge };
            read = isLarge ? await ReadAsync(one, isLarge) : read;
            if (read.Error is { } error)
            {
                string advice = error.Retryable ? "" : skipping(one.Key);
                throw new AkkaKvException(error with { Detail = $"The listing cannot read {KeyOf(one)}. {error.Detail}{advice}" });
            }

            yield return (at, read.Value, (isLarge || reads.Count == 0) && calls.IsLateSince(began));
        }
    }

    /// <summary>A key that has a value; null if it is outside the query's range.</summary>
    public LiveKey? LiveOf(IndexedKey one) =>
        calls.Query.Includes(one.Key.Name.Span) ? new LiveKey(KeyOf(one), one.Bytes, one.Expires) : null;

    private EntryKey KeyOf(IndexedKey one) => new(calls.Query.Bucket is "" ? one.Key.Bucket : calls.Query.Bucket, one.Key.Name);

    private LiveKey[] LiveOf(IndexedKey one, bool exists) => exists && LiveOf(one) is { } live ? [live] : [];

    private async Task<KvResult<LiveKey[]>> ReadAsync(IndexedKey one, bool isLarge)
    {
        EntryKey key = KeyOf(one);
        if (one.Key.IsStrong && !StrongNames.TagOf(key.Name.Span).IsEmpty)
            return await ReadTagAsync(key, one.Bytes);
        if (calls.Query.Exists is { } exists)
            return LiveOf(one, await exists(key));
        KvResult<EntrySnapshot> read = await (isLarge
            ? new LargeReads(_store, calls.Source.Gate.Responses).SummaryAsync(key, Strict, calls.Cancellation)
            : _store.GetAsync(key, Strict, calls.Cancellation));
        return read.TryGetValue(out EntrySnapshot? entry, out KvError? error)
            ? LiveOf(one with { Expires = entry.Siblings.All(static sibling => sibling.ExpiresAt is not null) }, entry.Found)
            : error;
    }

    private async Task<KvResult<LiveKey[]>> ReadTagAsync(EntryKey tag, long bytes)
    {
        KvResult<StrongResult> listed = await _store.ExecuteAsync(new(tag.Bucket, [new(StepKind.Keys, tag.Name)]), calls.Cancellation);
        if (listed.Error is { } error)
            return error;
        IReadOnlyList<ReadOnlyMemory<byte>> names = listed.Value.Steps[0].Keys;
        return names.Where(name => calls.Query.Includes(name.Span))
            .Select(name => new LiveKey(tag with { Name = name }, bytes / names.Count, Expires: false)).ToArray();
    }
}
