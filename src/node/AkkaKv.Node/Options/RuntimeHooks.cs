using System.Net.Sockets;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Events;

namespace AkkaKv.Node.Options;

/// <summary>Notifications of the host to its owner, and parts that the owner provides. Called from any thread; must be quick.</summary>
internal sealed record RuntimeHooks
{
    /// <summary>Makes each loop's service behind <see cref="ActorRole.Store"/>; null leaves the address unknown.</summary>
    public Func<LoopPort, ILoopService>? MakeStore { get; init; }

    /// <summary>
    /// All connections to a peer are open. Never called at the same time as <see cref="PeerDisconnected"/> for the same peer.
    /// </summary>
    public Action<NodeId> PeerConnected { get; init; } = static _ => { };

    /// <summary>A connected peer has lost a connection.</summary>
    public Action<NodeId> PeerDisconnected { get; init; } = static _ => { };

    /// <summary>The peers begin or cease to say that this node is no member.</summary>
    internal Action<bool> RemovalChanged { get; init; } = static _ => { };

    /// <summary>Writes an event to the log.</summary>
    public Action<NodeEvent> Log { get; init; } = static _ => { };

    /// <summary>Secures the connections to peers; null without TLS.</summary>
    internal NodeTls? Tls { get; init; }

    /// <summary>Makes the socket for a connection to a peer. Fails when the process has no file descriptors left.</summary>
    internal Func<Socket> OpenSocket { get; init; } = static () => new Socket(SocketType.Stream, ProtocolType.Tcp);

    /// <summary>Accepts the next connection of a peer. Fails for the same reason.</summary>
    internal Func<Socket, CancellationToken, ValueTask<Socket>> Accept { get; init; } =
        static (listening, stop) => listening.AcceptAsync(stop);
}
