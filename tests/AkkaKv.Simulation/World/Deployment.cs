using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Simulation.World;

/// <summary>
/// The work of the people who run the machines: they decide which machines have a process, and with which configuration it starts
/// with. A configuration on the disk comes first, as in a real node.
/// </summary>
internal sealed class Deployment(SimWorld world)
{
    private const long RetryTicks = 200 * TimeSpan.TicksPerMillisecond;

    private readonly RandomSource _random = world.Streams.Of("deployment");
    private readonly HashSet<int> _asking = [];

    /// <summary>Starts a process that is not a member yet, with the configuration that a member returned.</summary>
    public void StartJoiner(SimNode node, ClusterConfiguration told)
    {
        world.Crash(node, losesPower: false);
        if (node.Boots > 0)
            world.Disks.GiveFresh(node);
        node.IsDeployed = true;
        node.IsDead = false;
        node.IsSilent = false;
        node.IsDoubted = false;
        node.MustAsk = false;
        node.StartsWith = told;
        world.Trace.Note(world.Now, node.Index, $"is to join, told of epoch {told.Epoch}");
        world.Boot(node);
    }

    /// <summary>The process is no longer needed and never returns.</summary>
    public void Retire(SimNode node)
    {
        world.Trace.Note(world.Now, node.Index, "is retired");
        node.IsDeployed = false;
        world.Crash(node, losesPower: false);
        world.LivingDead.Ended(node);
    }

    /// <summary>
    /// Starts each member again that was stopped, with what is on its disk: one operator retired its process while the
    /// other made it a member.
    /// </summary>
    public void StartWhoBelongs()
    {
        foreach (SimNode node in world.Members)
        {
            if (node.IsDeployed || node.IsDead)
                continue;
            world.Trace.Note(world.Now, node.Index, "was stopped too early");
            node.IsDeployed = true;
            world.Boot(node);
        }
    }

    /// <summary>
    /// A machine that was thought lost comes back with an empty disk: no operator has declared it dead, and the others wait.
    /// </summary>
    public void Revive(SimNode node)
    {
        node.IsDead = false;
        node.IsDeployed = true;
        world.Disks.GiveFresh(node);
        world.Boot(node);
    }

    /// <summary>The configuration that a process is started with; null for the list of the first members.</summary>
    public ClusterConfiguration? ConfigurationOf(SimNode node)
    {
        ClusterConfiguration? stored = StoredConfiguration.Of(node.Life!.Store);
        if (stored is not null)
            world.Line.Note(stored);
        return stored ?? node.StartsWith;
    }

    /// <summary>
    /// True when a node with an empty disk must ask for the configuration before it starts. Its own list of the first
    /// members is sufficient while the ring is still theirs (docs/internals/topology.md, Limits), unless the node is the only one
    /// of them: then it would found another cluster.
    /// </summary>
    public bool AsksFirst(SimNode node)
    {
        if (!node.MustAsk)
            return false;
        if (Array.TrueForAll(world.Nodes, static other => !other.HoldsConfiguration))
        {
            world.Line.Restart();
            world.Observers.Notify(observer => observer.ClusterRestarted());
            StartPlainly(node);
            return false;
        }

        bool isFounder = world.Shape.Nodes > 1 && node.Index < world.Shape.Nodes;
        if (isFounder && world.Line.Newest.OwnersEpoch == 1 && AllFoundersBelong() && _random.Chance(0.5))
        {
            StartPlainly(node);
            return false;
        }

        if (_asking.Add(node.Index))
            AskSomebody(node);
        return true;
    }

    /// <summary>A disk is lost with everything on it.</summary>
    public void LostDisk(SimNode node)
    {
        world.LivingDead.Ended(node);
        node.StoreId = 0;
        node.HoldsConfiguration = false;
        node.MustAsk = world.Line.Newest.Epoch > 1;
    }

    /// <summary>
    /// Whether the members could still decide without this node's memory: a majority remembers its promises. This must
    /// hold for the members before and after a change, and for those that decided the newest epoch, until its members
    /// know it.
    /// </summary>
    public bool MayForget(SimNode node)
    {
        ClusterConfiguration newest = world.Line.Newest;
        return MayForget(node, newest.Members) && (newest.Next is null || MayForget(node, newest.Next))
            && (world.Line.IsHeldByMost || MayForget(node, world.Line.Deciders));
    }

    private bool MayForget(SimNode node, IReadOnlyList<RingMember> members)
    {
        int remember = 0;
        foreach (RingMember member in members)
        {
            SimNode other = world.NodeOf(member.Node);

            // An upgrade may leave an absent member out, which then counts as a lost disk.
            bool mayBeLate = world.Shape.Upgrades && world.Line.Newest.Generation == 0 && !other.IsUp;
            bool isSound = !other.IsDead && !other.IsDoubted && !other.IsRotten && !mayBeLate;
            remember += other != node && isSound && other.StoreId != 0 && member.StoreId == other.StoreId ? 1 : 0;
        }

        return remember > members.Count / 2;
    }

    private static void StartPlainly(SimNode node)
    {
        node.MustAsk = false;
        node.StartsWith = null;
    }

    private bool AllFoundersBelong() => world.Founding.Members.All(founder => world.Members.Contains(world.NodeOf(founder.Node)));

    private void AskSomebody(SimNode node)
    {
        SimNode[] running = [.. world.Nodes.Where(other => other.IsUp && other.HoldsConfiguration && !world.Line.WasDeclaredDead(other))];
        if (running.Length == 0)
        {
            Again(node);
            return;
        }

        // A node that is not a member may know only members that have all left since.
        SimNode asked = running[_random.Next(running.Length)];
        world.Calls.Ask(asked, replyTo => new TopologyViewRequest(replyTo), answer =>
        {
            if (answer is not TopologyViewResponse told || !told.Configuration.Everyone.Any(member => member.Node == asked.Id))
            {
                Again(node);
                return;
            }

            _asking.Remove(node.Index);
            node.MustAsk = false;
            node.StartsWith = told.Configuration;
            world.Boot(node);
        });
    }

    private void Again(SimNode node) => world.After(RetryTicks, () =>
    {
        _asking.Remove(node.Index);
        world.Boot(node);
    });
}
