using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Ids;

namespace AkkaKv.Core.Ids;

/// <summary>The schemes that count. The numbers are stored, and travel between nodes.</summary>
public enum CounterKind : byte
{
    Tickets = 0,
    Increment = 1,
}

/// <summary>The settings of one counter.</summary>
/// <param name="FactName">The name of its durable fact.</param>
/// <param name="Step">n: how many counters share the numbers.</param>
/// <param name="Index">Its place among them, from 0.</param>
/// <param name="From">
/// The first number. When <paramref name="Step"/> or <paramref name="Index"/> changes, it must be beyond the numbers of
/// the counters that the cluster does not know.
/// </param>
/// <param name="FromSetting">The name of the setting of <paramref name="From"/>, for error texts.</param>
public sealed record CounterOptions(string FactName, long Step, long Index, long From, string FromSetting)
{
    internal const string TicketsFact = "ids/tickets";
    internal const string IncrementFact = "ids/increment";

    /// <summary>A ticket server: alone, or one of a pair that issues odd and even numbers.</summary>
    public static CounterOptions Tickets(IdOptions ids, int index) =>
        new(TicketsFact, ids.TicketNodes.Count, index, ids.TicketsFrom, "Ids:TicketsFrom");

    /// <summary>One of n that increment.</summary>
    public static CounterOptions Increment(IdOptions ids) =>
        new(IncrementFact, ids.IncrementNodes, ids.IncrementIndex, ids.IncrementFrom, "Ids:IncrementFrom");

    internal CounterKind Kind => FactName == TicketsFact ? CounterKind.Tickets : CounterKind.Increment;

    /// <returns>Null unless the step or index has changed since the mark, and <see cref="From"/> is too low for that.</returns>
    internal IdRefusal? RefusalAfter(CounterMark mark) => (mark.Step == Step && mark.Index == Index) || From >= mark.Bound
        ? null
        : IdErrors.CounterMoved(FactName, (mark.Index, mark.Step), (Index, Step), mark.Bound, From, FromSetting);

    internal static string FactOf(CounterKind kind) => kind == CounterKind.Tickets ? TicketsFact : IncrementFact;

    /// <returns>Null when the node has no counter of this kind.</returns>
    internal static CounterOptions? Of(IdOptions ids, NodeId node, CounterKind kind) => kind switch
    {
        CounterKind.Tickets when ids.TicketNodes.ToList().IndexOf(node) is >= 0 and var index => Tickets(ids, index),
        CounterKind.Increment when ids.IncrementNodes > 0 => Increment(ids),
        _ => null,
    };
}

/// <summary>Issues the numbers of a counter in blocks; every number lies below a durable bound, and below its ceiling.</summary>
public sealed class CounterActor : Actor, IIdRules
{
    private readonly CounterOptions _counter;
    private readonly IdOptions _options;
    private readonly StepCounter _numbers;
    private readonly IdQueue _queue;
    private CeilingChanged _allowed;
    private long _announced;

    public CounterActor(CounterOptions counter, IdOptions options)
    {
        options.Validate();
        _counter = counter;
        _options = options;
        _numbers = new StepCounter(counter.Step, counter.Index, Math.Max(counter.From, options.Floors.Counter));
        _queue = new IdQueue(this, options, counter.FactName);
        _allowed = new CeilingChanged(From: 0, options.HasCeilings ? 0 : long.MaxValue, Obstacle: null);
    }

    string IIdRules.FactText => IdErrors.Counter;

    bool IIdRules.IsReady => true;

    IdRefusal? IIdRules.RefusalAt(IActorContext context) => null;

    public override void Start(IActorContext context) => _queue.Start(context);

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case FloorsRaised raised: _numbers.SkipTo(raised.Floors.Counter); break;
            case CeilingChanged changed: OnCeiling(context, changed); break;
            case var _ when _queue.TryReceive(context, message): break;
            default: throw new InvariantException($"A counter has no use for {message.GetType().Name}");
        }

        if (message is FloorsRaised or FactReadResponse or FactWriteResponse)
            Announce(context);
    }

    IdRefusal? IIdRules.StartBeyond(ReadOnlyMemory<byte> fact)
    {
        if (!CounterMark.TryDecode(fact, out CounterMark? mark))
            return IdErrors.UnknownCounter(_counter.FactName, fact.Length);

        // With another step or index, the numbers are those of other counters: below the old bound they may all be issued.
        // A ceiling also knows the bounds of those counters, and decides that itself.
        if (!_options.HasCeilings && _counter.RefusalAfter(mark!) is { } moved)
            return moved;
        _numbers.StartBeyond(mark!.Bound);
        return null;
    }

    void IIdRules.Raise(long bound) => _numbers.Raise(bound);

    IdRefusal IIdRules.WhyLate() => _queue.IsWaitingForStore
        ? IdErrors.Slow(IdErrors.Counter)
        : new(IdRefusalKind.Grant, CounterReasons.NotStored, IsRetryable: true);

    bool IIdRules.TryServe(IActorContext context, PendingRequest oldest)
    {
        if (_numbers.BoundFor(oldest.Left) > _allowed.Ceiling)
        {
            Announce(context);
            if (_allowed.Obstacle is { } obstacle)
                _queue.RefuseAll(context, obstacle);
            return false;
        }

        if (!_numbers.TryTake(oldest.Left, out IdRange range))
        {
            Reserve(context, oldest.Left);
            return false;
        }

        _queue.Issue(context, oldest, range);
        if (_numbers.Reserved < _options.CounterBlock / 2)
            Reserve(context, 0);
        return true;
    }

    private void OnCeiling(IActorContext context, CeilingChanged changed)
    {
        _allowed = changed;
        _numbers.SkipTo(changed.From);
        _queue.Serve(context);
    }

    private void Announce(IActorContext context)
    {
        if (_options.HasCeilings && _numbers.BoundFor(0) is { } next && next > _announced)
            context.Send(new Address(context.Self.Node, ActorRole.Directories, 0), new CounterAdvanced(_counter.Kind, _announced = next));
    }

    private void Reserve(IActorContext context, int needed)
    {
        if (_queue.IsWaitingForStore)
            return;
        if (_numbers.BoundFor(needed + (long)_options.CounterBlock) is { } bound)
        {
            _queue.Write(context, new CounterMark(_counter.Step, _counter.Index, bound).Encode(), bound);
            return;
        }

        _queue.RefuseAll(context, IdErrors.CounterSpent(_counter.FactName));
    }
}
