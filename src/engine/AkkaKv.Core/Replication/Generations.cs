using AkkaKv.Api;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Replication;

/// <summary>The logs that may run under one configuration.</summary>
/// <remarks>
/// A change from A to B has three generations: that of A, the joint one, and that of B, or of A again after an abort. A node enters
/// a phase only when its members of the newest generation have their starts. So the barrier of a phase ends all earlier generations.
/// </remarks>
internal static class Generations
{
    /// <returns>The oldest first. The last is that of the ring.</returns>
    public static GroupMap[] Of(ClusterConfiguration configuration, RingSnapshot ring)
    {
        long newest = configuration.Generation;
        return configuration switch
        {
            { Phase: TopologyPhase.WriteBothReadOld, IsTakenBack: false } => [Map(TopologyPhase.Settled, newest - 1), new(ring)],
            { Phase: TopologyPhase.WriteNew, IsTakenBack: false } => [Map(TopologyPhase.WriteBothReadOld, newest - 1), new(ring)],

            // An abort waits for no barrier.
            { Phase: TopologyPhase.WriteNew } =>
                [Map(TopologyPhase.Settled, newest - 2), Map(TopologyPhase.WriteBothReadOld, newest - 1), new(ring)],
            _ => [new(ring)],
        };

        GroupMap Map(TopologyPhase phase, long generation) =>
            new(RingSnapshot.Of((configuration with { Phase = phase, Generation = generation }).Ring, ring));
    }

    /// <summary>The part that a member has under a configuration.</summary>
    /// <param name="map">That of the member's generation.</param>
    public static MemberPlan PlanOf(ClusterConfiguration configuration, GroupMap map, Group group)
    {
        bool isEnding = (long)map.Generation < configuration.Generation;
        RingSnapshot? next = IsAborted(configuration) ? null : map.Next;

        // The next configuration forgets who was dead, and the last generation outlives the change. So its quorums stay.
        uint dead = isEnding || next is not null ? group.RanksOf(configuration.Gone) : 0;
        uint owners = next is null ? 0 : group.RanksOf([.. next.OwnersOf(group.Partitions[0])]);
        var all = new QuorumHalf(owners, Needed: 0);
        return new MemberPlan(isEnding, dead)
        {
            FurtherHolders = all.IsEmpty ? default : all with { Needed = Math.Min((all.Count / 2) + 1, all.CountOf(~dead)) },
            Gone = configuration.Gone is [] ? null : configuration.Gone,
            IsFetching = configuration is { Phase: TopologyPhase.WriteBothReadOld, IsTakenBack: false },
        };
    }

    /// <summary>No request reads from the owners that were to take over, so they are no longer learners.</summary>
    public static bool IsAborted(ClusterConfiguration configuration) =>
        configuration is { Phase: TopologyPhase.WriteNew, IsTakenBack: true };
}

/// <summary>What a configuration asks of one member.</summary>
/// <param name="IsEnding">A later generation exists, so the leader seals the log as soon as it may.</param>
/// <param name="Dead">The ranks that an operator has declared dead.</param>
internal readonly record struct MemberPlan(bool IsEnding, uint Dead)
{
    /// <summary>A majority of the owners after the change. Plain reads may soon ask only these.</summary>
    public QuorumHalf FurtherHolders { get; init; }

    /// <summary>All nodes that are declared dead, also the members of other logs; null for none.</summary>
    public IReadOnlyList<NodeId>? Gone { get; init; }

    /// <summary>The node compares its new partitions with all old owners after it has entered the phase.</summary>
    public bool IsFetching { get; init; }
}
