using System.Net;
using System.Net.Sockets;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Options;
using AkkaKv.Node.Tests.Support;
using AkkaKv.Wire.Codec;
using AkkaKv.Wire.Handshake;

namespace AkkaKv.Node.Tests.Peers;

/// <summary>Peers that come, go and move while a node runs.</summary>
public sealed class MemberChangeTests
{
    private static readonly NodeId B = new("b");

    [Fact]
    public async Task A_member_that_joins_is_connected_and_one_that_leaves_is_not_spoken_to()
    {
        await using TestNode a = Teller("a");
        await using TestNode b = Teller("b");
        var receiver = new CollectingActor(1);
        b.Runtime.Spawn(ActorRole.Replica, 1, () => receiver);
        a.Runtime.Start();
        b.Runtime.Start();
        a.Runtime.PeerStatuses().ShouldBeEmpty();

        Want(a, b);
        Want(b, a);
        await a.ConnectedAsync("b");
        await b.ConnectedAsync("a");
        a.Runtime.TryPost(a.At(ActorRole.Replica, 7), new Note(1, 1)).ShouldBeTrue();
        (await receiver.All).ShouldBe([new Note(1, 1)]);

        Want(a);
        await a.DisconnectedAsync("b");
        await b.DisconnectedAsync("a");
        a.Runtime.PeerStatuses().ShouldBeEmpty();
        long dropped = a.Runtime.Counters().DroppedUnknownAddress;
        a.Runtime.TryPost(a.At(ActorRole.Replica, 7), new Note(1, 2)).ShouldBeTrue();
        while (a.Runtime.Counters().DroppedUnknownAddress == dropped)
            await Task.Yield();

        // The node that left still dials, and gets the reason why it is refused.
        (await a.LoggedAsync("b is no member of cluster 'test' as node a knows it")).ShouldContain("akkakv cluster join b");
    }

    [Theory]
    [InlineData(3600, 0)]
    [InlineData(0, 1)]
    public async Task A_node_whose_join_is_not_known_yet_causes_a_warning_only_after_a_while(int patienceSeconds, int warnings)
    {
        await using var a = new TestNode("a", configure: InCluster);
        a.Runtime.Start();
        await using var b = new TestNode("b", configure: options => InCluster(options) with { Peers = [new(a.Id, "127.0.0.1", a.Runtime.BoundTo!.Port)] });
        b.Runtime.Start();

        while (b.Runtime.PeerStatuses()[0].ConnectionsFailed < 9 || a.CountLogged("b is no member") < warnings)
            await Task.Yield();

        (a.CountLogged("b is no member"), b.CountLogged("b is no member")).ShouldBe((warnings, warnings));

        RuntimeOptions InCluster(RuntimeOptions options) => options with { ClusterId = 7, PeerStartMax = TimeSpan.FromSeconds(patienceSeconds) };
    }

    [Fact]
    public async Task A_member_that_comes_back_is_connected_again()
    {
        await using TestNode a = Teller("a");
        await using TestNode b = Teller("b");
        a.Runtime.Start();
        b.Runtime.Start();
        for (int round = 0; round < 3; round++)
        {
            Want(a, b);
            Want(b, a);
            await a.ConnectedAsync("b");
            await b.ConnectedAsync("a");
            Want(a);
            Want(b);
            await a.DisconnectedAsync("b");
            await b.DisconnectedAsync("a");
        }
    }

    [Fact]
    public async Task A_member_that_moved_is_dialled_where_it_is()
    {
        await using TestNode a = Teller("a");
        a.Runtime.Start();
        await using (TestNode before = Teller("b"))
        {
            before.Runtime.Start();
            Want(a, before);
            Want(before, a);
            await a.ConnectedAsync("b");
        }

        await using TestNode after = Teller("b");
        after.Runtime.Start();
        Want(after, a);
        Want(a, after);

        await a.ConnectedAsync("b");
        a.Runtime.PeerStatuses()[0].Endpoint.ShouldBe($"127.0.0.1:{after.Runtime.BoundTo!.Port}");
    }

    [Fact]
    public async Task The_agreed_address_of_a_moved_member_takes_precedence_over_the_settings()
    {
        // Bound without listening: nothing else gets the port, and each connection is refused.
        using var former = new Socket(SocketType.Stream, ProtocolType.Tcp);
        former.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var named = new PeerEndpoint(B, "127.0.0.1", ((IPEndPoint)former.LocalEndPoint!).Port);
        await using TestNode a = Teller("a", 0, named);
        await using TestNode b = Teller("b");
        a.Runtime.Start();
        b.Runtime.Start();
        Want(b, a);

        WantMembers(a, MemberOf(b) with { IsMoved = true });

        await a.ConnectedAsync("b");
        a.Runtime.PeerStatuses()[0].Endpoint.ShouldBe($"127.0.0.1:{b.Runtime.BoundTo!.Port}");
    }

    [Fact]
    public async Task Another_cluster_of_the_same_name_is_refused_with_the_reason()
    {
        await using TestNode a = Teller("a", clusterId: 0xAA);
        await using TestNode b = Teller("b", clusterId: 0xBB);
        a.Runtime.Start();
        b.Runtime.Start();

        Want(a, b);

        (await a.LoggedAsync("wrong cluster")).ShouldContain("with the id 00000000000000bb");
    }

    [Fact]
    public async Task A_peer_of_the_previous_release_learns_why_it_is_refused()
    {
        await using var node = new TestNode("a", ["b"]);
        node.Runtime.Start();
        Hello old = RawPeer.HelloFrom("b", "a", MessageClass.Data) with { ProtocolMin = 10, ProtocolMax = 10 };

        var (socket, answer) = await RawPeer.DialAsync(node.Runtime.BoundTo!, old);

        answer.Refusal.ShouldBe(Hello.BesideEarlierRelease("b"));
        (answer.Hello with { Class = default, Process = 0 }).ShouldBe(new Hello(11, 11, "test", "a", "b", 64, default));
        socket.Dispose();
    }

    // Its replica 7 forwards what it receives to b; its topology actor forwards what it receives to the network.
    private static TestNode Teller(string name, ulong clusterId = 0, params PeerEndpoint[] named)
    {
        var node = new TestNode(
            name,
            configure: options => options with { ClusterId = clusterId, NamedPeers = named, BackoffMax = TimeSpan.FromMilliseconds(100) });
        node.Runtime.Spawn(ActorRole.Topology, 0, () => new ScriptActor((context, message) => context.Send(node.At(ActorRole.Network, 0), message)));
        node.Runtime.Spawn(ActorRole.Replica, 7, () => new ScriptActor((context, message) => context.Send(new Address(B, ActorRole.Replica, 1), message)));
        return node;
    }

    private static void Want(TestNode node, params TestNode[] others) => WantMembers(node, [.. others.Select(MemberOf)]);

    private static void WantMembers(TestNode node, params RingMember[] others) =>
        node.Runtime.PostAlways(node.At(ActorRole.Topology, 0), new PeersWanted(0, others));

    private static RingMember MemberOf(TestNode node) => new(node.Id) { Endpoint = $"127.0.0.1:{node.Runtime.BoundTo!.Port}" };
}
