using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Operators;

/// <summary>Draws an operator's next action and prepares the machines for it.</summary>
internal sealed class ChangeDraw(SimWorld world, SimNetwork network, RandomSource random)
{
    /// <summary>
    /// Occasionally a member's machine is lost permanently: only while no change is in progress, only when the other
    /// members can still decide, and never more disks than the seed permits.
    /// </summary>
    public void Accident()
    {
        if (world.Shape.DeclaresLiving && random.Chance(0.15))
            FallSilent();
        bool mayLoseDisk = world.Disks.Losses.Count < world.Shape.LostDisksMax;
        if (!random.Chance(0.04) || world.Line.Newest.Phase != TopologyPhase.Settled || !mayLoseDisk)
            return;
        SimNode[] candidates = [.. world.Members.Where(node => node.IsUp && !node.IsRotten && world.Deployment.MayForget(node))];
        if (candidates.Length > 0)
            world.Bury(candidates[random.Next(candidates.Length)]);
    }

    // Only a member whose vote the others do not need, as for a lost machine: its promises may be obsolete when it
    // returns.
    private void FallSilent()
    {
        if (world.Line.Newest.ClusterId == 0 || (world.Nodes.Any(static node => node.IsSilent) && !random.Chance(0.1)))
            return;
        SimNode[] candidates = [.. world.Members.Where(
            node => node is { IsUp: true, IsRotten: false, IsSilent: false } && world.Deployment.MayForget(node))];
        if (candidates.Length > 0)
            new SeemingDeath(world, network, candidates[random.Next(candidates.Length)], random).Begin();
    }

    /// <summary>
    /// A member's disk is about to be replaced: a member that leaves now might be missing for the decision on the new
    /// disk.
    /// </summary>
    public bool IsSomebodyRotten => world.Members.Any(static node => node.IsRotten);

    /// <summary>
    /// A member whose machine is or seems to be lost, and that no operator has declared dead; null when there is none.
    /// </summary>
    public NodeId? DeadOf(ClusterConfiguration seen) => seen.Everyone.FirstOrDefault(member => world.NodeOf(member.Node).SeemsDead)?.Node;

    /// <summary>Stops the processes of nodes that have left, now or later; restarts some of them unchanged.</summary>
    public void Retire(ClusterConfiguration seen)
    {
        if (seen.Epoch != world.Line.Newest.Epoch || !world.Line.IsHeldByMost)
            return;
        foreach (SimNode node in world.Deployed.ToArray())
        {
            if (!world.Line.WasMember(node) || IsNamed(seen, node.Id) || IsLeftAlone(node) || !random.Chance(0.5))
                continue;
            if (random.Chance(0.3))
            {
                world.Crash(node, losesPower: false);
                world.After(random.Micros(1_000, 1_000_000), () => world.Boot(node));
            }
            else
            {
                world.Deployment.Retire(node);
            }
        }
    }

    /// <summary>A change to stage; null for none. Starts the machine that is to join.</summary>
    public StagedChange? Next(ClusterConfiguration seen)
    {
        if (DeadOf(seen) is { } dead && random.Chance(0.8))
            return random.Chance(0.5)
                ? Replacement(seen, dead, isDead: true)
                : new StagedChange(ChangeKind.Leave, dead, null, IsDead: true);
        if (IsSomebodyRotten)
            return Join(seen);
        if (world.Shape.Resizes && random.Chance(0.5))
        {
            int members = Math.Clamp(StagedChanges.Apply(seen.Members, seen.Staged).Members.Count, 1, 5);
            int n = random.Of(1, members, members, random.Between(1, members));
            if (seen.Datacenters?.Entries.Count is { } count)
                return n < count ? Join(seen) : StagedChange.OfDatacenters(WorldShape.DrawLayout(random, count, n));
            return n == seen.ReplicaCount ? Join(seen) : StagedChange.OfReplicas(n);
        }

        RingMember member = seen.Members[random.Next(seen.Members.Count)];
        bool isDead = world.NodeOf(member.Node).SeemsDead;
        return random.Next(20) switch
        {
            < 8 => Join(seen),
            < 12 => new StagedChange(ChangeKind.Leave, member.Node, null, isDead),
            < 15 => Replacement(seen, member.Node, isDead),
            < 17 => new StagedChange(ChangeKind.Weight, member.Node, member with { Weight = random.Of(0.5, 1, 2) }),
            17 => new StagedChange(ChangeKind.Move, member.Node, member with { Endpoint = $"{member.Node}:{7_000 + random.Next(3)}" }),
            < 19 when world.Shape.Zones > 1 =>
                new StagedChange(ChangeKind.Zone, member.Node, member with { Zone = "zone-" + random.Next(world.Shape.Zones) }),
            _ => null,
        };
    }

    // A silent node cannot be reached, and few clients know that a node declared dead is alive.
    private bool IsLeftAlone(SimNode node) => node.IsSilent || (world.LivingDead.Has(node) && random.Chance(0.8));

    private StagedChange? Join(ClusterConfiguration seen) =>
        Newcomer(seen) is { } newcomer ? new StagedChange(ChangeKind.Join, newcomer.Node, newcomer) : null;

    private StagedChange? Replacement(ClusterConfiguration seen, NodeId node, bool isDead) =>
        Newcomer(seen) is { } newcomer ? new StagedChange(ChangeKind.Replace, node, newcomer, isDead) : null;

    // A running non-member or another machine; in any case restarted empty with the configuration that the operator
    // saw. Its earlier configuration may name only members that have left since, and data that it fetched for an
    // aborted change is old.
    private RingMember? Newcomer(ClusterConfiguration seen)
    {
        SimNode[] candidates = [
            .. world.Nodes.Where(
            node => !IsNamed(seen, node.Id) && !IsNamed(world.Line.Newest, node.Id)
            && (node.IsDeployed ? node.IsUp && !world.Line.WasMember(node) : true))];
        if (candidates.Length == 0)
            return null;
        SimNode node = candidates[random.Next(candidates.Length)];
        // A real node starts only once its join is staged, which members that have all left cannot do.
        bool isObsolete = !seen.Members.Any(member => IsNamed(world.Line.Newest, member.Node));
        world.Deployment.StartJoiner(node, isObsolete ? world.Line.Newest : seen);
        return node.Member with { StoreId = random.Chance(0.5) ? node.StoreId : 0, Weight = random.Of(1, 1, 1, 0.5, 2) };
    }

    private static bool IsNamed(ClusterConfiguration configuration, NodeId node) =>
        StagedChanges.Has(configuration.Everyone, node)
        || StagedChanges.Has(configuration.Members, node)
        || configuration.Staged.Any(change => change.Node == node || change.Member?.Node == node);
}
