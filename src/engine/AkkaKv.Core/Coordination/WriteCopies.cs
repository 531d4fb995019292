using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Coordination;

/// <summary>
/// The conversation of a <see cref="QuorumWrite"/> with the other owners of one plan. If an owner is down, refuses or is late, the next
/// healthy node of the walk stores the object as a hint for it. In a strict quorum hints are stored as well, but do not count.
/// </summary>
/// <remarks>A ticket is the first ticket plus a slot of the tally. A mutable part of its write: never copy it.</remarks>
internal struct WriteCopies(RequestPlan plan)
{
    private const ulong NoSlot = ulong.MaxValue;

    private FallbackWalk _fallbacks = new(plan);

    // The fallbacks that were asked, in the order of their slots, which follow those of the targets.
    private NodeId[] _standIns = [];

    public readonly RequestPlan Plan => plan;

    public WriteTally Tally { get; } = new(plan.WriteQuorum, plan.Targets.Count);

    public ulong FirstTicket { get; set; }

    /// <summary>The own replica's object, once it is durable.</summary>
    public ReadOnlyMemory<byte> Object { get; set; }

    /// <summary>The client has its response, so no further hint needs to count.</summary>
    public bool IsAnswered { get; set; }

    /// <summary>No request of this plan has had this ticket, or a later one.</summary>
    public readonly ulong UnusedTicket => TicketOf(Tally.Slots);

    public readonly ulong TicketOf(int slot) => FirstTicket + (ulong)slot;

    public readonly NodeId NodeOf(int slot) => slot < plan.Targets.Count ? plan.Targets[slot] : _standIns[slot - plan.Targets.Count];

    /// <param name="haveLeft">The reachable owners got <see cref="EarlyCopies"/>.</param>
    public void Distribute(IActorContext context, bool haveLeft)
    {
        for (int rank = 0; rank < plan.Targets.Count; rank++)
        {
            if (Tally.HasAcknowledged(rank))
                continue;
            if (!plan.IsReachable(rank))
            {
                StandInFor(context, rank);
                continue;
            }

            Tally.AskOwner(rank);
            if (!haveLeft)
                context.Send(plan.ReplicaOf(rank), new ReplicaMergeRequest(plan.Key, Object, TicketOf(rank), context.Self, plan.Epoch));
        }
    }

    /// <summary>The next healthy node stores the object for the owner.</summary>
    /// <remarks>If none is left, this node does: it has a copy already, so the hint does not count.</remarks>
    public void StandInFor(IActorContext context, int rank)
    {
        bool isOther = _fallbacks.TryTakeFor(rank, out NodeId node);
        if (isOther && !plan.Quorum.Strict && !IsHeadEnough(rank) && TryAskStandIn(context, node, rank))
            return;

        // A hint that does not count needs only the head of a paged value, which leads its owner to all changes.
        SendHint(context, isOther ? node : context.Self.Node, rank, NoSlot, ObjectHead.WithoutEdit(Object));
        Tally.GiveUp(rank);
    }

    /// <summary>Handles slow owners like ones that are down: fallbacks replace as many of them as the quorum still needs.</summary>
    /// <returns>The number of fallbacks that were asked.</returns>
    public int ReplaceSilent(IActorContext context)
    {
        int sent = 0;
        uint expected = Tally.Held;
        for (int rank = 0; rank < plan.Targets.Count; rank++)
        {
            if (!Tally.Quorum.Needs(rank, expected) || !Tally.IsSilent(rank) || !_fallbacks.TryTakeFor(rank, out NodeId node)
                || !TryAskStandIn(context, node, rank))
                continue;
            expected |= 1u << rank;
            sent++;
        }

        return sent;
    }

    private bool TryAskStandIn(IActorContext context, NodeId node, int rank)
    {
        if (PageStore.ForFallback(context, plan.Key, Object) is not { IsEmpty: false } whole)
            return false;
        _standIns = [.. _standIns, node];
        SendHint(context, node, rank, TicketOf(Tally.AskStandIn(rank)), whole);
        return true;
    }

    private readonly void SendHint(IActorContext context, NodeId node, int rank, ulong ticket, ReadOnlyMemory<byte> hint) => context.Send(
        plan.HintsOf(node),
        new HintStoreRequest(plan.Targets[rank], plan.Key, hint, ticket, context.Self).Under(plan.Ring, plan.Quorum.N));

    private readonly bool IsHeadEnough(int rank) => ObjectHead.NeedsPages(Object)
        && (IsAnswered || (!plan.IsReachable(rank) && Tally.Quorum.IsReachedBy(plan.ReachableRanks())));
}
