using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Transfer;

/// <summary>
/// Does this node's work of a membership change: fetches the partitions that it will own, and clears those that it owns no
/// longer. Each node has one. It works on the epoch that was entered last; an epoch that only changes leases has no work.
/// </summary>
public sealed class TransferActor(TransferOptions options) : Actor
{
    private readonly ExchangePace _pace = new(options.PauseMin, options.PauseMax);
    private readonly SourceChoice _choice = new();
    private EpochEntered? _entered;
    private IEpochTask? _task;
    private WorkCalls _calls = new(0);
    private bool _hasReported;

    public override void Start(IActorContext context) =>
        context.Send(new Address(context.Self.Node, ActorRole.Membership, 0), new SubscribeReachability(context.Self));

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case EpochEntered entered: OnEntered(context, entered); break;
            case EpochWorkRequest ask: context.Send(ask.ReplyTo, new EpochWorkResponse(Progress(context))); break;
            case TransferBatch batch: _calls.Answer(context, batch.Ticket, batch); break;
            case ReplicaMergeResponse done: _calls.Answer(context, done.Ticket, done); break;
            case FactReadResponse done: _calls.Answer(context, done.Ticket, done); break;
            case FactWriteResponse done: _calls.Answer(context, done.Ticket, done); break;
            case ReplicaClearBeginResponse begun: _calls.Answer(context, begun.Ticket, begun); break;
            case ClearStepResponse done: _calls.Answer(context, done.Ticket, done); break;
            case WorkDue due: _calls.OnDue(context, due); break;
            case CompareResponse response: _task?.OnCompared(context, response); break;
            case HintsStatusResponse response: _task?.OnHints(context, response); break;
            case ReachabilityChanged changed: _choice.Adopt(changed.Snapshot); break;
            case ForegroundLatency latency: _pace.Observe(latency); break;
            default: throw new InvariantException($"the transfer actor has no use for {message.GetType().Name}");
        }

        ReportOnce(context);
    }

    private void OnEntered(IActorContext context, EpochEntered entered)
    {
        if (entered.Configuration.Epoch < _entered?.Configuration.Epoch)
            return;
        long before = _entered?.Configuration.WorkEpoch ?? 0;
        long epoch = entered.Configuration.WorkEpoch;
        bool hadAllEntered = epoch == before && _entered!.AllEntered;
        _entered = entered with { AllEntered = entered.AllEntered || hadAllEntered };
        if (epoch > before)
            Replace(context, entered);
        if (_entered.AllEntered && !hadAllEntered)
            _task?.OnAllEntered(context);
        _hasReported = false;
    }

    private void Replace(IActorContext context, EpochEntered entered)
    {
        if (_task is not null)
        {
            _task.Abandon(context);
            ComparePart.Cancel(context);
        }

        _calls = new WorkCalls((uint)context.Random.NextUInt64());
        _task = TaskOf(context.Self.Node, entered);
        NotifyReapers(context, entered);
        _task?.Begin(context);
    }

    private IEpochTask? TaskOf(NodeId self, EpochEntered entered)
    {
        ClusterConfiguration configuration = entered.Configuration;
        RingSnapshot ring = entered.Ring;
        bool isLate = configuration.Phase == TopologyPhase.Settled && ring.OwnersEpoch > 1 && ring.IsMember(self);
        if (configuration.Phase == TopologyPhase.WriteNew || isLate)
        {
            return new ClearTask(new ClearDependencies(configuration.WorkEpoch, ring, configuration.Gone, options, _calls, _pace, _choice)
            {
                IsLate = isLate,
            });
        }

        if (!configuration.HasWork || ring.Second is not { } after)
            return null;
        IReadOnlyList<PartitionFetch> plan = PartitionFetch.Plan(self, ring, after, configuration.Gone);
        var meter = new TransferMeter(options.BytesPerSecondMax);
        return new FetchTask(
            plan, new CopyDependencies(configuration.WorkEpoch, ring.Epoch, ring.Partitions, options, _calls, _pace, meter, _choice));
    }

    // A key may be reaped only when no node outside the members of one ring can still hold an older value of it.
    private static void NotifyReapers(IActorContext context, EpochEntered entered)
    {
        var allowed = new ReapingAllowed(entered.Configuration.Phase == TopologyPhase.Settled);
        for (int partition = 0; partition < entered.Ring.Partitions; partition++)
            context.Send(new Address(context.Self.Node, ActorRole.Reaper, (ulong)partition), allowed);
    }

    // Reports once when the work is done, and again whenever the epoch is entered again: the topology actor may have restarted.
    private void ReportOnce(IActorContext context)
    {
        if (_hasReported || _entered is null || _task is { IsDone: false })
            return;
        _hasReported = true;
        context.Send(new Address(context.Self.Node, ActorRole.Topology, 0), new EpochWorkResponse(Progress(context)));
    }

    private EpochWork Progress(IActorContext context)
    {
        if (_task is not null)
            return _task.Progress(context.Now);
        return _entered is null
            ? new EpochWork(0, false, 0, 0, 0, 0, 0, TransferReasons.NoEpoch(context.Self.Node.Name))
            : new EpochWork(_entered.Configuration.WorkEpoch, true, 0, 0, 0, 0, 0, Reason.None);
    }
}
