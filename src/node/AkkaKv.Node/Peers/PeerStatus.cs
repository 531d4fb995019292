using AkkaKv.Core.Kernel;

namespace AkkaKv.Node.Peers;

/// <summary>The connections of a node to one peer.</summary>
/// <param name="Endpoint">The address that the node dials, <c>host:port</c>.</param>
/// <param name="Connected">True when all connections are open: those that the node dialled, and those that the peer dialled.</param>
/// <param name="Trouble">Why the last attempt failed, or that the peer has not dialled back; null while all is well.</param>
/// <param name="Sent">The traffic to the peer since the start. It continues to count.</param>
/// <param name="ConnectionsFailed">Failed attempts to dial the peer, and dialled connections that broke.</param>
internal sealed record PeerStatus(NodeId Node, string Endpoint, bool Connected, string? Trouble, PeerCounters Sent, long ConnectionsFailed);

/// <summary>Counts the traffic to one peer. Safe for several threads.</summary>
internal sealed class PeerCounters
{
    public long Messages; // Handed to a connection.
    public long Writes; // Socket writes, including signs of life.
    public long DroppedFull; // Too many bytes were unsent.
    public long DroppedTooLarge; // They exceed the frame limit.
    public long ConnectionsFailed;

    /// <summary>Messages dropped although the peer was connected.</summary>
    public long Dropped => Interlocked.Read(ref DroppedFull) + Interlocked.Read(ref DroppedTooLarge);
}

/// <summary>Counts the traffic from all peers. Safe for several threads.</summary>
internal sealed class InboundCounters
{
    public long Messages; // Reached a loop or a caller.
    public long DroppedInboxFull;
    public long DroppedUnknownAddress;
    public long UnknownKinds; // Messages of a newer version, ignored.
    public long Unfit; // Messages that their receiver cannot use.
    public long AcceptsFailed; // The machine lacked a resource.
    public long Broken; // Connections closed because of malformed bytes.
    public long RefusedConnections; // The handshake failed, or there were too many.
}
