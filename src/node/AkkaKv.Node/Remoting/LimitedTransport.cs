using System.Reflection;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;
using DotNetty.Transport.Channels;

namespace AkkaKv.Node.Remoting;

/// <summary>Akka.Remote's TCP transport with a <see cref="ConnectionLimiter"/>. The HOCON of a stand-alone node names it.</summary>
/// <remarks>Akka.Remote has no such limit, and no public way to its listening socket. See docs/adr/0060.</remarks>
internal sealed class LimitedTransport : Transport
{
    private const string TcpTransport = "Akka.Remote.Transport.DotNetty.TcpTransport";

    // The thread that accepts must also own the connections, so that it can close one before it accepts the next.
    private const string OneThread = "server-socket-worker-pool { pool-size-min = 1, pool-size-max = 1 }";

    private readonly Transport _tcp;

    /// <param name="config">The section <c>akka.remote.dot-netty.tcp</c>, with <c>connections-max</c> and <c>handshakes-max</c>.</param>
    public LimitedTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = ConfigurationFactory.ParseString(OneThread).WithFallback(config);
        _tcp = (Transport)Activator.CreateInstance(typeof(Transport).Assembly.GetType(TcpTransport, throwOnError: true)!, system, Config)!;
    }

    public override string SchemeIdentifier => _tcp.SchemeIdentifier;

    public override long MaximumPayloadBytes => _tcp.MaximumPayloadBytes;

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        // The transport accepts nothing until the caller has completed this source.
        (Address, TaskCompletionSource<IAssociationEventListener>) listening = await _tcp.Listen();

        // An actor system shuts down when its TLS handshake fails, so closing that connection could end a member.
        if (Config.GetBoolean("enable-ssl"))
            return listening;
        if (_tcp.GetType().GetField("ServerChannel", BindingFlags.Instance | BindingFlags.NonPublic)?.GetValue(_tcp) is not IChannel server)
            throw new NotSupportedException("AkkaKv cannot limit the connections of this Akka.Remote. Use the release that it comes with.");
        server.Pipeline.AddFirst(new ConnectionLimiter(
            Config.GetInt("connections-max"), Config.GetInt("handshakes-max"), Logging.GetLogger(System, GetType())));
        return listening;
    }

    public override bool IsResponsibleFor(Address remote) => _tcp.IsResponsibleFor(remote);

    public override Task<AssociationHandle> Associate(Address remoteAddress) => _tcp.Associate(remoteAddress);

    public override Task<bool> Shutdown() => _tcp.Shutdown();
}
