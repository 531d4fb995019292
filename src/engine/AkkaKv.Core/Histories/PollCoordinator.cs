using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Watching;

namespace AkkaKv.Core.Histories;

/// <summary>One poll of a bucket with a history. It works in rounds until one has events, or its time is over. See ADR 162.</summary>
/// <remarks>A round takes keys from the logs, from a listing or from an unfinished tag, reads their states, and moves the cursor.</remarks>
/// <param name="cursor">Null to begin now.</param>
internal sealed class PollCoordinator(WatchRequest poll, HistoryCursor? cursor, WatchSession session, HistoryView view) : Actor
{
    // Expiries, hints and repairs do not wake a poll, so it looks at the logs this often.
    private static readonly TimeSpan IdlePause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FailurePause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(20);

    // A cursor that no feed continues.
    private static readonly WatchCursor Foreign = new(ulong.MaxValue, []);

    private readonly WatchQuery _query = poll.Query;
    private readonly bool _wasBehind = cursor is { IsBehind: true };
    private HistoryCursor? _cursor = cursor;
    private WatchSession _session = session;
    private Stage _stage;
    private RingSnapshot _ring = null!;
    private LogRound? _logs;
    private KeyListing? _listing;
    private PageDraft? _draft;
    private string[] _missing = [];
    private bool _isLost = poll.Cursor is not null;
    private TimeSpan _deadline;
    private TimeSpan _roundBegan;
    private TimerId _timer;

    // The feed's buffers only wake the poll. It takes its place in them before it looks at the logs, so it sleeps through no write.
    private WatchCursor? _wakeAfter;
    private ulong? _wakeTicket;

    private enum Stage
    {
        /// <summary>Takes the ends of the logs for a new cursor.</summary>
        Beginning,

        /// <summary>Takes the heads of the logs before a listing, to notice a later reset that takes its states back.</summary>
        AskingHeads,
        AskingLogs,
        Listing,
        Reading,

        /// <summary>Waits for a write, or before it tries again.</summary>
        Resting,
    }

    private BucketEntry? Bucket =>
        _query.Bucket is { } name && _ring.Buckets.Find(name) is { Settings.History: not null } entry ? entry : null;

    private bool AwaitsLogs => _stage is Stage.Beginning or Stage.AskingHeads or Stage.AskingLogs;

    private WatchedKeys Watched => WatchedKeys.Of(_query);

    private int BytesMax => Math.Min(view.Options.HistoryBytesMax, _query.PageBytesMax ?? int.MaxValue);

    public override void Start(IActorContext context)
    {
        _deadline = context.Now + _query.Wait;
        BeginRound(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case LogPartResponse done when AwaitsLogs && _logs!.Take(done) && _logs.IsComplete:
            case StageLate when AwaitsLogs: OnLogs(context); break;
            case ListingResponse listed when _stage == Stage.Listing: OnListed(context, listed.Result.ValueOrDefault); break;
            case ScanResponse when _stage == Stage.Listing: OnListed(context, part: null); break;
            case StageLate when _stage == Stage.Listing: End(context, NodeErrors.Busy(context.Self.Node.Name)); break;
            case StateRead state when _stage == Stage.Reading && _draft!.Take(state): ContinueReading(context); break;
            case StageLate when _stage == Stage.Reading: OnReadsLate(context); break;
            case StageLate: BeginRound(context); break;
            case WatchResponse woken when woken.Ticket == _wakeTicket: OnWoken(context, woken.Cursor); break;
            case WatchWaitEnded: _deadline = context.Now; break;
            default: break; // A late response; ignore.
        }
    }

    private static long NowOf(IActorContext context) => context.ClusterNow.ToUnixTimeMilliseconds();

    // A minority of wrong clocks may be most of those that a node knows just after its start. That must not cost the cursor.
    private bool DoubtsClock(IActorContext context) => context.Clock.AwaitsReadings && _cursor?.IsLaterThan(NowOf(context)) is true;

    private void BeginRound(IActorContext context)
    {
        if (view is not { Ring: { } ring, Reachability: not null, ClusterId: not 0 } || !ring.HasInEitherHalf(context.Self.Node))
        {
            End(context, result: null);
            return;
        }

        (_ring, _roundBegan, _logs, _listing) = (ring, context.Now, null, null);
        _session.BeginRound();
        CursorVerdict? verdict = _cursor?.Judge(view, Bucket, NowOf(context));
        _isLost |= verdict == CursorVerdict.IsLost;
        if (verdict == CursorVerdict.IsAhead)
            End(context, WatchErrors.NewerCursor());
        else if (Bucket is not { } bucket)
            LeaveToFeed(context);
        else if (context.Clock.PassedByMajority(context.WallNow, context.Now) == 0 || DoubtsClock(context))
            End(context, WatchErrors.NoClock(context.Self.Node.Name));
        else if (_isLost || _cursor is null)
            BeginWatch(context, bucket);
        else
            Continue(context, _cursor, bucket);
    }

