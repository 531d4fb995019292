using AkkaKv.Core.Kernel;
using AkkaKv.Ids;

namespace AkkaKv.Core.Ids;

/// <summary>
/// Makes a node's Snowflake ids. A mark beyond an id's timestamp is durable before the id is made, so a node that restarts
/// under any clock continues beyond every id that it may have made.
/// </summary>
/// <remarks>
/// Invariant: each id's timestamp is at most the durable mark, and in the range of a grant that the node was given. After
/// a restart the first timestamp is greater than the mark that is read, unless the node has exchanged its worker number:
/// 1. the clock was wrong by years, and the mark followed it; 2. the clock is right again, and every id would be refused for
/// years; 3. the node gives its number up, and the cluster grants it another one, with a range that this node never used;
/// 4. the old mark does not matter for that number, and a new one is written before the first id.
/// </remarks>
public sealed class IdActor : Actor, IIdRules
{
    /// <summary>The fact that holds the <see cref="SnowflakeMark"/>.</summary>
    public const string FactName = "ids/snowflake";

    private readonly IdOptions _options;
    private readonly SnowflakeGenerator _generator;
    private readonly IdQueue _queue;
    private long _reach;
    private long _floorMillis;
    private bool _isBatchDue;
    private WorkerGrant? _grant;
    private string _grantTrouble = "";
    private ulong _grantTicket = 1;
    private bool _hasGrantResponse;
    private readonly PeerClocks _clocks = new();
    private int? _givesUp;

    public IdActor(IdOptions options)
    {
        options.Validate();
        _options = options;
        _floorMillis = options.Floors.Millis;
        _generator = new SnowflakeGenerator(new SnowflakeRules(options.Layout, options.SequenceStart, options.RollbackWaitMillisMax));
        _queue = new IdQueue(this, options, FactName);
    }

    string IIdRules.FactText => IdErrors.Mark;

    bool IIdRules.IsReady => _hasGrantResponse;

    // The clock first: a node whose clock is wrong gets no grant either, and the clock is the reason.
    IdRefusal? IIdRules.RefusalAt(IActorContext context)
    {
        long ahead = _clocks.AheadOfAll(context.WallNow.ToUnixTimeMilliseconds(), context.Now);
        if (ahead > _options.ClockAheadMax.TotalMilliseconds)
            return IdErrors.ClockAhead(ahead);
        if (_floorMillis > 0 && _floorMillis - context.WallNow.ToUnixTimeMilliseconds() is >= 0 and var early)
            return IdErrors.Of(SnowflakeOutcome.BeforeGrant, early + 1, _options.Layout, _reach, _grantTrouble);
        return _grant is null ? IdErrors.NoGrant(_grantTrouble) : null;
    }

