using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Recovery;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Directories;

/// <summary>Notices when most owners of a partition have lost their votes, and raises the floor of the node's rounds and terms.</summary>
/// <remarks>
/// 1. Each majority of such a partition includes an owner that must catch up first.
/// 2. That owner needs all others for it, so it has their reports, and knows of the loss.
/// 3. It does not vote until they have reported the floor back. So no version below the floor is chosen.
/// Members that are declared dead are in the configuration, which each node stores before a new owner votes.
/// </remarks>
internal sealed class LossWatch
{
    private (NodeId Node, ulong Directory)[] _counted = [];
    private NodeId[] _uninformed = [];
    private CopyLoss _published = CopyLoss.None;

    /// <summary>Whether the node had another directory as a member.</summary>
    public static bool HasPredecessor(DirectoryView view, DirectoryTable table, NodeId node, ulong directory) =>
        view.Configuration.KnowsOther(node, directory) || (table.MarkOf(node) is { Epoch: > 0 } mark && mark.Directory != directory);

    /// <summary>The partitions that have lost most copies; none unless a further directory was lost since the last call.</summary>
    public int[] FindNew(DirectoryView view, DirectoryRecord record)
    {
        (NodeId Node, ulong Directory)[] lost = [.. LostDirectories(view, record)];
        bool hasGrown = lost.Except(_counted).Any();
        _counted = lost;
        return hasGrown ? [.. Enumerable.Range(0, view.Ring.Partitions).Where(one => AreMostLost(view.Ring.OwnersOf(one)))] : [];

        bool AreMostLost(PreferenceList owners) => lost.Count(one => owners.Contains(one.Node)) > owners.Count / 2;
    }

    /// <returns>True when the loss has changed since the last call.</returns>
    public bool Publish(IActorContext context, DirectoryView view, CopyLoss loss)
    {
        if (loss.Round > _published.Round)
        {
            foreach (ActorRole role in (ReadOnlySpan<ActorRole>)[ActorRole.Groups, ActorRole.History])
                context.Send(new Address(view.Self, role, 0), new FloorsRaised(loss.Floors) { IsOfLoss = true });
        }

        NodeId[] uninformed =
            [.. view.Others.Where(peer => peer.Table.Loss.Round < loss.Round).Select(static peer => peer.Node)];
        if (!uninformed.SequenceEqual(_uninformed))
            context.Send(context.Self with { Role = ActorRole.Recovery }, new FloorAwaited(_uninformed = uninformed));
        long now = context.ClusterNow.ToUnixTimeMilliseconds();
        if (loss.IsRecentAt(now) && (!_published.IsRecentAt(now) || loss.Partitions.Count > _published.Partitions.Count))
            context.Send(context.Self with { Role = ActorRole.Network }, new CopiesLost(loss));
        (CopyLoss before, _published) = (_published, loss);
        return !ReferenceEquals(before, loss);
    }

    private static IEnumerable<(NodeId, ulong)> LostDirectories(DirectoryView view, DirectoryRecord record)
    {
        if (record.Stage == DirectoryStage.CatchingUp && view.IsMember(view.Self))
            yield return (view.Self, record.Own.Directory);

        // A new directory may not know yet that it had a predecessor.
        foreach (DirectoryPeer peer in view.Others)
        {
            if (peer.Has(DirectoryTraits.LacksVotes)
                || (peer.Has(DirectoryTraits.Recovering) && HasPredecessor(view, record.Table, peer.Node, peer.Report!.Directory)))
                yield return (peer.Node, peer.Report!.Directory);
        }

        // In the later phases the new owners have the data.
        foreach (NodeId dead in view.Configuration is { Phase: TopologyPhase.WriteBothReadOld } changing ? changing.Gone : [])
            yield return (dead, 0);
    }
}