    private void LeaveToFeed(IActorContext context)
    {
        if (_query.WithValues || _query.FromStart)
        {
            End(context, WatchErrors.NoHistory(_query.Bucket));
            return;
        }

        WatchRequest plain = poll with { Cursor = _cursor is null ? poll.Cursor : Foreign, IsForBuffers = true };
        context.Send(context.Self with { Role = ActorRole.EventFeed, Number = 0 }, plain);
        Stop(context, issued: null);
    }

    private void BeginWatch(IActorContext context, BucketEntry bucket)
    {
        _session = new WatchSession(context.Random.NextUInt64());
        _cursor = HistoryCursor.Begin(view, bucket, Watched, NowOf(context)) with { ListFrom = _query.FromStart ? 0 : null };
        AskLogs(context, Stage.Beginning);
    }

    private void Continue(IActorContext context, HistoryCursor before, BucketEntry bucket)
    {
        _cursor = before.In(_ring, bucket, NowOf(context));
        if (before.Catalog < bucket.Generation)
        {
            _session = new WatchSession(context.Random.NextUInt64());
            _cursor = _cursor with { ListFrom = _cursor.ListFrom is null ? null : 0, IsBehind = true };
            Respond(context, [new KeyEvent(KeyEventKind.Emptied)]);
        }
        else if (_cursor.Unfinished is { } rest)
        {
            Read(context, [[StoreKey.Of(bucket.Name, rest.Tag.Span)]]);
        }
        else
        {
            AskLogs(context, _cursor.ListFrom is null ? Stage.AskingLogs : Stage.AskingHeads);
        }
    }

    private void AskLogs(IActorContext context, Stage stage)
    {
        Enter(context, stage, (view.Timeout / 2) + _ring.FarPatience);
        _logs = new LogRound(_cursor!, _ring, _session, NowOf(context));
        _logs.Ask(context, view, Watched, onlyHeads: stage == Stage.AskingHeads);
    }

    private void OnLogs(IActorContext context)
    {
        _missing = _logs!.Missing;
        if (_stage == Stage.Beginning && _logs.LacksMajority)
        {
            End(context, WatchErrors.NoLogs(_missing));
        }
        else if (_stage == Stage.Beginning)
        {
            _cursor = _logs.Advance(_cursor!.HistoryMillis) with { IsBehind = _query.FromStart };
            Respond(context, _isLost ? [new KeyEvent(KeyEventKind.Lost)] : []);
        }
        else if ((_cursor! with { Rewinds = _logs.Rewinds }).Judge(view, Bucket, NowOf(context)) == CursorVerdict.IsLost)
        {
            // The process may also have been paused since the round began, while deleted keys were reaped.
            _isLost = true;
            BeginRound(context);
        }
        else if (_stage == Stage.AskingHeads)
        {
            (_cursor, _logs, _roundBegan) = (_logs.Renewed, null, context.Now);
            _listing = new KeyListing(Watched, _cursor.ListFrom!.Value, view.Options.HistoryKeysMax);
            List(context);
        }
        else
        {
            Read(context, _logs.Wanted);
        }
    }

    private void List(IActorContext context)
    {
        Enter(context, Stage.Listing, StatePlan.Patience);
        _listing!.Ask(context);
    }

    private void OnListed(IActorContext context, Listing? part)
    {
        if (part is not null)
            _listing!.Take(part);
        if (part is not null && !_listing!.IsComplete && context.Now - _roundBegan < view.Timeout / 8)
            List(context);
        else
            Read(context, [_listing!.Keys], hasFailed: part is null);
    }

    private void Read(IActorContext context, IEnumerable<StoreKey>[] sources, bool hasFailed = false)
    {
        _draft = new PageDraft(_query, BytesMax);

        // A key of a later generation waits until this node knows of the emptying, because that event must come first.
        bool hasKeys = _draft.Choose(sources.Select(keys => keys.Where(_ring.Buckets.IsCurrent)), view.Options.HistoryKeysMax);
        if (!hasKeys || !view.Pages.TryEnter())
        {
            EndRound(context, hasFailed ? FailurePause : sources.Any(Enumerable.Any) ? BusyPause : TimeSpan.Zero);
            return;
        }

        Enter(context, Stage.Reading, view.Timeout / 2);
        ContinueReading(context);
    }

    private void ContinueReading(IActorContext context)
    {
        _draft!.Read(context, (key, ticket) => ReaderOf(new StatePlan(key, _cursor!.IssuedAt, ticket, context.Self)));
        if (_draft.IsComplete)
            EndReading(context);
    }

