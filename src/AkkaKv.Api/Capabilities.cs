using AkkaKv.Api.Structures;

namespace AkkaKv.Api;

/// <summary>What the members may use at a format level. The newest level has everything, and level 0 nothing. See ADR 83.</summary>
/// <remarks>
/// Only this type knows which level brings what. Where a whole earlier protocol takes the place of the present one, a class in a
/// <c>Legacy</c> folder receives the request first, and passes it on once the cluster has the capability.
/// </remarks>
internal readonly struct Capabilities(int level)
{
    /// <summary>Partitions have primaries. They order writes, and run streams, transactions and the waiters of locks.</summary>
    public bool Primaries => level >= 2;

    /// <summary>Large values and registers are trees of pages.</summary>
    public bool Pages => level >= 2;

    /// <summary>A write may leave during its sync. An earlier release would not end its writer id after a crash.</summary>
    public bool OverlappingSyncs => level >= 2;

    /// <summary>An owner that accepts the offer of a write reports its clock.</summary>
    public bool OfferClocks => level >= 2;

    /// <summary>N can change, so a forwarded request carries the names of its quorums. An earlier release reads only numbers.</summary>
    public bool ChangesOfN => level >= 2;

    /// <summary>The members agree on the settings of buckets, and can empty them.</summary>
    public bool ManagedBuckets => level >= 2;

    /// <summary>A restore can raise the floors of numbers, and bring its users.</summary>
    public bool RestoredState => level >= 2;

    /// <summary>A member closes a decision that its proposer has abandoned.</summary>
    public bool ClosedDecisions => level >= 2;

    /// <summary>A marker replaces an expired value. An earlier release would keep the value, and its key would never be reaped.</summary>
    public bool ExpiryMarkers => level >= 2;

    /// <summary>Facades, watches and the dashboard have messages of their own, and need no relay.</summary>
    public bool PeerCalls => level >= 2;

    /// <summary>Unordered commands take turns at an owner. An earlier release sends them to the node of their slot.</summary>
    public bool Turns => level >= 3;

    /// <summary>A commit replies while its changes are intents, and may be forwarded, shared or sent in batches.</summary>
    public bool ParallelCommits => level >= 3;

    /// <summary>Values may exceed 1 MiB. Strings travel as edits, and registers take uploads.</summary>
    public bool LargeValues => level >= 3;

    /// <summary>Long commands go through a collection in pieces.</summary>
    public bool Pieces => level >= 3;

    /// <summary>The cluster may have datacenters, and quorums may name them.</summary>
    public bool Datacenters => level >= 3;

    /// <summary>A barrier names a committed ballot. That of an earlier release only proves that there is a majority.</summary>
    public bool BarrierBallots => level >= 3;

    /// <summary>A hold may read the primary's own copy. An earlier release would pass on the errors of an old one.</summary>
    public bool OwnCopyReads => level >= 3;

    /// <summary>A primary may read the promise of an owner, which has a filter of the owner's intents.</summary>
    public bool IntentFilters => level >= 3;

    /// <summary>An ordered write that needs no further space may use the reserve of a full disk.</summary>
    public bool DiskReserve => level >= 3;

    /// <summary>A removal without a context runs at the primary.</summary>
    public bool OrderedRemovals => level >= 3;

    /// <summary>A request on several registers gets the default lifetime of its bucket.</summary>
    public bool DefaultExpiryOfRegisters => level >= 3;

    /// <summary>Every owner can repeat the geo commands and RESTORE of a transaction.</summary>
    public bool GeoAndRestoreInTransactions => level >= 3;

    /// <summary>Members say how long they have held a tombstone, so one round of questions reaps it.</summary>
    public bool PromptReaping => level >= 4;

    /// <summary>The cluster stores a rule for commands without a majority, and it also orders buckets with their own N.</summary>
    public bool MajorityRule => level >= 4;

    /// <summary>A removal with a context runs at the primary too. That of an earlier release would ignore the context.</summary>
    public bool OrderedRemovalsWithContext => level >= 4;

    /// <summary>A hint marks a target that is an owner only by a larger N.</summary>
    public bool HintsOfLargerN => level >= 4;

    /// <summary>A value whose expiry was prolonged has a mark.</summary>
    public bool RenewalMarks => level >= 4;

    /// <summary>An owner has one vote for all accepts of a message.</summary>
    public bool BatchVotes => level >= 4;

    /// <summary>A step in a batch may need each datacenter, and waits at its primary for a reservation or a hand-over.</summary>
    public bool AllStepsInBatches => level >= 4;

    /// <summary>A promise has a digest of the owner's keys.</summary>
    public bool KeyDigests => level >= 4;

    /// <summary>The owners delay the bid of a rival, so the preferred primary need not confirm an idle term.</summary>
    public bool DelayedBids => level >= 4;

    /// <summary>An owner passes a strong request on to a primary behind a cut link.</summary>
    public bool StrongDetours => level >= 4;

    /// <summary>A short script on one key runs at its primary, without a transaction.</summary>
    public bool KeyScripts => level >= 4;

    /// <summary>Published messages travel together, and with the reply of a forwarded transaction.</summary>
    public bool BatchedMessages => level >= 4;

    /// <summary>The longest member or name of a field; 0 where a whole path must be short.</summary>
    public int LongNameBytesMax => level switch
    {
        < 3 => 0,
        3 => StructureLimits.EarlierNameBytesMax,
        _ => StructureLimits.NameBytesMax,
    };
}
