using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Holds;

/// <summary>The keys of a partition that transactions or blocked clients use. Requests for other keys pass it by one lookup.</summary>
/// <param name="waitingMax">Bounds the waiting requests of a key, and its blocked clients.</param>
internal sealed class HoldTable(int waitingMax, int valueBytesMax)
{
    // A tick visits this share of the quiet gates, and at least so many. So the holds of a large transaction lapse within seconds.
    private const int TicksPerRound = 64;
    private const int VisitsMin = 16;

    private static readonly TimeSpan TickPeriod = TimeSpan.FromMilliseconds(50);
    private static readonly HoldsDue Due = new(IsTimer: false);
    private static readonly HoldsDue Tick = new(IsTimer: true);

    private readonly Dictionary<StoreKey, KeyGate> _gates = [];

    // The same gates, by their places.
    private readonly List<KeyGate> _all = [];

    // Those that get each tick. One that has left the table leaves at the next.
    private readonly List<KeyGate> _watched = [];
    private readonly Queue<KeyGate> _due = new();

    // A write of a batch ends within the handler of another actor.
    private Address _actor;
    private bool _isTicking;
    private int _nextVisit;

    public int WaitingMax => waitingMax;

    /// <summary>Bounds the changes of a transaction to one key, and the replies of one step. The largest request fits.</summary>
    public long BytesMax => Math.Max((2L * valueBytesMax) + (14 << 20), 5L * valueBytesMax);

    public bool Has(StoreKey key) => _gates.Count > 0 && _gates.ContainsKey(key);

    /// <summary>True while a transaction has the key, or is about to get it. Its commit may have begun at its other keys.</summary>
    public bool IsHeld(StoreKey key) => _gates.Count > 0 && _gates.TryGetValue(key, out KeyGate? gate) && gate.IsHeld;

    /// <returns>Null unless the transaction holds the key, and may still run commands.</returns>
    public KeyDraft? DraftOf(IActorContext context, StoreKey key, TransactionId id) =>
        _gates.TryGetValue(key, out KeyGate? gate) && gate.Renew(context, id) is { Stage: HoldStage.Open, Draft.Large: null } hold
            ? hold.Draft
            : null;

    /// <summary>Takes a step of a transaction, or a request for a key that the table <see cref="Has"/>.</summary>
    public void Add(IActorContext context, KeyRequest request)
    {
        if (request.Step is { Verb: TransactionVerb.Hold } hold && LoopHolds.Of(context) is var loop && !loop.HasRoomFor(hold.Id))
        {
            request.Fail(context, TransactionErrors.TooManyHolds(context.Self.Node.Name, loop.GatesMax));
            return;
        }

        KeyGate gate = GateOf(context, request);
        gate.Add(context, request);
        Continue(context, gate);
    }

    /// <summary>Holds a key that has no gate, within the handler of a coordinator on this event loop.</summary>
    /// <param name="actor">The one that owns this table.</param>
    public KvResult<TransactionReply> Hold(IActorContext context, Address actor, TransactionOperation step, HeldValue value)
    {
        KeyGate gate = Open(context, value.Key);

        // Only that actor can start its timer.
        if (!_isTicking)
            context.Send(actor, Tick);
        (_isTicking, _actor) = (true, actor);
        return gate.Hold(context, step, value);
    }

    /// <summary>Takes back a request whose result was <see cref="TransactionErrors.Unsettled"/>.</summary>
    public void TakeBack(IActorContext context, KeyRequest request) => GateOf(context, request).TakeBack(context, request);

    /// <summary>True when <see cref="Respond"/> would not send a response at once.</summary>
    public bool Withholds(StoreKey key) => _gates.TryGetValue(key, out KeyGate? gate) && gate.Withholds;

    /// <summary>Sends the response to a request, after the blocked clients that it may have woken are served.</summary>
    public void Respond(IActorContext context, StoreKey key, Address to, Message response)
    {
        if (_gates.TryGetValue(key, out KeyGate? gate))
            gate.Respond(context, to, response);
        else
            context.Send(to, response);
    }

    /// <summary>Lets a gate continue after the present handler, which may be going through the queue of its key.</summary>
    public void Schedule(IActorContext context, KeyGate gate)
    {
        // Nothing of an idle gate runs, so it can end at once.
        if (gate.IsIdle && !gate.IsContended)
        {
            Continue(context, gate);
            return;
        }

        if (_due.Count == 0)
            context.Send(_actor, Due);
        _due.Enqueue(gate);
    }

    public void OnDue(IActorContext context, HoldsDue due)
    {
        while (_due.TryDequeue(out KeyGate? gate))
            Continue(context, gate);
        if (!due.IsTimer)
            return;
        foreach (KeyGate gate in GatesOfTick())
        {
            gate.OnTick(context);
            Continue(context, gate);
        }

        _isTicking = _gates.Count > 0;
        if (_isTicking)
            context.StartTimer(TickPeriod, due);
    }

    /// <summary>The term has ended, and with it all holds.</summary>
    public void Close(IActorContext context)
    {
        foreach (KeyGate gate in _all)
        {
            gate.Close(context);
            gate.Place = -1;
        }

        LoopHolds.Of(context).Gates -= _all.Count;
        _gates.Clear();
        _all.Clear();
        _watched.Clear();
        _due.Clear();
    }

    private List<KeyGate> GatesOfTick()
    {
        _watched.RemoveAll(static gate => gate.Place < 0);
        List<KeyGate> visited = [.. _watched];
        for (int left = Math.Min(_all.Count, Math.Max(VisitsMin, _all.Count / TicksPerRound)); left > 0; left--)
        {
            _nextVisit = (_nextVisit + 1) % _all.Count;
            if (!_all[_nextVisit].GetsEachTick)
                visited.Add(_all[_nextVisit]);
        }

        return visited;
    }

    private KeyGate Open(IActorContext context, StoreKey key)
    {
        var gate = new KeyGate(this, key) { Place = _all.Count };
        _gates.Add(key, gate);
        _all.Add(gate);
        LoopHolds.Of(context).Gates++;
        return gate;
    }

    private KeyGate GateOf(IActorContext context, KeyRequest request)
    {
        if (!_gates.TryGetValue(request.Key, out KeyGate? gate))
            gate = Open(context, request.Key);
        if (!_isTicking)
            context.StartTimer(TickPeriod, Tick);
        (_isTicking, _actor) = (true, context.Self);
        return gate;
    }

    private void Continue(IActorContext context, KeyGate gate)
    {
        gate.Continue(context);
        if (gate is { Place: >= 0, IsIdle: true })
        {
            Remove(context, gate);
        }
        else if (gate is { Place: >= 0, NeedsEachTick: true, GetsEachTick: false })
        {
            gate.GetsEachTick = true;
            _watched.Add(gate);
        }
    }

    // The last gate takes its place.
    private void Remove(IActorContext context, KeyGate gate)
    {
        KeyGate last = _all[gate.Place] = _all[^1];
        (last.Place, gate.Place) = (gate.Place, -1);
        _all.RemoveAt(_all.Count - 1);
        _gates.Remove(gate.Key);
        LoopHolds.Of(context).Gates--;
    }
}
