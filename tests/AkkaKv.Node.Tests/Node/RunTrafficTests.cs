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
    private static readonly NodeId[] Names = LeaderOrder.Of([new("a"), new("b"), new("c")]);

    [Fact]
    public async Task A_pipeline_of_128_commands_takes_as_many_frames_as_one_command()
    {
        await using KvNode primary = Open(0), entry = Open(1), third = Open(2);
        KvNode[] nodes = Connect(primary, entry, third);

        // The request, two accepts, two votes and the response; then the question to the primary and its answer.
        (await FramesOfAsync(nodes, key => $"set {key} value", expected: 6)).ShouldBeLessThanOrEqualTo(6);
        (await FramesOfAsync(nodes, key => $"get {key}", expected: 2)).ShouldBeLessThanOrEqualTo(2);
    }

    [Fact]
    public async Task A_batch_of_128_keys_takes_one_frame_to_each_peer_and_one_back()
    {
        await using KvNode first = Open(0), second = Open(1), third = Open(2);
        KvNode[] nodes = Connect(first, second, third);
        IKeyValueStore store = first;
        EntryKey[] keys = [.. Enumerable.Range(0, Batch.KeysMax).Select(key => EntryKey.FromText("b", $"{key}"))];
        BatchPut[] puts = [.. keys.Select(key => new BatchPut(key, new PutRequest(key.Name, LastWriteWins: true)))];

        (await FramesOfAsync(nodes, () => OnLoopAsync(() => store.PutManyAsync(puts, new(W: 3))), expected: 4)).ShouldBeLessThanOrEqualTo(4);
        (await FramesOfAsync(nodes, () => OnLoopAsync(() => store.GetManyAsync(keys, new(R: 3))), expected: 4)).ShouldBeLessThanOrEqualTo(4);

        // As in the server, whose loop reads the request.
        async Task<bool> OnLoopAsync<T>(Func<ValueTask<IReadOnlyList<KvResult<T>>>> call)
            where T : class
        {
            await first.MembersAsync();
            return (await call()).All(result => result.IsSuccess);
        }
    }

    private static KvNode[] Connect(params KvNode[] nodes)
    {
        foreach ((KvNode node, int port) in nodes.Select(node => (node, node.Bind().Port)))
            Array.ForEach([.. nodes.Except([node])], other => other.SetPeerEndpoint(node.Self, "127.0.0.1", port));
        Array.ForEach(nodes, node => node.Start());
        return nodes;
    }

    private static Task<long> FramesOfAsync(KvNode[] nodes, Func<int, string> lineOf, int expected) => FramesOfAsync(
        nodes,
        async () =>
        {
            PipelinedCommand[] run = [.. Enumerable.Range(0, 128).Select(key => Array.ConvertAll(lineOf(key).Split(' '), Encoding.ASCII.GetBytes))
                .Select(parts => new PipelinedCommand(parts[1], parts))];
            await nodes[1].Peers.Commands.RunAllAsync("db0", run, isResp3: false, RequestOptions.Default);
            return run.All(command => command.Reply is not null);
        },
        expected);

    // Elections, gossip and repair send frames too, so it tries until a run is undisturbed.
    private static async Task<long> FramesOfAsync(KvNode[] nodes, Func<Task<bool>> succeeds, int expected)
    {
        using var patience = new CancellationTokenSource(Waiting.Max / 4);
        long least = long.MaxValue;
        while (least > expected && !patience.IsCancellationRequested)
        {
            long before = Frames();
            least = await Task.Run(succeeds) ? Math.Min(least, Frames() - before) : least;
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
        return KvNode.Open(new(node, new() { Self = self, Cluster = "test", RingPartitions = 16, Loops = 1, Peers = peers, RunCallersAsynchronously = false }), TimeProvider.System);
    }
}
