using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Node.Listings;

/// <summary>A key that has a value.</summary>
internal readonly record struct LiveKey(EntryKey Key, long Bytes, bool Expires);

/// <summary>Turns the keys of the indexes into those that have a value. Only the unsure ones are read, without their values.</summary>
/// <param name="keys">They are resolved in turn.</param>
/// <param name="skipping">The advice for a key that cannot be read.</param>
internal sealed class KeyResolver(IndexCalls calls, IReadOnlyList<IndexedKey> keys, Func<StoreKey, string> skipping)
{
    private static readonly RequestOptions Strict = LargeReads.SmallSummary(new(Mode: QuorumMode.Strict) { WithoutContext = true });

    private readonly IAkkaKvClient _store = calls.Source.Store;
    private readonly long _began = calls.Source.Clock.GetTimestamp();
    private Queue<KvResult<LiveKey[]>>? _reads;
    private int _next;

    /// <summary>Adds the live keys of the next key of the indexes.</summary>
    /// <returns>Whether the reads have used up their time.</returns>
    public ValueTask<bool> ResolveNextAsync(List<LiveKey> live)
    {
        IndexedKey one = keys[_next++];
        if (!one.HasValue)
            return ResolveUnsureAsync(one, live);
        if (LiveOf(one) is { } sure)
            live.Add(sure);
        return new(false);
    }

    private async ValueTask<bool> ResolveUnsureAsync(IndexedKey one, List<LiveKey> live)
    {
        if (_reads is not { Count: > 0 })
        {
            var next = keys.Skip(_next - 1).Where(static key => !key.HasValue).Take(Math.Min(calls.Width, calls.Query.Limit));
            _reads = new(await Task.WhenAll(next.Select(key => ReadAsync(key, isLarge: false))));
            await Task.Yield();
        }

        // Large objects are read one at a time, so that a listing does not take the memory of all responses.
        KvResult<LiveKey[]> read = _reads.Dequeue();
        bool isLarge = read.Error is { Code: KvErrorCode.ObjectTooLarge };
        read = isLarge ? await ReadAsync(one, isLarge) : read;
        if (read.Error is { } error)
        {
            string advice = error.Retryable ? "" : skipping(one.Key);
            throw new AkkaKvException(error with { Detail = $"The listing cannot read {KeyOf(one)}. {error.Detail}{advice}" });
        }

        live.AddRange(read.Value);
        return (isLarge || _reads.Count == 0) && calls.IsLateSince(_began);
    }

    /// <summary>A key that has a value; null if it is outside the query's range.</summary>
    private LiveKey? LiveOf(IndexedKey one) =>
        KeyOf(one) is var key && calls.Query.Includes(key.Name.Span) ? new LiveKey(key, one.Bytes, one.Expires) : null;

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
