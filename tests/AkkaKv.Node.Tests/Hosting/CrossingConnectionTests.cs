using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Configuration;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Settings;

namespace AkkaKv.Node.Tests.Hosting;

/// <summary>
/// A restarted server connects to a member while that member connects to it. Akka.Remote on the member abandons its own connection
/// without closing it, and the restarted server reads only the connection that arrived last.
/// </summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class CrossingConnectionTests : IAsyncLifetime
{
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(1));

    // The address under which the member knows the server. The test decides when each connection gets through.
    private readonly Socket _address = FreePorts.Hold();
    private readonly ConcurrentBag<Socket> _sockets = [];
    private readonly List<ActorSystem> _systems = [];
    private readonly Config _hocon = StandaloneHocon.Of(AkkaKvOptions.FromHocon(ConfigurationFactory.ParseString("""
        akkakv.cluster { n = 1, r = 1, w = 1, members = [{ name = a, endpoint = "127.0.0.1:1" }] }
        akkakv.node.name = a
        """)).Settings, port: 0, isFounder: false);

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_systems.Select(system => system.Terminate()));
        await _deadline.CancelAsync();
        foreach (Socket socket in _sockets)
            socket.Dispose();
        _address.Dispose();
        _deadline.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_restarted_server_hears_a_member_whose_abandoned_connection_arrives_late(bool arrivesLast)
    {
        ActorSystem member = Start("port = 0");
        (ActorSystem former, int formerPort) = StartServer();
        (ActorSystem server, int port) = StartServer();
        Task met = HearAsync(former, member, "former");
        Socket first = await AcceptAsync();
        await ForwardAsync(first, formerPort);
        await met;

        // The former incarnation ends. After a reset instead, the member would forget its uid and abandon nothing.
        first.Shutdown(SocketShutdown.Send);
        Socket abandoned = await AcceptAsync();
        await HearAsync(member, server, "restarted");
        if (!arrivesLast)
            await ForwardAsync(abandoned, port);
        _ = ForwardAllAsync(port);
        if (arrivesLast)
        {
            await HearAsync(server, member, "before");
            await ForwardAsync(abandoned, port);
        }

        await HearAsync(server, member, "after", messages: 20);
    }

    private ActorSystem Start(string transport)
    {
        Config own = ConfigurationFactory.ParseString($$"""
            akka.loggers = []
            akka.actor.provider = remote
            akka.remote.dot-netty.tcp { {{transport}} }
            """);
        _systems.Add(ActorSystem.Create("akkakv", own.WithFallback(_hocon)));
        return _systems[^1];
    }

    private (ActorSystem System, int Port) StartServer()
    {
        int port = FreePorts.TakeRow(1);
        return (Start($"port = {port}, public-port = {((IPEndPoint)_address.LocalEndPoint!).Port}"), port);
    }

    // The sender continues until the test ends, as a member does with its heartbeats.
    private async Task HearAsync(ActorSystem receiver, ActorSystem sender, string name, int messages = 1)
    {
        var heard = Channel.CreateUnbounded<string>();
        receiver.ActorOf(Props.Create(() => new Listener(heard.Writer)), name);
        ActorSelection listener = sender.ActorSelection($"{((ExtendedActorSystem)receiver).Provider.DefaultAddress}/user/{name}");
        sender.Scheduler.ScheduleTellRepeatedly(TimeSpan.Zero, TimeSpan.FromMilliseconds(100), listener, name, ActorRefs.NoSender);
        for (int count = 0; count < messages; count++)
            await heard.Reader.ReadAsync(_deadline.Token);
    }

    private async Task<Socket> AcceptAsync() => Keep(await _address.AcceptAsync(_deadline.Token));

    private async Task ForwardAllAsync(int port)
    {
        while (true)
            _ = ForwardAsync(await AcceptAsync(), port);
    }

    // Returns when the server has responded to the handshake.
    private async Task ForwardAsync(Socket near, int port)
    {
        Socket far = Keep(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        await far.ConnectAsync(IPAddress.Loopback, port, _deadline.Token);
        _ = CopyAsync(near, far);
        await far.ReceiveAsync(new byte[1], SocketFlags.Peek, _deadline.Token);
        _ = CopyAsync(far, near);
    }

    private async Task CopyAsync(Socket from, Socket to)
    {
        await using NetworkStream source = new(from), target = new(to, ownsSocket: true);
        await source.CopyToAsync(target, _deadline.Token);
    }

    private Socket Keep(Socket socket)
    {
        _sockets.Add(socket);
        return socket;
    }

    private sealed class Listener : ReceiveActor
    {
        public Listener(ChannelWriter<string> heard) => Receive<string>(message => heard.TryWrite(message));
    }
}
