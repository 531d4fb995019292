using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Coordination;

/// <summary>
/// Coordinates a batch of quorum reads and unordered writes; a single key is a batch of one. Each key is answered as soon as it has its
/// own quorum. See ADR 53.
/// </summary>
/// <remarks>Invariant: the one timer is never later than any key's <see cref="KeyQuorum.DueAt"/>. It may be earlier.</remarks>
/// <param name="keys">Owned by the coordinator, which clears each one that ends, so that a slow key keeps no other's value alive.</param>
public sealed class QuorumCoordinator(params KeyQuorum?[] keys) : Actor
{
    private const int TicketBitsOfKey = 24;

    private static readonly CoordinatorTimeout Due = new(CoordinationPhase.Gathering);

    private int _open = keys.Length;
    private TimerId _timer;
    private TimeSpan _timerAt = TimeSpan.MaxValue;

    public IReadOnlyList<KeyQuorum?> Keys => keys;

    /// <summary>The place in its batch of the key that has used a ticket.</summary>
    public static ulong PlaceOf(ulong ticket) => ticket >> TicketBitsOfKey;

    public override void Start(IActorContext context)
    {
        for (int place = 0; place < keys.Length; place++)
        {
            keys[place]!.Start(context, (ulong)place << TicketBitsOfKey);
            Review(context, place);
        }
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case ReplicaReadResponse done: Pass(context, PlaceOf(done.Ticket), message); break;
            case ReplicaMergeResponse done: Pass(context, PlaceOf(done.Ticket), message); break;
            case ReplicaPutStaged staged: Pass(context, PlaceOf(staged.Ticket), message); break;
            case ReplicaPutResponse done: Pass(context, PlaceOf(done.Ticket), message); break;
            case ReplicaViewResponse done: Pass(context, PlaceOf(done.Ticket), message); break;
            case PagedRead.ViewLate late: Pass(context, PlaceOf(late.Ticket), message); break;
            case RingChanged: PassToAll(context, message); break;
            case CoordinatorTimeout: OnDue(context); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private void Pass(IActorContext context, ulong place, Message message)
    {
        if (place >= (ulong)keys.Length || keys[place] is not { } key)
            return;
        key.Receive(context, message);
        Review(context, (int)place);
    }

    private void PassToAll(IActorContext context, Message message)
    {
        for (int place = 0; place < keys.Length; place++)
            Pass(context, (ulong)place, message);
    }

    private void OnDue(IActorContext context)
    {
        _timerAt = TimeSpan.MaxValue;
        for (int place = 0; place < keys.Length; place++)
        {
            if (keys[place] is not { } key)
                continue;
            if (key.DueAt <= context.Now)
                key.OnDue(context);
            Review(context, place);
        }
    }

    private void Review(IActorContext context, int place)
    {
        KeyQuorum key = keys[place]!;
        if (key.HasEnded)
        {
            keys[place] = null;
            if (--_open == 0)
                context.Stop();
        }
        else if (key.DueAt < _timerAt)
        {
            context.CancelTimer(_timer);
            _timerAt = key.DueAt;
            _timer = context.StartTimer(_timerAt > context.Now ? _timerAt - context.Now : TimeSpan.Zero, Due);
        }
    }
}
