using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Replica;

/// <summary>Maps the outcomes of the store to those of the replica.</summary>
internal static class ReplicaOutcomes
{
    public static ReplicaOutcome Of(StoreOutcome outcome) => outcome switch
    {
        StoreOutcome.Done => ReplicaOutcome.Done,
        StoreOutcome.ReadOnly => ReplicaOutcome.ReadOnly,
        StoreOutcome.Failed => ReplicaOutcome.StoreFailed,
        StoreOutcome.Corrupt => ReplicaOutcome.Corrupt,
        StoreOutcome.Busy => ReplicaOutcome.Busy,
        StoreOutcome.ObjectTooLarge => ReplicaOutcome.ObjectTooLarge,
        StoreOutcome.InsufficientStorage => ReplicaOutcome.InsufficientStorage,
        _ => throw new InvariantException($"Every store outcome has a replica outcome; {outcome} has none"),
    };

    /// <summary>The outcome of the writes that wait for a reservation of dots that failed: nothing was staged.</summary>
    public static ReplicaOutcome OfReservation(StoreOutcome outcome) =>
        outcome is StoreOutcome.Busy or StoreOutcome.InsufficientStorage ? Of(outcome) : ReplicaOutcome.ReadOnly;
}
