using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>The reachability of the members as each running process last announced it to its own actors.</summary>
internal sealed class ReachabilityChecker(SimWorld world) : IWorldObserver
{
    /// <summary>
    /// A member that is dead, paused or isolated is seen as unreachable by every other within the detector's limit; a
    /// connected, running member is not, once the cluster has healed.
    /// </summary>
    public const string Promise = "a silent member is seen as unreachable within bounded time, and no other member is";

    private readonly Opinion?[] _opinions = new Opinion?[world.Nodes.Length];

    /// <summary>The number of times that a member announced another one as unreachable.</summary>
    public long Doubts { get; private set; }

    /// <summary>The subject of the last such announcement; empty when there was none.</summary>
    public string LastDoubted { get; private set; } = "";

    public void MessageSent(NodeLifecycle life, Address from, Address to, Message message, int operation)
    {
        if (message is not ReachabilityChanged changed)
            return;
        // Each subscriber gets the same snapshot.
        if (_opinions[life.Node.Index] is { } before && before.Life == life && !ReferenceEquals(before.Snapshot, changed.Snapshot)
            && world.Members.Contains(life.Node))
        {
            SimNode? doubted = world.Members.FirstOrDefault(
                member => before.Snapshot.IsReachable(member.Id) && !changed.Snapshot.IsReachable(member.Id));
            Doubts += doubted is null ? 0 : 1;
            LastDoubted = doubted is null ? LastDoubted : doubted.Id.Name;
        }

        _opinions[life.Node.Index] = new Opinion(life, changed.Snapshot);
    }

    public bool Believes(SimNode observer, SimNode member) =>
        _opinions[observer.Index] is { } opinion && opinion.Life == observer.Life && opinion.Snapshot.IsReachable(member.Id);

    /// <summary>Whether every node runs and sees every other as reachable, except the given one.</summary>
    public bool AllBelieve(IReadOnlyList<SimNode> members, SimNode? except = null) =>
        members.All(observer => observer == except || members.All(member => member == except || Believes(observer, member)));

    /// <summary>Whether no other node sees the given one as reachable.</summary>
    public bool NoNodeBelieves(IReadOnlyList<SimNode> members, SimNode silent) =>
        !members.Any(observer => observer != silent && Believes(observer, silent));

    private sealed record Opinion(NodeLifecycle Life, ReachabilitySnapshot Snapshot);
}
