using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>Timer: tries again to heal the records that could not be healed.</summary>
internal sealed record HealDue : Message;

/// <summary>
/// The damaged records of one partition: replaces each by what the other owners hold. The reasons for the order of the steps are in
/// <c>docs/adr/0031-heal-a-damaged-record-from-all-other-owners.md</c>.
/// </summary>
/// <remarks>
/// The replica has forgotten what it wrote to the key. Therefore:
/// 1. The writer id changes, durably, so that no later dot covers a forgotten one. Once is enough: until the record is healed, the
///    replica makes no dot for the key.
/// 2. All other owners are read. Every write that was acknowledged with W of 2 or more is on one of them. The replica reads itself as
///    well: a fault of the disk that has passed costs nothing.
/// 3. The merge of their objects replaces the record. The changes that waited meanwhile are applied on top of it.
/// Until then the replica answers Corrupt to reads, and coordinators use other owners. A node that owns the key no longer removes the
/// record.
/// </remarks>
internal sealed class DamagedRecords(ReplicaOptions options, DotAllocator dots)
{
    private static readonly TimeSpan RetryMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryMax = TimeSpan.FromSeconds(30);

    private readonly Dictionary<StoreKey, StagedWork<SiblingSet, ReplicaChange>> _healing = [];
    private readonly HashSet<StoreKey> _known = [];
    private readonly Queue<StoreKey> _resting = new();
    private readonly HashSet<StoreKey> _isResting = [];
    private readonly HashSet<StoreKey> _hasNewWriter = [];
    private RingSnapshot? _ring;
    private TimeSpan _retry = RetryMin;
    private bool _hasTimer;

    /// <summary>Called when a heal cannot be completed now: the changes that wait for it fail.</summary>
    public required Action<IActorContext, StagedWork<SiblingSet, ReplicaChange>> GaveUp { get; init; }

    public void Adopt(RingSnapshot ring) => _ring = ring;

    /// <summary>Notes that a record was found damaged. Past the bound it stays damaged until others are healed.</summary>
    /// <returns>True when that is news.</returns>
    public bool Add(IActorContext context, StoreKey key)
    {
        if (_known.Count >= options.DamagedKeysMax || !_known.Add(key))
            return false;
        context.Count(Counter.DamagedRecordsFound);
        return true;
    }

    /// <summary>True for a record that could not be healed and waits to be tried again.</summary>
    public bool IsResting(StoreKey key) => _isResting.Contains(key);

    public bool Contains(StoreKey key) => _known.Contains(key);

    /// <summary>The record is whole: it was replaced, or a fault of the disk has passed.</summary>
    /// <returns>False when it was not damaged.</returns>
    public bool Remove(IActorContext context, StoreKey key)
    {
        if (!_known.Remove(key))
            return false;
        _hasNewWriter.Remove(key);
        context.Count(Counter.DamagedRecordsHealed);
        return true;
    }

    /// <summary>Begins to heal a record.</summary>
    /// <returns>False when that is not possible now. It is tried again later.</returns>
    public bool TryBegin(IActorContext context, StagedWork<SiblingSet, ReplicaChange> work)
    {
        if (!_known.Contains(work.Key) || _isResting.Contains(work.Key))
            return false;
        if (_healing.Count >= options.HealsMax || OthersOf(context).Length == 0)
        {
            Rest(context, work.Key);
            return false;
        }

        _healing.Add(work.Key, work);
        if (_hasNewWriter.Contains(work.Key))
            OnRenewed(context, work, isNew: true);
        else
            dots.Renew(context, (then, isNew) => OnRenewed(then, work, isNew));
        return true;
    }

    /// <param name="merged">What replaces the record.</param>
    /// <returns>The work whose record is to be replaced; null when an owner did not answer.</returns>
    public StagedWork<SiblingSet, ReplicaChange>? End(IActorContext context, ReplicaHealResponse done, out SiblingSet merged)
    {
        bool isOwner = _ring!.OwnsInEitherHalf(context.Self.Node, (int)context.Self.Number);
        merged = isOwner ? done.Merged : SiblingSet.Empty;
        _healing.Remove(done.Key, out StagedWork<SiblingSet, ReplicaChange>? work);
        Invariant.Require(work is not null, "the reply about a damaged record follows one request", done.Key);
        // The owners do not respond to a node that has left, and their objects would not be stored here anyway.
        if (done.IsComplete || !isOwner)
        {
            _retry = RetryMin;
            return work;
        }

        Rest(context, work!.Key);
        GaveUp(context, work);
        return null;
    }

    /// <summary>The keys to try again.</summary>
    public IReadOnlyList<StoreKey> TakeResting()
    {
        _hasTimer = false;
        StoreKey[] keys = [.. _resting];
        _resting.Clear();
        _isResting.Clear();
        return keys;
    }

    private void OnRenewed(IActorContext context, StagedWork<SiblingSet, ReplicaChange> work, bool isNew)
    {
        Address[] others = OthersOf(context);
        if (isNew && others.Length > 0)
        {
            _hasNewWriter.Add(work.Key);

            // A logged change of the key waits for the heal, and the heal's reads wait for that change until their patience ends.
            TimeSpan timeout = options.HealTimeout + (context.Shared.Find<LogTails>() is null ? TimeSpan.Zero : LogTails.Patience);
            context.Spawn(ActorRole.Request, new HealCoordinator(work.Key, [.. others, context.Self], _ring!, timeout, context.Self));
            return;
        }

        _healing.Remove(work.Key);
        Rest(context, work.Key);
        GaveUp(context, work);
    }

    // The owners that reads ask: every acknowledged write is on W of them. During a change they may be in either ring.
    private Address[] OthersOf(IActorContext context)
    {
        if (_ring is null)
            return [];
        (Address self, var owners) = (context.Self, JointOwners.Of(_ring, (int)context.Self.Number));
        return [.. owners.Except(self.Node).Select(node => self with { Node = node })];
    }

    private void Rest(IActorContext context, StoreKey key)
    {
        if (!_isResting.Add(key))
            return;
        _resting.Enqueue(key);
        if (_hasTimer)
            return;
        _hasTimer = true;
        context.StartTimer(_retry, new HealDue());
        _retry = _retry * 2 < RetryMax ? _retry * 2 : RetryMax;
    }
}
