using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>The timer of one key's queue.</summary>
internal sealed record TurnsDue(StoreKey Key) : Message;

/// <summary>Lets the unordered commands of all nodes use a key one after the other. Nothing fences a turn. See ADR 102.</summary>
/// <remarks>
/// Invariants: no queue is empty, each has one timer, and only its first place can have the turn.
/// A lease is counted in timer periods, so a pause of this node ends none.
/// </remarks>
internal sealed class UnorderedTurns(int placesMax, WriteOffers offers)
{
    /// <summary>A place ends after so many periods without a request.</summary>
    public const int LeasePeriods = 13;

    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<StoreKey, TurnQueue> _queues = [];
    private int _places;
    private TimeSpan _pausedUntil;

    /// <summary>The keys whose turns a stop should wait for.</summary>
    public int Count => _queues.Count;

    /// <summary>The ring or the reachable members have changed. Writes in the turns of another owner get some time to end.</summary>
    public void OnView(IActorContext context, RingSnapshot? ring, ReachabilitySnapshot? reachability)
    {
        TurnOwners owners = TurnOwners.Of(context);
        (owners.Ring, owners.Reachability, _pausedUntil) = (ring, reachability, context.Now + Period);
    }

    public void OnRequest(IActorContext context, TurnRequest request)
    {
        TurnQueue? queue = _queues.GetValueOrDefault(request.Key);
        Place? place = queue?.Places.Find(one => one.Holder == request.ReplyTo);
        if (request.Verb == TurnVerb.Release)
        {
            if (place is not null)
                Remove(context, queue!, one => one == place);
            return;
        }

        bool isRefused = request.Verb == TurnVerb.Renew
            ? place is not { HasTurn: true }
            : place is null && (_places >= placesMax || (request.Verb == TurnVerb.Try && queue is not null));
        if (isRefused)
        {
            context.Send(request.ReplyTo, new TurnResponse(context.Self.Node, IsGranted: false, request.SentAt));
            return;
        }

        queue ??= _queues[request.Key] = new TurnQueue(request.Key) { Timer = context.StartTimer(Period, new TurnsDue(request.Key)) };
        if (place is null)
        {
            queue.Places.Add(place = new Place(request.ReplyTo));
            _places++;
        }

        (place.SentAt, place.SilentPeriods, place.HasOtherOwner) = (request.SentAt, 0, request.HasOtherOwner);
        if (place == queue.Places[0])
            Grant(context, place);
    }

    public void OnDue(IActorContext context, TurnsDue due)
    {
        TurnQueue queue = _queues[due.Key];
        queue.Timer = context.StartTimer(Period, due);
        queue.Places.ForEach(static place => place.SilentPeriods++);
        Remove(context, queue, static place => place.SilentPeriods >= LeasePeriods);
    }

    private void Remove(IActorContext context, TurnQueue queue, Predicate<Place> hasEnded)
    {
        _places -= queue.Places.RemoveAll(hasEnded);
        if (queue.Places is [{ HasTurn: false } next, ..])
            Grant(context, next);
        if (queue.Places.Count > 0)
            return;
        context.CancelTimer(queue.Timer);
        _queues.Remove(queue.Key);
    }

    private void Grant(IActorContext context, Place first)
    {
        bool passesOn = offers.IsDraining && first is { HasTurn: false, HasOtherOwner: true };
        first.HasTurn |= !passesOn && context.Now >= _pausedUntil;
        if (first.HasTurn || passesOn)
            context.Send(first.Holder, new TurnResponse(context.Self.Node, first.HasTurn, first.SentAt) { IsStopping = passesOn });
    }

    private sealed class TurnQueue(StoreKey key)
    {
        public StoreKey Key => key;

        public List<Place> Places { get; } = [];

        public TimerId Timer { get; set; }
    }

    private sealed class Place(Address holder)
    {
        public Address Holder => holder;

        public TimeSpan SentAt { get; set; }

        public int SilentPeriods { get; set; }

        public bool HasOtherOwner { get; set; }

        public bool HasTurn { get; set; }
    }
}
