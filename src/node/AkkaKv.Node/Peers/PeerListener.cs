using System.Net;
using System.Net.Sockets;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Events;
using AkkaKv.Node.Inboxes;
using AkkaKv.Node.Options;
using AkkaKv.Serving;
using AkkaKv.Wire.Codec;
using AkkaKv.Wire.Handshake;

namespace AkkaKv.Node.Peers;

/// <summary>Accepts a limited number of connections from peers, and closes silent ones.</summary>
internal sealed class PeerListener(
    RuntimeOptions options, RuntimeHooks hooks, NodeInboxes inboxes, PeerTable peers, IMessageCodec codec, TimeProvider clock)
    : IAsyncDisposable
{
    // Connections that wait in the kernel take no descriptors.
    private const int Backlog = 512;

    private readonly Socket _socket = new(options.Listen.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
    private readonly Lock _gate = new();
    private readonly AcceptedConnections<InboundConnection> _accepted = new(options.InboundConnectionsMax, options.HandshakesMax);
    private readonly Dictionary<(NodeId Peer, MessageClass Group), InboundConnection> _current = [];
    private readonly RepetitionLimiter _repetitions = new(linesMax: 1, kindsMax: 128, clock);
    private readonly DropLog _drops = new(hooks.Log, clock);
    private bool _isClosed;

    public InboundCounters Counters { get; } = new();

    public UnknownPeers Unknown { get; } = new(options.PeerStartMax, clock);

    public ISocketPoller Poller => inboxes.Poller;

    public NodeTls? Tls => hooks.Tls;

    public IPEndPoint Bind()
    {
        // .NET lets a restarted node listen on its port although old connections remain. Requesting this with the
        // socket option would also let two running nodes share the port.
        _socket.Bind(options.Listen);
        _socket.Listen(Backlog);
        return (IPEndPoint)_socket.LocalEndPoint!;
    }

    public async Task RunAsync(CancellationToken stop)
    {
        Task watching = WatchAsync(stop);
        while (!stop.IsCancellationRequested)
        {
            await AcceptOneAsync(stop);
            // A stream of new connections must not keep the thread that polls all sockets.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }

        await watching;
    }

    /// <summary>Closes everything. Completes when nothing more will be posted.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_gate)
            _isClosed = true;
        InboundConnection[] open = _accepted.ToArray();
        _socket.Dispose();
        foreach (InboundConnection connection in open)
            connection.Close();
        await Task.WhenAll(open.Select(connection => connection.Ended));
    }

    /// <summary>Welcomes or refuses a node.</summary>
    public HelloAnswer AnswerTo(Hello other)
    {
        Hello own = peers.HelloTo(other.Node, other.Class, options);
        if (own.RefusalOf(other) is { } mismatch)
            return new(own, mismatch);
        if (peers.Find(new NodeId(other.Node)) is not { } link)
        {
            string refusal = other.ClusterId == 0 && own.ClusterId != 0
                ? UnknownPeers.RefusalOfLateFounder(other.Node)
                : UnknownPeers.RefusalOf(other.Node, options.Cluster, options.Self.Name);
            return new(own, refusal) { IsUnknownNode = true };
        }

        // When a node restarts, the connections of its former process are closed first.
        return new(own, link.IsAnotherProcess(other.Process)
            ? $"another process of {other.Node} answers at {link.Endpoint.Host}:{link.Endpoint.Port}, where {options.Self} reaches it. "
                + $"Two processes must not be one node: stop the one that runs on a copy of the data directory of {other.Node}."
            : null);
    }

    /// <summary>The connection is about to be welcomed, so it no longer counts as a handshake.</summary>
    public void Welcomes(InboundConnection connection) => _accepted.EndHandshake(connection);

    /// <summary>
    /// Makes this the only connection of its peer and class. The former one is closed, and has posted its last message
    /// when this returns, so a reconnection does not change the order of messages.
    /// </summary>
    /// <returns>False when the peer is no longer a member, or when the connection may not replace the former one.</returns>
    public async Task<bool> TakeOverAsync(InboundConnection connection, NodeId peer, MessageClass group)
    {
        if (!await MayTakeOverAsync(connection, peer, group))
            return false;
        InboundConnection? before;
        lock (_gate)
        {
            // Under the lock, so that the end of one connection is reported before the beginning of the next.
            if (peers.Find(peer) is not { } link)
                return false;
            _current.TryGetValue((peer, group), out before);
            _current[(peer, group)] = connection;
            link.InboundUp(group);
        }

        if (before is null)
            return true;
        before.Close();
        await before.Ended;
        return true;
    }

    private async Task<bool> MayTakeOverAsync(InboundConnection connection, NodeId peer, MessageClass group)
    {
        InboundConnection? before;
        lock (_gate)
        {
            _current.TryGetValue((peer, group), out before);
        }

        if (before is null || peers.Find(peer) is not { } link
            || await ConnectionClaims.MayReplaceAsync(before, connection, link.Endpoint, options))
            return true;
        Refused(
            $"{connection.Address} {peer}",
            $"Refused a connection from {connection.Address} that claims to be {peer}, which is connected from its own address, "
                + $"{link.Endpoint.Host}.");
        return false;
    }

    /// <summary>Closes the connections that a former member dialled. Called after its link was removed from the table.</summary>
    public void CloseOf(NodeId peer)
    {
        lock (_gate)
        {
            for (int group = 0; group < PeerLink.Classes; group++)
            {
                if (_current.Remove((peer, (MessageClass)group), out InboundConnection? connection))
                    connection.Close();
            }
        }
    }

    public void Forget(InboundConnection connection)
    {
        lock (_gate)
        {
            _accepted.Remove(connection);
            foreach (var (key, current) in _current)
            {
                if (current != connection)
                    continue;
                _current.Remove(key);
                peers.Find(key.Peer)?.InboundDown(key.Group);
                break;
            }
        }
    }

    public void Post(int loop, List<Delivery> group)
    {
        if (group.Count == 0)
            return;
        int count = group.Count;
        int dropped = inboxes.Loops[loop].Post(group);
        Interlocked.Add(ref Counters.Messages, count - dropped);
        Interlocked.Add(ref Counters.DroppedInboxFull, dropped);
    }

    /// <summary>
    /// Handles the reply to a caller. Other receivers outside the loops, such as the store, accept no messages from other nodes.
    /// </summary>
    public void PostOutsideLoops(in Received received)
    {
        if (received.Role != ActorRole.Caller)
        {
            Interlocked.Increment(ref Counters.DroppedUnknownAddress);
            return;
        }

        Interlocked.Increment(ref Counters.Messages);
        inboxes.Calls.Complete(received.Number, received.Message);
    }

    /// <summary>Logs a connection that was closed because of the bytes it received.</summary>
    /// <param name="kind">Connections of the same kind are logged once a minute, with their number.</param>
    public void Broke(string kind, string text)
    {
        Interlocked.Increment(ref Counters.Broken);
        Log(NodeEventId.ConnectionBroken, NodeEventLevel.Error, kind, $"Closed an inbound connection. {text}");
    }

    /// <summary>Logs a node whose connection was refused.</summary>
    /// <param name="kind">As in <see cref="Broke"/>.</param>
    public void Refused(string kind, string text)
    {
        Interlocked.Increment(ref Counters.RefusedConnections);
        Log(NodeEventId.PeerRefused, NodeEventLevel.Warning, kind, text);
    }

    /// <summary>Logs a dropped message that its receiver cannot use.</summary>
    public void Unfit(NodeId peer, string reason)
    {
        Interlocked.Increment(ref Counters.Unfit);
        Log(
            NodeEventId.MessageDropped,
            NodeEventLevel.Warning,
            $"{peer} {reason}",
            $"Dropped a message of {peer}: {reason}. {peer} is faulty, or runs a release that this one does not understand.");
    }

    // Limited, because the same fault repeats many times.
    private void Log(NodeEventId id, NodeEventLevel level, string kind, string text)
    {
        if (_repetitions.TryPass($"{id} {kind}", out long leftOut))
            hooks.Log(new NodeEvent(id, level, RepetitionLimiter.WithCount(text, leftOut)));
    }

    private async Task AcceptOneAsync(CancellationToken stop)
    {
        try
        {
            Begin(await hooks.Accept(_socket, stop));
        }
        catch (Exception cause) when (cause is ArgumentException || (cause is SocketException && !stop.IsCancellationRequested))
        {
            // The machine lacks a resource for now, or on macOS an IPv6 peer has reset its connection already. So keep listening.
            Interlocked.Increment(ref Counters.AcceptsFailed);
            string text = $"A connection could not be accepted: {cause.Message}.";
            Log(NodeEventId.AcceptFailed, NodeEventLevel.Warning, cause.Message, text);
            await Task.WhenAny(Task.Delay(options.BackoffFirst, clock, stop));
        }
        catch (Exception cause) when (cause is OperationCanceledException or ObjectDisposedException or SocketException)
        {
            // The node stops.
            Invariant.Require(stop.IsCancellationRequested, "the listener closes only when the node stops", cause.Message);
        }
    }

    private void Begin(Socket accepted)
    {
        InboundConnection connection;
        try
        {
            connection = new InboundConnection(accepted, this, options, codec, clock);
        }
        catch (SocketException)
        {
            // The peer has closed the connection already.
            accepted.Dispose();
            return;
        }

        bool isAdmitted;
        InboundConnection? displaced = null;
        lock (_gate)
            isAdmitted = !_isClosed && _accepted.TryAdd(connection, out displaced);
        displaced?.Close();
        if (isAdmitted)
        {
            _ = connection.RunAsync();
            return;
        }

        if (!Volatile.Read(ref _isClosed))
        {
            Refused("limit", $"Refused a connection at the peer port, because peers have {options.InboundConnectionsMax} open. Each needs "
                + $"{PeerLink.Classes}. Raise the limit of open files (ulimit -n).");
        }

        accepted.Dispose();
    }

    private async Task WatchAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(options.PingInterval, clock);
        try
        {
            while (await timer.WaitForNextTickAsync(stop))
            {
                foreach (InboundConnection connection in _accepted.ToArray())
                    connection.Tick();
                _drops.Report(Interlocked.Read(ref Counters.DroppedInboxFull), dropped =>
                    $"Dropped messages of peers: {dropped}. This node has more to do than its inboxes hold. Their requests time out, and "
                        + "comparisons bring what it missed. Give it more processors, or the cluster more nodes.");
            }
        }
        catch (OperationCanceledException)
        {
            // The node stops.
        }
    }
}
