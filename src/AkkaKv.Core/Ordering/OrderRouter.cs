using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Ordering;

/// <summary>Brings the operations of this node's clients to the primary of their partition.</summary>
/// <remarks>Invariant: an operation is sent again only after a response has said that it did not run.</remarks>
internal sealed class OrderRouter(PartitionView view)
{
    // The primary responds by the deadline. This margin only matters when that response is lost.
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(100);

    // Each operation that follows a silent one could have an unknown outcome too.
    private static readonly TimeSpan SilenceMax = TimeSpan.FromMilliseconds(300);

    // After this time a route in use is compared with better ones, and an unused one is forgotten.
    private static readonly TimeSpan ReviewPeriod = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan DriftMax = TimeSpan.FromMilliseconds(5);

    private readonly PrimarySearch _search = new(view);
    private readonly List<Pending> _waiting = [];
    private readonly SortedDictionary<ulong, Pending> _sent = [];
    private PrimaryResponse? _primary;
    private TimeSpan _reviewAt;
    private TimeSpan _heardAt;

    // The primary's monotonic clock minus this node's. The delay of a response makes it too small, and so a deadline too early.
    private TimeSpan _clockOffset;

    public bool IsBusy => _waiting.Count > 0 || _sent.Count > 0 || _search.IsRunning;

    public void Add(IActorContext context, OrderedCall call)
    {
        if (context.Now - _heardAt > ReviewPeriod)
            _primary = null;
        _waiting.Add(new Pending(call, context.Now));
        Continue(context);
    }

    public void OnPrimary(IActorContext context, PrimaryResponse response)
    {
        if (_search.OnResponse(context, response))
            (_primary, _clockOffset, _heardAt, _reviewAt) = (response, response.Now - context.Now, context.Now, context.Now + ReviewPeriod);
        Continue(context);
    }

    public void OnResponse(IActorContext context, OrderResponse response)
    {
        if (!_sent.Remove(response.Ticket, out Pending? pending))
            return;
        bool isCurrent = ReferenceEquals(pending.Primary, _primary);
        if (response.Result is not { } result)
        {
            _primary = isCurrent ? null : _primary;
            _waiting.Add(pending);
            Continue(context);
            return;
        }

        TimeSpan offset = response.Now - context.Now;
        if (isCurrent)
            (_heardAt, _clockOffset) = (context.Now, offset > _clockOffset - DriftMax ? offset : _clockOffset - DriftMax);
        if (result.TryGetValue(out OperationResult? done, out KvError? error))
            pending.Call.Succeed(context, done, response.Route.Owner, context.Now - pending.StartedAt);
        else if (error is { Code: KvErrorCode.NotEnoughReplicas, Outcome: KvOutcome.NotAttempted })
            RunUnordered(context, pending);
        else
            Fail(context, pending, error);
    }

    public void OnTermEnded(TermEnded ended)
    {
        if (_primary is { } primary && primary.Primary == ended.Primary && primary.Term <= ended.Term)
            _primary = null;
    }

    public void OnView(IActorContext context)
    {
        if (_primary is not null && IsCut(_primary.Route))
            _primary = null;
        GiveUp(context, pending => IsCut(pending.Primary!.Route));
        _reviewAt = context.Now;
        _search.Stop();
        Continue(context);
    }

    public void OnTick(IActorContext context)
    {
        TimeSpan now = context.Now;
        if (now - _heardAt > SilenceMax && _sent.Any(one => now - one.Value.SentAt > SilenceMax && one.Value.Primary == _primary))
            _primary = null;
        GiveUp(context, pending => now >= pending.Deadline + Grace);
        foreach (Pending late in _waiting.Where(pending => now >= pending.Deadline))
            Fail(context, late, OrderErrors.NotBegun());
        _waiting.RemoveAll(pending => now >= pending.Deadline);
        if (_waiting.Count == 0 && (_primary is null || now > _reviewAt))
            _search.Stop();
        _search.OnTick(context);
        Continue(context);
    }

    private static void Fail(IActorContext context, Pending pending, KvError error)
    {
        if (error.Code == KvErrorCode.QuorumNotReached)
            context.Count(Counter.QuorumFailures);
        pending.Call.Fail(context, error);
    }

    private bool IsCut(OrderRoute route) => !view.Reachability.IsReachable(route.Via ?? route.Owner);

    private void Continue(IActorContext context)
    {
        if (_waiting.Count > 0 && !_search.IsRunning && !_search.HasFailed && (_primary is null || context.Now >= _reviewAt))
        {
            _reviewAt = context.Now + ReviewPeriod;
            _search.Start(context);
        }

        if (_search.HasFailed)
        {
            _primary = null;
            _search.Stop();
        }
        else if (_primary is null)
        {
            return;
        }

        foreach (Pending pending in _waiting)
        {
            if (context.Now >= pending.Deadline)
                Fail(context, pending, OrderErrors.NotBegun());
            else if (_primary is null)
                RunUnordered(context, pending);
            else
                Send(context, pending, _primary);
        }

        _waiting.Clear();
    }

    private void Send(IActorContext context, Pending pending, PrimaryResponse primary)
    {
        (OrderedCall call, ulong ticket) = (pending.Call, view.NextRound(context));
        (pending.Primary, pending.SentAt) = (primary, context.Now);
        _sent.Add(ticket, pending);

        // The votes also stand for the read: with a larger R, unordered writes may be on fewer owners.
        int votes = Math.Max(call.Plan.Quorum.R, call.Plan.Quorum.W);
        context.Send(primary.Route.Ahead(context.Self), new OrderRequest(
            primary.Route, call.Plan.Key, call.Operation, votes, primary.Term, pending.Deadline + _clockOffset, ticket));
    }

    private void RunUnordered(IActorContext context, Pending pending) =>
        context.Spawn(ActorRole.Request, new UnorderedCoordinator(pending.Call, view.Gateway.Limits.ValueBytesMax, pending.Deadline));

    private void GiveUp(IActorContext context, Func<Pending, bool> isLost)
    {
        foreach ((ulong ticket, Pending pending) in _sent.Where(one => isLost(one.Value)).ToArray())
        {
            _sent.Remove(ticket);
            _primary = pending.Primary == _primary ? null : _primary;
            bool mayAppear = pending.Call.Operation is WriteOperation or CommandOperation;
            Fail(context, pending, mayAppear ? OrderErrors.NotConfirmed(pending.Primary!.Primary.Name) : OrderErrors.NotBegun());
        }
    }

    private sealed class Pending(OrderedCall call, TimeSpan startedAt)
    {
        public OrderedCall Call => call;

        public TimeSpan StartedAt => startedAt;

        public TimeSpan Deadline => startedAt + call.Plan.Quorum.Timeout;

        public PrimaryResponse? Primary { get; set; }

        public TimeSpan SentAt { get; set; }
    }
}
