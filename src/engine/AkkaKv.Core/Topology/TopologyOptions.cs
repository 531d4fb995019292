using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>Intervals and time limits of membership changes and leases.</summary>
public sealed record TopologyOptions
{
    /// <summary>
    /// Interval at which the driver of a change polls the members. Default 1 s: a change takes minutes, so its steps may
    /// take seconds.
    /// </summary>
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Mean interval at which a node compares epochs with a random member, varied by half. Default 2 s, so that a node that
    /// missed a decision learns of it soon.
    /// </summary>
    public TimeSpan DigestInterval { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The node's actors that get <see cref="FloorsRaised"/>.</summary>
    internal IReadOnlyList<Address> FloorSubscribers { get; init; } = [];

    /// <summary>Gets a <see cref="ConfigurationResponse"/> for each configuration that the node has stored.</summary>
    internal Address? Subscriber { get; init; }

    /// <summary>The host of the replicated logs gets each stored configuration, and <see cref="EpochEntered"/>.</summary>
    internal Address? Logs { get; init; }

    /// <summary>
    /// How long an upgrade waits for further members after the last one has come. Default 10 s: an operator starts them one by one, and
    /// a late one must check each of its keys.
    /// </summary>
    internal TimeSpan UpgradePatience { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Time limit of one proposal. Default 2 s: several round trips and synced writes.</summary>
    public TimeSpan ProposalTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Time limit of an operator's request. Default 5 s: two attempts.</summary>
    public TimeSpan AnswerTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Time limit for the members' responses to a status request. Default 1 s.</summary>
    public TimeSpan GatherTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long connections to a node that has left are kept, so that it learns of its leave. Default 10 s: a few digests.
    /// </summary>
    public TimeSpan FarewellTime { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a node with a new data directory listens before it concludes that a majority lost their directories and no
    /// member knows a newer configuration. Default 5 s: a few polls.
    /// </summary>
    public TimeSpan MemoryPatience { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Maximum number of proposals for an operator's change when others are decided first. Default 5: more would exceed the
    /// time limit.
    /// </summary>
    public int TriesMax { get; init; } = 5;

    /// <summary>Maximum number of pending operators' requests. Default 64: people send them, not programs.</summary>
    public int PendingRequestsMax { get; init; } = 64;

    /// <summary>
    /// By how many epochs a peer's configuration may be ahead of this node's without confirmation by other members. Default 16: more
    /// than are decided between two digests, so only a node that was away waits for a confirmation, for a round trip or two.
    /// </summary>
    public int UnconfirmedEpochsMax { get; init; } = ReportedEpochs.UnconfirmedMax;

    /// <summary>
    /// Duration of a worker-number lease, by its holder's clock. Default 24 h, renewed when half of it has passed. Ids stop when
    /// the members have no majority for longer than the rest of it; a number is reused only after its lease has ended.
    /// </summary>
    public TimeSpan WorkerLease { get; init; } = TimeSpan.FromHours(24);

    /// <summary>
    /// How far a member's wall clock may be ahead of every other's before its lease is not extended. Default 10 min, as for ids: the
    /// end of a lease can't be taken back, so a clock that is wrong by years would keep a number from all others for years.
    /// </summary>
    public TimeSpan ClockAheadMax { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The worker number that this node needs; null when it issues no Snowflake ids.</summary>
    public WorkerSettings? Workers { get; init; }

    /// <summary>The highest format level to which this node lets the cluster rise. Default: the newest.</summary>
    public FormatLevel FormatsMax { get; init; } = FormatLevels.Newest;

    /// <summary>The secret that this node proposes to a cluster without one; null to propose none.</summary>
    public ClusterSecret? Secret { get; init; }

    /// <summary>Anti-entropy takes <see cref="DirectoryChecked"/>, and recovery sends <see cref="FounderCaughtUp"/>.</summary>
    internal bool Recovers { get; init; }

    /// <summary>The buckets to which this node's settings give an N of their own, ordered by name.</summary>
    internal IReadOnlyList<(string Name, int N)> Buckets { get; init; } = [];

    /// <summary>The terms of the leases that are proposed now.</summary>
    internal LeaseTerms TermsAt(TimeSpan now) => new(WorkerLease, now);

    /// <exception cref="InvariantException">When an option is out of its bounds.</exception>
    public void Require()
    {
        Invariant.Require(PollInterval >= TimeSpan.FromMilliseconds(1), "the poll interval is at least a millisecond", PollInterval);
        Invariant.Require(DigestInterval >= TimeSpan.FromMilliseconds(1), "the digest interval is at least a millisecond", DigestInterval);
        Invariant.Require(ProposalTimeout > TimeSpan.Zero, "the time for a proposal is positive", ProposalTimeout);
        Invariant.Require(AnswerTimeout > TimeSpan.Zero, "the time for an answer is positive", AnswerTimeout);
        Invariant.Require(GatherTimeout > TimeSpan.Zero, "the time to gather statuses is positive", GatherTimeout);
        Invariant.Require(FarewellTime >= TimeSpan.Zero, "the time for farewells is not negative", FarewellTime);
        Invariant.Require(MemoryPatience >= TimeSpan.Zero, "the time to listen for newer configurations is not negative", MemoryPatience);
        Invariant.Require(FormatsMax is >= FormatLevel.Baseline and <= FormatLevels.Newest, "the format level is known", FormatsMax);
        Invariant.Require(TriesMax >= 1, "a change is tried 1 or more times", TriesMax);
        Invariant.Require(UnconfirmedEpochsMax >= 1, "the next epoch needs no confirmation", UnconfirmedEpochsMax);
        bool isLeaseInBounds = WorkerLease >= TimeSpan.FromSeconds(1) && WorkerLease <= TimeSpan.FromDays(366);
        Invariant.Require(isLeaseInBounds, "a worker number is leased for a second to a year", WorkerLease);
        Invariant.Require(ClockAheadMax >= TimeSpan.FromSeconds(1), "a clock may be a second or more ahead", ClockAheadMax);
        bool isLayoutSound = Workers is null or { Count: >= 1 and <= WorkerLeases.CountMax, Layout.Length: > 0 };
        Invariant.Require(isLayoutSound, "a layout has worker numbers and a text", Workers);
        Invariant.Require(PendingRequestsMax >= 1, "at least 1 operator's request may be pending", PendingRequestsMax);
    }
}
