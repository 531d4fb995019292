using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Coordination;

/// <summary>
/// The conversation of a <see cref="QuorumRead"/> with the replicas of one plan: it asks them, and counts their objects and digests.
/// </summary>
/// <remarks>
/// Invariant: a replica that was asked is silent until its reply is in the tally. A digest gets there only with a matching object.
/// A mutable part of its read: never copy it.
/// </remarks>
[StructLayout(LayoutKind.Auto)]
internal struct ReadRound(RequestPlan plan, ReadPolicy policy)
{
    public readonly ReadPolicy Policy = policy;

    private FallbackWalk _fallbacks = new(plan);
    private DigestReplies _digests;
    private uint _askedRanks;

    public RequestPlan Plan { get; } = plan;

    public ReadTally Tally { get; } = new(plan.Quorum.R, plan.Owners.Count, policy.WithoutValues);

    /// <summary>The ticket of a request is this one plus the slot of its replica in the tally.</summary>
    public ulong FirstTicket { get; set; }

    /// <summary>Owners and fallbacks.</summary>
    public int Silent { get; private set; }

    public int SilentOwners { get; private set; }

    /// <summary>True until an owner replies with anything but a digest, or the first one is late. Digests wait until then.</summary>
    public bool AwaitsObject { get; set; }

    public readonly bool IsShort => Tally.Got + Silent < Plan.Quorum.R || Tally.Owners + SilentOwners == 0;

    /// <summary>The same read by another plan. Its tickets follow these, so a late reply to this round is not counted.</summary>
    public readonly ReadRound Next(RequestPlan next) => new(next, Policy) { FirstTicket = FirstTicket + (ulong)Tally.Slots };

    public readonly bool WasAsked(int rank) => (_askedRanks & (1u << rank)) != 0;

    // Asks up to this many owners that were not asked yet: first this node's replica, which costs no message, then the others by
    // preference. If there are fewer than needed, it asks fallbacks as well.
    public int Ask(IActorContext context, int count, int atLeast)
    {
        int before = Silent;
        int own = Plan.Owners.RankOf(context.Self.Node);

        // A read of all owners also finds damaged records, so it takes no reply from an index.
        ReplyForm further = !AwaitsObject ? ReplyForm.Object : count < Plan.Owners.Count ? ReplyForm.Version : ReplyForm.Digest;
        if (own >= 0)
            AskOwner(context, own, further);
        for (int turn = 0; turn < Plan.Owners.Count && Silent - before < count; turn++)
            AskOwner(context, Plan.RankAt(turn), further);
        while (!Plan.Quorum.Strict && Silent - before < atLeast && _fallbacks.TryTake(out NodeId node))
            AskFallback(context, node);
        return Silent - before;
    }

    /// <summary>Finds the owner or fallback that has replied. False for a duplicate, and for a reply to another round or request.</summary>
    public readonly bool TryFindSlot(ulong ticket, out int slot)
    {
        slot = (int)(ticket - FirstTicket);
        return Tally.IsOpen(ticket - FirstTicket) && (!Tally.IsOwner(slot) || WasAsked(slot));
    }

    public void Count(int slot, ReplicaOutcome outcome, ReadOnlyMemory<byte> found)
    {
        Silent--;
        SilentOwners -= Tally.IsOwner(slot) ? 1 : 0;
        Tally.Count(slot, outcome, found);
    }

    public void AddDigest(int rank, ReplicaReadResponse reply) => _digests.Add(rank, Plan.Owners.Count, reply);

    // An owner that is asked again still counts as silent. Its digest may match an object that arrives before its own.
    public void CompareDigests(IActorContext context)
    {
        AwaitsObject = false;
        for (int rank = 0; rank < Plan.Owners.Count; rank++)
        {
            if (!_digests.Has(rank) || !Tally.IsOpen((ulong)rank))
                continue;
            if (_digests.Match(rank, Tally) is { IsEmpty: false } same)
                Count(rank, ReplicaOutcome.Done, same);
            else if (_digests.TryAskAgain(rank))
                SendRead(context, rank, ReplyForm.Object);
        }
    }

    /// <inheritdoc cref="DigestReplies.TakeRecent"/>
    public int TakeRecentlyAsked() => _digests.TakeRecent(Tally);

    private void AskOwner(IActorContext context, int rank, ReplyForm further)
    {
        if (WasAsked(rank) || !Plan.IsReachable(rank))
            return;
        _askedRanks |= 1u << rank;
        Silent++;
        SilentOwners++;
        SendRead(context, rank, SilentOwners > 1 ? further : ReplyForm.Object);
    }

    private readonly void SendRead(IActorContext context, int rank, ReplyForm form) =>
        context.Send(Plan.ReplicaOf(rank), ReadRequests.OfOwner(context, Plan, Policy, FirstTicket + (ulong)rank, form));

    private void AskFallback(IActorContext context, NodeId node)
    {
        Silent++;
        context.Send(Plan.HintsOf(node), ReadRequests.OfFallback(context, Plan, Policy, FirstTicket + (ulong)Tally.AskFallback(node)));
    }
}
