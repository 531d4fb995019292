using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.Core.Kernel;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Node.Services;

/// <summary>Makes one page of <see cref="IKeyLister.ListKeysAsync"/>.</summary>
/// <remarks>
/// A scan lists the keys in the owners' indexes, which include deleted and expired ones. So each key with the prefix is read without its
/// values. Invariant: <c>_keys</c> has the live keys of all hashes from the query's cursor up to <c>_cursor</c>, and no others.
/// </remarks>
internal sealed class KeyListing(IKeyScanner scanner, IKeyValueStore store, RequestGate gate, KeyQuery query, TimeProvider clock)
{
    /// <summary>A page begins no scan after this time. The reads of a scan have as long again, so that a slow scan is not wasted.</summary>
    public static readonly TimeSpan PageTime = TimeSpan.FromMilliseconds(500);

    // Enough to share the system calls between nodes, and a small part of the node's limit on requests.
    private const int ReadsAtOnce = 64;

    private static readonly RequestOptions Strict = LargeReads.SmallSummary(new(Mode: QuorumMode.Strict) { WithoutContext = true });

    private readonly LargeReads _largeReads = new(store, gate.Responses);
    private readonly List<EntryKey> _keys = [];
    private ulong? _cursor = query.Cursor;

    private bool IsFull => _keys.Count >= query.Limit;

    public async ValueTask<KvResult<KeyList>> RunAsync(CancellationToken cancellation)
    {
        if (query.Limit is < 1 or > KeyQuery.LimitMax)
            return RequestErrors.ListLimit(query.Limit);
        if (!gate.TryEnterKeys(ReadsAtOnce, out int places))
            return gate.TooManyRequests();
        long began = clock.GetTimestamp();
        KvError? error;
        try
        {
            do
                error = await ScanAsync(places + 1, cancellation);
            while (error is null && _cursor is not null && !IsFull && !IsLate(began));
        }
        finally
        {
            gate.Leave(places);
        }

        // The last read has ended on an event loop, which must not serialize the page.
        await Task.Yield();

        // The keys before a failure are a complete page. The next call begins at the failure, and reports it if it persists.
        return error is not null && _cursor == query.Cursor ? error : new KeyList(_keys, _cursor);
    }

    private async ValueTask<KvError?> ScanAsync(int readsAtOnce, CancellationToken cancellation)
    {
        var scanned = await scanner.ScanAsync(query.Bucket, _cursor!.Value, cancellation);

        // The page has arrived on an event loop, where other requests would wait while thousands of keys are hashed.
        await Task.Yield();
        if (!scanned.TryGetValue(out KeyPage? page, out KvError? error))
            return error;
        return page.IsComplete ? await ReadAsync(page, readsAtOnce, cancellation) : NodeErrors.KeysMissing(page.MissingOwners);
    }

    private async ValueTask<KvError?> ReadAsync(KeyPage page, int readsAtOnce, CancellationToken cancellation)
    {
        long began = clock.GetTimestamp();

        // A cursor is a hash, so keys with the same hash are listed together.
        IGrouping<ulong, EntryKey>[] groups = [.. page.Keys
            .Where(key => key.Name.Span.StartsWith(query.Prefix.Span))
            .GroupBy(static key => StoreKey.Holding(key.Bucket, key.Name.Span).Hash)];
        for (int next = 0; next < groups.Length;)
        {
            var reads = groups.Skip(next).Take(readsAtOnce).Select(group => LiveAsync(group, isLarge: false, cancellation));
            foreach (KvResult<List<EntryKey>> small in await Task.WhenAll(reads))
            {
                // Large objects are read one at a time, so that a listing does not take the memory of all responses.
                bool isLarge = small.Error is { Code: KvErrorCode.ObjectTooLarge };
                var read = isLarge ? await LiveAsync(groups[next], isLarge, cancellation) : small;
                if (read.Error is { } error)
                    return Unreadable(groups[next], error);
                _keys.AddRange(read.Value);
                _cursor = ++next < groups.Length ? groups[next].Key : page.NextCursor;
                if (IsFull || (isLarge && IsLate(began)))
                    return null;
            }

            if (IsLate(began))
                return null;
        }

        _cursor = page.NextCursor;
        return null;
    }

    private async Task<KvResult<List<EntryKey>>> LiveAsync(IEnumerable<EntryKey> keys, bool isLarge, CancellationToken cancellation)
    {
        var live = new List<EntryKey>(capacity: 1);
        foreach (EntryKey key in keys)
        {
            var read = await (isLarge ? _largeReads.SummaryAsync(key, Strict, cancellation) : store.GetAsync(key, Strict, cancellation));
            if (!read.TryGetValue(out EntrySnapshot? entry, out KvError? error))
                return error;
            if (entry.Found)
                live.Add(key);
        }

        return live;
    }

    private bool IsLate(long began) => clock.GetElapsedTime(began) >= PageTime;

    private static KvError Unreadable(IGrouping<ulong, EntryKey> keys, KvError error)
    {
        bool isLasting = !error.Retryable && keys.Key < ulong.MaxValue;
        string skip = isLasting ? $" To leave this key out, continue with the cursor {CursorText.Format(keys.Key + 1)}." : "";
        return error with { Detail = $"The listing cannot read {string.Join(" or ", keys)}. {error.Detail}{skip}" };
    }
}
