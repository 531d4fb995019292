using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>A version of a key that is read in pieces.</summary>
/// <param name="NowMillis">The time by which its entries expire for its reader.</param>
internal sealed record Snapshot(StoreKey Key, SiblingSet Set, long NowMillis, TimeSpan UsedAt)
{
    public TimeSpan BegunAt { get; } = UsedAt;
}

/// <summary>The snapshots of one event loop. Their pages are not freed. Of too many, the least recently used one ends.</summary>
internal sealed class Snapshots
{
    private const int SnapshotsMax = 256;

    // Sets that are not paged are all in memory.
    private const long InlineBytesMax = 8 << 20;

    private readonly SortedDictionary<ulong, Snapshot> _byId = [];

    public static ulong DrawId(IActorContext context) => context.Random.NextUInt64() | 1;

    /// <param name="id">0 draws one.</param>
    /// <returns>Its id; never 0.</returns>
    public ulong Begin(IActorContext context, StoreKey key, SiblingSet set, long nowMillis = 0, ulong id = 0)
    {
        while (_byId.Count > 0 && _byId.MinBy(static one => one.Value.UsedAt) is var oldest && (_byId.Count >= SnapshotsMax
            || HasEnded(oldest.Value, context)
            || _byId.Values.Sum(static one => one.Set.IsPaged ? 0 : one.Set.Entries.Bytes) > InlineBytesMax))
            _byId.Remove(oldest.Key);
        id = id == 0 ? DrawId(context) : id;
        _byId[id] = new Snapshot(key, set, nowMillis, context.Now);
        return id;
    }

    /// <returns>Null when the key has no such snapshot.</returns>
    public Snapshot? Use(IActorContext context, StoreKey key, ulong id) =>
        _byId.TryGetValue(id, out Snapshot? found) && found.Key.Equals(key) && !HasEnded(found, context)
            ? _byId[id] = found with { UsedAt = context.Now }
            : null;

    public void End(ulong id) => _byId.Remove(id);

    public EntryTree[] TreesOf(IActorContext context, StoreKey key) =>
        [.. _byId.Values.Where(one => one.Set.IsPaged && one.Key.Equals(key) && !HasEnded(one, context))
            .Select(static one => one.Set.StoredEntries)];

    public bool HasBegunBefore(IActorContext context, StoreKey key, TimeSpan time) =>
        _byId.Values.Any(one => one.BegunAt < time && one.Set.IsPaged && one.Key.Equals(key) && !HasEnded(one, context));

    private static bool HasEnded(Snapshot snapshot, IActorContext context) => context.Now - snapshot.UsedAt > PartQuery.SnapshotLifetime;
}
