using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Topology;

/// <summary>An operator's request that is not answered yet.</summary>
/// <param name="Number">Its number among this node's requests.</param>
/// <param name="Request">The message: to stage, to commit, to abort, to change floors or buckets, or to reserve worker numbers.</param>
internal sealed record QueuedOperatorRequest(ulong Number, Message Request, Address ReplyTo)
{
    /// <summary>The number of proposals made for it.</summary>
    public int Tries { get; set; }

    /// <summary>The configuration proposed last.</summary>
    public ClusterConfiguration? Proposed { get; set; }

    /// <summary>Whether <see cref="Proposed"/> was decided.</summary>
    public bool IsDecided { get; set; }

    /// <summary>Why the last attempt failed; none when it did not.</summary>
    public Reason LastFailure { get; set; } = Reason.None;

    /// <summary>The step that it requests from the given configuration.</summary>
    public ConfigurationStep StepFrom(ClusterConfiguration configuration) => Request switch
    {
        TopologyStageRequest { IsTakenBack: true } stage => ConfigurationSteps.TakeBack(configuration, stage.Change.Node),
        TopologyStageRequest stage => ConfigurationSteps.Stage(configuration, stage.Change),
        TopologyCommitRequest commit when commit.Epoch < configuration.WorkEpoch || commit.Epoch > configuration.Epoch =>
            ConfigurationStep.Refused(ChangeReasons.OldPlan(commit.Epoch, configuration.Epoch)),
        TopologyCommitRequest => ConfigurationSteps.Commit(configuration),
        TopologyAbortRequest abort => ConfigurationSteps.Abort(configuration, abort.Dead),
        RaiseFloorsRequest raise => FloorRules.Raise(configuration, raise.Floors),
        BucketDecisionRequest change => BucketRules.Change(configuration, change.Edit, change.ChangeId, change.EnteredByAll),
        ReserveWorkersRequest reserve => ClientWorkers.Reserve(configuration, reserve.Total),
        _ => throw new InvariantException($"an operator requests to stage, to commit or to abort; found {Request.GetType().Name}"),
    };

    /// <summary>Whether the request is fulfilled already, by its own proposal or another node's.</summary>
    public bool IsDoneIn(ClusterConfiguration configuration)
    {
        if (Proposed is { } proposed
            && (IsDecided ? configuration.Epoch >= proposed.Epoch : ConfigurationRules.AreEqual(proposed, configuration)))
            return true;
        if (Request is BucketDecisionRequest change)
            return configuration.Buckets.ChangeId == change.ChangeId;
        if (Request is RaiseFloorsRequest raise)
            return configuration.Floors.Covers(raise.Floors);
        if (Request is ReserveWorkersRequest reserve && configuration.Workers is { } workers)
            return ClientWorkers.Of(workers).Count >= reserve.Total || !ClientWorkers.CanGrow(configuration);
        return Request is TopologyStageRequest { IsTakenBack: false } stage && configuration.Staged.Contains(stage.Change);
    }

    /// <summary>The result of the request.</summary>
    public Reason Done() => Request switch
    {
        TopologyStageRequest { IsTakenBack: true, Change.Node.Name: ClusterChange.AllNodes } => ReplicaCountReasons.Unstaged(),
        TopologyStageRequest { Change.ReplicaCount: { } n } => ReplicaCountReasons.Staged(n),
        TopologyStageRequest { IsTakenBack: true } stage => ChangeReasons.Unstaged(stage.Change.Node.Name),
        TopologyStageRequest stage when Proposed is { Next: not null } => ChangeReasons.DeclaredDead(stage.Change.Node.Name),
        TopologyStageRequest stage => ChangeReasons.Staged(stage.Change.Node.Name),
        TopologyCommitRequest => ChangeReasons.Started(),
        TopologyAbortRequest when Proposed is { IsTakenBack: true } => ChangeReasons.Aborting(),
        ReserveWorkersRequest or RaiseFloorsRequest or BucketDecisionRequest => Reason.None,
        _ => ChangeReasons.Aborted(),
    };
}
