using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Node;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Options;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Stores;
using AkkaKv.Storage;

namespace AkkaKv.Node.Tests.Node;

/// <summary>A whole node named "a" with a store in memory.</summary>
/// <remarks>With peers it has no logs, and so is ready without a founding.</remarks>
internal static class OpenNode
{
    public static KvNode Of(int loops, params PeerEndpoint[] peers) => Of(loops, TimeProvider.System, peers);

    public static KvNode Of(int loops, TimeProvider clock, params PeerEndpoint[] peers)
    {
        var self = new NodeId("a");
        var gateway = new GatewayOptions
        {
            ContextSecret = "s"u8.ToArray(),
            Places = [],
            Quorum = new QuorumDefaults(1, 1, 1),
            Gateways = loops,
        };
        RingMember[] members = [new RingMember(self), .. peers.Select(peer => new RingMember(peer.Node))];
        var plan = new KvNodePlan(
            new NodePlan(
                new NodeOptions(self, new RingTopology(1, 64, 1, members), gateway, new ReplicaOptions()) { Votes = peers is [] },
                loops,
                new StoreOptions { Node = "a", Cluster = "test", Time = TimeProvider.System, DrawId = () => 7 },
                DataDirectory: null,
                SiblingsWarn: 25,
                _ => { }),
            new RuntimeOptions { Self = self, Cluster = "test", RingPartitions = 64, Loops = loops, Peers = peers });
        KvNode node = KvNode.Open(plan, clock);
        node.Start();
        return node;
    }

    /// <summary>Ends when the node's actors have told each other what they know at the start, or have stopped.</summary>
    public static async Task WaitReadyAsync(KvNode node)
    {
        long began = TimeProvider.System.GetTimestamp();
        while (!node.Stopped.IsCompleted && (await node.HealthAsync(default)).Value is { Ready: false } health)
        {
            TimeProvider.System.GetElapsedTime(began).ShouldBeLessThan(TimeSpan.FromSeconds(30), string.Join(' ', health.Reasons));
            await Task.Yield();
        }
    }
}
