using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Node;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Options;
using AkkaKv.Node.Peers;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Stores;
using AkkaKv.Storage;

namespace AkkaKv.AkkaNet.Benchmarks;

/// <summary>
/// The configuration that all hosts of AkkaKv share here: N = 3, R = W = 2, 64 partitions, one loop each.
/// </summary>
internal abstract class AkkaKvContender(string? directory) : IContender
{
    protected const int Partitions = 64;

    protected static readonly NodeId[] Names = [new("node-1"), new("node-2"), new("node-3")];

    private IAkkaKvNode[] _services = [];

    public abstract string Name { get; }

    public async Task StartAsync()
    {
        _services = await StartNodesAsync();
        foreach (IAkkaKvNode service in _services)
        {
            while ((await service.MembersAsync()).Value.Count(member => member.Reachable) < 3)
                await Task.Delay(50);
        }
    }

    public async Task WriteAsync(int node, int key, byte[] value)
    {
        KvResult<WriteReceipt> reply =
            await _services[node].PutAsync(KeyOf(key), new PutRequest(value, LastWriteWins: true), RequestOptions.Default, default);
        if (reply.Error is { } error)
            throw new InvalidOperationException(error.Detail);
    }

    public async Task ReadAsync(int node, int key)
    {
        KvResult<EntrySnapshot> reply = await _services[node].GetAsync(KeyOf(key), RequestOptions.Default, default);
        if (reply.Error is { } error || !reply.Value.Found)
            throw new InvalidOperationException(reply.Error?.Detail ?? "the key does not exist");
    }

    public abstract ValueTask DisposeAsync();

    protected abstract Task<IAkkaKvNode[]> StartNodesAsync();

    protected NodePlan PlanOf(NodeId self, int[] ports)
    {
        RingMember[] members = [.. Names.Select((name, index) => new RingMember(name) { Endpoint = $"127.0.0.1:{ports[index]}" })];
        var gateway = new GatewayOptions
        {
            ContextSecret = "bench"u8.ToArray(),
            Places = [],
            Quorum = new QuorumDefaults(3, 2, 2),
            Timeout = TimeSpan.FromSeconds(10),
            Gateways = 1,
        };
        var store = new StoreOptions { Node = self.Name, Cluster = "bench", Time = TimeProvider.System, DrawId = NodeRuntime.DrawSeed };
        return new NodePlan(
            new NodeOptions(self, new RingTopology(1, Partitions, 3, members), gateway, new ReplicaOptions()) { Votes = true },
            1,
            store,
            directory is null ? null : Path.Combine(directory, Name.Replace(' ', '-'), self.Name),
            25,
            static _ => { });
    }

    protected static PeerEndpoint[] PeersOf(NodeId self, int[] ports) =>
        [.. Names.Select((name, index) => new PeerEndpoint(name, "127.0.0.1", ports[index])).Where(peer => peer.Node != self)];

    private static EntryKey KeyOf(int key) => EntryKey.FromText("bench", "key-" + key.ToString(CultureInfo.InvariantCulture));
}

/// <summary>Three nodes on event loops and TCP.</summary>
internal sealed class NodeContender(string? directory) : AkkaKvContender(directory)
{
    private readonly List<KvNode> _nodes = [];

    public override string Name => "AkkaKv";

    public override async ValueTask DisposeAsync()
    {
        foreach (KvNode node in _nodes)
            await node.DisposeAsync();
    }

    protected override Task<IAkkaKvNode[]> StartNodesAsync()
    {
        foreach (NodeId self in Names)
        {
            NodePlan plan = PlanOf(self, [0, 0, 0]);
            var host = new RuntimeOptions
            {
                Self = self,
                Cluster = "bench",
                RingPartitions = Partitions,
                Peers = [.. PeersOf(self, [0, 0, 0])],
            };
            _nodes.Add(KvNode.Open(new KvNodePlan(plan with { Actors = WithoutPlaces(plan.Actors) }, host), TimeProvider.System));
        }

        int[] ports = [.. _nodes.Select(node => node.Bind().Port)];
        for (int index = 0; index < _nodes.Count; index++)
        {
            foreach (PeerEndpoint peer in PeersOf(Names[index], ports))
                _nodes[index].SetPeerEndpoint(peer.Node, peer.Host, peer.Port);
        }

        _nodes.ForEach(node => node.Start());
        return Task.FromResult<IAkkaKvNode[]>([.. _nodes]);
    }

    // The ports are known only once the nodes are listening.
    private static NodeOptions WithoutPlaces(NodeOptions actors) =>
        actors with { Topology = actors.Topology with { Members = [.. Names.Select(name => new RingMember(name))] } };
}
