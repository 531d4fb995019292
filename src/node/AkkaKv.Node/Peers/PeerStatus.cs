using AkkaKv.Core.Kernel;

namespace AkkaKv.Node.Peers;

/// <summary>The connections of a node to one peer.</summary>
/// <param name="Endpoint">The address that the node dials, <c>host:port</c>.</param>
/// <param name="Connected">True when all connections are open: those that the node dialled, and those that the peer dialled.</param>
/// <param name="Trouble">Why the last attempt failed, or that the peer has not dialled back; null while all is well.</param>
/// <param name="Sent">The traffic to the peer since the start.</param>
/// <param name="ConnectionsFailed">Failed attempts to dial the peer, and dialled connections that broke.</param>
internal sealed record PeerStatus(NodeId Node, string Endpoint, bool Connected, string? Trouble, PeerTraffic Sent, long ConnectionsFailed);

/// <summary>The traffic to one peer.</summary>
/// <param name="Messages">Messages handed to a connection.</param>
/// <param name="Writes">Socket writes, including signs of life.</param>
/// <param name="Bytes">Bytes written.</param>
/// <param name="DroppedNotConnected">Messages dropped because there was no connection.</param>
/// <param name="DroppedFull">Messages dropped because too many bytes were unsent.</param>
/// <param name="DroppedTooLarge">Messages dropped because they exceed the frame limit.</param>
internal sealed record PeerTraffic(
    long Messages,
    long Writes,
    long Bytes,
    long DroppedNotConnected,
    long DroppedFull,
    long DroppedTooLarge);

/// <summary>Counts the traffic to one peer. Safe for several threads.</summary>
internal sealed class PeerCounters
{
    public long Messages;
    public long Writes;
    public long Bytes;
    public long DroppedNotConnected;
    public long DroppedFull;
    public long DroppedTooLarge;
    public long ConnectionsFailed;

    /// <summary>Messages dropped although the peer was connected.</summary>
    public long Dropped => Interlocked.Read(ref DroppedFull) + Interlocked.Read(ref DroppedTooLarge);

    public PeerTraffic Snapshot() => new(
        Interlocked.Read(ref Messages),
        Interlocked.Read(ref Writes),
        Interlocked.Read(ref Bytes),
        Interlocked.Read(ref DroppedNotConnected),
        Interlocked.Read(ref DroppedFull),
        Interlocked.Read(ref DroppedTooLarge));
}

/// <summary>Counts the traffic from all peers. Safe for several threads.</summary>
internal sealed class InboundCounters
{
    public long Messages;
    public long Reads;
    public long DroppedInboxFull;
    public long DroppedUnknownAddress;
    public long UnknownKinds;
    public long Unfit;
    public long AcceptsFailed;
    public long Broken;
    public long RefusedConnections;
}
