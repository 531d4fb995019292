using AkkaKv.Core.Directories;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Events;
using AkkaKv.Node.Options;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Node.Peers;

/// <summary>
/// The connections between this node and one peer. For each message class there are two: one that this node dialled and sends on, and
/// one that the peer dialled and sends on. The peer counts as connected when all of them are open: a request to a node
/// that cannot respond would only wait for its timeout.
/// </summary>
internal sealed class PeerLink(PeerEndpoint endpoint, int index, RuntimeHooks hooks, IMessageCodec codec, TimeProvider clock) : IDisposable
{
    /// <summary>The number of message classes, and of dialled connections to each peer.</summary>
    public const int Classes = (int)MessageClass.Bulk + 1;

    private readonly Lock _gate = new();
    private readonly PeerSender?[] _senders = new PeerSender?[Classes];
    private readonly ulong[] _processes = new ulong[Classes];
    private readonly bool[] _inbound = new bool[Classes];
    private readonly CancellationTokenSource _closed = new();
    private bool _isClosed;
    private bool _isConnected;
    private readonly DropLog _drops = new(hooks.Log, clock);
    private readonly string?[] _troubles = new string?[Classes];
    private readonly string?[] _reported = new string?[Classes];
    private volatile PeerEndpoint _endpoint = endpoint;
    private volatile TaskCompletionSource _dialNow = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public NodeId Node { get; } = endpoint.Node;

    /// <summary>The number of the link. It is never reused in this process.</summary>
    public int Index { get; } = index;

    public PeerCounters Counters { get; } = new();

