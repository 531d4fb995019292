using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Hints;

/// <summary>
/// The hints of one partition whose records cannot be read. A fault of the disk may pass, so such a hint stays and is read again. If it
/// lasts, the merge of what all owners hold replaces the record, and is delivered to each of them like any other hint.
/// </summary>
internal sealed class DamagedHints(HintOptions options)
{
    private readonly Dictionary<StoreKey, TimeSpan> _since = [];
    private readonly Dictionary<StoreKey, StagedWork<HintRecord, HintChange>> _healing = [];
    private RingSnapshot? _ring;

    public void Adopt(RingSnapshot ring) => _ring = ring;

    /// <summary>The record can be read, or was replaced.</summary>
    public void Remove(StoreKey key) => _since.Remove(key);

    /// <summary>Asks all owners for the key if the damage has lasted.</summary>
    /// <returns>False when it has not.</returns>
    public bool TryBegin(IActorContext context, StagedWork<HintRecord, HintChange> work)
    {
        _since.TryAdd(work.Key, context.Now);
        if (_ring is null || context.Now - _since[work.Key] < options.DamagePatience)
            return false;
        _healing.Add(work.Key, work);
        Address[] replicas = [.. Owners(context).Select(owner => new Address(owner, ActorRole.Replica, context.Self.Number))];
        context.Spawn(ActorRole.Request, new HealCoordinator(work.Key, replicas, _ring, options.BatchTimeout, context.Self));
        return true;
    }

    /// <summary>The work that waits for the owners' reply.</summary>
    public StagedWork<HintRecord, HintChange> End(StoreKey key)
    {
        _healing.Remove(key, out StagedWork<HintRecord, HintChange>? work);
        Invariant.Require(work is not null, "the reply about a damaged hint follows one request", key);
        return work!;
    }

    /// <summary>A hint of this object for all owners; empty when none of them has the key.</summary>
    public HintRecord ForOwners(IActorContext context, ReplicaHealResponse owners)
    {
        HintRecord record = HintRecord.Empty;
        var merged = ObjectBundle.Of(owners.Merged, SiblingSetCodec.Encode(owners.Merged));
        foreach ((_, ObjectHead head) in owners.Paged)
            merged = merged.Merge(ObjectBundle.Of(head));
        if (merged.IsEmpty)
            return record;
        foreach (NodeId owner in Owners(context))
        {
            if (owner != context.Self.Node)
                record = record.With(owner, merged, context.WallNow.ToUnixTimeMilliseconds());
        }

        return record;
    }

    private SortedSet<NodeId> Owners(IActorContext context)
    {
        int partition = (int)context.Self.Number;
        return [.. _ring!.OwnersOf(partition), .. _ring.Second?.OwnersOf(partition) ?? default];
    }
}
