using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.AntiEntropy;

/// <summary>The latency of client requests, sent regularly by the gateway: anti-entropy slows down when it rises.</summary>
/// <param name="Recent">The recent latency.</param>
/// <param name="Usual">The latency over a long time.</param>
public sealed record ForegroundLatency(TimeSpan Recent, TimeSpan Usual) : Message;

/// <summary>
/// Starts to compare all of this node's partitions with every other owner now. It ignores the daily window and the interval and
/// keeps the throttle. Joins a repair that is under way. Answered by <see cref="RepairStatusResponse"/> at once.
/// </summary>
public sealed record RepairStartRequest(Address ReplyTo) : Message;

/// <summary>Asks how the last repair on command goes, or went. Answered by <see cref="RepairStatusResponse"/>.</summary>
public sealed record RepairStatusRequest(Address ReplyTo) : Message;

/// <param name="Repair">Null when no repair was started since the node started.</param>
public sealed record RepairStatusResponse(RepairInfo? Repair) : Message;

/// <summary>Asks how far the replicas are compared. Answered by <see cref="AntiEntropyStatusResponse"/>.</summary>
public sealed record AntiEntropyStatusRequest(Address ReplyTo) : Message;

/// <param name="Peers">One for each node that this one shares a partition with, by name.</param>
/// <param name="TreeBytes">Memory of this node's trees that are known to be built.</param>
/// <param name="Pause">The present pause between two steps.</param>
/// <param name="WaitingFor">What it waits for just now; none when it works.</param>
public sealed record AntiEntropyStatusResponse(
    IReadOnlyList<PeerComparison> Peers, long TreeBytes, TimeSpan Pause, Reason WaitingFor) : Message
{
    /// <summary>All exchanges that are under way.</summary>
    public IReadOnlyList<ExchangeStatus> Exchanges { get; init; } = [];
}

/// <summary>How far this node has compared itself with another.</summary>
/// <param name="SinceFinished">The time since the last exchange with it that was completed; null for never.</param>
/// <param name="DifferingKeys">Keys that differed when its partitions were last compared, together.</param>
/// <param name="DamagedKeys">Of those, keys whose record on this node is damaged and could not be replaced yet.</param>
/// <param name="KeysMoved">Objects moved so far, in either direction.</param>
/// <param name="BytesMoved">Bytes of those objects.</param>
/// <param name="PartitionsShared">Partitions that both own.</param>
/// <param name="PartitionsNeverCompared">The shared partitions without a completed comparison since this node started.</param>
public sealed record PeerComparison(
    NodeId Peer,
    TimeSpan? SinceFinished,
    long DifferingKeys,
    long DamagedKeys,
    long KeysMoved,
    long BytesMoved,
    int PartitionsShared,
    int PartitionsNeverCompared);

/// <summary>An exchange takes long. Sent once for each exchange to <see cref="ActorRole.Network"/>, for the node's log.</summary>
public sealed record ExchangeDelayed(ExchangeStatus Exchange, TimeSpan Age) : Message;
