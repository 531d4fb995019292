using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Node.Listings;

/// <summary>Visits the live keys of a range of hashes in their order. It asks more partitions at once the fewer keys they have.</summary>
/// <remarks>Invariant, also after a failure: it has visited the keys of all hashes before <see cref="Cursor"/>, and no others.</remarks>
/// <param name="bucket">Null for all buckets.</param>
internal sealed class HashWalk(IndexCalls calls, string? bucket, ulong first, Action<LiveKey> visit)
{
    // Beside twice its share, so that a partition with more keys than the average still gives all of them.
    private const int SpareKeys = 16;
    private const int GrowthMax = 16;

    // A cursor is a hash, so keys with the same hash are visited together.
    private readonly List<LiveKey> _sameHash = [];
    private long _visited;

    /// <summary>Null at the end of the hashes.</summary>
    public ulong? Cursor { get; private set; } = first;

    /// <summary>It stops after so many keys. A long name counts as several.</summary>
    public long KeysMax { get; init; } = long.MaxValue;

    /// <summary>It stops at the end of its first partition.</summary>
    public bool IsOnePartition { get; init; }

    /// <summary>It stops when a page's time is used up.</summary>
    public bool IsTimed { get; init; }

    private static string Skipping(StoreKey key) =>
        key.Hash == ulong.MaxValue ? "" : $" To leave this key out, continue with the cursor {CursorText.Format(key.Hash + 1)}.";

    public async Task RunAsync()
    {
        for (int width = 1; Cursor is { } from;)
        {
            (int limit, int asked, int found) = (Math.Min(Wanted, (2 * Wanted / width) + SpareKeys), 0, 0);
            foreach (var answer in await calls.AskManyAsync(from, width, hash => calls.AskAsync(bucket, hash, IndexView.ByHash, limit)))
            {
                (asked, found) = (asked + 1, found + answer.Value.Keys.Count);
                if (!await VisitAsync(answer.Value) || Cursor is not { } next || (IsOnePartition && calls.BeginsPartition(next)))
                    return;
                if (!calls.BeginsPartition(next))
                    break;
            }

            if (IsTimed && calls.IsLate)
                return;
            int enough = found == 0 ? int.MaxValue : ((Wanted * asked) + found - 1) / found;
            width = calls.BeginsPartition(Cursor!.Value) ? Math.Min(enough, Math.Min(GrowthMax * asked, calls.Width)) : 1;
        }
    }

    private int Wanted => (int)Math.Min(KeysMax - _visited, KeyQuery.LimitMax);

    /// <returns>False to stop.</returns>
    private async Task<bool> VisitAsync(Listing listing)
    {
        IReadOnlyList<IndexedKey> keys = listing.Keys;
        var resolver = new KeyResolver(calls, keys, Skipping);
        for (int at = 0; at < keys.Count; at++)
        {
            bool isLate = await resolver.ResolveNextAsync(_sameHash);
            ulong? next = at + 1 < keys.Count ? keys[at + 1].Key.Hash : listing.NextHash;
            if (next == keys[at].Key.Hash)
                continue;
            VisitUpTo(next);
            if (_visited >= KeysMax || (IsTimed && isLate))
                return false;
        }

        Cursor = listing.NextHash;
        return true;
    }

    private void VisitUpTo(ulong? next)
    {
        foreach (LiveKey one in _sameHash)
        {
            visit(one);
            _visited += EntryKey.WeightOf(one.Key.Name.Length);
        }

        Cursor = next;
        _sameHash.Clear();
    }
}
