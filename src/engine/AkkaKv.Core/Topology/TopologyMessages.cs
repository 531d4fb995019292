using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

// ---- Within a node: between the topology actor and other actors.

/// <summary>
/// The node has entered an epoch. Sent to the transfer actor, again whenever a field changes and after each restart.
/// Answered by <see cref="EpochWorkResponse"/> once the work is done; <see cref="EpochWorkRequest"/> requests one earlier.
/// </summary>
/// <param name="Ring">The ring of the configuration.</param>
/// <param name="AllEntered">Whether all members have entered this epoch, so that no request of an older one is in flight.</param>
public sealed record EpochEntered(ClusterConfiguration Configuration, RingSnapshot Ring, bool AllEntered) : Message;

/// <summary>Requests the progress of the current epoch's work. Answered by <see cref="EpochWorkResponse"/>.</summary>
public sealed record EpochWorkRequest(Address ReplyTo) : Message;

/// <summary>This node's progress with the work of its current epoch.</summary>
public sealed record EpochWorkResponse(EpochWork Work) : Message;

/// <param name="Epoch">The <see cref="ClusterConfiguration.WorkEpoch"/> of the configuration.</param>
/// <param name="PartitionsDone">
/// How many of <paramref name="Partitions"/>, which this node must fetch and compare or clear, are done.
/// </param>
/// <param name="KeysMoved">Objects received since the epoch or this process began.</param>
/// <param name="BytesMoved">Bytes of these objects.</param>
/// <param name="BytesPerSecond">The current rate.</param>
/// <param name="Waiting">What the work waits for; none when it progresses or is done.</param>
public sealed record EpochWork(
    long Epoch, bool IsDone, int PartitionsDone, int Partitions, long KeysMoved, long BytesMoved, long BytesPerSecond, Reason Waiting);

/// <summary>An actor of this node found a newer ring at another node: fetch the configuration from there.</summary>
public sealed record TopologyCatchUp(NodeId From) : Message;

/// <summary>The nodes that the host must be connected to from now on. Sent to <see cref="ActorRole.Network"/>.</summary>
/// <param name="ClusterId">0 while it is unknown.</param>
/// <param name="Others">All members except this node.</param>
public sealed record PeersWanted(ulong ClusterId, IReadOnlyList<RingMember> Others) : Message;

/// <summary>Subscribes a long-lived actor to <see cref="PeersWanted"/>; the current peers are sent at once.</summary>
internal sealed record PeersSubscribe(Address Subscriber) : Message;

// ---- Between nodes.

/// <summary>
/// The epoch of the sender's configuration. A receiver with a newer one responds with <see cref="TopologyNews"/>; one with
/// an older epoch responds with its own digest, to receive the newer one.
/// </summary>
public sealed record TopologyDigest(long Epoch, Address ReplyTo) : Message;

/// <summary>A decided configuration.</summary>
public sealed record TopologyNews(ClusterConfiguration Configuration) : Message;

/// <summary>
/// Requests a member's progress. Answered by <see cref="TopologyPollResponse"/>; a member with an older configuration also
/// requests the newer one.
/// </summary>
/// <param name="AllEntered">Whether all members have entered this epoch.</param>
public sealed record TopologyPollRequest(long Epoch, bool AllEntered, Address ReplyTo) : Message;

/// <param name="Epoch">The newest epoch on its disk.</param>
/// <param name="EnteredEpoch">The newest epoch that it has entered: no request of an older one is in flight on it.</param>
/// <param name="StoreId">The id of its data directory.</param>
public sealed record TopologyPollResponse(NodeId From, long Epoch, long EnteredEpoch, ulong StoreId, EpochWork Work) : Message
{
    /// <summary>The worker number that it needs; null when its release does not support leases.</summary>
    public WorkerNeed? Workers { get; init; }

    /// <summary>The highest format level that its release and its settings allow.</summary>
    public FormatLevel Formats { get; init; }
}

// ---- Requests of operators. The responses go to their callers.