    public override void Start(IActorContext context)
    {
        _queue.Start(context);
        _hasGrantResponse = _options.GrantSource is null;
        if (_options.GrantSource is not null)
            AskForGrant(context);
        else if (_options.Worker is { } worker)
            Hold(WorkerGrant.AssignedByHand(worker, _options.StoreId));
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case WorkerGrantResponse response: OnGrant(context, response); break;
            case GrantDue: OnGrantDue(context); break;
            case BatchDue: OnBatchDue(context); break;
            case FloorsRaised raised: _floorMillis = Math.Max(_floorMillis, raised.Floors.Millis); break;
            case PeerClocksChanged changed: _clocks.Take(changed); break;
            case var _ when _queue.TryReceive(context, message): break;
            default: throw new InvariantException($"An id actor does not handle {message.GetType().Name}");
        }
    }

    IdRefusal? IIdRules.StartBeyond(ReadOnlyMemory<byte> fact)
    {
        if (!SnowflakeMark.TryDecode(fact, out SnowflakeMark? mark))
            return IdErrors.UnknownMark(fact.Length);
        if (mark!.Layout != _options.Layout)
            return IdErrors.LayoutChanged(mark.Layout, _options.Layout);
        _generator.StartBeyond(mark.MarkUnixMillis);
        _reach = mark.MarkUnixMillis;
        return null;
    }

    void IIdRules.Raise(long bound) => _generator.RaiseMark(bound);

    IdRefusal IIdRules.WhyLate()
    {
        if (!_hasGrantResponse)
            return IdErrors.NoGrantYet();
        return _queue.IsWaitingForStore ? IdErrors.Slow(((IIdRules)this).FactText) : IdErrors.Late();
    }

    bool IIdRules.TryServe(IActorContext context, PendingRequest oldest)
    {
        long now = context.WallNow.ToUnixTimeMilliseconds();
        SnowflakeBlock block = _generator.Take(now, oldest.Left);
        if (block.Outcome == SnowflakeOutcome.Issued)
            Issue(context, oldest, block.Range, now);
        else if (block.Outcome == SnowflakeOutcome.Wait)
            ServeLater(context, block.Millis);
        else if (block.Outcome == SnowflakeOutcome.MarkReached)
            RaiseMark(context, now);
        else
            _queue.RefuseAll(context, IdErrors.Of(block.Outcome, block.Millis, _options.Layout, _reach, _grantTrouble));
        return block.Outcome is not (SnowflakeOutcome.Wait or SnowflakeOutcome.MarkReached);
    }

    private void Issue(IActorContext context, PendingRequest oldest, IdRange range, long now)
    {
        _reach = Math.Max(_reach, now);
        _queue.Issue(context, oldest, range);

        // While there is still room below the mark, so that no request waits for the disk under a steady load.
        if (_generator.MarkUnixMillis - now < _options.MarkAheadMillis / 2)
            RaiseMark(context, now);
    }

    private void RaiseMark(IActorContext context, long now)
    {
        if (_queue.IsWaitingForStore)
            return;
        long mark = now + _options.MarkAheadMillis;
        _queue.Write(context, new SnowflakeMark(_options.Layout, mark).Encode(), mark);
    }

    private void ServeLater(IActorContext context, long millis)
    {
        if (_isBatchDue)
            return;
        _isBatchDue = true;
        context.StartTimer(TimeSpan.FromMilliseconds(millis), new BatchDue());
    }

    private void OnBatchDue(IActorContext context)
    {
        _isBatchDue = false;
        _queue.Serve(context);
    }

    private void AskForGrant(IActorContext context)
    {
        _givesUp = NumberToGiveUp(context);
        context.Send(
            _options.GrantSource!.Value, new WorkerGrantRequest(_options.StoreId, _grantTicket, context.Self) { GivesUp = _givesUp });
        context.StartTimer(_options.GrantPatience, new GrantDue());
    }

    private void OnGrantDue(IActorContext context)
    {
        long now = context.WallNow.ToUnixTimeMilliseconds();
        bool isDue = _grant is null || _options.Worker is not null || _grant.UntilMillis < now + _options.GrantRenewMillis;
        if (isDue || NumberToGiveUp(context) is not null)
            AskForGrant(context);
        else
            context.StartTimer(_options.GrantPatience, new GrantDue());
    }

    // Only when another member confirms this clock: otherwise it may be this clock that is behind. A number assigned by hand is
    // the operator's to change.
    private int? NumberToGiveUp(IActorContext context)
    {
        long now = context.WallNow.ToUnixTimeMilliseconds();
        bool isStuck = _generator.ReachUnixMillis - now > _options.ClockAheadMax.TotalMilliseconds;
        return isStuck && _options.Worker is null && _clocks.Confirm(now, context.Now, _options.ClockAheadMax) ? _grant?.Worker : null;
    }

    // A repeated request has the same ticket, so that a slow response counts; a second response to it does not.
    private void OnGrant(IActorContext context, WorkerGrantResponse response)
    {
        if (response.Ticket != _grantTicket)
            return;
        _grantTicket++;
        _hasGrantResponse = true;
        string? fault = response.Grant?.FaultFor(_options.Layout, _options.StoreId);
        _grantTrouble = fault ?? response.Reason;
        if (response.Grant is { } grant && fault is null)
        {
            if (_givesUp is { } old && grant.Worker != old)
                StartAfresh(context);
            Hold(grant);
        }
        else if (_options.Worker is not null)
            _grant = null; // The settings of two nodes name this number, or the cluster had leased it: it is not this node's.
        _queue.Serve(context);
    }

    private void StartAfresh(IActorContext context)
    {
        context.Count(Counter.WorkerNumbersExchanged);
        _generator.StartAfresh();
        _reach = 0;
        _grant = null;
        _givesUp = null;
    }

    // Both were granted: a grant that follows the old one without a gap, or overlaps it, extends it.
    private void Hold(WorkerGrant grant)
    {
        bool isRenewed = _grant is { } old
            && old.Worker == grant.Worker && grant.FromMillis <= old.UntilMillis && grant.UntilMillis >= old.FromMillis;
        _grant = isRenewed
            ? grant with
            {
                FromMillis = Math.Min(_grant!.FromMillis, grant.FromMillis),
                UntilMillis = Math.Max(_grant.UntilMillis, grant.UntilMillis),
            }
            : grant;
        _generator.Hold(_grant);
    }

    private sealed record BatchDue : Message;

    private sealed record GrantDue : Message;
}
