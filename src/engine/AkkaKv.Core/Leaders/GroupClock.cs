using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>The time by which the ordinary values of a group expire. It never goes back behind an expiry that a reply has shown.</summary>
/// <remarks>
/// A request that meets an expired value commits the time as a <em>mark</em>, unless an earlier mark covers that expiry. Each partition
/// has its own mark in a hidden key, so the marks stay with their values when the groups change.
/// </remarks>
internal sealed class GroupClock(GroupKeys keys, Group group, Leaderships node)
{
    // A mark that is further ahead stems from wrong clocks. To wait for it would stop all expiries.
    private const long AheadMillisMax = 10_000;

    private readonly Dictionary<int, Mark> _marks = [];
    private readonly List<int> _unread = [.. group.Partitions];

    // The highest time among the marks.
    private long _latest;

    /// <summary>The marks of earlier terms have been read.</summary>
    public bool IsLoaded => _unread.Count == 0;

    /// <summary>Reads the marks, as far as that takes no wait.</summary>
    public void Load(IActorContext context) => _unread.RemoveAll(partition => TryLoad(context, partition));

    /// <summary>In Unix milliseconds.</summary>
    public long NowMillis(IActorContext context)
    {
        long own = context.ClusterNow.ToUnixTimeMilliseconds();
        return _latest - own is > 0 and <= AheadMillisMax ? _latest : own;
    }

    /// <summary>The present request runs on a version. If something in that has expired, its reply waits for a mark.</summary>
    public void Cover(IActorContext context, StoreKey key, KeyVersion version, long nowMillis)
    {
        if (key.IsStrong || version.Open is not null || !HasExpiryIn(key, version, afterMillis: 0, nowMillis))
            return;
        int partition = node.Ring.PartitionOf(key);
        if (HasExpiryIn(key, version, _marks.GetValueOrDefault(partition).Millis, nowMillis))
            Write(context, partition, nowMillis);
        keys.State.SeenIndex = Math.Max(keys.State.SeenIndex, _marks.GetValueOrDefault(partition).Version?.Index ?? 0);
    }

    /// <summary>True when a reply may show a part of a version as expired, which a transaction's earlier time has kept alive.</summary>
    public bool HasPassed(StoreKey key, KeyVersion version, long nowMillis) =>
        _latest > nowMillis && !key.IsStrong && version.Open is null
        && _marks.GetValueOrDefault(node.Ring.PartitionOf(key)).Millis is var mark && mark > nowMillis
        && HasExpiryIn(key, version, nowMillis, mark);

    /// <summary>Sets back the marks of wrong clocks. Otherwise the time would leap to each of them when it comes near.</summary>
    public void Correct(IActorContext context)
    {
        if (_latest == 0 || context.ClusterNow.ToUnixTimeMilliseconds() is var own && _latest - own <= AheadMillisMax)
            return;
        foreach (int partition in group.Partitions)
        {
            if (_marks.GetValueOrDefault(partition).Millis - own > AheadMillisMax)
                Write(context, partition, own);
        }

        _latest = group.Partitions.Max(partition => _marks.GetValueOrDefault(partition).Millis);
    }

    private static bool HasExpiryIn(StoreKey key, KeyVersion version, long afterMillis, long nowMillis)
    {
        if (SiblingSetCodec.TryReadLone(version.Lone, out _, out long end))
            return end > afterMillis && end <= nowMillis;

        // Pages know only their first expiry, so any later time may be that of another.
        SiblingSet set = version.Set;
        bool hasExpiredEntry = set.StoredEntries.Summary.HasExpiryBy(nowMillis);
        if (hasExpiredEntry && set.IsPaged)
            return afterMillis < nowMillis;
        return (hasExpiredEntry || set.StoredPlain.Length > 0)
            && WriteTraits.LifeOf(key, set, afterMillis).DueMillis is > 0 and var due && due <= nowMillis;
    }

    private bool TryLoad(IActorContext context, int partition)
    {
        if (keys.Find(context, request: null, KeyOf(context, partition), overwrites: false) is not { } stored)
            return false;
        if (stored.Set.Plain is [var only])
            Set(partition, new Mark(only.Content.WrittenAtMillis, stored));
        return true;
    }

    // A mark is no effect of its request, which stays a read.
    private void Write(IActorContext context, int partition, long millis)
    {
        (NewestState state, bool hasWritten) = (keys.State, keys.State.HasWritten);
        var next = KeyVersion.OfLone(SiblingSetCodec.EncodeLone(state.NextBallot(context).Counter, [], millis, 0), context.Now);
        KeyVersion before = _marks.GetValueOrDefault(partition).Version ?? KeyVersion.Of(SiblingSet.Empty, context.Now);
        state.Write(KeyOf(context, partition), before, next, bytes: 0);
        state.HasWritten = hasWritten;
        Set(partition, new Mark(millis, next));
    }

    private void Set(int partition, Mark mark) => (_marks[partition], _latest) = (mark, Math.Max(_latest, mark.Millis));

    private StoreKey KeyOf(IActorContext context, int partition) =>
        (context.Shared.Find<MarkKeys>() ?? context.Shared.Add(new MarkKeys(PrepareRecord.SpareKeysOf(node.Ring.Partitions))))
            .ByPartition[partition];

    /// <param name="Version">Null for a partition without a mark.</param>
    private readonly record struct Mark(long Millis, KeyVersion? Version);

    // The search for these keys takes milliseconds, so all terms share them.
    private sealed record MarkKeys(StoreKey[] ByPartition);
}
