using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Replication;

/// <summary>What the members of one node share.</summary>
internal sealed class MemberServices(GroupStore store, Leaderships leaderships, RingSnapshot ring)
{
    public GroupStore Store => store;

    public Leaderships Leaderships => leaderships;

    public EnvelopeBatches Envelopes { get; } = new();

    public SnapshotCopies Snapshots { get; } = new();

    /// <summary>The newest ring of the node. It is founded.</summary>
    public RingSnapshot Ring { get; set; } = ring;

    /// <summary>The node stops soon, so its members should not lead.</summary>
    public bool IsDraining { get; set; }

    /// <summary>The floor of terms after the last loss of most copies; 0 for none.</summary>
    public ulong LossFloor { get; set; }

    /// <summary>An earlier cluster, or lost copies, may have used the terms up to this one.</summary>
    public ulong TermFloor => Math.Max(LossFloor, Ring.Topology.Floors.Term);

    /// <summary>The cluster's time at the latest pass, in milliseconds since 1970.</summary>
    public long NowMillis { get; set; }

    /// <summary>A term above all that lost copies can have used, by the estimate of a restore.</summary>
    public ulong EstimateTerm() => Math.Max(TermFloor, Ring.Topology.Floors.After(NowMillis).Term) + 1;
}
