using System.Threading.Channels;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Tests.Connections;
using AkkaKv.Node.Tests.Support;

namespace AkkaKv.Node.Tests.Peers;

public sealed class PeerTlsTests() : TlsContract("peer")
{
    [Fact]
    public Task A_node_cannot_speak_for_another() => RefusesBothDirectionsAsync(Authority.Node("c"), "belongs to node c, not to b");

    [Fact]
    public async Task A_valid_certificate_does_not_make_a_member()
    {
        ITestEndpoint a = Start("a", A);
        var c = (Endpoint)Start("c", Authority.Node("c"));
        _ = c.ConnectAsync(a.Tap.Port);

        (await A.RefusedAsync("c is no member")).User.ShouldBe("c");
        await c.Node.LoggedAsync("c is no member");
        await LinkAsync(a);
    }

    private protected override ITestEndpoint Create(string name, NodeTls? tls) => new Endpoint(name, tls);

    /// <summary>Messages of eight bytes use the data connection, which a loop reads. Others use the bulk connection.</summary>
    private sealed class Endpoint : ITestEndpoint
    {
        private readonly Channel<byte[]> _received = Channel.CreateUnbounded<byte[]>();
        private readonly NodeId _other;

        public Endpoint(string name, NodeTls? tls)
        {
            _other = new NodeId(name == "a" ? "b" : "a");
            Node = new TestNode(
                name,
                [_other.Name],
                options => options with { HandshakesMax = HandshakesMax, ConnectTimeout = TimeSpan.FromHours(1) },
                hook: hooks => hooks with { Tls = tls });
            Node.Runtime.Spawn(ActorRole.Replica, 1, () => new ScriptActor((_, message) =>
                _received.Writer.TryWrite(message is Note note ? BitConverter.GetBytes(note.Sequence) : ((Blob)message).Bytes.ToArray())));
            Node.Runtime.Spawn(ActorRole.Replica, 2, () => new ScriptActor((context, message) =>
                context.Send(new Address(_other, ActorRole.Replica, 1), message)));
            Node.Runtime.Start();
            Tap.Target = Node.Runtime.BoundTo!.Port;
        }

        public TestNode Node { get; }

        public Wiretap Tap { get; } = new();

        public ChannelReader<byte[]> Received => _received.Reader;

        public Task ConnectAsync(int port)
        {
            Node.Runtime.SetPeerEndpoint(_other, "127.0.0.1", port);
            return Node.ConnectedAsync(_other.Name);
        }

        public Task DisconnectedAsync() => Node.DisconnectedAsync(_other.Name);

        public void Send(byte[] message) => Node.Runtime
            .TryPost(Node.At(ActorRole.Replica, 2), message.Length == 8 ? new Note(0, BitConverter.ToInt64(message)) : new Blob(message))
            .ShouldBeTrue();

        public ValueTask DisposeAsync()
        {
            Tap.Dispose();
            return Node.DisposeAsync();
        }
    }
}
