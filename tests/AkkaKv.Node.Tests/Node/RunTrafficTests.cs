using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Node;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Options;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Stores;
using AkkaKv.Node.Tests.Support;
using AkkaKv.Serving;
using AkkaKv.Storage;

namespace AkkaKv.Node.Tests.Node;

public sealed class RunTrafficTests
{
    private static readonly NodeId[] Names = PrimaryOrder.Of([new("a"), new("b"), new("c")]);

    [Fact]
    public async Task A_pipeline_of_128_commands_takes_as_many_frames_as_one_command()
    {
        await using KvNode primary = Open(0), entry = Open(1), third = Open(2);
        KvNode[] nodes = [primary, entry, third];
        foreach ((KvNode node, int port) in nodes.Select(node => (node, node.Bind().Port)))
            Array.ForEach([.. nodes.Except([node])], other => other.SetPeerEndpoint(node.Self, "127.0.0.1", port));
        Array.ForEach(nodes, node => node.Start());

        // The request, two accepts, two votes and the response; then the question to the primary and its answer.
        (await FramesOfAsync(nodes, key => $"set {key} value", expected: 6)).ShouldBeLessThanOrEqualTo(6);
        (await FramesOfAsync(nodes, key => $"get {key}", expected: 2)).ShouldBeLessThanOrEqualTo(2);
    }

    // Elections, gossip and repair send frames too, so it tries until a run is undisturbed.
    private static async Task<long> FramesOfAsync(KvNode[] nodes, Func<int, string> lineOf, int expected)
    {
        using var patience = new CancellationTokenSource(Waiting.Max / 4);
        ICommandStore store = ((ICommandHost)nodes[1].Peers).Commands;
        long least = long.MaxValue;
        while (least > expected && !patience.IsCancellationRequested)
        {
            PipelinedCommand[] run = [.. Enumerable.Range(0, 128).Select(key => Array.ConvertAll(lineOf(key).Split(' '), Encoding.ASCII.GetBytes))
                .Select(parts => new PipelinedCommand(parts[1], parts))];
            long before = Frames();
            await store.RunAllAsync("db0", run, isResp3: false, RequestOptions.Default);
            least = run.All(command => command.Reply is not null) ? Math.Min(least, Frames() - before) : least;
        }

        return least;

        long Frames() => nodes.SelectMany(node => node.Host.PeerStatuses()).Sum(peer => peer.Sent.Messages);
    }

    private static KvNode Open(int rank)
    {
        NodeId self = Names[rank];
        var gateway = new GatewayOptions { ContextSecret = "s"u8.ToArray(), Places = [] };
        var ring = new RingTopology(1, 16, 3, [.. Names.Order().Select(name => new RingMember(name))]);
        var store = new StoreOptions { Node = self.Name, Cluster = "test", Time = TimeProvider.System, DrawId = () => 7 + (ulong)rank };
        var node = new NodePlan(new NodeOptions(self, ring, gateway, new ReplicaOptions()) { Votes = true }, 1, store, null, 25, _ => { });
        PeerEndpoint[] peers = [.. Names.Except([self]).Select(name => new PeerEndpoint(name, "", 0))];
        return KvNode.Open(new(node, new() { Self = self, Cluster = "test", RingPartitions = 16, Loops = 1, Peers = peers }), TimeProvider.System);
    }
}
