using System.Net;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Callers;
using AkkaKv.Wire.Codec;
using AkkaKv.Wire.Handshake;

namespace AkkaKv.Node.Options;

/// <summary>The settings of one node's host. Each limit states its default and the reason for it.</summary>
internal sealed record RuntimeOptions
{
    /// <summary>This node's name.</summary>
    public required NodeId Self { get; init; }

    /// <summary>The cluster's name; nodes of different clusters refuse each other.</summary>
    public required string Cluster { get; init; }

    /// <summary>Q of the ring; nodes that disagree refuse each other.</summary>
    public required int RingPartitions { get; init; }

    /// <summary>The address at which other nodes reach this one. Port 0 chooses a free port.</summary>
    public IPEndPoint Listen { get; init; } = new(IPAddress.Loopback, 0);

    /// <summary>
    /// The random number of the cluster, drawn when it was founded. 0 while unknown; the topology's actor supplies it later.
    /// </summary>
    public ulong ClusterId { get; init; }

    /// <summary>Takes the messages for other nodes, on the sender's loop. With it the node neither listens nor dials.</summary>
    internal Action<Address, Message>? Transport { get; init; }

    /// <summary>No peer is admitted before <see cref="Core.Directories.PeersAdmitted"/> names it.</summary>
    internal bool AwaitsAdmission { get; init; }

    /// <summary>The other members at the start.</summary>
    public IReadOnlyList<PeerEndpoint> Peers { get; init; } = [];

    /// <summary>
    /// Members whose address is in this node's own settings. It takes precedence over the address in the cluster's configuration, because
    /// nodes may reach the same member at different addresses.
    /// </summary>
    public IReadOnlyList<PeerEndpoint> NamedPeers { get; init; } = [];

    /// <summary>Event loops. Default 1. One loop can use a whole core, so choose the number of cores that the node may use.</summary>
    public int Loops { get; init; } = 1;

    /// <summary>
    /// Messages waiting in a loop's inbox. Default 65,536: a busy loop handles them in a tenth of a second, and more would only wait
    /// longer.
    /// </summary>
    public int InboxMessagesMax { get; init; } = 65_536;

    /// <summary>
    /// Messages of each kind (posted, timers, local) in one turn. Default 1,024: the batches are large, and a turn takes about a
    /// millisecond.
    /// </summary>
    public int TurnMessagesMax { get; init; } = 1_024;

    /// <summary>On Linux, the loops wait for sockets themselves, which takes two descriptors each. Default true.</summary>
    public bool LoopsPollSockets { get; init; } = true;

    /// <summary>Callers waiting for a reply. Default 65,536. Further requests get the error "busy".</summary>
    public int CallsMax { get; init; } = 65_536;

    /// <summary>Runs a caller's continuation on the thread pool. Default true, so that a slow caller does not delay a loop.</summary>
    public bool RunCallersAsynchronously { get; init; } = true;

    /// <summary>The largest message between nodes. Default 64 MiB: enough for several siblings of the largest size.</summary>
    public int FrameBytesMax { get; init; } = 64 << 20;

    /// <summary>
    /// Unsent bytes for one peer, on all its connections. Default 128 MiB: two of the largest frames. All peers together have three
    /// times as much.
    /// </summary>
    public long PeerBytesOutstandingMax { get; init; } = 128 << 20;

    /// <summary>
    /// The size that each send and receive buffer keeps when idle. Default 64 KiB: enough for a busy turn, and 300 members need
    /// some 60 MB.
    /// </summary>
    public int BufferBytesKept { get; init; } = 64 << 10;

    /// <summary>Connections accepted from peers. Default 1,024: three for each of 300 members, and some that reconnect.</summary>
    public int InboundConnectionsMax { get; init; } = 1_024;

    /// <summary>
    /// Accepted connections without a completed handshake. Default 256: peers need milliseconds. Beyond it the oldest is closed, so
    /// that silent strangers do not block peers.
    /// </summary>
    public int HandshakesMax { get; init; } = 256;

    /// <summary>The timeout to connect and complete the handshake. Default 2 s: a slower peer could not answer requests in time.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The first pause before dialling again; later ones double. Default 50 ms: a restarted peer is reached at once.</summary>
    public TimeSpan BackoffFirst { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The longest pause before dialling again. Default 2 s: a returning peer does not wait long.</summary>
    public TimeSpan BackoffMax { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a peer that was never reached, or that closed its connections, may refuse new ones before a warning is logged. Default
    /// 10 s: nodes often start together, and a restart takes seconds.
    /// </summary>
    public TimeSpan PeerStartMax { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The interval between signs of life on a connection. Default 500 ms.</summary>
    public TimeSpan PingInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>A connection without a sign of life for this long, not counting own pauses, is closed. Default 3 s: six pings.</summary>
    public TimeSpan SilenceMax { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// The part of <see cref="PeerBytesOutstandingMax"/> for one connection: large objects leave room for small messages, and these for
    /// heartbeats.
    /// </summary>
    internal long PeerBytesOf(MessageClass group)
    {
        int sixteenths = group switch { MessageClass.Bulk => 12, MessageClass.Data => 3, _ => 1 };
        return Math.Max(1, PeerBytesOutstandingMax * sixteenths / 16);
    }

    /// <summary>Checks the options.</summary>
    /// <exception cref="InvariantException">Names the option.</exception>
    public void Validate()
    {
        Invariant.Require(!string.IsNullOrEmpty(Self.Name), "a node has a name");
        Invariant.Require(Self.Name.Length <= 255, "a node's name has at most 255 characters", Self.Name.Length);
        Invariant.Require(Loops is >= 1 and <= 256, "Loops is 1 to 256", Loops);
        Invariant.Require(InboxMessagesMax > 0, "InboxMessagesMax is positive", InboxMessagesMax);
        Invariant.Require(TurnMessagesMax > 0, "TurnMessagesMax is positive", TurnMessagesMax);
        Invariant.Require(CallsMax is > 0 and <= CallTable.SlotsMax, "CallsMax is 1 to 16777216", CallsMax);
        Invariant.Require(FrameBytesMax is >= 1024 and <= 1 << 30, "FrameBytesMax is 1 KiB to 1 GiB", FrameBytesMax);
        Invariant.Require(
            PeerBytesOutstandingMax is > 0 and <= 512 << 20, "PeerBytesOutstandingMax is 1 byte to 512 MiB", PeerBytesOutstandingMax);
        Invariant.Require(HandshakesMax > 0, "HandshakesMax is positive", HandshakesMax);
        Invariant.Require(SilenceMax > PingInterval, "SilenceMax is longer than PingInterval", SilenceMax);
        Invariant.Require(PingInterval > TimeSpan.Zero, "PingInterval is positive", PingInterval);
        Invariant.Require(BufferBytesKept >= HandshakeCodec.BodyBytesMax, "BufferBytesKept is at least 4 KiB", BufferBytesKept);
        foreach (PeerEndpoint peer in Peers)
        {
            Invariant.Require(peer.Node != Self, "a node is not its own peer", peer.Node);
            Invariant.Require(peer.Port is >= 0 and <= 65_535, "a peer's port is 0 to 65535", peer);
        }
    }
}
