using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>The successor of a configuration that an operator requested, or why it was refused.</summary>
/// <param name="Configuration">The successor; null when it was refused.</param>
/// <param name="Problem">Why it was refused; none when it was not.</param>
public sealed record ConfigurationStep(ClusterConfiguration? Configuration, Reason Problem)
{
    public static ConfigurationStep Refused(params IEnumerable<Reason> problems) => new(null, Reason.Join(problems));

    public static ConfigurationStep To(ClusterConfiguration configuration)
    {
        IReadOnlyList<Reason> problems = ConfigurationRules.Problems(configuration);
        if (problems.Count > 0)
            return Refused(problems);
        int bytes = ConfigurationCodec.Encode(configuration).Length;
        return bytes <= ConfigurationCodec.ValueBytesMax
            ? new ConfigurationStep(configuration, Reason.None)
            : Refused(StagingReasons.TooLarge(ConfigurationCodec.ValueBytesMax, bytes));
    }
}

/// <summary>The possible successors of a configuration. Each is one decision; see <see cref="ConfigurationRules.CanFollow"/>.</summary>
public static class ConfigurationSteps
{
    /// <summary>Founds the cluster: adds its id and each member's data directory.</summary>
    public static ClusterConfiguration Found(ClusterConfiguration first, ulong clusterId, Func<NodeId, ulong> storeIdOf)
    {
        Invariant.Require(first.ClusterId == 0, "a cluster is founded once", first.ClusterId);
        return first.Following() with { ClusterId = clusterId, Members = Identified(first.Members, storeIdOf) };
    }

    /// <summary>Replaces the data directories of members.</summary>
    /// <param name="storeIdOf">The id of a member's data directory; 0 keeps the known one.</param>
    public static ClusterConfiguration Reidentify(ClusterConfiguration before, Func<NodeId, ulong> storeIdOf) => before.Following() with
    {
        Members = Identified(before.Members, storeIdOf),
        Next = before.Next is { } next ? Identified(next, storeIdOf) : null,
    };

    /// <summary>Replaces the leases of worker numbers, in any phase. The nodes' work continues.</summary>
    public static ConfigurationStep Lease(ClusterConfiguration before, WorkerLeases workers) =>
        ConfigurationStep.To(before with { Epoch = before.Epoch + 1, LeaseEpochs = before.LeaseEpochs + 1, Workers = workers });

    /// <summary>Stages a change. During a change, declares a leaving member dead.</summary>
    public static ConfigurationStep Stage(ClusterConfiguration before, StagedChange change)
    {
        if (before.Phase != TopologyPhase.Settled)
        {
            return change is { Kind: ChangeKind.Leave, IsDead: true }
                ? DeclareLeaverDead(before, change.Node)
                : ConfigurationStep.Refused(InProgress(before));
        }

        if (before.Staged.Contains(change))
            return ConfigurationStep.Refused(StagingReasons.AlreadyStaged(change.Node.Name));
        if (before.Staged.Count >= ConfigurationCodec.StagedMax)
            return ConfigurationStep.Refused(StagingReasons.TooManyStaged(ConfigurationCodec.StagedMax));
        StagedChange[] staged = [.. before.Staged, change];
        StagedOutcome outcome = StagedChanges.Apply(before.Members, staged);
        return outcome.Problems.Count > 0
            ? ConfigurationStep.Refused(outcome.Problems)
            : ConfigurationStep.To(before.Following() with { Staged = staged });
    }

    /// <summary>Removes the staged changes of the node.</summary>
    public static ConfigurationStep TakeBack(ClusterConfiguration before, NodeId node)
    {
        StagedChange[] kept = [.. before.Staged.Where(change => change.Node != node && change.Member?.Node != node)];
        return kept.Length == before.Staged.Count
            ? ConfigurationStep.Refused(
                node.Name == ClusterChange.AllNodes ? ReplicaCountReasons.NotStaged() : ChangeReasons.NotStaged(node.Name))
            : ConfigurationStep.To(before.Following() with { Staged = kept });
    }

    /// <summary>Starts the staged changes.</summary>
    public static ConfigurationStep Commit(ClusterConfiguration before)
    {
        if (before.Phase != TopologyPhase.Settled)
            return ConfigurationStep.Refused(InProgress(before));
        if (before.Staged.Count == 0)
            return ConfigurationStep.Refused(ChangeReasons.NothingStaged());
        StagedOutcome outcome = StagedChanges.Apply(before.Members, before.Staged);
        if (outcome.Problems.Count > 0)
            return ConfigurationStep.Refused(outcome.Problems);

        // The default R and W follow N, so with fewer members no request might reach them.
        int? replicas = ReplicaCountRules.WantedIn(before);
        if (replicas > outcome.Members.Count)
            return ConfigurationStep.Refused(ReplicaCountReasons.FewMembers(replicas.Value, outcome.Members.Count));
        return ConfigurationStep.To(before.Following() with
        {
            RingEpoch = before.Epoch + 1,
            Generation = before.NextGeneration,
            Phase = TopologyPhase.WriteBothReadOld,
            Next = DatacenterRules.Assign(before, outcome.Members),
            NextDatacenters = DatacenterRules.WantedIn(before),
            NextReplicaCount = replicas,
            Gone = outcome.Gone,
            Staged = [],
        });
    }

