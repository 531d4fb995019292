using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;
using Work = AkkaKv.Core.Replica.StagedWork<AkkaKv.Core.Versions.SiblingSet, AkkaKv.Core.Replica.ReplicaChange>;

namespace AkkaKv.Core.Replica;

/// <summary>Follows a record of one replica from its read to its durable write, and keeps its <see cref="OpenValue"/> in step.</summary>
/// <remarks>
/// A change list runs ahead of the disk:
/// 1. A write is appended to the list when it is staged, so that the next write can build on it.
/// 2. The store may refuse it. The value therefore lists all versions under way, beside the durable one.
/// 3. When the work on the key ends, only the durable version stays. Pages that the others have written are left to a sweep.
/// </remarks>
internal sealed class PagedRecords(ReplicaPages pages, PageUpkeep upkeep)
{
    // Refused writes stay in a change list until the next write undoes them. Past this size the change list is opened again instead.
    private const int RefusedBytesMax = 16 << 10;

    // A node that evicts for space hovers around its limit.
    private const double NearlyFullShare = 0.05;

    private readonly Dictionary<StoreKey, int> _openingMisses = [];

    private PageStore Store => pages.Store;

    /// <summary>Decodes the record that the work on a key begins with.</summary>
    /// <exception cref="PageUnavailableException">Its pages are damaged.</exception>
    public bool TryLoad(StoreKey key, ReadOnlyMemory<byte> stored, out SiblingSet set)
    {
        if (SiblingSetCodec.TryDecode(stored, out set))
            return true;
        if (!ObjectHead.TryDecode(stored, out ObjectHead head))
            return false;
        set = Store.IsDamaged(key) ? throw Store.SourceOf(key).Unavailable(0) : Store.Attach(key, head);
        Store.Values.Use(key).IsInUse = true;
        return true;
    }

    /// <summary>Opens the paged value that the work on a key begins with.</summary>
    /// <returns>False when a page is cold. The store's response then arrives again.</returns>
    public bool TryOpenWarm(IActorContext context, StoreKey key, StoreReadResponse done)
    {
        _openingMisses.Remove(key, out int misses);
        try
        {
            if (pages.IsOpen(key) || !ObjectHead.TryDecode(done.Object, out ObjectHead head)
                || Store.Cold.TryRun(context, ref misses, done, () => Store.Attach(key, head)))
                return true;
        }
        catch (PageUnavailableException)
        {
            return true; // The load meets the damage too, and heals it.
        }

        _openingMisses.Add(key, misses);
        return false;
    }

    /// <summary>The set and the bytes to store in place of these.</summary>
    public (SiblingSet Set, ReadOnlyMemory<byte> Bytes) Stage(IActorContext context, Work work, SiblingSet set, ReadOnlyMemory<byte> bytes)
    {
        // A fetch that outlived a removal could bring back a value whose tombstone is gone.
        if (bytes.IsEmpty)
            pages.CatchUps.Cancel(context, work.Key);
        set = Store.Paged(work.Key, set);
        bytes = PatchRules.PatchOf(context, Store, work, set, bytes) is { IsEmpty: false } patch ? patch
            : !set.IsPaged && ObjectHead.NeedsPages(bytes) ? SiblingSetCodec.Encode(set) : bytes;
        if (!set.IsPaged && Store.Values.Find(work.Key) is null)
            return (set, bytes);
        if (DraftTree.Under(set) is { } draft)
            Rebase(work.Key, draft.ToSet());
        OpenValue value = BeginWrite(work.Key);
        value.ChangeList = set.IsPaged ? value.ChangeList ?? new ChangeList(Store.SourceOf(work.Key), EntryTree.Empty) : null;
        if (value.ChangeList is not { } changes)
            return (set, bytes);
        changes.IsDraining = !context.Store.HasRoomFor(0) && !SpaceRules.NeedsSpace(work.Key, work.Durable ?? SiblingSet.Empty, set);
        changes.Append(set.StoredEntries);
        value.Versions.Add(changes.Version);
        (set, bytes) = (set.With(changes.Newest.Tree), changes.EncodeHead(set));
        Store.Values.Measure(value);
        upkeep.OnAppended(context, changes);
        return (set, bytes);
    }

    /// <summary>The next write starts from these entries. If they are paged, all their pages are saved.</summary>
    public void Rebase(StoreKey key, SiblingSet saved) =>
        BeginWrite(key).ChangeList = saved.IsPaged ? new ChangeList(Store.SourceOf(key), saved.StoredEntries) : null;

    public void OnDurable(IActorContext context, StagedWrite<SiblingSet, ReplicaChange> write)
    {
        (StoreKey key, SiblingSet? before) = (write.Work.Key, write.Work.Durable);
        pages.CatchUps.OnChanged(context, key);
        pages.Deferred.ResumePatches(context, key);
        Store.Values.NoteWritten(key, write.IsPatch ? write.Record : null);
        if (Store.Values.Find(key) is not { } value)
            return;
        int at = value.PlaceOf(write.Record.StoredEntries);
        bool isReplaced = at < 0 || value.Durable?.ChangeList != value.Versions[at].ChangeList;
        value.Durable = at < 0 ? null : value.Versions[at];
        value.Versions.RemoveRange(0, at >= 0 ? at : write.Work.WritesUnderWay == 0 ? value.Versions.Count : 0);
        value.IsAhead = write.Work.Staged != write.Record;
        if (isReplaced || before is null)
            Store.NoteDamage(key, page: null);
        if (before is { IsPaged: true } && !write.Record.IsPaged
            && context.Store.Eviction is { ExcessShare: > -NearlyFullShare } eviction && eviction.Tracks(key.Span))
            upkeep.Free(context, key, before.StoredEntries.Bytes);
        else if (before is null ? context.Store.HasPages : before.IsPaged && !write.Record.IsPaged)
            upkeep.Sweep(context, key);
        else if (isReplaced && before is { IsPaged: true })
            upkeep.CountUnused(context, key, before.StoredEntries.Bytes - write.Record.StoredEntries.Bytes);
    }

    // Pages may have been written for it.
    public void OnRefused(IActorContext context, StagedWrite<SiblingSet, ReplicaChange> write)
    {
        pages.Deferred.ResumePatches(context, write.Work.Key);
        if (write.Record.IsPaged && write.Work.Durable is not { IsPaged: true })
            upkeep.Sweep(context, write.Work.Key);
    }

    public void OnForgotten(StoreKey key)
    {
        if (Store.Values.Find(key) is not { } value)
            return;
        value.IsInUse = false;
        if (value is { Edited: not null, ChangeList: null, Versions: [] })
            return;
        if (value is not { ChangeList: { } changes, Durable: { } durable } || durable.ChangeList != changes
            || (value.IsAhead && changes.TailBytes > RefusedBytesMax))
            Store.Values.Close(key);
        else
            value.KeepOnly(durable);
    }

    private OpenValue BeginWrite(StoreKey key)
    {
        OpenValue value = Store.Values.Use(key);
        (value.IsInUse, value.IsAhead) = (true, true);
        return value;
    }
}
