using AkkaKv.Api.Reasons;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Recovery;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Upgrades;

/// <summary>Prepares a directory of an earlier release for the logs. It is idle in any other. See docs/internals/upgrade.md.</summary>
/// <remarks>It stores no progress: both kinds of work can be repeated, and the configuration says which one is due.</remarks>
/// <param name="first">The configuration at the start.</param>
internal sealed class UpgradeActor(ClusterConfiguration first) : Actor
{
    // The store syncs each fact, and with it all earlier writes. No actor reads this one.
    private const string SyncFact = "upgrade/synced";

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(500);

    private ClusterConfiguration _configuration = first;
    private RingSnapshot? _ring;
    private Stage _stage;

    // The work epoch for which the copies are compared; 0 for the work of a late directory, and for none.
    private long _workEpoch;

    // Names the comparison, the sync and the pause of the present attempt.
    private ulong _attempt;

    private enum Stage
    {
        /// <summary>No work is due, or some member that is not late may still take the objects of a late one.</summary>
        Idle,

        /// <summary>The node merges the copies of all other owners that are not late.</summary>
        Comparing,

        /// <summary>The comparison has ended. A member is late, and this directory counts only if it has lost no write.</summary>
        AwaitingRecovery,

        /// <summary>The directory is late, and a <see cref="RevertCoordinator"/> runs.</summary>
        Reverting,

        /// <summary>The work has ended, but a power cut could undo it.</summary>
        Syncing,

        /// <summary>The work is durable, and the topology actor knows.</summary>
        Done,
    }

    private RingSnapshot Ring => _ring ??= RingSnapshot.Of(_configuration.Ring);

    private bool HasLateMembers => _configuration.Members.Any(UpgradeRules.IsLate);

    private EpochWorkResponse Progress => new(new EpochWork(_workEpoch, _stage == Stage.Done, 0, 0, 0, 0, 0, Reason.None));

    public override void Start(IActorContext context) => OnConfiguration(context, _configuration);

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case ConfigurationResponse stored: OnConfiguration(context, stored.Configuration); break;
            case EpochEntered { AllEntered: true } entered: OnAllEntered(context, entered.Configuration.WorkEpoch); break;
            case EpochWorkRequest ask: context.Send(ask.ReplyTo, Progress); break;
            case CompareResponse { Left: 0 } done when done.Run == _attempt && _stage == Stage.Comparing: OnCompared(context, done); break;
            case RecoveryStatusResponse status when _stage == Stage.AwaitingRecovery: OnRecovery(context, status); break;
            case LateDirectoryReverted when _stage == Stage.Reverting: Begin(context, Stage.Syncing); break;
            case FactWriteResponse done when done.Ticket == _attempt: OnSynced(context, done); break;
            case PauseEnded pause when pause.Attempt == _attempt: Begin(context, _stage); break;
            default: break; // Progress, or the response to an earlier attempt.
        }
    }

    private void OnConfiguration(IActorContext context, ClusterConfiguration configuration)
    {
        (_configuration, _ring) = (configuration, null);
        if (_workEpoch != 0 && _workEpoch != configuration.WorkEpoch)
        {
            if (_stage == Stage.Comparing)
                Compare(context, run: 0, []);
            (_stage, _workEpoch, _attempt) = (Stage.Idle, 0, 0);
        }

        if (_stage == Stage.Idle && UpgradeRules.HasMissedStart(configuration, context.Self.Node))
            Begin(context, Stage.Reverting);
    }

    private void OnAllEntered(IActorContext context, long workEpoch)
    {
        if (_stage != Stage.Idle || workEpoch != _configuration.WorkEpoch)
            return;
        _workEpoch = workEpoch;
        Begin(context, Stage.Comparing);
    }

    // Without a late member, the other owners have all that a damaged or a lost record had.
    private void OnCompared(IActorContext context, CompareResponse done)
    {
        if (HasLateMembers && done.DamagedKeys > 0)
            Pause(context);
        else
            Begin(context, HasLateMembers ? Stage.AwaitingRecovery : Stage.Syncing);
    }

    private void OnRecovery(IActorContext context, RecoveryStatusResponse status)
    {
        if (status.PartitionsLeft > 0)
            Pause(context);
        else
            Begin(context, Stage.Syncing);
    }

    private void OnSynced(IActorContext context, FactWriteResponse done)
    {
        if (done.IsDone)
            Begin(context, Stage.Done);
        else
            Pause(context);
    }

    private void Begin(IActorContext context, Stage stage)
    {
        (_stage, _attempt, Address self) = (stage, context.Random.NextUInt64(), context.Self);
        switch (stage)
        {
            case Stage.Comparing: Compare(context, _attempt, PairsOf(self.Node)); break;
            case Stage.AwaitingRecovery: context.Send(self with { Role = ActorRole.Recovery }, new RecoveryStatusRequest(self)); break;
            case Stage.Reverting: context.Spawn(ActorRole.Request, new RevertCoordinator(() => Ring, self)); break;
            case Stage.Syncing: context.SendToStore(new FactWriteRequest(SyncFact, new byte[1], _attempt, self)); break;
            case Stage.Done:
                context.Send(self with { Role = ActorRole.Topology }, _workEpoch == 0 ? new LateDirectoryReverted() : Progress);
                break;
            default: throw new InvariantException($"the stage {stage} of an upgrade has no work");
        }
    }

    private void Pause(IActorContext context) => context.StartTimer(RetryPause, new PauseEnded(_attempt = context.Random.NextUInt64()));

    private ExchangePair[] PairsOf(NodeId self) =>
    [
        .. Ring.PartitionsOf(self).SelectMany(partition => ExchangePair.AllOf(Ring, partition))
            .Where(pair => pair.Peer != self && !UpgradeRules.IsLate(_configuration, pair.Peer)),
    ];

    // No log runs yet, so the place of the snapshots is free.
    private void Compare(IActorContext context, ulong run, ExchangePair[] pairs) => context.Send(
        context.Self with { Role = ActorRole.AntiEntropy },
        new CompareStartRequest(run, Ring.Epoch, pairs, IsPushOnly: false, context.Self) { IsFetchOnly = true, IsOfSnapshots = true });

    private sealed record PauseEnded(ulong Attempt) : Message;
}
