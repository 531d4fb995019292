using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Coordination;

/// <summary>The quorum of a plain write whose W is local or each: a majority of each such datacenter, in both halves of the ring.</summary>
internal static class DatacenterQuorum
{
    public static JointQuorum Of(RequestPlan plan)
    {
        var parts = new List<QuorumHalf>(capacity: 2);
        for (RingSnapshot? half = plan.Ring; half is not null; half = half.Second)
        {
            (int first, int count) = half.RanksOf(half.DatacenterOf(plan.Origin) ?? plan.Ring.DatacenterOf(plan.Origin));
            Add(parts, plan.Targets.MajorityOf(half.OwnersOf(plan.Partition).Slice(first, count)));
        }

        if (plan.Quorum.Named.W == Quorums.Each)
            plan.Targets.DatacenterMajorities(plan.Ring, plan.Partition).ForEach(majority => Add(parts, majority));
        return new JointQuorum(parts[0], QuorumHalf.Empty) { Further = parts.Count > 1 ? parts[1..] : null };
    }

    /// <summary>A fallback counts only for an owner of its own datacenter.</summary>
    public static bool MayReplace(RequestPlan plan, NodeId fallback, int rank) => plan.CanStandIn(fallback)
        && plan.Ring.AreNear(fallback, plan.Targets[rank]) && plan.WriteQuorum.Needs(rank, agreed: 0);

    /// <inheritdoc cref="RequestPlan.Shortage"/>
    public static KvError? Shortage(RequestPlan plan) => plan.WriteQuorum.IsReachedBy(plan.ReachableRanks())
        ? null
        : FirstShortage(plan, plan.WriteQuorum.Parts, plan.Quorum.Strict);

    /// <summary>The same for an ordered write with each, for which no fallback counts.</summary>
    public static KvError? ShortageOfVoters(RequestPlan plan) =>
        FirstShortage(plan, plan.Targets.DatacenterMajorities(plan.Ring, plan.Partition), isStrict: true);

    private static KvError? FirstShortage(RequestPlan plan, IEnumerable<QuorumHalf> parts, bool isStrict) =>
        parts.Select(part => ShortageOf(plan, part, isStrict)).FirstOrDefault(static error => error is not null);

    private static KvError? ShortageOf(RequestPlan plan, QuorumHalf part, bool isStrict)
    {
        int[] away = [.. Enumerable.Range(0, plan.Targets.Count).Where(rank => part.Has(rank) && !plan.IsReachable(rank))];
        int reachable = part.Count - away.Length;
        if (!isStrict && reachable > 0)
            reachable += plan.Fallbacks.Count(node => Array.Exists(away, rank => MayReplace(plan, node, rank)));
        return reachable >= part.Needed
            ? null
            : QuorumErrors.UnreachableInDatacenter(part.Needed, reachable, Array.ConvertAll(away, rank => plan.Targets[rank].Name));
    }

    private static void Add(List<QuorumHalf> parts, QuorumHalf majority)
    {
        if (!parts.Contains(majority))
            parts.Add(majority);
    }
}
