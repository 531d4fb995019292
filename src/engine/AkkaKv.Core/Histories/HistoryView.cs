using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Watching;

namespace AkkaKv.Core.Histories;

/// <summary>What a node knows of its cluster, and the bounds of its watches. A <see cref="HistoryActor"/> shares it with them.</summary>
internal sealed class HistoryView(WatchOptions options, GatewayOptions gateway)
{
    public WatchOptions Options => options;

    public TimeSpan Timeout => gateway.Timeout;

    public RingSnapshot? Ring { get; set; }

    public ReachabilitySnapshot? Reachability { get; set; }

    /// <summary>0 before the founding.</summary>
    public ulong ClusterId { get; set; }

    /// <summary>It rises whenever a partition has lost most of its copies. See ADR 126.</summary>
    public ulong LossRound { get; set; }

    /// <summary>The pages whose keys are being read.</summary>
    public RequestBound Pages { get; } = new(16);

    /// <summary>The objects that are loaded whatever their size is.</summary>
    public RequestBound WholeReads { get; } = new(4);

    public static int MajorityOf(RingSnapshot ring) => (ring.OwnersPerPartition / 2) + 1;

    /// <summary>Each of these may own a partition.</summary>
    public static NodeId[] MembersOf(RingSnapshot ring) =>
        [.. ring.MembersInOrder.Concat(ring.Second?.MembersInOrder ?? []).Select(static one => one.Node).Distinct().Order()];

    public Address GatewayOf(IActorContext context, StoreKey key) =>
        new(context.Self.Node, ActorRole.Gateway, (ulong)(Ring!.PartitionOf(key) % gateway.Gateways));
}
