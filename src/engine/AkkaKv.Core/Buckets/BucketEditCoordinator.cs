using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Buckets;

/// <summary>Coordinates one change of buckets. See ADR 96.</summary>
/// <remarks>
/// 1. It polls the members, and refuses if too many are silent.
/// 2. The members decide.
/// 3. It polls until they have entered that epoch. So a request that begins after the response finds the change in effect.
/// </remarks>
/// <param name="reachable">It waits for other members only if it needs them.</param>
public sealed class BucketEditCoordinator(BucketEditRequest request, GatewayOptions options, IReadOnlySet<NodeId> reachable) : Actor
{
    // The wait for a member that seems reachable and is not needed.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(1);

    private readonly SortedSet<NodeId> _behind = [];
    private TimeSpan _stepBegan;
    private TimerId? _timer;
    private long _ownEpoch;
    private long _decidedIn;
    private long _enteredByAll = long.MaxValue;
    private int _absentMax;

    public override void Start(IActorContext context) => Ask(context, context.Self.Node, new ConfigurationRequest(context.Self));

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case ConfigurationResponse known: OnConfiguration(context, known.Configuration); break;
            case TopologyPollResponse status when _timer is not null: OnStatus(context, status); break;
            case PollDue when !TryEndStep(context): Poll(context); break;
            case TopologyChangeResponse decided: OnDecided(context, decided); break;
            default: break; // A late status, or a reply to a different request; ignore.
        }
    }

    private static void Ask(IActorContext context, NodeId node, Message message) =>
        context.Send(new Address(node, ActorRole.Topology, 0), message);

    private static void AskStatus(IActorContext context, NodeId node) =>
        Ask(context, node, new TopologyPollRequest(Epoch: 0, AllEntered: false, context.Self));

    private void OnConfiguration(IActorContext context, ClusterConfiguration configuration)
    {
        (_stepBegan, _ownEpoch, _absentMax) = (context.Now, configuration.Epoch, AbsenceRules.AbsentMax(request, configuration, options));
        _behind.UnionWith(configuration.Everyone.Select(static member => member.Node));
        string[] away = [.. _behind.Where(node => !reachable.Contains(node)).Select(static node => node.Name)];
        if (configuration.ClusterId == 0)
            End(context, BucketEditOutcome.Refused, ChangeReasons.NotFounded());
        else if (_decidedIn == 0 && away.Length > _absentMax)
            End(context, BucketEditOutcome.Refused, BucketReasons.Silent(away));
        else
            Poll(context);
    }

    private void Poll(IActorContext context)
    {
        foreach (NodeId node in _behind)
            AskStatus(context, node);
        _timer = context.StartTimer(PauseMin + ((context.Now - _stepBegan) / 2), new PollDue());
    }

    private void OnStatus(IActorContext context, TopologyPollResponse status)
    {
        if (status.From == context.Self.Node)
        {
            _ownEpoch = status.Epoch;
        }
        else if (!ReportedEpochs.IsCredible(status.EnteredEpoch, _ownEpoch, ReportedEpochs.UnconfirmedMax))
        {
            // If the epoch is true, this node adopts it soon, and a later poll counts.
            AskStatus(context, context.Self.Node);
            return;
        }

        _enteredByAll = Math.Min(_enteredByAll, status.EnteredEpoch);
        if (status.EnteredEpoch >= _decidedIn && _behind.Remove(status.From))
            TryEndStep(context);
    }

    private bool TryEndStep(IActorContext context)
    {
        TimeSpan waited = context.Now - _stepBegan;
        bool isEnough = _behind.Count <= _absentMax;
        if (isEnough ? waited < Patience && _behind.Any(reachable.Contains) : waited < StepTimeout)
            return false;

        context.CancelTimer(_timer!.Value);
        _timer = null;
        if (_decidedIn == 0 && isEnough)
            Propose(context);
        else if (_decidedIn == 0)
            End(context, BucketEditOutcome.Refused, BucketReasons.Silent(NamesBehind()));
        else if (isEnough || !request.Edit.Empties)
            End(context, BucketEditOutcome.Done, Reason.None);
        else
            End(context, BucketEditOutcome.Unknown, BucketReasons.Unconfirmed(NamesBehind()));
        return true;
    }

    private void Propose(IActorContext context)
    {
        (ulong changeId, long entered) = (context.Random.NextUInt64() | 1, _behind.Count == 0 ? _enteredByAll : 0);
        Ask(context, context.Self.Node, new BucketDecisionRequest(request.Edit, changeId, entered, context.Self));
        _behind.Clear();
    }

    // The members and the quorums may have changed before the decision, so the configuration is read again.
    private void OnDecided(IActorContext context, TopologyChangeResponse decided)
    {
        _decidedIn = decided.Epoch;
        if (decided.IsDone)
            Start(context);
        else
            End(context, decided.MayBeDecided ? BucketEditOutcome.Unknown : BucketEditOutcome.Refused, decided.Detail);
    }

    private string[] NamesBehind() => [.. _behind.Select(static node => node.Name)];

    private void End(IActorContext context, BucketEditOutcome outcome, Reason problem)
    {
        context.Send(request.ReplyTo, new BucketEditResponse(outcome, problem, NamesBehind()));
        context.Stop();
    }

    private sealed record PollDue : Message;
}
