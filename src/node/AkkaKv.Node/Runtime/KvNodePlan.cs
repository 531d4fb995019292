using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Options;
using AkkaKv.Node.Stores;

namespace AkkaKv.Node.Runtime;

/// <summary>The complete plan of a node.</summary>
/// <param name="Node">Actors, store and log. Its loops are those of <paramref name="Runtime"/>.</param>
/// <param name="Runtime">Loops, connections and bounds.</param>
internal sealed record KvNodePlan(NodePlan Node, RuntimeOptions Runtime)
{
    /// <summary>Answers some store messages in place of the store; null for none.</summary>
    public INodeStoreLayer? Layer { get; init; }

    /// <summary>The plan for a node with this store. The configuration in the store takes precedence over the settings.</summary>
    internal KvNodePlan With(NodeStore store)
    {
        NodePlan node = Node.With(store);
        RuntimeOptions runtime = RuntimeIn(node.Actors.Configuration);
        runtime = runtime with { NamedPeers = Runtime.Peers, AwaitsAdmission = Node.Actors.Directories is not null };
        return this with { Node = node, Runtime = runtime };
    }

    /// <summary>The options of the runtime in a cluster with this configuration; null for that of the settings.</summary>
    internal RuntimeOptions RuntimeIn(ClusterConfiguration? known) => known is null ? Runtime : Runtime with
    {
        RingPartitions = known.Partitions,
        ClusterId = known.ClusterId,
        Peers = [.. known.Everyone.Where(member => member.Node != Runtime.Self).Select(PeerOf)],
    };

    private PeerEndpoint PeerOf(RingMember member) =>
        Runtime.Peers.FirstOrDefault(peer => peer.Node == member.Node)
        ?? PeerEndpoint.TryParse(member.Node, member.Endpoint)
        ?? new PeerEndpoint(member.Node, "", 0);
}
