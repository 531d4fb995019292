using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Replication;

/// <summary>Hosts this node's members of all replicated logs. docs/internals/log.md has the protocol.</summary>
/// <remarks>
/// A handler only gives its message to the members. One <em>pass</em> follows all waiting messages, so that these share their entries,
/// their writes and their messages.
/// </remarks>
internal sealed class GroupActor(GatewayOptions gateway, ReplicaOptions replica) : Actor
{
    // A node that stops waits so long for other voters to take over. They may all be stopping too.
    private static readonly TimeSpan DrainPatience = TimeSpan.FromSeconds(1);

    private readonly Leaderships _leaderships = new(gateway, replica);
    private readonly MemberTable _members = new();

    // Null until the cluster is founded.
    private MemberServices? _node;
    private IReadOnlySet<NodeId> _reachable = new SortedSet<NodeId>();
    private ulong _lossFloor;
    private TimeSpan? _drainingSince;

    // A Pass is in the inbox.
    private bool _isPassDue;
    private bool _haveLeadersNews;

    // The ring, the reachable nodes or the loaded logs have changed since the members last saw them.
    private bool _hasViewChanged;

    // The one timer. It may be earlier than any member needs it.
    private (TimerId Id, TimeSpan At)? _timer;

    public override void Start(IActorContext context)
    {
        context.Shared.Add(_members.Shared);
        context.Shared.Add(_leaderships);
        context.Send(context.Self with { Role = ActorRole.RingManager }, new RingSubscribe(context.Self));
        context.Send(context.Self with { Role = ActorRole.Membership }, new SubscribeReachability(context.Self));
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case Pass: RunPass(context); return;
            case LeaderRequests requests: OnRequests(context, requests); break;
            case RaftEnvelopes envelopes: OnEnvelopes(context, envelopes); break;
            case PassDue: _haveLeadersNews = true; break;
            case DeadlineReached: _timer = null; break;
            case var _ when _leaderships.TryReceive(context, message): _haveLeadersNews = true; break;
            case StoreWriteResponse or StoreSyncEnded or StoreReadResponse or StoreScanResponse or StoreRecordDamaged:
                OnStore(message);
                break;
            case RingChanged changed: OnRing(context, changed.Ring); break;
            case ReachabilityChanged changed: (_reachable, _hasViewChanged) = (changed.Snapshot.Reachable, true); break;
            case FloorsRaised raised: (_lossFloor, _hasViewChanged) = (Math.Max(_lossFloor, raised.Floors.Term), true); break;
            case CompareResponse compared: _node?.Snapshots.OnCompared(compared); break;
            case GatewayDrainRequest drain: OnDrain(context, drain); break;

            // A peer may send any message to this address, and a response may outlive the leadership that has asked for it.
            default: return;
        }

        RequestPass(context);
    }

    private void OnRequests(IActorContext context, LeaderRequests requests)
    {
        foreach (LeaderRequest request in requests.Requests)
        {
            LeaderResponse? refusal = _members.Find(request.Log) is { } member
                ? member.OnRequest(context, request, requests.ReplyTo)
                : Refusals.WithoutMember(request, _members.IsOver(request.Log));
            if (refusal is { } response && Refusals.HasResponse(request))
                _leaderships.Respond(requests.ReplyTo, request.Id.Origin, response);
        }
    }

    private void OnEnvelopes(IActorContext context, RaftEnvelopes envelopes)
    {
        foreach (RaftEnvelope envelope in envelopes.Envelopes)
            _members.Find(envelope.Log)?.OnEnvelope(context, envelopes.From, envelope);
    }

    private void OnStore(Message message)
    {
        if (_node?.Store is not { } store)
            return;
        (LoadState loading, bool wasFull) = (store.State, store.Writes.State >= SequenceState.Full);
        store.Receive(message);
        Invariant.Require(store.State != LoadState.Newer, "no newer release has written the replicated logs of this directory");
        _hasViewChanged |= store.State != loading || wasFull != store.Writes.State >= SequenceState.Full;
    }

    private void OnRing(IActorContext context, RingSnapshot ring)
    {
        if (!ring.IsFounded)
            return;
        _node ??= new MemberServices(new GroupStore(context.Self, MemberTable.KeptBytesMax, loss: default), _leaderships, ring);
        (_node.Ring, _hasViewChanged) = (ring, true);
    }

    private void OnDrain(IActorContext context, GatewayDrainRequest drain)
    {
        (_drainingSince, _hasViewChanged) = (_drainingSince ?? context.Now, true);
        int leading = context.Now < _drainingSince + DrainPatience ? _members.All.Count(static member => member.MayHandOver) : 0;
        context.Send(drain.ReplyTo, new GatewayDrainResponse(leading));
    }

    private void RequestPass(IActorContext context)
    {
        if (!_isPassDue)
            context.Send(context.Self, Pass.Instance);
        _isPassDue = true;
    }

    private void RunPass(IActorContext context)
    {
        _isPassDue = false;
        if (_node is { } node)
        {
            node.NowMillis = context.ClusterNow.ToUnixTimeMilliseconds();
            if (_hasViewChanged)
                AdoptView(context, node);
            node.Snapshots.Report();
            TimeSpan? deadline = PassMembers(context);
            node.Envelopes.Flush(context);
            node.Snapshots.Flush(context, node.Ring.Epoch);
            foreach (Message request in node.Store.EndPass(context.Now))
                context.SendToStore(request);
            StartTimer(context, HostedMember.Earlier(deadline, node.Store.Writes.Deadline));
        }

        _leaderships.Flush(context);
    }

    private void AdoptView(IActorContext context, MemberServices node)
    {
        (_hasViewChanged, node.LossFloor, node.IsDraining) = (false, _lossFloor, _drainingSince is not null);
        _leaderships.Adopt(node.Ring, _reachable);
        if (node.Store.State == LoadState.Loaded)
            _members.Adopt(context, node);
        foreach (HostedMember member in _members.All)
            member.OnReachable(_reachable);
    }

    /// <returns>The earliest deadline of a member.</returns>
    private TimeSpan? PassMembers(IActorContext context)
    {
        (bool haveLeadersNews, _haveLeadersNews, TimeSpan? deadline) = (_haveLeadersNews, false, null);
        foreach (HostedMember member in _members.All)
        {
            if (member.NeedsPass(context.Now, haveLeadersNews) && member.Pass(context))
                RequestPass(context);
            deadline = HostedMember.Earlier(deadline, member.Deadline);
        }

        return deadline;
    }

    // A busy member moves its deadline in each pass. A timer that is too early costs less than a new one each time.
    private void StartTimer(IActorContext context, TimeSpan? deadline)
    {
        if (deadline is not { } due || _timer?.At <= due)
            return;
        if (_timer is { } later)
            context.CancelTimer(later.Id);
        _timer = (context.StartTimer(due > context.Now ? due - context.Now : TimeSpan.Zero, DeadlineReached.Instance), due);
    }

    private sealed record Pass : Message
    {
        public static Pass Instance { get; } = new();
    }

    private sealed record DeadlineReached : Message
    {
        public static DeadlineReached Instance { get; } = new();
    }
}
