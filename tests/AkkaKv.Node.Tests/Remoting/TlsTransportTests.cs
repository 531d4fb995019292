using System.Net.Security;
using System.Net.Sockets;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Remoting;
using AkkaKv.Node.Tests.Connections;
using AkkaKv.Node.Tests.Support;

namespace AkkaKv.Node.Tests.Remoting;

[Trait(Tier.Name, Tier.Ci)]
public sealed class TlsTransportTests() : TlsContract("akka")
{
    [Fact]
    public async Task An_actor_system_survives_a_failed_outbound_handshake()
    {
        ITestEndpoint a = Start("a", A);
        await Should.ThrowAsync<ActorNotFoundException>(a.ConnectAsync(Start("b", null).Tap.Port));
        await LinkAsync(a);
    }

    [Fact]
    public async Task When_members_have_all_places_a_further_connection_is_closed()
    {
        await using var a = new Endpoint(A.Tls, connections: 1);
        ITestEndpoint b = await LinkAsync(a);

        await RawPeer.UntilClosedAsync(await ConnectAsync(a));
        await A.RefusedAsync("use all connections");
        await PassAsync(b, a, new byte[8]);
    }

    [Theory]
    [InlineData(int.MaxValue, "the limit is 128000")]
    [InlineData(-7, "another protocol")]
    public async Task A_frame_with_an_invalid_length_is_refused(int length, string reason)
    {
        Socket socket = await ConnectAsync(Start("a", A));
        SslStream stream = await HandshakeAsync(socket, B.Certificates.Certificate);
        await stream.WriteAsync((byte[])[.. BitConverter.GetBytes(length), 0]);

        await RawPeer.UntilClosedAsync(socket);
        await A.RefusedAsync(reason);
    }

    private protected override ITestEndpoint Create(string name, NodeTls? tls) => new Endpoint(tls, connections: 100);

    /// <summary>No timeout closes a connection, and a system that has lost one cannot connect again.</summary>
    private sealed class Endpoint : ITestEndpoint
    {
        private readonly Channel<byte[]> _received = Channel.CreateUnbounded<byte[]>();
        private readonly Signal _disconnected = new();
        private readonly ExtendedActorSystem _system;
        private IActorRef? _other;

        public Endpoint(NodeTls? tls, int connections)
        {
            Tap.Target = FreePorts.Take(1)[0];
            Config config = ConfigurationFactory.ParseString($$"""
                akka { loggers = [], stdout-loglevel = OFF, actor.provider = remote }
                akka.remote { handshake-timeout = 1h, retry-gate-closed-for = 1h, use-passive-connections = off }
                akka.remote.flush-wait-on-shutdown = 10ms
                akka.remote.dot-netty.tcp {
                  hostname = "127.0.0.1", port = {{Tap.Target}}, public-port = {{Tap.Port}}, connection-timeout = 1h
                  handshakes-max = {{HandshakesMax}}, connections-max = {{connections}}
                }
                """);
            _system = (ExtendedActorSystem)(tls is null
                ? ActorSystem.Create("tls", config)
                : ActorSystem.Create(
                    "tls", BootstrapSetup.Create().WithConfig(AkkaKvTlsSetup.Config.WithFallback(config)).And(new AkkaKvTlsSetup(tls))));
            IActorRef receiver = _system.ActorOf(Props.Create(() => new Receiver(_received.Writer, _disconnected)), "receiver");
            _system.EventStream.Subscribe(receiver, typeof(DisassociatedEvent));
        }

        public Wiretap Tap { get; } = new();

        public ChannelReader<byte[]> Received => _received.Reader;

        public async Task ConnectAsync(int port) => _other = await _system
            .ActorSelection($"{_system.Provider.DefaultAddress.WithPort(port)}/user/receiver").ResolveOne(Waiting.Max);

        public Task DisconnectedAsync() => _disconnected.WaitAsync();

        public void Send(byte[] message) => _other.Tell(message);

        public async ValueTask DisposeAsync()
        {
            await _system.Terminate();
            Tap.Dispose();
        }
    }

    private sealed class Receiver : ReceiveActor
    {
        public Receiver(ChannelWriter<byte[]> received, Signal disconnected)
        {
            Receive<byte[]>(message => received.TryWrite(message));
            Receive<DisassociatedEvent>(_ => disconnected.Set());
        }
    }
}