/// <summary>
/// Requests everything that this node knows about the configuration and its progress. Answered by
/// <see cref="TopologyViewResponse"/>.
/// </summary>
public sealed record TopologyViewRequest(Address ReplyTo) : Message;

/// <param name="Members">The latest status received from each member; members without one are missing.</param>
/// <param name="Waiting">What the change waits for; none when no change is in progress or it is not waiting.</param>
public sealed record TopologyViewResponse(ClusterConfiguration Configuration, IReadOnlyList<TopologyPollResponse> Members, Reason Waiting)
    : Message
{
    /// <summary>Why the members of a founded cluster can decide nothing; none when they can.</summary>
    public Reason MissingVotes { get; init; } = Reason.None;

    /// <summary>The members that this node reaches, itself included.</summary>
    public IReadOnlyList<NodeId> Reachable { get; init; } = [];

    /// <summary>Why the format level does not rise; none when it is the newest, or about to rise.</summary>
    public Reason FormatsWaiting { get; init; } = Reason.None;
}

/// <summary>Requests this node's newest configuration. Answered immediately by <see cref="ConfigurationResponse"/>.</summary>
public sealed record ConfigurationRequest(Address ReplyTo) : Message;

public sealed record ConfigurationResponse(ClusterConfiguration Configuration) : Message;

/// <summary>Stages a change, or unstages it. Answered by <see cref="TopologyChangeResponse"/>.</summary>
/// <param name="IsTakenBack">True removes the node's staged changes instead.</param>
public sealed record TopologyStageRequest(StagedChange Change, bool IsTakenBack, Address ReplyTo) : Message;

/// <summary>Requests the plan of a commit. Answered by <see cref="TopologyPlanResponse"/>.</summary>
public sealed record TopologyPlanRequest(Address ReplyTo) : Message;

/// <param name="Plan">The plan; null when there is none.</param>
/// <param name="Problem">Why there is no plan; none when there is one.</param>
public sealed record TopologyPlanResponse(ChangePlan? Plan, Reason Problem) : Message;

/// <summary>Starts the staged changes. Answered by <see cref="TopologyChangeResponse"/>.</summary>
/// <param name="Epoch">The epoch of the plan that the operator has seen. Refused when a newer epoch changed anything but leases.</param>
public sealed record TopologyCommitRequest(long Epoch, Address ReplyTo) : Message;

/// <summary>
/// Removes the staged changes, or aborts a change that has not reached <see cref="TopologyPhase.WriteNew"/>. Answered by
/// <see cref="TopologyChangeResponse"/>.
/// </summary>
/// <param name="Dead">Nodes to declare dead, for which the abort does not wait.</param>
public sealed record TopologyAbortRequest(IReadOnlyList<NodeId> Dead, Address ReplyTo) : Message;

/// <param name="IsDone">False when it was refused or not decided in time.</param>
/// <param name="Detail">What was done; or what was refused, why, and what to do.</param>
/// <param name="Epoch">The newest epoch known.</param>
public sealed record TopologyChangeResponse(bool IsDone, Reason Detail, long Epoch) : Message
{
    /// <summary>The change was proposed before the request failed.</summary>
    internal bool MayBeDecided { get; init; }
}

/// <summary>The plan of a commit.</summary>
/// <param name="Epoch">The epoch to pass to the commit.</param>
/// <param name="PartitionsMin">The number of partition replicas that any scheme must move.</param>
/// <param name="Moves">The moves, ordered by source and destination.</param>
/// <param name="Before">Each member's load before, ordered by name.</param>
/// <param name="After">Each member's load after, ordered by name.</param>
/// <param name="Warnings">Risks, such as fewer members than N or too few zones.</param>
public sealed record ChangePlan(
    long Epoch,
    IReadOnlyList<StagedChange> Staged,
    int PartitionsMoved,
    int PartitionsMin,
    IReadOnlyList<MoveInfo> Moves,
    IReadOnlyList<LoadInfo> Before,
    IReadOnlyList<LoadInfo> After,
    IReadOnlyList<Reason> Warnings);
