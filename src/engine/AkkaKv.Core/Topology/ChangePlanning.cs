using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>Computes the plan of a commit from the rings before and after it.</summary>
public static class ChangePlanning
{
    /// <param name="isReachable">Whether the node is considered reachable; also called for nodes that are to join.</param>
    /// <returns>The plan, or the problem that prevents a commit.</returns>
    public static TopologyPlanResponse Of(ClusterConfiguration configuration, Func<NodeId, bool> isReachable)
    {
        ConfigurationStep step = ConfigurationSteps.Commit(configuration);
        if (step.Configuration is not { } committed)
            return new TopologyPlanResponse(null, step.Problem);
        RingSnapshot after = RingSnapshot.Of(committed.NextRing());
        RingSnapshot before = RingSnapshot.Of(configuration.Ring);
        var warnings = new List<Reason>();
        AddWarnings(configuration, committed, isReachable, warnings);
        SortedDictionary<(NodeId From, NodeId To), int> moves = MovesOf(before, after, committed.Gone, out int moved, out int lost);
        if (lost > 0)
            warnings.Add(PlanReasons.DataLost(lost));
        return new TopologyPlanResponse(
            new ChangePlan(
                configuration.Epoch,
                configuration.Staged,
                moved,
                MinMoved(before, after),
                [.. moves.Select(move => new MoveInfo(move.Key.From.Name, move.Key.To.Name, move.Value))],
                LoadsOf(before),
                LoadsOf(after),
                warnings),
            Reason.None);
    }

    /// <summary>
    /// The number of partition replicas that any scheme must move from the loads of one ring to those of the other: the sum of
    /// what each member gains. For one join it is what the new member owns, for one leave what the old one owned
    /// (docs/concepts/replication.md).
    /// </summary>
    public static int MinMoved(RingSnapshot before, RingSnapshot after) =>
        after.MembersInOrder.Sum(member => Math.Max(0, after.ReplicasOf(member.Node) - before.ReplicasOf(member.Node)));

    // A new owner fetches first from an old owner that leaves the list, one for each; else from the first that is not dead.
    private static SortedDictionary<(NodeId From, NodeId To), int> MovesOf(
        RingSnapshot before, RingSnapshot after, IReadOnlyList<NodeId> gone, out int moved, out int lost)
    {
        var moves = new SortedDictionary<(NodeId From, NodeId To), int>();
        moved = lost = 0;
        for (int partition = 0; partition < before.Partitions; partition++)
        {
            NodeId[] alive = [.. before.OwnersOf(partition).Where(owner => !gone.Contains(owner))];
            NodeId[] gained = [.. after.OwnersOf(partition).Where(owner => !before.Owns(owner, partition))];
            var leaving = new Queue<NodeId>(alive.Where(owner => !after.Owns(owner, partition)));
            moved += gained.Length;
            lost += alive.Length == 0 ? 1 : 0;
            foreach (NodeId to in gained)
            {
                if (alive.Length == 0)
                    continue;
                NodeId from = leaving.TryDequeue(out NodeId left)
                    ? left
                    : alive.FirstOrDefault(owner => after.AreNear(owner, to), alive[0]);
                moves[(from, to)] = moves.GetValueOrDefault((from, to)) + 1;
            }
        }

        return moves;
    }

    private static LoadInfo[] LoadsOf(RingSnapshot ring)
    {
        return [.. ring.MembersInOrder.Select(member => new LoadInfo(
            member.Node.Name,
            member.Zone,
            member.Weight,
            ring.ReplicasOf(member.Node),
            ring.ReplicasOf(member.Node) / FairShareOf(member)) { Datacenter = member.Datacenter })];

        double FairShareOf(RingMember member) => (double)ring.Partitions * ring.RanksOf(member.Datacenter).Count * member.Weight
            / ring.MembersInOrder.Where(other => other.Datacenter == member.Datacenter).Sum(static other => other.Weight);
    }

    private static void AddWarnings(
        ClusterConfiguration before, ClusterConfiguration committed, Func<NodeId, bool> isReachable, List<Reason> warnings)
    {
        IReadOnlyList<RingMember> next = committed.Next!;
        int replicas = committed.NextRing().ReplicaCount;
        if (replicas > before.ReplicaCount)
            warnings.Add(ReplicaCountReasons.Rises(before.ReplicaCount, replicas));
        if (replicas < before.ReplicaCount)
            warnings.Add(ReplicaCountReasons.Falls(before.ReplicaCount, replicas));
        if (next.Count < replicas)
            warnings.Add(PlanReasons.FewMembers(next.Count, replicas));
        warnings.AddRange(DatacenterRules.WarningsOf(committed.NextRing()));
        int zones = next.Select(member => (member.Datacenter, member.Zone)).Distinct().Count();
        if (zones < replicas && next.Any(member => member.Zone.Length > 0))
            warnings.Add(PlanReasons.FewZones(zones, replicas));
        foreach (RingMember member in before.Members)
        {
            if (isReachable(member.Node) || committed.Gone.Contains(member.Node))
                continue;
            warnings.Add(StagedChanges.Has(next, member.Node)
                ? PlanReasons.Unreachable(member.Node.Name)
                : PlanReasons.LeaverUnreachable(member.Node.Name));
        }

        foreach (RingMember member in next)
        {
            if (!isReachable(member.Node) && !StagedChanges.Has(before.Members, member.Node))
                warnings.Add(PlanReasons.JoinerSilent(member.Node.Name));

            // The others cannot reach a member that has started at its new address already.
            if (isReachable(member.Node) && before.Members.Any(old => old.Node == member.Node && old.Endpoint != member.Endpoint))
                warnings.Add(PlanReasons.MoverResponds(member.Node.Name, member.Endpoint));
        }
    }
}
