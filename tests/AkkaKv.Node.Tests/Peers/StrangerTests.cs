using System.Net;
using System.Net.Sockets;
using AkkaKv.Node.Tests.Support;
using AkkaKv.Tests;
using AkkaKv.Wire.Codec;
using AkkaKv.Wire.Frames;
using AkkaKv.Wire.Handshake;

namespace AkkaKv.Node.Tests.Peers;

/// <summary>What a program that is no member can do at the peer port.</summary>
public sealed class StrangerTests
{
    [Fact]
    public async Task Garbage_from_one_address_is_logged_once_whatever_it_says()
    {
        await using var node = new TestNode("a", ["b"]);
        node.Runtime.Start();
        for (int i = 0; i < 50; i++)
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(node.Runtime.BoundTo!);
            await socket.SendAsync(System.Text.Encoding.ASCII.GetBytes($"{i:0000} garbage"), SocketFlags.None);
            await RawPeer.UntilClosedAsync(socket);
        }

        await node.LoggedAsync("found '0000 gar'");
        node.Runtime.Counters().InboundBroken.ShouldBe(50);
        node.CountLogged("Closed an inbound connection").ShouldBe(1);
    }

    [Theory]
    [InlineData(3, 6)]
    [InlineData(256, 3)]
    public async Task Silent_strangers_do_not_keep_a_peer_out(int handshakes, int connections)
    {
        await using var node = new TestNode("a", ["b"], options => options with
        {
            HandshakesMax = handshakes,
            InboundConnectionsMax = connections,
            ConnectTimeout = TimeSpan.FromHours(1),
        });
        node.Runtime.Start();
        var strangers = new List<Socket>();
        for (int i = 0; i < 20; i++)
        {
            var stranger = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await stranger.ConnectAsync(node.Runtime.BoundTo!);
            strangers.Add(stranger);
            if (i >= 3)
                await RawPeer.UntilClosedAsync(strangers[i - 3]);
        }

        Socket[] peer = await RawPeer.DialAllAsync(node.Runtime.BoundTo!, "b", "a");
        foreach (Socket socket in (Socket[])[.. strangers, .. peer])
            socket.Dispose();
    }

    [FactExcept(Systems.MacOS, "its loopback lacks 127.0.0.2")]
    public async Task A_stranger_elsewhere_cannot_displace_a_connected_peer()
    {
        await using var node = new TestNode("a", ["b"], options => options with { Listen = new IPEndPoint(IPAddress.Any, 0) });
        node.Runtime.Start();
        var at = new IPEndPoint(IPAddress.Loopback, node.Runtime.BoundTo!.Port);
        Hello hello = RawPeer.HelloFrom("b", "a", MessageClass.Data);
        (Socket peer, _) = await RawPeer.DialAsync(at, hello);

        // The node answers a sign of life once the connection is the peer's current one.
        var sign = new byte[FrameCodec.HeaderBytes];
        FrameCodec.WriteHeader(sign, []);
        await peer.SendAsync(sign, SocketFlags.None);
        (await peer.ReceiveAsync(sign, SocketFlags.None).WaitAsync(Waiting.Max)).ShouldBeGreaterThan(0);

        (Socket stranger, _) = await RawPeer.DialAsync(at, hello, from: IPAddress.Parse("127.0.0.2"));
        await RawPeer.UntilClosedAsync(stranger);
        (await node.LoggedAsync("claims to be b")).ShouldContain("127.0.0.2");

        (Socket again, _) = await RawPeer.DialAsync(at, hello);
        await RawPeer.UntilClosedAsync(peer);
        foreach (Socket socket in (Socket[])[peer, stranger, again])
            socket.Dispose();
    }
}