    private Actor ReaderOf(StatePlan plan) => plan.Key.IsStrong
        ? new RegisterRead(plan, view, _query, _cursor!.Unfinished, Math.Max(1, BytesMax / 3)) { Changes = ChangesOf(plan.Key) }
        : new CommittedRead(plan, view, _logs?.ResponsiveOwnersOf(plan.Key) ?? 0);

    private TagChanges? ChangesOf(StoreKey register)
    {
        if (!_cursor!.HasRemovedNames || StrongNames.TagOf(register.Name.Span).IsEmpty)
            return null;
        ulong tag = TagMark.HashOf(register);
        long since = Math.Max(_session.VersionOf(tag), _cursor.Tags.FirstOrDefault(one => one.Tag == tag).Version);
        return new TagChanges(since, _cursor.Catalog, After: default);
    }

    // Slow keys do not delay the others. Once only they are left, they get their time.
    private void OnReadsLate(IActorContext context)
    {
        if (_draft!.HasState)
            EndReading(context);
        else
            Enter(context, Stage.Reading, FailurePause);
    }

    private void EndReading(IActorContext context)
    {
        view.Pages.Leave();
        EndRound(context, _draft!.HasFailed && !_draft.HasState ? FailurePause : TimeSpan.Zero);
    }

    /// <param name="pause">The time before the next round, if this one has no events and has left work.</param>
    private void EndRound(IActorContext context, TimeSpan pause)
    {
        List<KeyEvent> events = _draft!.Finish(_session, isListing: _listing is not null);
        UnfinishedTag? rest = _draft.HasState ? _draft.Unfinished : _cursor!.Unfinished;
        _cursor = _logs?.Advance(HistoryCursor.MillisOf(Bucket!)) ?? _cursor! with { IsBehind = true };
        _cursor = _cursor.With(_draft.Tags) with
        {
            ListFrom = _listing is null ? _cursor.ListFrom : _listing.Advance(_session.WasReadNow),
            Unfinished = rest,
            IsBehind = _cursor.IsBehind || rest is not null,
        };

        // After an upgrade, the watcher first catches up with the keys that the previous release has removed.
        if (!_cursor.IsBehind && HistoryCursor.KeepsRemovedNames(_ring, Watched))
            _cursor = _cursor with { HasRemovedNames = true };
        if (events.Count > 0 || context.Now >= _deadline || (_wasBehind && !_cursor.IsBehind))
            Respond(context, events);
        else if (_cursor.IsBehind)
            Rest(context, _logs is { LacksMajority: true } ? FailurePause : pause);
        else
            AwaitWrite(context);
    }

    private void AwaitWrite(IActorContext context)
    {
        Rest(context, TimeSpan.FromMilliseconds(Math.Min(IdlePause.TotalMilliseconds, _cursor!.HistoryMillis / 4.0)));
        if (_wakeTicket is not null)
            return;
        _wakeTicket = context.Random.NextUInt64() | (1UL << 62);
        var wake = new WatchRequest(_query with { Wait = _deadline - context.Now }, _wakeAfter, _wakeTicket.Value, context.Self);
        context.Send(context.Self with { Role = ActorRole.EventFeed, Number = 0 }, wake with { IsForBuffers = true });
    }

    private void OnWoken(IActorContext context, WatchCursor? next)
    {
        (_wakeAfter, _wakeTicket) = (_stage == Stage.Resting ? next : null, null);
        if (_stage == Stage.Resting && next is not null)
            BeginRound(context);
    }

    private void Rest(IActorContext context, TimeSpan pause) =>
        Enter(context, Stage.Resting, pause < _deadline - context.Now ? pause : _deadline - context.Now);

    private void Enter(IActorContext context, Stage stage, TimeSpan time)
    {
        context.CancelTimer(_timer);
        (_stage, _timer) = (stage, context.StartTimer(time, new StageLate()));
    }

    private void Respond(IActorContext context, List<KeyEvent> events)
    {
        string text = CursorCodec.Encode(_cursor! with { Nonce = (uint)context.Random.NextUInt64() });
        End(context, new KeyEventPage(events, text, _missing) { IsBehind = _cursor!.IsBehind });
    }

    /// <param name="result">Null when the node is no member.</param>
    private void End(IActorContext context, KvResult<KeyEventPage>? result)
    {
        context.Send(poll.ReplyTo, new WatchResponse(poll.Ticket, [], Cursor: null, []) { OfHistory = result });
        Stop(context, result?.ValueOrDefault?.Cursor);
    }

    private void Stop(IActorContext context, string? issued)
    {
        if (_wakeTicket is { } ticket)
            context.Send(context.Self with { Role = ActorRole.EventFeed, Number = 0 }, new WatchWaitEnded(ticket));
        context.Send(context.Self with { Role = ActorRole.History, Number = 0 }, new PollEnded(poll, issued, _session));
        context.Stop();
    }

    private sealed record StageLate : Message;
}
