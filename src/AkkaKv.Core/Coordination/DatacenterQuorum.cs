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
            Add(parts, plan, half, half.RanksOf(half.DatacenterOf(plan.Origin) ?? plan.Ring.DatacenterOf(plan.Origin)));
            for (int at = 0; at < half.DatacenterRanks.Count && plan.Quorum.Named.W == Quorums.Each; at++)
                Add(parts, plan, half, (half.DatacenterRanks[at].First, half.DatacenterRanks[at].Count));
        }

        return new JointQuorum(parts[0], QuorumHalf.Empty) { Further = parts.Count > 1 ? parts[1..] : null };
    }

    /// <summary>A fallback counts only for an owner of its own datacenter.</summary>
    public static bool MayReplace(RequestPlan plan, NodeId fallback, int rank) => plan.CanStandIn(fallback)
        && plan.Ring.AreNear(fallback, plan.Targets[rank]) && plan.WriteQuorum.Needs(rank, agreed: 0);

    /// <inheritdoc cref="RequestPlan.Shortage"/>
    public static KvError? Shortage(RequestPlan plan) => plan.WriteQuorum.IsReachedBy(plan.ReachableRanks())
        ? null
        : plan.WriteQuorum.Parts.Select(part => ShortageOf(plan, part)).FirstOrDefault(static error => error is not null);

    private static KvError? ShortageOf(RequestPlan plan, QuorumHalf part)
    {
        int[] away = [.. Enumerable.Range(0, plan.Targets.Count).Where(rank => part.Has(rank) && !plan.IsReachable(rank))];
        int reachable = part.Count - away.Length;
        if (!plan.Quorum.Strict && reachable > 0)
            reachable += plan.Fallbacks.Count(node => Array.Exists(away, rank => MayReplace(plan, node, rank)));
        return reachable >= part.Needed
            ? null
            : QuorumErrors.UnreachableInDatacenter(part.Needed, reachable, Array.ConvertAll(away, rank => plan.Targets[rank].Name));
    }

    private static void Add(List<QuorumHalf> parts, RequestPlan plan, RingSnapshot half, (int First, int Count) owners)
    {
        uint ranks = 0;
        foreach (NodeId owner in half.OwnersOf(plan.Partition).Slice(owners.First, owners.Count))
            ranks |= 1u << plan.Targets.RankOf(owner);
        var majority = new QuorumHalf(ranks, (owners.Count / 2) + 1);
        if (!parts.Contains(majority))
            parts.Add(majority);
    }
}
