using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Purging;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Replication;

/// <summary>Answered by <see cref="CatchUpResponse"/>.</summary>
internal sealed record CatchUpRequest(Address ReplyTo) : Message;

/// <param name="IsCatchingUp">Some of the node's voters do not count for the majorities of their logs yet, and soon will.</param>
internal sealed record CatchUpResponse(bool IsCatchingUp) : Message;

/// <summary>Hosts this node's members of all replicated logs. docs/internals/log.md has the protocol.</summary>
/// <remarks>
/// A handler only gives its message to the members. One <em>pass</em> follows all waiting messages, so that these share their entries,
/// their writes and their messages.
/// </remarks>
/// <param name="first">The configuration at the start.</param>
/// <param name="directory">The id of the data directory.</param>
internal sealed class GroupActor(
    GatewayOptions gateway, ReplicaOptions replica, ClusterConfiguration first, ulong directory, LogTails tails, OwnMembers own) : Actor
{
    // A node that stops waits so long for other voters to take over. They may all be stopping too.
    private static readonly TimeSpan DrainPatience = TimeSpan.FromSeconds(1);

    private readonly Leaderships _leaderships = new(gateway, replica, tails);
    private readonly MemberTable _members = new(own);
    private readonly KeptEntries _kept = new();

    // A Pass is in the inbox.
    private bool _isPassDue;
    private bool _haveLeadersNews;

    // The one timer. It may be earlier than any member needs it.
    private (TimerId Id, TimeSpan At)? _timer;

    // The caller that waits for the end of a purge; null for none. A node runs one purge at a time.
    private Address? _purger;

    private NodeView View => field ??= new NodeView(_members, _leaderships, first, directory);

    public override void Start(IActorContext context)
    {
        context.Shared.Add(_leaderships);
        View.Start(context);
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
            case LeasesStored stored: _leaderships.OnLeasesStored(stored, context.Now); return;
            case var _ when _leaderships.Waits.TryReceive(context, message): return;
            case var _ when _leaderships.TryReceive(context, message): _haveLeadersNews = true; break;
            case StoreWriteResponse or StoreSyncEnded or StoreReadResponse or StoreScanResponse or StoreRecordDamaged:
                OnStore(message);
                break;
            case var _ when View.TryReceive(context, message): break;
            case CompareResponse compared: View.Node?.Snapshots.OnCompared(compared); break;
            case PurgeEntriesRequest purge: OnPurge(purge); break;
            case GatewayDrainRequest drain: OnDrain(context, drain); break;
            case CatchUpRequest asked: context.Send(asked.ReplyTo, new CatchUpResponse(IsCatchingUp(context))); return;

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
                : Refusals.WithoutMember(request, isOver: request.Log.Epoch < _members.FirstOpen);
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
        if (View.Node?.Store is not { } store)
            return;
        (LoadState loading, bool wasFull) = (store.State, store.Writes.State >= SequenceState.Full);
        store.Receive(message);
        Invariant.Require(store.State != LoadState.Newer, "no newer release has written the replicated logs of this directory");
        View.HasChanged |= store.State != loading || wasFull != store.Writes.State >= SequenceState.Full;
    }

    // The caller asks again if the logs are not loaded yet.
    private void OnPurge(PurgeEntriesRequest purge)
    {
        if (View.Node?.Store is not { State: LoadState.Loaded } store)
            return;
        _purger = purge.ReplyTo;
        store.Purge();

        // A lagging member would get these entries from its leader's memory, and store them after its own purge.
        foreach (HostedMember member in _members.All)
            member.Raft.Log.Trim(member.Raft.Log.Applied.Last.Index, cachedBytesMax: 0);
    }

    private void OnDrain(IActorContext context, GatewayDrainRequest drain)
    {
        (View.DrainingSince, View.HasChanged) = (View.DrainingSince ?? context.Now, true);
        bool waits = context.Now < View.DrainingSince + DrainPatience;
        context.Send(drain.ReplyTo, new GatewayDrainResponse(waits ? _members.All.Count(static member => member.MayHandOver) : 0));
    }

    // A full node gets no entries while the others form a majority.
    private bool IsCatchingUp(IActorContext context) => View.Node is not { Store.State: LoadState.Loaded }
        || (!context.Store.IsFull && _members.All.Exists(member => member.IsCatchingUp(context.Now)));

    private void RequestPass(IActorContext context)
    {
        if (!_isPassDue)
            context.Send(context.Self, Pass.Instance);
        _isPassDue = true;
    }

    private void RunPass(IActorContext context)
    {
        _isPassDue = false;
        View.Apply(context);
        if (View.Node is { } node)
        {
            node.NowMillis = context.ClusterNow.ToUnixTimeMilliseconds();
            node.Snapshots.Report();
            TimeSpan? deadline = PassMembers(context);
            if (node.Store.State == LoadState.Loaded)
                _leaderships.Waits.OnLoaded(context);
            if (_members.GiveStarts(context))
                RequestPass(context);
            node.Envelopes.Flush(context);
            node.Snapshots.Flush(context, node.Ring.Epoch);
            PassStore(context, node.Store);
            StartTimer(context, HostedMember.Earlier(deadline, HostedMember.Earlier(node.Store.Writes.Deadline, _kept.Deadline)));
        }

        _leaderships.Flush(context);
        View.Confirm(context);
    }

    private void PassStore(IActorContext context, GroupStore store)
    {
        _kept.Pass(context, store);
        foreach (Message request in store.EndPass(context.Now))
            context.SendToStore(request);
        if (_purger is not { } purger || store.IsPurging)
            return;
        _purger = null;
        context.Send(purger, new PurgeResponse([]));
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
