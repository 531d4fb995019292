using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Directories;

/// <summary>The members of one configuration with their reports, and what follows from them for an outdated directory.</summary>
internal sealed class DirectoryView(NodeId self, ClusterConfiguration configuration, DirectoryPeers peers)
{
    private readonly SortedSet<NodeId> _members = [.. configuration.Everyone.Select(static member => member.Node)];

    public NodeId Self => self;

    public ClusterConfiguration Configuration => configuration;

    /// <summary>Computed only after a fault.</summary>
    public RingSnapshot Ring => field ??= RingSnapshot.Of(configuration.Ring);

    public IReadOnlyList<DirectoryPeer> Others => field ??= [.. _members.Where(node => node != self).Select(node => peers[node])];

    public bool HaveAllAnswered => Others.All(static peer => peer.HasAnswered);

    /// <summary>The members whose state is unknown: they may yet turn out to be outdated, or know other members.</summary>
    public IEnumerable<NodeId> Awaited => Others.Where(peer => !IsKnown(peer)).Select(static peer => peer.Node);

    public bool IsMember(NodeId node) => _members.Contains(node);

    /// <summary>Whether the members have accepted this directory of the node.</summary>
    public bool Names(NodeId node, ulong directory) =>
        configuration.Members.Concat(configuration.Next ?? []).Any(member => member.Node == node && member.StoreId == directory);

    /// <summary>The next stage of this node's outdated directory.</summary>
    /// <remarks>
    /// It is given up only if the others can accept a new one without its vote, and have all its keys. That takes every other owner of
    /// each partition, because a write may be on only one of them.
    /// </remarks>
    public DirectoryStage Verdict(IReadOnlyList<int> bucketReplicaCounts)
    {
        if (!IsMember(self) || Awaited.Any())
            return DirectoryStage.Outdated;
        bool canDecide = HasMajority(configuration.Members) && HasMajority(configuration.Next ?? configuration.Members);
        int[] counts = [Ring.OwnersPerPartition, .. bucketReplicaCounts.Where(count => count < Ring.OwnersPerPartition).Distinct()];
        bool canRefill = Ring.PartitionsOf(self).All(partition => counts.All(count => OthersHaveAll(Ring.OwnersOf(partition, count))));
        return canDecide && canRefill ? DirectoryStage.ToReplace : DirectoryStage.ToKeep;
    }

    private bool OthersHaveAll(PreferenceList owners) =>
        !owners.Contains(self) || (owners.Count > 1 && owners.All(owner => owner == self || IsFilled(owner)));

    private bool IsFilled(NodeId node) => IsCurrent(node) && !peers[node].Has(DirectoryTraits.Refilling);

    private bool IsKnown(DirectoryPeer peer) => peer.IsConnected
        && peer.IsFresh && peer.Has(DirectoryTraits.Checked) && peer.Report!.Epoch <= configuration.Epoch;

    private bool HasMajority(IReadOnlyList<RingMember> voters) =>
        voters.Count(voter => IsCurrent(voter.Node)) > voters.Count(Refounding.Votes) / 2;

    private bool IsCurrent(NodeId node) => node != self && IsMember(node) && peers[node].Report is { } report
        && !configuration.KnowsOther(node, report.Directory) && !peers[node].Has(DirectoryTraits.Outdated | DirectoryTraits.LacksVotes);
}
