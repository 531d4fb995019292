using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Replication;

/// <summary>Opens and closes the members of this node as the configurations change, and gives them their starts.</summary>
internal sealed class MemberTable(OwnMembers own)
{
    /// <summary>The applied entries that a node keeps for lagging members: about a million small writes, each in its own entry.</summary>
    public const long KeptBytesMax = 384 << 20;

    private readonly Dictionary<LogName, HostedMember> _byName = [];

    // The members without a start, each with this node's members of the logs that had its partitions before.
    private readonly List<(HostedMember Member, HostedMember[] Predecessors)> _unstarted = [];

    // The configuration that the members follow, and its newest generation; the default before the first.
    private (long RingEpoch, long WorkEpoch) _adopted;
    private ulong _newest;
    private bool _isAborted;

    /// <summary>The older generations come first.</summary>
    public List<HostedMember> All { get; } = [];

    /// <summary>The logs of earlier generations are sealed, and all their successors have begun. It never falls.</summary>
    public ulong FirstOpen { get; private set; }

    public HostedMember? Find(LogName name) => _byName.GetValueOrDefault(name);

    /// <summary>True when the node no longer needs any log from before this generation, also after a power cut.</summary>
    public bool HasBegun(long generation) => _newest == (ulong)generation
        && All.TrueForAll(member => member.Group.Name.Epoch < _newest || member.Raft.Log.Synced >= EntryId.StartIndex || member.IsVoid)
        && !(_isAborted && All.Exists(static member => member is { IsLearner: true, IsDrained: false }));

    /// <param name="configuration">That of the ring in <paramref name="node"/>.</param>
    public void Adopt(IActorContext context, MemberServices node, ClusterConfiguration configuration)
    {
        if (_adopted == (configuration.RingEpoch, configuration.WorkEpoch))
            return;
        Invariant.Require(configuration.Generation > 0, "the members have agreed on the logs", configuration.Epoch);
        GroupMap[] maps = Generations.Of(configuration, node.Ring);
        (_adopted, _newest) = ((configuration.RingEpoch, configuration.WorkEpoch), maps[^1].Generation);
        CloseBefore(context, maps[0].Generation);

        // A learner's tail may have the last copy of a write. Once that is applied, the clearing brings it to the owners.
        _isAborted = Generations.IsAborted(configuration);
        Close(context, member => _isAborted && member is { IsLearner: true, IsDrained: true });

        foreach ((int at, GroupMap map) in maps.Index().Where(one => one.Item.Generation >= FirstOpen))
        {
            foreach (Group group in map.All)
            {
                int rank = group.RankOf(context.Self.Node);
                if (rank < 0 || (rank >= group.Voters && _isAborted && Find(group.Name) is null))
                    continue;
                HostedMember member = Find(group.Name) ?? Open(context, node, group, at > 0 ? maps[at - 1] : null);
                member.Adopt(Generations.PlanOf(configuration, map, group));
            }
        }

        foreach (HostedMember member in All)
            member.Records.KeptBytesMax = KeptBytesMax / All.Count;
    }

    public void CloseBefore(IActorContext context, ulong generation)
    {
        FirstOpen = Math.Max(FirstOpen, generation);
        Close(context, member => member.Group.Name.Epoch < FirstOpen);
    }

    /// <returns>True when a member has got its start.</returns>
    public bool GiveStarts(IActorContext context)
    {
        bool hasStarted = false;
        foreach ((HostedMember member, HostedMember[] predecessors) in _unstarted)
        {
            if (member.Raft.Log.HasStart || StartOf(context, member, predecessors) is not { } term)
                continue;
            member.OnStart(context, term, followsLoss: Array.Exists(predecessors, static before => before.IsVoid));
            hasStarted = true;
        }

        _unstarted.RemoveAll(static one => one.Member.Raft.Log.HasStart);
        return hasStarted;
    }

    /// <returns>The term of the start; null while the member waits for seals, or for a snapshot.</returns>
    private static ulong? StartOf(IActorContext context, HostedMember member, HostedMember[] predecessors)
    {
        if (predecessors.Length > 0 && Array.TrueForAll(predecessors, static before => before.EndTerm > 0))
            return predecessors.Max(static before => before.EndTerm);
        if (ClusterConfiguration.IsFirst((long)member.Group.Name.Epoch))
            return member.Raft.IsRecovering ? 0 : member.FirstTerm(context);

        // A voter lacks the predecessors only if it was declared dead, or has lost its disk. So may all other voters.
        if (predecessors.Length == 0 || Array.Exists(predecessors, static before => before.IsClosed))
            return member.IsLearner && !member.Raft.IsRecovering ? null : 0;

        // The other nodes may already have removed a log that this one has lost, or whose end a restored directory lacks.
        bool hasLostEnd = Array.Exists(
            predecessors, static before => before.Raft.Log.Last.Term == 0 || before is { Raft.IsRecovering: true, EndTerm: 0 });
        return member.Raft.IsRecovering && hasLostEnd ? 0 : null;
    }

    private HostedMember Open(IActorContext context, MemberServices node, Group group, GroupMap? before)
    {
        (DurableLog records, StoredLog stored) = node.Store.Open(group.Name);
        stored = stored with { IsForgetful = context.Store.MayHaveLostWrites };
        var member = new HostedMember(context, node, group, records, stored) { Published = own };
        All.Add(member);
        _byName.Add(group.Name, member);

        HostedMember?[] predecessors = before is null ? [] : [.. group.Partitions.Select(at => Find(before.Of(at).Name)).Distinct()];
        _unstarted.Add((member, predecessors.Contains(null) ? [] : [.. predecessors.OfType<HostedMember>()]));
        return member;
    }

    private void Close(IActorContext context, Predicate<HostedMember> which)
    {
        foreach (HostedMember member in All.FindAll(which))
        {
            member.Close(context);
            All.Remove(member);
            _byName.Remove(member.Group.Name);
            own.Remove(member.Group.Name);
            _unstarted.RemoveAll(one => one.Member == member);
        }
    }
}
