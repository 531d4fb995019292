using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Watching;

/// <summary>The writes that clients have made through this node. It is in memory, and only while a node pulls it. See ADR 57.</summary>
/// <remarks>Invariant: a log misses no write. When it would, it ends, and the next one has another id.</remarks>
public sealed class EventLogActor(WatchOptions options) : Actor
{
    // Each member has one pull in flight, and a few that it has given up.
    private const int WaitingMax = 4096;

    private readonly Queue<EventPullRequest> _waiting = new();
    private EventBuffer? _buffer;
    private TimerId _waitTimer;
    private TimeSpan _pulledAt;
    private NodeId[] _peers = [];

    public override void Start(IActorContext context) =>
        context.Send(context.Self with { Role = ActorRole.Topology }, new PeersSubscribe(context.Self));

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case EventPullRequest pull: OnPull(context, pull); break;
            case KeyWritten written: OnWritten(context, written.Event); break;
            case KeyExpired or UnwatchedChange: PassToHost(context, message); break;
            case PullWaitEnded: RespondToAll(context); break;
            case EventsDropped: End(context); break;
            case PeersWanted peers: OnPeers(context, [.. peers.Others.Select(static peer => peer.Node)]); break;
            default: throw new InvariantException($"an event log does not handle {message.GetType().Name}");
        }
    }

    private void OnPull(IActorContext context, EventPullRequest pull)
    {
        _pulledAt = context.Now;
        if (_buffer?.End != pull.Position || _waiting.Count == WaitingMax)
        {
            Respond(context, pull);
            return;
        }

        if (_waiting.Count == 0)
            _waitTimer = context.StartTimer(options.PullWait, new PullWaitEnded());
        _waiting.Enqueue(pull);
    }

    private void OnWritten(IActorContext context, KeyEvent written)
    {
        if (context.Now - _pulledAt > options.LogLifetime)
        {
            End(context);
            return;
        }

        _buffer?.Add(written, options.ShareOf(_peers.Length + 1));
        RespondToAll(context);
    }

    // A node whose join is staged takes writes through the members that are connected to it. If the join is given up, the members and
    // their epoch are as before, and an older cursor would skip those writes. The end of this log makes such a cursor report its loss.
    private void OnPeers(IActorContext context, NodeId[] peers)
    {
        if (_buffer is not null && _peers.Except(peers).Any())
            End(context);
        _peers = peers;
    }

    // These are no writes of clients, so the log leaves them out. The host listens only on this actor's event loop.
    private static void PassToHost(IActorContext context, Message report) =>
        context.Send(context.Self with { Role = ActorRole.Network }, report);

    private void End(IActorContext context)
    {
        _buffer = null;
        context.Send(context.Self with { Role = ActorRole.Network }, new EventsWanted(AreWanted: false));
        RespondToAll(context);
    }

    private void RespondToAll(IActorContext context)
    {
        if (_waiting.Count > 0)
            context.CancelTimer(_waitTimer);
        while (_waiting.TryDequeue(out EventPullRequest? pull))
            Respond(context, pull);
    }

    private void Respond(IActorContext context, EventPullRequest pull)
    {
        if (_buffer is null)
        {
            _buffer = new EventBuffer(new LogPosition(context.Random.NextUInt64() | 1, 0));
            context.Send(context.Self with { Role = ActorRole.Network }, new EventsWanted(AreWanted: true));
        }

        context.Send(pull.ReplyTo, new EventPullResponse(pull.Ticket, _buffer.BatchFrom(pull.Position, options.BatchBytesMax)));
    }

    private sealed record PullWaitEnded : Message;
}
