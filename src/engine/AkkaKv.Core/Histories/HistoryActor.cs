using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Watching;

namespace AkkaKv.Core.Histories;

/// <summary>Starts the polls of buckets with a history, and reads this node's log for those of all members. See ADR 162.</summary>
/// <remarks>It also starts each read with <see cref="QuorumMode.Committed"/>.</remarks>
public sealed class HistoryActor(WatchOptions options, GatewayOptions gateway) : Actor
{
    // Each poll asks every member about once a second, and each member reads its log for it.
    private const int PollsMax = 1024;
    private const int LogReadsMax = 4 * PollsMax;

    private readonly HistoryView _view = new(options, gateway);
    private readonly WatchSessions _sessions = new();
    private readonly Dictionary<ulong, Address> _polls = [];
    private readonly Dictionary<ulong, LogPartRequest> _logReads = [];
    private ulong _lastTicket;

    public override void Start(IActorContext context)
    {
        context.Send(context.Self with { Role = ActorRole.Membership }, new SubscribeReachability(context.Self));
        context.Send(context.Self with { Role = ActorRole.RingManager }, new RingSubscribe(context.Self));
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case WatchRequest poll: OnPoll(context, poll); break;
            case WatchWaitEnded ended: OnAbandoned(context, ended); break;
            case PollEnded ended: OnEnded(ended); break;
            case GatewayGetRequest get: ReadCommitted(context, get); break;
            case LogPartRequest request: OnAsked(context, request); break;
            case TailPassed { Request: LogPartRequest request } passed: ReadLog(context, request, passed.IsLate); break;
            case StoreLogResponse done: OnLogRead(context, done); break;
            case RingChanged changed: OnRing(context, changed.Ring); break;
            case ConfigurationResponse known: _view.ClusterId = known.Configuration.ClusterId; break;
            case ReachabilityChanged changed: _view.Reachability = changed.Snapshot; break;
            case FloorsRaised raised: _view.LossRound = raised.Floors.Round; break;
            default: throw new InvariantException($"a history does not handle {message.GetType().Name}");
        }
    }

    private static void Refuse(IActorContext context, WatchRequest poll, KvError error) =>
        context.Send(poll.ReplyTo, new WatchResponse(poll.Ticket, [], Cursor: null, []) { OfHistory = error });

    private void OnRing(IActorContext context, RingSnapshot ring)
    {
        _view.Ring = ring;
        if (ring.IsFounded && _view.ClusterId == 0)
            context.Send(context.Self with { Role = ActorRole.Topology }, new ConfigurationRequest(context.Self));
    }

    private void OnPoll(IActorContext context, WatchRequest poll)
    {
        HistoryCursor? cursor = poll is { Cursor: null, Query.Cursor: { } text } ? CursorCodec.Decode(text) : null;
        if (poll is { Cursor: null, Query.Cursor: not null } && cursor is null)
            Refuse(context, poll, WatchErrors.Cursor());
        else if (cursor is not null && !cursor.IsFor(WatchedKeys.Of(poll.Query)))
            Refuse(context, poll, WatchErrors.OtherKeys());
        else if (_polls.Count == PollsMax)
            Refuse(context, poll, WatchErrors.TooManyHistories(PollsMax));
        else
            _polls[poll.Ticket] = context.Spawn(ActorRole.Request, new PollCoordinator(poll, cursor, _sessions.Take(context, poll), _view));
    }

    private void OnAbandoned(IActorContext context, WatchWaitEnded ended)
    {
        if (_polls.TryGetValue(ended.Ticket, out Address poll))
            context.Send(poll, ended);
    }

    private void OnEnded(PollEnded ended)
    {
        _polls.Remove(ended.Poll.Ticket);
        if (ended.Cursor is not null)
            _sessions.Keep(ended.Poll.Query with { Cursor = ended.Cursor }, ended.Session);
    }

    private void ReadCommitted(IActorContext context, GatewayGetRequest get)
    {
        if (get.Options.WithoutValues || _view.Ring is null)
        {
            KvError error = _view.Ring is null ? OrderErrors.ReadUnconfirmed() : WatchErrors.CommittedWithoutValues();
            context.Send(get.ReplyTo, new GetResponse(error));
            return;
        }

        var plan = new StatePlan(get.Hashed!, NowMillis: 0, Ticket: 0, get.ReplyTo);
        context.Spawn(ActorRole.Request, new CommittedRead(plan, _view, responsive: 0) { Asked = get.Options });
    }

    // An acknowledged ordered write may be only in the tail of its Raft log. A member that is too slow counts as missing.
    private void OnAsked(IActorContext context, LogPartRequest request)
    {
        if (context.Shared.Find<LogTails>()?.MayChange(key: null) is true)
            context.Send(context.Self with { Role = ActorRole.Groups }, new TailWaitRequest(request, Key: null, context.Self));
        else
            ReadLog(context, request, isLate: false);
    }

    private void ReadLog(IActorContext context, LogPartRequest request, bool isLate)
    {
        if (isLate || _logReads.Count == LogReadsMax || _view.Ring is null || _view.Ring.Revision > request.Revision)
        {
            context.Send(request.ReplyTo, new LogPartResponse(request.Ticket, Part: null));
            return;
        }

        _logReads.Add(++_lastTicket, request);
        context.SendToStore(new StoreLogRequest(request.Mark, request.Keys.MayBeIn, request.KeysMax, _lastTicket, context.Self));
    }

    private void OnLogRead(IActorContext context, StoreLogResponse done)
    {
        Invariant.Require(_logReads.Remove(done.Ticket, out LogPartRequest? request), "the store answers each read once", done.Ticket);
        context.Send(request!.ReplyTo, new LogPartResponse(request.Ticket, done.Part));
    }
}
