using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Coordination;

/// <summary>The errors of a write whose replica refused to make its dot.</summary>
internal static class WriteRefusals
{
    public static KvError Of(ReplicaPutResponse done, NodeId node) => done.Outcome switch
    {
        ReplicaOutcome.Busy => ReplicaErrors.Busy(node.Name),
        ReplicaOutcome.BusyUnsure => ReplicaErrors.BusyAndUnsure(node.Name),
        ReplicaOutcome.ReadOnly => ReplicaErrors.ReadOnly(node.Name),
        ReplicaOutcome.InsufficientStorage => ReplicaErrors.DiskNearlyFull(node.Name),
        ReplicaOutcome.StoreFailed => ReplicaErrors.DiskFailed(node.Name),
        ReplicaOutcome.Corrupt => ReplicaErrors.Damaged(node.Name),
        ReplicaOutcome.TooManySiblings => ReplicaErrors.TooManySiblings(done.Siblings),
        ReplicaOutcome.TooManyWriters => ReplicaErrors.TooManyWriters(node.Name, VersionVector.WritersOfWritesMax),
        ReplicaOutcome.ContextAhead => ReplicaErrors.ContextAhead(node.Name),
        ReplicaOutcome.OlderRing => QuorumErrors.OlderRing(node.Name),
        ReplicaOutcome.StructureRefused => done.Refusal!,
        _ => throw new InvariantException($"A refusal has a reason; found {done.Outcome}"),
    };
}