    /// <summary>The next phase, once all members have entered this one and done its work.</summary>
    /// <param name="storeIdOf">
    /// The id of a member's data directory; 0, or null for all members, keeps the known one. That of a joining node may be
    /// new here.
    /// </param>
    public static ClusterConfiguration Advance(ClusterConfiguration before, Func<NodeId, ulong>? storeIdOf = null)
    {
        if (before.IsTakenBack)
            return before.Phase == TopologyPhase.WriteBothReadOld ? ClearAway(before, []) : Settle(before, before.Members);
        IReadOnlyList<RingMember> next = before.Next ?? throw new InvariantException("only a change in progress can advance");
        next = storeIdOf is null ? next : Identified(next, storeIdOf);
        return before.Phase switch
        {
            TopologyPhase.WriteBothReadOld =>
                before.Following() with { RingEpoch = before.Epoch + 1, Phase = TopologyPhase.WriteBothReadNew, Next = next },
            TopologyPhase.WriteBothReadNew => before.Following() with
            {
                RingEpoch = before.Epoch + 1, Generation = before.NextGeneration, Phase = TopologyPhase.WriteNew, Next = next,
            },
            _ => Settle(before, next),
        };
    }

    /// <summary>Removes the staged changes, or takes the first step of aborting the change in progress.</summary>
    /// <param name="dead">Nodes to declare dead, for which the abort does not wait.</param>
    public static ConfigurationStep Abort(ClusterConfiguration before, IReadOnlyList<NodeId> dead)
    {
        foreach (NodeId node in dead)
        {
            if (!StagedChanges.Has(before.Members, node) && !StagedChanges.Has(before.Next ?? [], node))
                return ConfigurationStep.Refused(ChangeReasons.DeadStranger(node.Name));
        }

        switch (before.Phase)
        {
            case TopologyPhase.Settled when before.Staged.Count == 0:
                return ConfigurationStep.Refused(ChangeReasons.NothingToAbort());
            case TopologyPhase.Settled:
                return ConfigurationStep.To(before.Following() with { Staged = [] });
            case var _ when before.IsTakenBack:
                return dead.Count > 0 ? DeclareDead(before, dead) : ConfigurationStep.Refused(ChangeReasons.AbortedAlready());
            case TopologyPhase.WriteBothReadOld:
                return ToLiving(ClearAway(before, dead));
            case TopologyPhase.WriteBothReadNew:
                return ToLiving(GoBack(before, dead));
            default:
                return ConfigurationStep.Refused(ChangeReasons.TooLateToAbort());
        }
    }

    /// <summary>Aborts: reads and writes go to the members before the change only; the other nodes clear what they fetched.</summary>
    internal static ClusterConfiguration ClearAway(ClusterConfiguration before, IReadOnlyList<NodeId> dead) =>
        GoBack(before, dead) with { Generation = before.NextGeneration, Phase = TopologyPhase.WriteNew };

    private static ClusterConfiguration Settle(ClusterConfiguration before, IReadOnlyList<RingMember> members) => before.Following() with
    {
        Phase = TopologyPhase.Settled,
        Members = members,
        ReplicaCount = before.Ring.ReplicaCount,
        Next = null,
        NextReplicaCount = null,
        Datacenters = before.Ring.Datacenters,
        NextDatacenters = null,
        Gone = [],
        IsTakenBack = false,
    };

    private static ConfigurationStep ToLiving(ClusterConfiguration after) =>
        after.Members.Any(member => !after.Gone.Contains(member.Node))
            ? ConfigurationStep.To(after)
            : ConfigurationStep.Refused(StagingReasons.AllDead());

    /// <summary>Aborts: reads go to the old owners again, writes to both.</summary>
    internal static ClusterConfiguration GoBack(ClusterConfiguration before, IReadOnlyList<NodeId> dead) => before.Following() with
    {
        RingEpoch = before.Epoch + 1,
        Phase = TopologyPhase.WriteBothReadOld,
        IsTakenBack = true,
        Gone = [.. before.Gone.Concat(dead).Distinct().Order()],
    };

    // A member that stays must not be declared dead before the last phase: it would not fetch its partitions, and where it is
    // the only new owner, the old owners would then clear the last copy. In the last phase it has fetched everything.
    private static ConfigurationStep DeclareLeaverDead(ClusterConfiguration before, NodeId node) =>
        !before.IsTakenBack && before.Phase != TopologyPhase.WriteNew && StagedChanges.Has(before.Next ?? [], node)
            ? ConfigurationStep.Refused(ChangeReasons.DeadButStays(node.Name))
            : DeclareDead(before, node);

    private static ConfigurationStep DeclareDead(ClusterConfiguration before, params IReadOnlyList<NodeId> dead)
    {
        NodeId[] gone = [.. before.Gone.Concat(dead).Distinct().Order()];
        if (gone.Length == before.Gone.Count)
            return ConfigurationStep.Refused(ChangeReasons.DeadAlready([.. dead.Select(node => node.Name)]));
        return ProblemOfNext(before, gone) is { } problem
            ? ConfigurationStep.Refused(problem)
            : ToLiving(before.Following() with { Gone = gone });
    }

    // A change that continues without the dead members must not end in a cluster without a living majority.
    private static Reason? ProblemOfNext(ClusterConfiguration before, IReadOnlyList<NodeId> gone)
    {
        if (before.IsTakenBack || before.Next is not { } next)
            return null;
        int living = next.Count(member => !gone.Contains(member.Node));
        if (living > next.Count / 2)
            return null;
        return Reason.Join(
            ChangeReasons.MajorityDead(next.Count, living),
            before.Phase == TopologyPhase.WriteNew ? ChangeReasons.StartAgain() : ChangeReasons.AbortInstead());
    }

    private static Reason InProgress(ClusterConfiguration before) => ChangeReasons.InProgress(before.Epoch, EnumText.Of(before.Phase));

    private static RingMember[] Identified(IReadOnlyList<RingMember> members, Func<NodeId, ulong> storeIdOf) =>
        [.. members.Select(member => storeIdOf(member.Node) is var storeId and not 0 ? member with { StoreId = storeId } : member)];
}
