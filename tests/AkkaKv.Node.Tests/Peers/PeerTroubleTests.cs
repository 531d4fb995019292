using System.Collections.Concurrent;
using System.Net.Sockets;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Inboxes;
using AkkaKv.Node.Options;
using AkkaKv.Node.Peers;
using AkkaKv.Node.Polling;
using AkkaKv.Node.Tests.Support;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Node.Tests.Peers;

public sealed class PeerTroubleTests
{
    [Fact]
    public async Task A_node_out_of_file_descriptors_while_dialling_does_not_stop_and_dials_again()
    {
        int failures = 7;
        await using var a = new TestNode("a", ["b"], Impatient, hook: hooks => hooks with
        {
            OpenSocket = () => Interlocked.Decrement(ref failures) >= 0 ? throw OutOfDescriptors() : new Socket(SocketType.Stream, ProtocolType.Tcp),
        });
        await using var b = new TestNode("b", ["a"], Impatient);

        await TestCluster.StartAsync(a, b);

        a.Runtime.Stopped.IsCompleted.ShouldBeFalse();
        a.Runtime.PeerStatuses()[0].ConnectionsFailed.ShouldBe(7);
        a.CountLogged("No ").ShouldBeInRange(1, 3);
        (await a.LoggedAsync(OutOfDescriptors().Message)).ShouldContain("connection to b");
    }

    [Fact]
    public async Task A_node_out_of_file_descriptors_while_accepting_does_not_stop_and_accepts_later()
    {
        int failures = 5;
        await using var a = new TestNode("a", ["b"], Impatient, hook: hooks => hooks with
        {
            Accept = (listening, stop) => Interlocked.Decrement(ref failures) >= 0
                ? ValueTask.FromException<Socket>(failures == 0 ? new ArgumentException(OutOfDescriptors().Message) : OutOfDescriptors())
                : listening.AcceptAsync(stop),
        });
        await using var b = new TestNode("b", ["a"], Impatient);

        await TestCluster.StartAsync(a, b);

        a.Runtime.Stopped.IsCompleted.ShouldBeFalse();
        a.Runtime.Counters().InboundAcceptsFailed.ShouldBe(5);
        a.CountLogged("could not be accepted").ShouldBe(1);
    }

    [Fact]
    public void One_outdated_peer_does_not_mark_a_member_as_removed()
    {
        var peers = new PeerTable { ClusterId = 7 };
        peers.Replace("bcd".Select((name, at) => new PeerLink(new(new NodeId($"{name}"), "127.0.0.1", 1), at, new(), new TestCodec(), TimeProvider.System)));
        List<bool> changes = [];

        peers.Answered("b", disowns: true, changes.Add);
        changes.ShouldBeEmpty();
        peers.Answered("c", disowns: true, changes.Add);
        peers.Answered("b", disowns: false, changes.Add);
        changes.ShouldBe([true, false]);
    }

    [Fact]
    public void One_founded_peer_stops_a_late_founder()
    {
        var peers = new PeerTable();
        peers.Replace("bcd".Select((name, at) => new PeerLink(new(new NodeId($"{name}"), "127.0.0.1", 1), at, new(), new TestCodec(), TimeProvider.System)));
        List<bool> changes = [];

        peers.Answered("b", disowns: true, changes.Add);

        changes.ShouldBe([true]);
    }

    [Fact]
    public async Task A_connection_that_was_closed_while_it_broke_is_still_told_by_its_address()
    {
        // 1. Malformed bytes arrive. 2. The watch closes the silent connection. 3. Code that then asked the socket for its
        // address got the socket's exception, and the failure was not logged.
        var options = new RuntimeOptions { Self = new NodeId("a"), Cluster = "test", RingPartitions = 64 };
        var hooks = new RuntimeHooks();
        var inboxes = new NodeInboxes([], new CallTable(1, true, 1), new LoopPoller(epoll: null));
        await using var listener = new PeerListener(options, hooks, inboxes, new PeerTable(), new TestCodec(), TimeProvider.System);
        using var listening = new Socket(SocketType.Stream, ProtocolType.Tcp);
        listening.Bind(options.Listen);
        listening.Listen();
        using var dialled = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await dialled.ConnectAsync(listening.LocalEndPoint!);
        var connection = new InboundConnection(await listening.AcceptAsync(), listener, options, new TestCodec(), TimeProvider.System);

        connection.Close();

        connection.From.ShouldContain(":");
    }

    [Fact]
    public async Task A_closed_connection_is_no_warning_when_a_write_notices_it_first()
    {
        using var peer = new RawPeer();
        var dialled = new ConcurrentQueue<Socket>();
        await using var node = new TestNode("a", ["b"], Impatient, hook: hooks => hooks with { OpenSocket = Open });
        node.Runtime.SetPeerEndpoint(new NodeId("b"), "127.0.0.1", peer.Port);
        node.Runtime.Start();
        Socket[] first = await peer.AcceptAllAsync("b");

        // The next sign of life meets a broken pipe, while the read still waits.
        Array.ForEach([.. dialled], socket => socket.Shutdown(SocketShutdown.Send));
        Socket[] second = await peer.AcceptAllAsync("b");

        node.CountLogged("No ").ShouldBe(0);
        Array.ForEach([.. first, .. second], socket => socket.Dispose());

        Socket Open()
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            dialled.Enqueue(socket);
            return socket;
        }
    }

    private static RuntimeOptions Impatient(RuntimeOptions options) => options with
    {
        BackoffFirst = TimeSpan.FromMilliseconds(1),
        BackoffMax = TimeSpan.FromMilliseconds(5),
    };

    private static SocketException OutOfDescriptors() => new((int)SocketError.TooManyOpenSockets);
}