    /// <inheritdoc cref="PeersAdmitted"/>
    public bool IsAdmitted { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = true;

    public PeerEndpoint Endpoint => _endpoint;

    /// <summary>
    /// Completes when the pause before the next attempt can end early: a new endpoint was set, or the peer itself has dialled.
    /// </summary>
    public Task DialNow => _dialNow.Task;

    public void SetEndpoint(string host, int port)
    {
        _endpoint = new PeerEndpoint(Node, host, port);
        EndBackoff();
    }

    /// <summary>Cancelled when the peer is no longer a member.</summary>
    public CancellationToken Closed => _closed.Token;

    /// <summary>Sets a new endpoint of the peer: closes the connections to the old one, and dials the new one.</summary>
    public void MoveTo(string host, int port)
    {
        PeerSender?[] open;
        lock (_gate)
            open = [.. _senders];
        SetEndpoint(host, port);
        foreach (PeerSender? sender in open)
            sender?.Dispose();
    }

    /// <summary>
    /// The peer is no longer a member. It is reported as disconnected at once, because the next link to the same peer may
    /// be connected right after this call.
    /// </summary>
    public void Close()
    {
        lock (_gate)
        {
            if (_isClosed)
                return;
            _isClosed = true;
            TellLocked();
        }

        _closed.Cancel();
    }

    /// <summary>Called after its diallers have ended.</summary>
    public void Dispose() => _closed.Dispose();

    /// <summary>Adds a message to the batch of its class, or drops it while the peer is not connected or not admitted.</summary>
    /// <returns>The message's class, for the flush at the end of the turn.</returns>
    public MessageClass Add(ActorRole role, ulong number, Message message)
    {
        MessageClass group = codec.ClassOf(message);
        PeerSender? sender = Volatile.Read(ref _senders[(int)group]);
        if (sender is null || !(IsAdmitted || PeersAdmitted.IsExempt(message)))
            return group;

        sender.Add(role, number, message);

        // A log's heartbeats and responses share the write of its appends, which is cheaper, until they would wait behind those.
        if (sender.UnsentBytes > WireCodec.BulkObjectBytes && codec.UrgentPartOf(message) is { } urgent)
        {
            Volatile.Read(ref _senders[(int)MessageClass.Control])?.Add(role, number, urgent);
            Flush(MessageClass.Control);
        }

        return group;
    }

    public void Flush(MessageClass group) => Volatile.Read(ref _senders[(int)group])?.Flush();

    /// <summary>True when a dialled connection is open to a different process than the given one. 0 is an unknown process.</summary>
    public bool IsAnotherProcess(ulong process)
    {
        lock (_gate)
            return process != 0 && Array.Exists(_processes, reached => reached != 0 && reached != process);
    }

    /// <summary>Records that a dialled connection is open. Callbacks run under the lock, so that they arrive in order.</summary>
    /// <param name="process">The number of the process that was reached; 0 while unknown.</param>
    public void Up(MessageClass group, PeerSender sender, ulong process)
    {
        lock (_gate)
        {
            _troubles[(int)group] = _reported[(int)group] = null;
            Volatile.Write(ref _senders[(int)group], sender);
            _processes[(int)group] = process;
            TellLocked();
        }
    }

    public void Down(MessageClass group)
    {
        lock (_gate)
        {
            Volatile.Write(ref _senders[(int)group], null);
            _processes[(int)group] = 0;
            TellLocked();
        }
    }

    /// <summary>Records that the peer has dialled and completed the handshake. It now waits for this node's own connections.</summary>
    public void InboundUp(MessageClass group)
    {
        lock (_gate)
        {
            _inbound[(int)group] = true;
            TellLocked();
        }

        EndBackoff();
    }

    public void InboundDown(MessageClass group)
    {
        lock (_gate)
        {
            _inbound[(int)group] = false;
            TellLocked();
        }
    }

    /// <summary>Records why a connection failed, and logs it once as long as the reason stays the same.</summary>
    /// <param name="group">The connection's class.</param>
    /// <param name="reason">The reason in a sentence.</param>
    /// <param name="isExpected">The failure is normal at this time: it shows in the status, but is not logged.</param>
    public void Trouble(MessageClass group, string reason, bool isExpected)
    {
        lock (_gate)
        {
            bool isNews = !_isClosed && !isExpected && !_reported.Contains(reason);
            _troubles[(int)group] = reason;
            _reported[(int)group] = isExpected ? null : reason;
            if (isNews)
                hooks.Log(new NodeEvent(NodeEventId.PeerUnreachable, NodeEventLevel.Warning, $"No {group} connection to {Node}: {reason}"));
        }
    }

    /// <summary>Logs the messages that were dropped since it was last logged. Called regularly while a connection is open.</summary>
    public void ReportDrops() => _drops.Report(Counters.Dropped, dropped =>
        $"Dropped messages to {Node}: {dropped}. They were larger than a frame ({Interlocked.Read(ref Counters.DroppedTooLarge)} since the "
            + $"start), or {Node} takes them too slowly ({Interlocked.Read(ref Counters.DroppedFull)}). Comparisons bring what it missed. "
            + "Give all nodes the same Limits:ValueBytesMax, and look at the network and the load.");

    public PeerStatus Status()
    {
        lock (_gate)
        {
            string? trouble = Array.Find(_troubles, reason => reason is not null);
            if (trouble is null && !_inbound.All(isOpen => isOpen) && _senders.All(sender => sender is not null))
                trouble = $"it can be reached, but has not connected to this node: {Node} must be able to dial this node's own endpoint.";
            return new PeerStatus(
                Node,
                $"{Endpoint.Host}:{Endpoint.Port}",
                _isConnected,
                trouble,
                Counters,
                Interlocked.Read(ref Counters.ConnectionsFailed));
        }
    }

    private void TellLocked()
    {
        bool wasConnected = _isConnected;
        _isConnected = !_isClosed && Array.TrueForAll(_senders, sender => sender is not null) && Array.TrueForAll(_inbound, isUp => isUp);
        if (_isConnected && !wasConnected)
        {
            string text = $"Connected to {Node} at {Endpoint.Host}:{Endpoint.Port}.";
            hooks.Log(new NodeEvent(NodeEventId.PeerConnected, NodeEventLevel.Information, text));
            hooks.PeerConnected(Node);
        }
        else if (wasConnected && !_isConnected)
        {
            if (!_isClosed)
                hooks.Log(new NodeEvent(NodeEventId.PeerUnreachable, NodeEventLevel.Information, $"Disconnected from {Node}."));
            hooks.PeerDisconnected(Node);
        }
    }

    private void EndBackoff() =>
        Interlocked.Exchange(ref _dialNow, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
}
