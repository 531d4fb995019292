using AkkaKv.Api;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Coordination;

/// <summary>The errors of a write that too few replicas acknowledged.</summary>
internal static class WriteFailures
{
    /// <summary>The error after the dot was made, or where that may have happened.</summary>
    public static KvError NotReached(RequestPlan plan, WriteTally tally, QuorumObstacle obstacle)
    {
        // A write that has failed before its deadline names the nodes that refused it, not those that may still answer.
        IReadOnlyList<string> missing =
            plan.TargetsWhere(rank => !tally.HasAcknowledged(rank) && !(tally.IsHopeless && tally.IsOpen(rank)));
        QuorumHalf part = plan.WritesByDatacenter ? tally.Quorum.Parts.MaxBy(one => one.MissingFrom(tally.Held)) : tally.Quorum.First;
        int needed = plan.WritesByDatacenter ? part.Needed : plan.Quorum.W;
        return QuorumErrors.WriteFailed(
            new QuorumFacts(needed, part.Count, part.CountOf(tally.Held), obstacle, plan.Quorum.Timeout, missing),
            tally.Quorum.IsJoint ? SecondHalf(plan, tally) : null);
    }

    private static SecondQuorumFacts SecondHalf(RequestPlan plan, WriteTally tally) => new(
        tally.Quorum.Second.Needed,
        [.. plan.Targets.Second.Select(node => node.Name)],
        tally.GotOfSecond,
        tally.Quorum.First.IsReachedBy(tally.Held) && !tally.Quorum.Second.IsReachedBy(tally.Held));
}
