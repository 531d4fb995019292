using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Coordination;

/// <summary>The requests of a <see cref="ReadCoordinator"/>.</summary>
internal static class ReadRequests
{
    public static ReplicaReadRequest OfOwner(IActorContext context, RequestPlan plan, ReadPolicy policy, ulong ticket, int digestAbove) =>
        new(plan.Key, ticket, context.Self, plan.Epoch)
        {
            ObjectBytesMax = policy.ReplicaBytesMax,
            WithoutValues = policy.WithoutValues,
            DigestAboveBytes = digestAbove,
        };

    public static HintReadRequest OfFallback(IActorContext context, RequestPlan plan, ReadPolicy policy, ulong ticket) =>
        new(plan.Key, ticket, context.Self) { ObjectBytesMax = policy.ReplicaBytesMax, WithoutValues = policy.WithoutValues };

    /// <summary>A repair is a merge like any other. If it fails, the next read repairs again.</summary>
    /// <returns>The number of owners that were behind.</returns>
    public static int Repair(IActorContext context, RequestPlan plan, ReadTally tally)
    {
        int sent = 0;
        for (int rank = 0; rank < plan.Owners.Count; rank++)
        {
            if (!tally.IsBehind(rank))
                continue;
            sent++;
            context.Send(plan.ReplicaOf(rank), new ReplicaMergeRequest(plan.Key, tally.MergedBytes, (ulong)rank, context.Self, plan.Epoch));
        }

        context.Count(Counter.ReadRepairs, sent);
        return sent;
    }
}
