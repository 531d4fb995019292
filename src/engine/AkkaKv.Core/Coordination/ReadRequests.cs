using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Coordination;

/// <summary>The least that an owner may send for a read.</summary>
internal enum ReplyForm : byte
{
    Object,
    Digest,
    Version,
}

/// <summary>The requests of a <see cref="QuorumRead"/>.</summary>
internal static class ReadRequests
{
    public static ReplicaReadRequest OfOwner(IActorContext context, RequestPlan plan, ReadPolicy policy, ulong ticket, ReplyForm form) =>
        new(plan.Key, ticket, context.Self, plan.Epoch)
        {
            ObjectBytesMax = policy.ReplicaBytesMax,
            WithoutValues = policy.WithoutValues,
            DigestAboveBytes = form == ReplyForm.Object ? 0 : policy.DigestAboveBytes,
            TakesVersion = form == ReplyForm.Version && policy.DigestAboveBytes > 0,
        };

    public static HintReadRequest OfFallback(IActorContext context, RequestPlan plan, ReadPolicy policy, ulong ticket) =>
        new(plan.Key, ticket, context.Self) { ObjectBytesMax = policy.ReplicaBytesMax, WithoutValues = policy.WithoutValues };

    /// <summary>A repair is a merge like any other. If it fails, the next read repairs again.</summary>
    /// <returns>The number of owners that were behind.</returns>
    public static int Repair(IActorContext context, RequestPlan plan, ReadTally tally, ulong firstTicket)
    {
        int sent = 0;
        for (int rank = 0; rank < plan.Owners.Count; rank++)
        {
            if (!tally.IsBehind(rank))
                continue;
            sent++;
            ulong ticket = firstTicket + (ulong)rank;
            context.Send(plan.ReplicaOf(rank), new ReplicaMergeRequest(plan.Key, tally.MergedBytes, ticket, context.Self, plan.Epoch));
        }

        context.Count(Counter.ReadRepairs, sent);
        return sent;
    }
}
