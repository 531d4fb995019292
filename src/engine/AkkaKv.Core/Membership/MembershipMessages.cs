using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Membership;

/// <summary>The host connected to a member and both sides agreed on the protocol.</summary>
public sealed record PeerConnected(NodeId Peer) : Message;

/// <summary>The host lost its connections to a member.</summary>
public sealed record PeerDisconnected(NodeId Peer) : Message;

/// <summary>
/// The members from now on; this node is always included. New members start as unknown, unless the host already has
/// connections to them; members that are not listed are removed.
/// </summary>
public sealed record MembersChanged(IReadOnlyList<NodeId> Members) : Message
{
    /// <summary>Those among them whose join is only staged. Their clocks do not count for the cluster's time.</summary>
    internal IReadOnlyList<NodeId> Joiners { get; init; } = [];
}

/// <summary>Pushed to every subscriber whenever the set of reachable members changes.</summary>
public sealed record ReachabilityChanged(ReachabilitySnapshot Snapshot) : Message;

/// <summary>Subscribes to <see cref="ReachabilityChanged"/>; the current snapshot is sent at once.</summary>
public sealed record SubscribeReachability(Address Subscriber) : Message;

/// <summary>Subscribes to <see cref="PeerClocksChanged"/>. The known clocks are sent at once.</summary>
public sealed record SubscribePeerClocks(Address Subscriber) : Message;

/// <summary>
/// Opens an exchange: the newest heartbeats that the sender knows, as many as fit. The receiver merges newer entries and
/// responds with a <see cref="GossipDelta"/>.
/// </summary>
/// <param name="From">The sender, taken from the connection rather than from the message.</param>
/// <param name="SentAtMicros">The sender's monotonic clock in microseconds, echoed in the delta.</param>
/// <param name="Entries">In order of priority; each member at most once.</param>
public sealed record GossipDigest(NodeId From, long SentAtMicros, IReadOnlyList<GossipEntry> Entries) : Message;

/// <summary>Responds to a <see cref="GossipDigest"/>: entries that are newer at the responder or that the digest lacked.</summary>
/// <param name="From">The sender, taken from the connection rather than from the message.</param>
/// <param name="SentAtMicros">Echoed from the digest.</param>
/// <param name="WallMillis">The responder's wall clock, Unix milliseconds.</param>
/// <param name="Entries">As in the digest.</param>
public sealed record GossipDelta(NodeId From, long SentAtMicros, long WallMillis, IReadOnlyList<GossipEntry> Entries) : Message;

/// <summary>Requests this node's view of all members, for display. Answered by <see cref="MembershipStatusResponse"/>.</summary>
public sealed record MembershipStatusRequest(Address ReplyTo) : Message;

/// <summary>This node's view of each member, ordered by name.</summary>
public sealed record MembershipStatusResponse(IReadOnlyList<MemberStatus> Members) : Message;

/// <summary>One node's view of one member.</summary>
/// <param name="Phi">The suspicion level of its silence; 0 for this node itself.</param>
/// <param name="HeartbeatAge">Time since its last new heartbeat arrived, directly or through others; null before the first.</param>
/// <param name="SuspectAfter">The silence after which it is suspected, from its heartbeats so far; zero for this node itself.</param>
/// <param name="Incarnation">
/// The number of its process: 1, plus one for each restart that a live node remembers; 0 before its first heartbeat.
/// </param>
/// <param name="SkewMillis">
/// Milliseconds by which its wall clock is ahead of this node's, estimated at its last response; null before.
/// </param>
/// <param name="Since">When it entered this state, by this node's wall clock.</param>
public sealed record MemberStatus(
    NodeId Node,
    MemberState State,
    double Phi,
    TimeSpan? HeartbeatAge,
    TimeSpan SuspectAfter,
    ulong Incarnation,
    double? SkewMillis,
    DateTimeOffset Since)
{
    /// <summary>Null while it is unreachable.</summary>
    public TimeSpan? RoundTrip { get; init; }
}
