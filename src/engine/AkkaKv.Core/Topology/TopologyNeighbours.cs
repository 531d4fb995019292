using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>
/// The nodes to which this node connects. Notifies the host's network and the membership actor whenever they change. A node
/// that has left stays connected for a while, so that it learns of its leave.
/// </summary>
internal sealed class TopologyNeighbours(ClusterConfiguration first, TimeSpan farewellTime)
{
    private readonly List<RingMember> _farewells = [];
    private readonly SortedSet<NodeId> _heard = [];
    private readonly List<Address> _subscribers = [];
    private PeersWanted? _pushed;
    private NodeId[] _pushedMembers = [];
    private int _pushedJoiners;
    private long _leftAt;
    private long _farewell;

    /// <summary>All members of the current configuration, ordered by name; computed once.</summary>
    public IReadOnlyList<RingMember> Everyone { get; private set; } = first.Everyone;

    /// <summary>Only after the first <see cref="Push"/>.</summary>
    public void Subscribe(IActorContext context, Address subscriber)
    {
        _subscribers.Add(subscriber);
        context.Send(subscriber, _pushed!);
    }

    /// <summary>Records that a node with a staged join is running.</summary>
    public void Heard(NodeId node, ClusterConfiguration configuration)
    {
        if (configuration.Staged.Any(change => change.Member?.Node == node))
            _heard.Add(node);
    }

    public bool HasHeard(NodeId node) => _heard.Contains(node);

    /// <summary>Why this node is not a member; none when it is one.</summary>
    public Reason Left(NodeId self, ClusterConfiguration configuration)
    {
        if (StagedChanges.Has(Everyone, self))
            return Reason.None;
        if (_leftAt > 0)
            return ProgressReasons.Left(self.Name, _leftAt);
        return configuration.Staged.Any(change => change.Member?.Node == self)
            ? ProgressReasons.JoinStaged(self.Name)
            : ProgressReasons.NotMember(self.Name, configuration.Epoch);
    }

    public void Adopt(IActorContext context, ClusterConfiguration before, ClusterConfiguration after)
    {
        NodeId self = context.Self.Node;
        IReadOnlyList<RingMember> earlier =
            [.. Everyone, .. before.Members.Where(member => before.Gone.Contains(member.Node) && Refounding.Votes(member))];
        Everyone = after.Everyone;
        _heard.RemoveWhere(node => !after.Staged.Any(change => change.Member?.Node == node));
        if (StagedChanges.Has(Everyone, self))
            _leftAt = 0;
        else if (StagedChanges.Has(earlier, self) && _leftAt == 0)
            _leftAt = after.Epoch;
        _farewells.RemoveAll(member => StagedChanges.Has(Everyone, member.Node));
        RingMember[] leavers = [.. earlier.Where(member => member.Node != self
            && !StagedChanges.Has(Everyone, member.Node) && !StagedChanges.Has(_farewells, member.Node))];
        foreach (RingMember leaver in leavers)
            context.Send(new Address(leaver.Node, ActorRole.Topology, 0), new TopologyNews(after));

        // Only a new connection checks the cluster's id, and refuses a founder that was given up.
        if (after.ClusterId != before.ClusterId)
        {
            _farewells.Clear();
        }
        else if (leavers.Length > 0 && _leftAt == 0)
        {
            _farewells.AddRange(leavers);
            _farewell++;
            context.StartTimer(farewellTime, new FarewellEnd(_farewell));
        }

        Push(context, after);
    }

    /// <summary>Drops the connections to nodes that left, unless other nodes left since.</summary>
    public void EndFarewells(IActorContext context, ClusterConfiguration configuration, FarewellEnd end)
    {
        if (end.Number != _farewell)
            return;
        _farewells.Clear();
        Push(context, configuration);
    }

    // A node that has left keeps its connections; the members close them.
    public void Push(IActorContext context, ClusterConfiguration configuration)
    {
        NodeId self = context.Self.Node;
        if (_leftAt > 0)
            return;
        IEnumerable<RingMember> connected = Everyone.Concat(_farewells).Concat(Joiners(configuration));
        RingMember[] others = [.. connected.Where(member => member.Node != self).OrderBy(member => member.Node)];
        if (_pushed is not { } pushed || pushed.ClusterId != configuration.ClusterId || !pushed.Others.SequenceEqual(others))
        {
            _pushed = new PeersWanted(configuration.ClusterId, others);
            context.Send(new Address(self, ActorRole.Network, 0), _pushed);
            foreach (Address subscriber in _subscribers)
                context.Send(subscriber, _pushed);
        }

        // A node that returns before its farewell time is over was connected all the time, but not a member.
        NodeId[] joiners = [.. Joiners(configuration).Select(member => member.Node)];
        NodeId[] members = [.. Everyone.Select(member => member.Node), .. joiners];
        if (_pushedMembers.AsSpan().SequenceEqual(members) && _pushedJoiners == joiners.Length)
            return;
        (_pushedMembers, _pushedJoiners) = (members, joiners.Length);
        context.Send(new Address(self, ActorRole.Membership, 0), new MembersChanged(members) { Joiners = joiners });
    }

    // Joining nodes must be connected before the commit, because from then on writes go to them.
    private IEnumerable<RingMember> Joiners(ClusterConfiguration configuration) => configuration.Staged
        .Where(static change => change.Kind is ChangeKind.Join or ChangeKind.Replace)
        .Select(static change => change.Member).OfType<RingMember>()
        .Where(joiner => !StagedChanges.Has(Everyone, joiner.Node) && !StagedChanges.Has(_farewells, joiner.Node));
}

/// <summary>Timer: the farewell time of nodes that left is over.</summary>
internal sealed record FarewellEnd(long Number) : Message;
