using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Hints;

/// <summary>A change of one key's record, applied in its turn.</summary>
internal abstract class HintChange(StoreKey key)
{
    public StoreKey Key { get; } = key;

    /// <summary>Whether a change that brings nothing new is finished only when the record that it found is durable.</summary>
    public virtual bool AwaitsDurable => false;

    /// <summary>Whether it may exceed the partition's bound.</summary>
    public virtual bool PassesBound => false;

    /// <returns>The changed record; the same object for no change.</returns>
    public abstract HintRecord Apply(HintRecord record);

    /// <summary>The change is durable, or it failed for this reason.</summary>
    public abstract void Finish(IActorContext context, ReplicaOutcome outcome);
}

/// <summary>Adds an object to the record.</summary>
internal sealed class HintAddition(
    HintStoreRequest store, ObjectBundle added, long nowMillis, Action<IActorContext, HintAddition, ReplicaOutcome> finish)
    : HintChange(store.Key)
{
    public HintStoreRequest Store { get; } = store;

    /// <summary>False when the record already held all of it.</summary>
    public bool IsNews { get; private set; }

    /// <summary>The merge with the record would have a version vector too long to be read.</summary>
    private bool IsUnreadable { get; set; }

    public override bool AwaitsDurable => !IsUnreadable;

    public override bool PassesBound => Store.IsHandedOver;

    public override HintRecord Apply(HintRecord record)
    {
        IsUnreadable = !record.Set.Seen.Join(added.Set.Seen).IsReadable;
        if (IsUnreadable)
            return record;
        HintRecord kept = record.With(Store.Target, added, nowMillis).WithLargerN(Store.Target, byte.CreateSaturating(Store.LargerN));
        IsNews = !ReferenceEquals(kept, record);
        return kept;
    }

    public override void Finish(IActorContext context, ReplicaOutcome outcome) =>
        finish(context, this, IsUnreadable ? ReplicaOutcome.TooManyWriters : outcome);
}

/// <summary>Reads a record without changing it.</summary>
internal sealed class HintLookup(StoreKey key, Action<IActorContext, HintRecord, ReplicaOutcome> finish) : HintChange(key)
{
    private HintRecord _found = HintRecord.Empty;

    public override HintRecord Apply(HintRecord record) => _found = record;

    public override void Finish(IActorContext context, ReplicaOutcome outcome) => finish(context, _found, outcome);
}

/// <summary>Removes a target that has acknowledged all that the record holds.</summary>
internal sealed class HintDelivered(HintDelivery delivery, Action<IActorContext, HintDelivery, ReplicaOutcome> finish)
    : HintChange(delivery.Mark.Entry.Key)
{
    private NodeId Target => delivery.Mark.Queue.Target;

    // An object that was added during the delivery must still be sent. So must one whose target was marked meanwhile.
    public override HintRecord Apply(HintRecord record) =>
        delivery.Sent!.Bundle.Includes(record.Bundle) && delivery.Sent.LargerNOf(Target) == record.LargerNOf(Target)
            ? record.Without(Target)
            : record;

    public override void Finish(IActorContext context, ReplicaOutcome outcome) => finish(context, delivery, outcome);
}

/// <summary>Removes a target whose hint is too old.</summary>
/// <param name="finish">Learns whether it has.</param>
internal sealed class HintExpiring(StoreKey key, HintTarget target, Action<IActorContext, bool> finish) : HintChange(key)
{
    private bool _removes;

    // A hint that was replaced meanwhile is young again, so it stays.
    public override HintRecord Apply(HintRecord record)
    {
        _removes = record.KeptAtMillisOf(target.Node) == target.KeptAtMillis;
        return _removes ? record.Without(target.Node) : record;
    }

    public override void Finish(IActorContext context, ReplicaOutcome outcome) =>
        finish(context, _removes && outcome == ReplicaOutcome.Done);
}
