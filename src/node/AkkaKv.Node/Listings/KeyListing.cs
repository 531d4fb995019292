using AkkaKv.Api;

namespace AkkaKv.Node.Listings;

/// <summary>Makes one page of <see cref="IKeyLister.ListKeysAsync"/>.</summary>
internal sealed class KeyListing(ListingSource source, KeyQuery query, CancellationToken cancellation)
{
    private readonly IndexCalls _calls = new(source, query, cancellation);
    private readonly List<EntryKey> _keys = new(Math.Clamp(query.Limit, 0, KeyQuery.LimitMax));

    public ValueTask<KvResult<KeyList>> RunAsync() => query switch
    {
        { Limit: < 1 or > KeyQuery.LimitMax } => new(RequestErrors.ListLimit(query.Limit)),
        { Sorted: true, Cursor: not 0 } => new(RequestErrors.SortedCursor()),
        _ => _calls.RunAsync<KeyList>(query.Sorted ? new SortedPage(_calls).RunAsync : ByHashAsync),
    };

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
}
