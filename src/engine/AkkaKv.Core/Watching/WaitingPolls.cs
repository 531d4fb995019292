using System.Runtime.InteropServices;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Watching;

/// <summary>The tickets of the waiting polls by their prefixes, so that an event costs nothing for those of other keys.</summary>
internal sealed class WaitingPolls
{
    private const int WholeName = -1;

    private readonly Dictionary<ulong, SortedSet<ulong>> _byHash = [];

    // A shape is the part of a key that a poll compares.
    private readonly SortedList<(bool HasBucket, int PrefixBytes), int> _countsByShape = [];

    public void Add(WatchRequest poll)
    {
        (CollectionsMarshal.GetValueRefOrAddDefault(_byHash, HashOf(poll.Query), out _) ??= []).Add(poll.Ticket);
        _countsByShape[ShapeOf(poll.Query)] = _countsByShape.GetValueOrDefault(ShapeOf(poll.Query)) + 1;
    }

    public void Remove(WatchRequest poll)
    {
        ulong hash = HashOf(poll.Query);
        _byHash[hash].Remove(poll.Ticket);
        if (_byHash[hash].Count == 0)
            _byHash.Remove(hash);
        if (--_countsByShape[ShapeOf(poll.Query)] == 0)
            _countsByShape.Remove(ShapeOf(poll.Query));
    }

    /// <summary>The polls of a key. A collision of hashes adds others, which only get an empty page early.</summary>
    public IReadOnlyList<ulong> Of(EntryKey key)
    {
        List<ulong>? found = null;
        for (int at = 0; at < _countsByShape.Count; at++)
        {
            (bool hasBucket, int prefixBytes) = _countsByShape.GetKeyAtIndex(at);
            if (prefixBytes <= key.Name.Length
                && _byHash.TryGetValue(HashOf(hasBucket ? key.Bucket : null, key.Name.Span, prefixBytes), out SortedSet<ulong>? polls))
                (found ??= []).AddRange(polls);
        }

        return found ?? (IReadOnlyList<ulong>)[];
    }

    private static (bool HasBucket, int PrefixBytes) ShapeOf(WatchQuery query) =>
        (query.Bucket is not null, query.IsExact ? WholeName : query.Prefix.Length);

    private static ulong HashOf(WatchQuery query) => HashOf(query.Bucket, query.Prefix.Span, ShapeOf(query).PrefixBytes);

    private static ulong HashOf(string? bucket, ReadOnlySpan<byte> name, int prefixBytes) => StableHash.Of(
        prefixBytes == WholeName ? name : name[..prefixBytes],
        StableHash.Of(MemoryMarshal.AsBytes(bucket.AsSpan()), (ulong)(prefixBytes - WholeName)));
}
