using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Ordering;

/// <summary>Finds third nodes that reach the other owners, for an owner whose own links make no majority.</summary>
/// <remarks>A probe is a pre-vote, which stores nothing. Its response proves the way in both directions.</remarks>
internal sealed class DetourSearch(PartitionView view)
{
    private const int ThirdNodesMax = 8;

    private static readonly TimeSpan ProbePeriod = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan FirstPatience = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(3);

    private readonly HashSet<NodeId> _answered = [];
    private JointOwners _owners;
    private TimeSpan? _probedAt;
    private TimeSpan _waitsUntil;
    private ulong _round;

    /// <summary>True for a moment after the first probes, while their silence says nothing yet.</summary>
    public bool IsUnsure(IActorContext context) => context.Now < _waitsUntil;

    public bool Asked(ulong ticket) =>
        _probedAt is not null && PartitionView.RoundOf(ticket) == _round && PartitionView.RankOf(ticket) < _owners.Count;

    /// <summary>Probes when it is time, and forgets the detours that have missed the last probe.</summary>
    /// <returns>True when the view's detours have changed.</returns>
    public bool Probe(IActorContext context, ulong term)
    {
        if (view.HasDirectMajority || !view.MayLead || context.Now - _probedAt < ProbePeriod)
            return false;
        NodeId[] thirds = [.. view.Ring.MembersInOrder.Select(static member => member.Node)
            .Where(node => node != context.Self.Node && view.Reachability.IsReachable(node)).Take(ThirdNodesMax)];
        if (thirds.Length > 0 && !(context.Now - _probedAt < Memory))
            _waitsUntil = context.Now + FirstPatience + view.Ring.FarPatience;
        (_probedAt, _round, _owners) = (context.Now, view.NextRound(context), view.Owners);
        bool hasLost = false;
        for (int rank = 0; rank < _owners.Count; rank++)
        {
            NodeId owner = _owners[rank];
            hasLost |= !_answered.Contains(owner) && view.Detours.Remove(owner);
            var probe = new PreVoteRequest(term, _round + (ulong)rank, context.Self);
            foreach (NodeId via in view.Reachability.IsReachable(owner) ? [] : thirds)
                Detour.Send(context, via, context.Self with { Node = owner }, probe);
        }

        _answered.Clear();
        return hasLost;
    }

    /// <summary>The quickest way to each owner is taken.</summary>
    /// <returns>True when the owner had none before.</returns>
    public bool OnResponse(NodeId via, ulong ticket)
    {
        NodeId owner = _owners[PartitionView.RankOf(ticket)];
        if (view.HasDirectMajority || !_answered.Add(owner))
            return false;
        bool isNew = !view.Detours.ContainsKey(owner);
        view.Detours[owner] = via;
        return isNew;
    }
}
