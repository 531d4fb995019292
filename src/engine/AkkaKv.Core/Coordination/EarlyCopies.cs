using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Coordination;

/// <summary>The copies of a write that leave while the own replica syncs. Their responses count once that has ended.</summary>
internal sealed class EarlyCopies
{
    /// <summary>Sends the object to each other reachable owner, with the ticket of its rank.</summary>
    public EarlyCopies(IActorContext context, RequestPlan plan, ReplicaPutStaged staged, ulong firstTicket)
    {
        for (int rank = 0; rank < plan.Targets.Count; rank++)
        {
            if (plan.Targets[rank] == context.Self.Node || !plan.IsReachable(rank))
                continue;
            ulong ticket = firstTicket + (ulong)rank;
            var copy = new ReplicaMergeRequest(plan.Key, staged.Object, ticket, context.Self, plan.Epoch) { Includes = staged.Includes };
            context.Send(plan.ReplicaOf(rank), copy);
        }
    }

    public List<ReplicaMergeResponse> Responses { get; } = [];
}
