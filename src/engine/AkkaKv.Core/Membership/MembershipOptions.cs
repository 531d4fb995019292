using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Membership;

/// <summary>Settings of heartbeats, gossip and failure detection.</summary>
public sealed record MembershipOptions
{
    /// <summary>False if all members share one clock, as in a test store. Values then expire by that, without gossip.</summary>
    public bool SetsClusterClock { get; init; } = true;

    /// <summary>
    /// Time between two rounds of gossip; see <see cref="BeatTicks"/> for heartbeats. Default 1 s: detecting a failure
    /// within seconds is enough, and a round costs a few packets.
    /// </summary>
    public TimeSpan Tick { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Random variation of a tick, as a fraction of it. Default 0.1, so that nodes that start together do not stay in step.
    /// </summary>
    public double TickJitter { get; init; } = 0.1;

    /// <summary>
    /// Gossip targets of each tick. Default 3: each exchange goes both ways, so news reaches all S members in about log₄ S
    /// rounds or a few more, and the loss of one message in ten has little effect.
    /// </summary>
    public int FanOut { get; init; } = 3;

    /// <summary>
    /// Maximum size of a gossip message, in bytes of its frame's body. Default 256: about 30 entries. With more than a few
    /// dozen members a node then sends 1.5 kB/s regardless of their number; with a hundred members a failure is detected a
    /// second later than with messages that contain all members. See docs/adr/0010.
    /// </summary>
    public int GossipBytesMax { get; init; } = 256;

    /// <summary>
    /// Members that receive gossip regularly even if the random draw never picks them, so that two separated halves of a
    /// cluster meet again. Default none: every node knows all members, so any member may be drawn.
    /// </summary>
    public IReadOnlyList<NodeId> Seeds { get; init; } = [];

    /// <summary>One tick in this many also gossips to a seed. Default 10: rare enough not to load the seeds.</summary>
    public int SeedOneIn { get; init; } = 10;

    /// <summary>One tick in this many also gossips to an unreachable member, so that the opinion is tested. Default 2.</summary>
    public int UnreachableOneIn { get; init; } = 2;

    /// <summary>
    /// A tick that is later than this means that this node itself slept; the gap does not count as silence of others. Default
    /// 500 ms: more than the delay of a busy event loop, less than the silence that makes a peer suspected.
    /// </summary>
    public TimeSpan LateTickMin { get; init; } = TimeSpan.FromMilliseconds(500);

    public PhiOptions Phi { get; init; } = new();

    /// <summary>
    /// Ticks between two heartbeats of a node: 1 while the digests of one tick can contain all members; in larger clusters the
    /// number of ticks whose digests can, so that there is no more news than messages can carry to all.
    /// </summary>
    public int BeatTicks(int members)
    {
        double ticks = (double)members / (FanOut * GossipTable.EntriesPerMessage(GossipBytesMax));
        return Math.Max(1, (int)Math.Round(ticks));
    }

    /// <summary>
    /// Detector settings for a cluster of this size: the limit without progress grows by 8 times as much as the interval.
    /// </summary>
    public PhiOptions PhiAmong(int members)
    {
        TimeSpan longer = Phi.FirstInterval * (BeatTicks(members) - 1);
        return Phi with { FirstInterval = Phi.FirstInterval + longer, NoProgressMax = Phi.NoProgressMax + (8 * longer) };
    }

    /// <exception cref="InvariantException">When an option is out of its bounds.</exception>
    public void Require()
    {
        Invariant.Require(Tick >= TimeSpan.FromMilliseconds(1), "the tick is at least a millisecond", Tick);
        Invariant.Require(TickJitter is >= 0 and <= 0.5, "the jitter is 0 to 0.5 of a tick", TickJitter);
        Invariant.Require(FanOut is >= 1 and <= 100, "the fan-out is 1 to 100 members", FanOut);
        Invariant.Require(GossipBytesMax is >= 128 and <= 65_536, "a gossip message has 128 to 65536 bytes", GossipBytesMax);
        Invariant.Require(SeedOneIn >= 1, "a seed gets gossip once in 1 or more ticks", SeedOneIn);
        Invariant.Require(UnreachableOneIn >= 1, "an unreachable member gets gossip once in 1 or more ticks", UnreachableOneIn);
        Invariant.Require(LateTickMin > TimeSpan.Zero, "a late tick is late by more than nothing", LateTickMin);
        Phi.Require();
    }
}

/// <summary>Settings of the phi accrual failure detector.</summary>
public sealed record PhiOptions
{
    /// <summary>
    /// The phi at which a member is suspected. 8 means that a live member is silent for so long with a probability of 10⁻⁸.
    /// Default 8, as in the paper's examples and in Cassandra and Akka.
    /// </summary>
    public double Threshold { get; init; } = 8;

    /// <summary>Number of intervals kept for each member. Default 100: adapts within two minutes and takes 400 bytes a member.</summary>
    public int WindowArrivals { get; init; } = 100;

    /// <summary>
    /// Minimum deviation assumed. Default 200 ms, so that a short pause after very regular heartbeats causes no suspicion.
    /// </summary>
    public TimeSpan DeviationMin { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Added to the expected interval. Default 3 s, to tolerate garbage collections, page faults and lost packets.</summary>
    public TimeSpan AcceptablePause { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// The interval expected before any was measured. Default 1 s, one tick; the actor lengthens it when a message can't hold
    /// all members.
    /// </summary>
    public TimeSpan FirstInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A member without progress for this long is suspected regardless of its window. Default 30 s, so that a member whose
    /// window was filled with long intervals is detected too. Lengthened with <see cref="FirstInterval"/>.
    /// </summary>
    public TimeSpan NoProgressMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <exception cref="InvariantException">When an option is out of its bounds.</exception>
    public void Require()
    {
        Invariant.Require(Threshold is > 0 and <= 1_000, "the threshold of phi is above 0 and at most 1000", Threshold);
        Invariant.Require(WindowArrivals is >= 2 and <= 10_000, "the window holds 2 to 10000 intervals", WindowArrivals);
        Invariant.Require(DeviationMin > TimeSpan.Zero, "the least deviation is positive", DeviationMin);
        Invariant.Require(AcceptablePause >= TimeSpan.Zero, "the acceptable pause is not negative", AcceptablePause);
        Invariant.Require(FirstInterval > TimeSpan.Zero, "the first interval is positive", FirstInterval);
        Invariant.Require(NoProgressMax > FirstInterval, "the limit without progress is longer than the first interval", NoProgressMax);
    }
}
