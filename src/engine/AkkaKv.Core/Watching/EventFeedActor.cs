using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Watching;

/// <summary>Serves the watchers of this node. While it has some, it pulls the logs of all members, once for all. See ADR 57.</summary>
public sealed class EventFeedActor : Actor
{
    private static readonly TimeSpan FailurePause = TimeSpan.FromMilliseconds(250);

    private readonly WatchOptions _options;
    private readonly EventCopies _copies;
    private readonly PollQueue _polls;
    private RingSnapshot? _ring;
    private PeersWanted? _peers;
    private ReachabilitySnapshot? _reachability;

    public EventFeedActor(WatchOptions options)
    {
        _options = options;
        _copies = new EventCopies(options);
        _polls = new PollQueue(_copies, options);
    }

    public override void Start(IActorContext context)
    {
        context.Send(context.Self with { Role = ActorRole.Topology }, new PeersSubscribe(context.Self));
        context.Send(context.Self with { Role = ActorRole.Membership }, new SubscribeReachability(context.Self));
        context.Send(context.Self with { Role = ActorRole.RingManager }, new RingSubscribe(context.Self));
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case WatchRequest poll when IsOfHistory(poll): context.Send(context.Self with { Role = ActorRole.History }, poll); break;
            case WatchRequest poll: OnPoll(context, poll); break;
            case WatchWaitEnded ended: _polls.Wake(context, ended.Ticket); break;
            case PollsDue: break;
            case PullDue due: OnPullDue(context, due.Source); break;
            case EventPullResponse pulled: OnPulled(context, pulled.Ticket, pulled.Batch); break;
            case EventPullFailed failed: OnPulled(context, failed.Ticket, batch: null); break;
            case RingChanged changed: OnMembers(context, changed.Ring, _peers); break;
            case PeersWanted peers: OnMembers(context, _ring, peers); break;
            case ReachabilityChanged changed: OnReachability(context, changed.Snapshot); break;
            default: throw new InvariantException($"an event feed does not handle {message.GetType().Name}");
        }

        _polls.Serve(context);
    }

    private bool IsOfHistory(WatchRequest poll) => !poll.IsForBuffers
        && (poll is { Query.WithValues: true } or { Query.FromStart: true } or { Query.Cursor: not null, Cursor: null }
            || (poll.Query.Bucket is { } bucket && _ring?.Buckets.Find(bucket)?.Settings?.History is not null));

    private void OnPoll(IActorContext context, WatchRequest poll)
    {
        _polls.Add(poll);
        if (_copies.Sources.Count == 0)
            Follow(context, MembersOf(context.Self.Node));
    }

    private void OnPullDue(IActorContext context, EventSource source)
    {
        if (_polls.IsIdleAt(context.Now))
            Follow(context, []);
        else
            Pull(context, source);
    }

    private void OnPulled(IActorContext context, ulong ticket, EventBatch? batch)
    {
        if (_copies.Sources.Find(one => one.Ticket == ticket) is not { } source)
            return;
        EndPull(context, source, isMissing: batch is null);
        if (batch is not null)
            Append(context, source, batch);
        if (batch is { Events.Count: > 0 } && source.Buffer!.End.Next < batch.Head)
            OnPullDue(context, source);
        else
            source.Timer = context.StartTimer(batch is null ? FailurePause : _options.PullPause, new PullDue(source));
    }

    private void OnMembers(IActorContext context, RingSnapshot? ring, PeersWanted? peers)
    {
        (_ring, _peers) = (ring, peers);
        if (ring?.Buckets.LastGeneration > _copies.Buckets.LastGeneration)
        {
            _polls.WakeAll(context);
            _copies.Buckets = ring.Buckets;
        }

        if (_copies.Sources.Count > 0)
            Follow(context, MembersOf(context.Self.Node));
    }

    private void OnReachability(IActorContext context, ReachabilitySnapshot snapshot)
    {
        List<EventSource> changed = _copies.Sources.FindAll(source => Reaches(source) != snapshot.IsReachable(source.Node));
        _reachability = snapshot;
        foreach (EventSource source in changed)
            Pull(context, source);
    }

    // The peers include nodes that are about to join or have just left, which may take writes by another ring than this node's.
    private NodeId[] MembersOf(NodeId self) => _peers is not null && _ring?.HasInEitherHalf(self) is true
        ? [.. _peers.Others.Select(static peer => peer.Node).Append(self).Order()]
        : [];

    private void Follow(IActorContext context, NodeId[] members)
    {
        (ulong epoch, List<EventSource> before) = ((ulong)(_ring?.OwnersEpoch ?? 0), _copies.Sources);
        if (epoch == _copies.Epoch && members.SequenceEqual(before.Select(static source => source.Node)))
            return;
        _polls.WakeAll(context);
        _copies.Epoch = epoch;
        _copies.Sources = [.. members.Select(node => before.Find(source => source.Node == node) ?? new EventSource(node))];
        foreach (EventSource gone in before.Except(_copies.Sources))
            context.CancelTimer(gone.Timer);
        foreach (EventSource added in _copies.Sources.Except(before))
            Pull(context, added);
    }

    private void Pull(IActorContext context, EventSource source)
    {
        EndPull(context, source, source.IsMissing || !Reaches(source));
        if (!Reaches(source))
            return;

        // Random, so that a response to an earlier process matches no pull.
        ulong ticket = context.Random.NextUInt64();
        (LogPosition from, TimeSpan timeout) = (source.Buffer?.End ?? default, _options.PullWait + _options.ResponseTimeout);
        (source.Ticket, source.Timer) = (ticket, context.StartTimer(timeout, new EventPullFailed(ticket)));
        context.Send(new Address(source.Node, ActorRole.EventLog, 0), new EventPullRequest(from, ticket, context.Self));
    }

    private void EndPull(IActorContext context, EventSource source, bool isMissing)
    {
        context.CancelTimer(source.Timer);
        if (source.IsMissing != isMissing)
            _polls.WakeAll(context);
        (source.Ticket, source.IsMissing) = (null, isMissing);
    }

    private void Append(IActorContext context, EventSource source, EventBatch batch)
    {
        if (source.Buffer is null || source.Buffer.End != batch.Start)
        {
            _polls.WakeAll(context);
            source.Buffer = new EventBuffer(batch.Start);
        }

        source.Head = batch.Start with { Next = batch.Head };
        foreach (KeyEvent one in batch.Events)
        {
            _polls.Wake(context, one.Key!);
            source.Buffer.Add(one, _options.ShareOf(_copies.Sources.Count));
        }
    }

    private bool Reaches(EventSource source) => _reachability?.IsReachable(source.Node) is true;

    private sealed record PullDue(EventSource Source) : Message;
}
