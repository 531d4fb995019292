using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Node.Listings;

/// <summary>Makes one page of <see cref="IKeyLister.ListKeysAsync"/>.</summary>
internal sealed class KeyListing(ListingSource source, KeyQuery query, CancellationToken cancellation)
{
    private static readonly Comparer<EntryKey> ByName =
        Comparer<EntryKey>.Create(static (left, right) => left.Name.Span.SequenceCompareTo(right.Name.Span));

    private readonly IndexCalls _calls = new(source, query, cancellation);
    private readonly List<EntryKey> _keys = [];

    public ValueTask<KvResult<KeyList>> RunAsync() => query switch
    {
        { Limit: < 1 or > KeyQuery.LimitMax } => new(RequestErrors.ListLimit(query.Limit)),
        { Sorted: true, Cursor: not 0 } => new(RequestErrors.SortedCursor()),
        _ => _calls.RunAsync<KeyList>(query.Sorted ? ByNameAsync : ByHashAsync),
    };

    private static KeyList PageUpTo(IReadOnlyList<EntryKey> keys, ReadOnlyMemory<byte> lastName) =>
        new(keys, NextCursor: null) { NextFrom = (byte[])(lastName.IsEmpty ? [] : [.. lastName.Span, 0]) };

    private static string Skipping(StoreKey key) =>
        $" To leave this key out, continue with the cursor {ListCursor.Of(PageUpTo([], key.Name))}.";

    private async Task<KeyList> ByHashAsync()
    {
        var walk = new HashWalk(_calls, query.Bucket, query.Cursor, live => _keys.Add(live.Key)) { KeysMax = query.Limit, IsTimed = true };
        try
        {
            await walk.RunAsync();
        }
        catch (AkkaKvException) when (walk.Cursor != query.Cursor)
        {
            // The keys before a failure are a complete page. The next call begins at the failure, and reports it if it persists.
        }

        return new KeyList(_keys, walk.Cursor);
    }

    private async Task<KeyList> ByNameAsync()
    {
        // The keys of a page are spread evenly over the partitions. With four standard deviations more, few pages are short.
        double share = (double)query.Limit / source.Partitions;
        int limitOfEach = Math.Min(query.Limit, (int)(share + (4 * Math.Sqrt(share)) + 3));
        if (_calls.HasTags || await _calls.FirstByNameAsync(limitOfEach) is not { IsUnavailable: false } first)
            return await SortAllAsync();
        int done = 0;
        try
        {
            await foreach ((int at, LiveKey[] live, bool isLate) in new KeyResolver(_calls, Skipping).ResolveAsync(first.Keys))
            {
                // A register with a tag may have appeared since the search for them. Its keys belong elsewhere.
                _keys.AddRange(live.Select(static one => one.Key).Where(key => key.Name.Span.SequenceEqual(first.Keys[at].Key.Name.Span)));
                done = at + 1;
                if (_keys.Count == query.Limit || isLate)
                    break;
            }
        }
        catch (AkkaKvException) when (done > 0)
        {
            // As above.
        }

        return PageUpTo(_keys, done < first.Keys.Count ? first.Keys[done - 1].Key.Name : first.LastName);
    }

    // Without the order of the indexes, each page visits the whole range and keeps its first keys.
    private async Task<KeyList> SortAllAsync()
    {
        (var first, bool hasMore) = (new SortedSet<EntryKey>(ByName), false);
        await new HashWalk(_calls, query.Bucket, 0, Keep).RunAsync();
        return PageUpTo([.. first], hasMore ? first.Max!.Name : default);

        void Keep(LiveKey live) => hasMore |= first.Add(live.Key) && first.Count > query.Limit && first.Remove(first.Max!);
    }
}
