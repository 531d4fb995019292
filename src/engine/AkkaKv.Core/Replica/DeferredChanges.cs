using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;
using Work = AkkaKv.Core.Replica.StagedWork<AkkaKv.Core.Versions.SiblingSet, AkkaKv.Core.Replica.ReplicaChange>;

namespace AkkaKv.Core.Replica;

/// <summary>The changes of one replica that wait for a cold page, for a fold, or for the record that they would patch.</summary>
/// <remarks>
/// The changes of a key keep their order:
/// 1. A change meets a cold page, and waits while the store reads it.
/// 2. A later change of the key needs only pages that are in memory, and would overtake it.
/// 3. So it waits too, and both are applied again in their order.
/// </remarks>
internal sealed class DeferredChanges(ReplicaPages pages, StagedRecords<SiblingSet, ReplicaChange> records, PageUpkeep upkeep)
{
    // Clients repeat writes that time out. Without a limit, a slow disk would work only for those who have stopped waiting.
    private static readonly TimeSpan DeferralMax = TimeSpan.FromSeconds(10);

    private readonly Dictionary<StoreKey, List<ReplicaChange>> _deferred = [];

    private PageStore Store => pages.Store;

    /// <summary>Computes the set to which a change leads, with its index.</summary>
    /// <returns>False when a page is cold. The change is then applied again, before all later ones.</returns>
    public bool TryRunWarm(IActorContext context, Work work, ReplicaChange change, Func<SiblingSet?> compute)
    {
        int misses = change.PageMisses;
        if (Store.Cold.TryRun(context, ref misses, new PageArrived(work.Key), () => PageStore.Prepare(compute())))
            return true;
        change.PageMisses = misses;
        Defer(context, work.Key, change);
        return false;
    }

    /// <summary>As <see cref="PutRules.EffectOf"/>; null while the write waits for a page.</summary>
    public WriteEffect? EffectOf(IActorContext context, Work work, ReplicaChange change, Func<WriteEffect> compute)
    {
        WriteEffect effect = default;
        return TryRunWarm(context, work, change, () => (effect = compute()).Set) ? effect : null;
    }

    /// <returns>False when the change waits for a fold, a page, or the record that it would patch, or has failed.</returns>
    public bool Admits(IActorContext context, Work work, ReplicaChange change)
    {
        if (PatchRules.MayBePatch(change) && (work.WholeWritesUnderWay > 0 || _deferred.ContainsKey(work.Key)))
        {
            Defer(context, work.Key, change);
            return false;
        }

        if (!work.Staged!.IsPaged || change is ReplicaChange.Heal or ReplicaChange.Fetched)
            return true;
        if (Store.IsDamaged(work.Key))
            records.Refuse(context, change, ReplicaOutcome.Corrupt);
        else if (change is ReplicaChange.Put && context.Now - change.DeferredAt > DeferralMax)
            records.Refuse(context, change, ReplicaOutcome.Busy);
        else if (!_deferred.ContainsKey(work.Key) && !upkeep.IsOverrun(Store.Values.Find(work.Key)?.ChangeList))
            return true;
        else
            Defer(context, work.Key, change);
        return false;
    }

    public void Resume(IActorContext context, StoreKey key)
    {
        if (_deferred.Remove(key, out List<ReplicaChange>? waiting))
            waiting.ForEach(change => records.Change(context, key, change));
    }

    /// <summary>A write of the key has ended, so a patch that has waited for it may follow.</summary>
    public void ResumePatches(IActorContext context, StoreKey key)
    {
        if (_deferred.Count > 0 && _deferred.TryGetValue(key, out List<ReplicaChange>? waiting) && PatchRules.MayBePatch(waiting[0]))
            context.Send(context.Self, new PageArrived(key));
    }

    private void Defer(IActorContext context, StoreKey key, ReplicaChange change)
    {
        change.DeferredAt ??= context.Now;
        if (!_deferred.TryAdd(key, [change]))
            _deferred[key].Add(change);
    }
}
