using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Node.Listings;

/// <summary>Counts keys by the sums of their partitions, and key by key where the owners' sums differ.</summary>
/// <remarks>Invariant for one bucket: <c>_usage</c> has the keys of all hashes from the query's cursor up to <c>_cursor</c>.</remarks>
/// <param name="query">Null for all buckets.</param>
internal sealed class KeyCounting(ListingSource source, KeyQuery? query, CancellationToken cancellation)
{
    // A partition with more unsure keys is counted key by key.
    private const int UnsureKeysMax = 64;

    // Sums also differ while a write is under way, and asking again costs far less than listing a partition.
    private const int Attempts = 8;

    private readonly IndexCalls _calls = new(source, query is null ? new KeyQuery("") : query.Unsorted(), cancellation);
    private readonly SortedDictionary<string, BucketUsage> _usage = new(StringComparer.Ordinal);
    private ulong? _cursor = query?.Cursor ?? 0;

    /// <inheritdoc cref="IKeyLister.CountNextKeysAsync"/>
    public ValueTask<KvResult<KeyCount>> CountNextAsync() => _calls.RunAsync(async () =>
    {
        try
        {
            await CountAsync(isTimed: true);
        }
        catch (AkkaKvException) when (_cursor != query!.Cursor)
        {
            // The next call begins at the failure, and reports it if it persists.
        }

        return KeyCount.Of(_usage.Values.Sum(static one => one.Keys), query!.Cursor, _cursor);
    });

    /// <inheritdoc cref="IBucketCounter.UsageAsync"/>
    public ValueTask<KvResult<IReadOnlyList<BucketUsage>>> UsageAsync() => _calls.RunAsync<IReadOnlyList<BucketUsage>>(async () =>
    {
        await CountAsync(isTimed: false);
        return [.. _usage.Values.Where(static one => one.Keys > 0)];
    });

    private async Task CountAsync(bool isTimed)
    {
        // The first call is narrow, because owners that have just started examine all keys of the partitions that it asks.
        for (int width = _calls.Width / 4; _cursor is { } from; width = _calls.Width)
        {
            if (_calls.HasTags || !_calls.BeginsPartition(from))
                await WalkAsync(query?.Bucket, from, isTimed);
            else
                await AddAsync(await _calls.AskManyAsync(from, Math.Max(1, width), SumsAsync), isTimed);
            if (isTimed && _calls.IsLate)
                return;
        }
    }

    private async Task<KvResult<Listing>> SumsAsync(ulong hash)
    {
        for (int attempt = 1; ; attempt++)
        {
            KvResult<Listing> sums = await _calls.AskAsync(query?.Bucket, hash, IndexView.Sums, UnsureKeysMax);
            if (sums.ValueOrDefault is not { Disputed.Count: > 0 } disputed)
                return sums;
            if (attempt == Attempts || _calls.IsLate)
                return await WithKeysAsync(disputed, hash);
        }
    }

    // While a member catches up, the sums of all its partitions differ. Listing those in turn would take minutes on busy nodes.
    private async Task<Listing> WithKeysAsync(Listing sums, ulong hash) =>
        sums.Disputed is [var bucket]
        && (await _calls.AskAsync(bucket, hash, IndexView.ByHash, KeyQuery.LimitMax)).ValueOrDefault is { } page
        && page.NextHash == sums.NextHash && page.Keys.Count(static key => !key.HasValue) <= UnsureKeysMax
            ? sums with { Keys = [.. sums.Keys, .. page.Keys], Disputed = [] }
            : sums;

    private async Task AddAsync(KvResult<Listing>[] partitions, bool isTimed)
    {
        // The partitions share the rounds of reads.
        IndexedKey[] keys = [.. partitions.TakeWhile(static answer => answer.IsSuccess).SelectMany(static answer => answer.Value.Keys)];
        var resolver = new KeyResolver(_calls, keys, static _ => "");
        long began = source.Clock.GetTimestamp();
        foreach (Listing sums in partitions.Select(static answer => answer.Value))
        {
            (ulong first, List<LiveKey> live, bool areReadsLate) = (_cursor!.Value, [], false);
            for (int left = sums.Keys.Count; left > 0; left--)
                areReadsLate |= await resolver.ResolveNextAsync(live);
            live.ForEach(Add);
            foreach ((string bucket, KeySum sum) in sums.Buckets)
                Add(bucket, sum.Keys, sum.Bytes, sum.Expiring);
            _cursor = sums.NextHash;
            IReadOnlyList<string?> listed = sums.IsUnavailable ? [query?.Bucket] : [.. sums.Disputed];
            foreach (string? bucket in listed)
                await WalkAsync(bucket, first, isTimed);
            if (_cursor != sums.NextHash || (isTimed && (areReadsLate || (listed.Count > 0 && _calls.IsLateSince(began)))))
                return;
        }
    }

    private async Task WalkAsync(string? bucket, ulong first, bool isTimed)
    {
        var walk = new HashWalk(_calls, bucket, first, Add) { IsOnePartition = !_calls.HasTags, IsTimed = isTimed };
        try
        {
            await walk.RunAsync();
        }
        finally
        {
            _cursor = walk.Cursor;
        }
    }

    private void Add(LiveKey live) => Add(live.Key.Bucket, 1, live.Bytes, live.Expires ? 1 : 0);

    private void Add(string bucket, long keys, long bytes, long expiring) => _usage[bucket] = _usage.GetValueOrDefault(bucket) is { } old
        ? new(bucket, old.Keys + keys, old.Bytes + bytes, old.ExpiringKeys + expiring)
        : new(bucket, keys, bytes, expiring);
}
