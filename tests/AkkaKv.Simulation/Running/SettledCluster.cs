using AkkaKv.Api;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>
/// Once no fault and no new operator action occurs, every change ends: the cluster is founded, no change is in
/// progress, and every member has entered the last epoch with its current directory.
/// </summary>
internal sealed class SettledCluster(SimWorld world)
{
    public const string Promise = "a change ends after healing";

    private const long TicksMax = 180 * Second;

    private readonly SortedDictionary<int, string> _waiting = [];

    /// <summary>Runs the world until the cluster is settled, or fails it.</summary>
    public void Wait()
    {
        long deadline = world.Now + TicksMax;
        while (world.Violation is null && Missing() is { } missing)
        {
            if (world.Now >= deadline)
            {
                string said = string.Join("; ", _waiting.Values);
                world.Fail(Promise, $"{TicksMax / Second} s after healing {missing}. The members say: {said}");
            }

            world.Deployment.StartWhoBelongs();

            // Lost machines of current members return empty: no operator is left to declare them dead.
            foreach (SimNode node in world.Members)
            {
                if (node.IsDead)
                    world.Deployment.Revive(node);
            }

            foreach (SimNode node in world.Members)
                Inquire(node);
            world.Wait(Second);
        }
    }

    private void Inquire(SimNode node) => world.Calls.Ask(node, replyTo => new TopologyViewRequest(replyTo), answer =>
        _waiting[node.Index] = answer is TopologyViewResponse told
            ? $"{node.Id} in epoch {told.Configuration.Epoch}: {(told.Waiting.IsNone ? "nothing" : told.Waiting)}"
            : $"{node.Id} does not answer");

    // The condition that does not hold yet, as text; null when all hold.
    private string? Missing()
    {
        ClusterConfiguration newest = world.Line.Newest;
        if (newest.ClusterId == 0)
            return "the cluster is not founded";
        if (newest.Phase != TopologyPhase.Settled)
            return $"the change is still in {newest.Phase}, epoch {newest.Epoch}";
        if (newest.LacksLogs)
            return "the logs have not begun";
        if (IsForgotten(newest))
            return null;
        foreach (RingMember member in newest.Members)
        {
            SimNode node = world.NodeOf(member.Node);
            if (world.Line.EnteredBy(node)?.Epoch != newest.Epoch)
                return $"{node.Id} has not entered epoch {newest.Epoch}";
            if (world.Shape.Changes && member.StoreId != node.StoreId)
                return $"{node.Id} is known by the directory {member.StoreId:x}, but has {node.StoreId:x}";
        }

        return MayRaiseFormats(newest) && newest.Formats.Active < world.Shape.LastFormats ? "the format level has not risen" : null;
    }

    // The nodes that learned the later decisions have lost their directories, and so have most voters. No protocol can find them again.
    private bool IsForgotten(ClusterConfiguration newest) =>
        !world.Shape.Changes && world.Line.EnteredBy(world.Members[0]) is { } kept && kept.Epoch < newest.Epoch
        && kept.Members.All(static voter => voter.StoreId != 0) && !CanDecide(kept.Members)
        && world.Members.All(node => world.Line.EnteredBy(node)?.Epoch == kept.Epoch);

    private bool MayRaiseFormats(ClusterConfiguration newest) => newest.Staged.Count == 0 && CanDecide(newest.Members);

    // Without a majority of the recorded directories nothing can be decided.
    private bool CanDecide(IReadOnlyList<RingMember> voters) =>
        voters.Count(member => world.NodeOf(member.Node).StoreId == member.StoreId) > voters.Count / 2;
}
