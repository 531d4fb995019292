using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Coordination;

/// <summary>What the replicas of a read hold, for a reader that must not show a state which a later read could miss.</summary>
/// <param name="Object">For a merge; empty when the read had only summaries.</param>
/// <param name="Ballot">Of the latest ordered write; 0 for none.</param>
internal sealed record FoundState(RequestPlan Plan, ReadOnlyMemory<byte> Object, ulong Ballot)
{
    /// <summary>The owner with the pages of the object; null without pages.</summary>
    public NodeId? Source { get; init; }

    /// <summary>The read has met every majority that has ever held a state of the key.</summary>
    public bool IsCertain { get; private init; }

    /// <summary>Every later majority has an owner with this state.</summary>
    public bool IsOnMajority { get; private init; }

    public static FoundState Of(RequestPlan plan, ReadTally tally, bool isSummary)
    {
        int holders = Enumerable.Range(0, plan.Owners.Count).Count(rank => tally.HasAnswered(rank) && !tally.IsBehind(rank));
        return new(plan, isSummary ? default : tally.MergedBytes, tally.Merged.Ballot)
        {
            IsCertain = tally.Witnesses.AreCertain(MajorityOf(plan)),
            IsOnMajority = tally.IsNothing || (holders >= MajorityOf(plan).Needed && plan.Targets.Second.Count == 0),
        };
    }

    public static FoundState Of(RequestPlan plan, ReadTally tally, ObjectHead head, NodeId source) =>
        new(plan, head.Bytes, head.Set.Ballot) { Source = source, IsCertain = tally.Witnesses.AreCertain(MajorityOf(plan)) };

    private static QuorumHalf MajorityOf(RequestPlan plan) => plan.Targets.Majorities.First;
}
