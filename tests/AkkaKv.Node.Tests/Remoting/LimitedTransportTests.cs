using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using AkkaKv.Node.Remoting;
using AkkaKv.Node.Tests.Support;

namespace AkkaKv.Node.Tests.Remoting;

public sealed class LimitedTransportTests : IAsyncLifetime
{
    private readonly List<ActorSystem> _systems = [];
    private readonly List<Socket> _strangers = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        _strangers.ForEach(stranger => stranger.Dispose());
        await Task.WhenAll(_systems.Select(system => system.Terminate()));
    }

    [Theory]
    [InlineData(2, 100)]
    [InlineData(100, 3)]
    public async Task Silent_strangers_displace_only_each_other(int handshakes, int connections)
    {
        ActorSystem server = Start(handshakes, connections), member = Start();
        await ReachAsync(member, server);
        for (int number = 0; number < 20; number++)
            await ConnectAsync(server);

        await Task.WhenAll(_strangers[..^2].Select(RawPeer.UntilClosedAsync));
        await ReachAsync(member, server);
        await ReachAsync(Start(), server);
    }

    [Fact]
    public async Task When_members_have_all_places_a_further_connection_is_closed()
    {
        ActorSystem server = Start(connections: 1), member = Start();
        await ReachAsync(member, server);

        await RawPeer.UntilClosedAsync(await ConnectAsync(server));
        await ReachAsync(member, server);
    }

    [Fact]
    public async Task A_stranger_cannot_fill_a_large_frame_before_its_handshake()
    {
        Socket stranger = await ConnectAsync(Start());
        await stranger.SendAsync((byte[])[.. BitConverter.GetBytes(100_000), .. new byte[64 << 10]]);
        await RawPeer.UntilClosedAsync(stranger);
    }

    // No timeout closes a connection, and a member that has lost one cannot connect again.
    private ActorSystem Start(int handshakes = 100, int connections = 100)
    {
        _systems.Add(ActorSystem.Create("limited", ConfigurationFactory.ParseString($$"""
            akka { loggers = [], stdout-loglevel = OFF, actor.provider = remote }
            akka.remote { handshake-timeout = 1h, retry-gate-closed-for = 1h }
            akka.remote.dot-netty.tcp {
              transport-class = "{{typeof(LimitedTransport).AssemblyQualifiedName}}"
              hostname = "127.0.0.1", port = 0, connection-timeout = 1h
              handshakes-max = {{handshakes}}, connections-max = {{connections}}
            }
            """)));
        return _systems[^1];
    }

    private async Task<Socket> ConnectAsync(ActorSystem server)
    {
        _strangers.Add(new Socket(SocketType.Stream, ProtocolType.Tcp));
        await _strangers[^1].ConnectAsync(IPAddress.Loopback, AddressOf(server).Port!.Value);
        return _strangers[^1];
    }

    private static Task<IActorRef> ReachAsync(ActorSystem from, ActorSystem to) => from.ActorSelection($"{AddressOf(to)}/user").ResolveOne(Waiting.Max);

    private static Address AddressOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress;
}
