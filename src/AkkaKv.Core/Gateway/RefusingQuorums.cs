using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>Fits the quorums of a bucket that refuses commands without a majority to the owners that vote. See ADR 120.</summary>
/// <remarks>Whether a bucket's own N gives way depends on the bucket alone, so all its commands take the same path.</remarks>
internal static class RefusingQuorums
{
    /// <summary>The quorum of any request, unchecked.</summary>
    public static Quorum Of(GatewayOptions settings, RingSnapshot ring, string bucket, IKeyRequest request) =>
        request is GatewayRunRequest or GatewayOperationRequest or GatewayGetRequest { IsCommand: true } || request.Options.IsCommand
            ? OfCommand(settings, ring, bucket, request.Options)
            : OfPlain(settings, ring, bucket, request.Options);

    /// <summary>That of a command. A step of a transaction needs a primary, so it takes a majority in an unordered bucket.</summary>
    public static Quorum OfStep(GatewayOptions settings, RingSnapshot ring, string bucket, RequestOptions options)
    {
        Quorum own = OfCommand(settings, ring, bucket, options);
        return settings.OrderOf(bucket, ring, own).Writes == OrderNeed.None ? OrderedCall.MajorityOf(ring, own.Timeout) : own;
    }

    /// <summary>With an own N, commands use so many of the ring's owners that they meet the bucket's plain reads and writes.</summary>
    public static Quorum OfCommand(GatewayOptions settings, RingSnapshot ring, string bucket, RequestOptions options)
    {
        Quorum own = settings.QuorumOf(bucket, options, ring.ReplicaCount);

        // Until the founders have met, no primary keeps one side of a split from writing to fallbacks.
        if (!ring.HasPrimaries && settings.ExpectsOrder && OrderPolicy.Refuses(settings, MajorityRule.Default, bucket, own.W == 1))
            return own with { Strict = true };
        if (own.N == ring.ReplicaCount || !MayGiveWay(ring, own, options))
            return own;
        Quorum usual = settings.QuorumOf(bucket, RequestOptions.Default, ring.ReplicaCount);

        // A larger N asks for more availability than the voters have, so only an explicit refusal overrides it.
        bool refuses = own.N > ring.ReplicaCount
            ? settings.WithoutMajorityOf(bucket) == WithoutMajority.Refuse && Math.Max(own.R, own.W) <= own.N
            : OrderPolicy.Refuses(settings, ring.Buckets.MajorityRule, bucket, usual.W == 1);
        if (!refuses)
            return own;
        (int voters, int copies) = (ring.OwnersPerPartition, Math.Max(own.N, ring.OwnersPerPartition));
        int meeting = Math.Max((voters / 2) + 1, usual.Overlapping ? copies - Math.Min(usual.R, usual.W) + 1 : usual.W);
        return AmongVoters(settings, ring, own, Math.Max(meeting, own.R), options.W ?? meeting);
    }

    // Commands wait only for the ring's owners. So a plain quorum of a larger N must include one of these, or it would not meet them.
    private static Quorum OfPlain(GatewayOptions settings, RingSnapshot ring, string bucket, RequestOptions options)
    {
        Quorum own = settings.QuorumOf(bucket, options, ring.ReplicaCount);
        int least = own.N - ring.ReplicaCount + 1;
        if (Math.Min(own.R, own.W) >= least || !own.Overlapping || OfCommand(settings, ring, bucket, options).N == own.N)
            return own;
        return own with { R = options.R is null ? Math.Max(own.R, least) : own.R, W = options.W is null ? Math.Max(own.W, least) : own.W };
    }

    // A member of an earlier release would take turns, and so bypass the primary.
    private static bool MayGiveWay(RingSnapshot ring, Quorum own, RequestOptions options) =>
        ring.Capabilities.MajorityRule && options.N is null && !own.Named.IsByDatacenter;

    private static Quorum AmongVoters(GatewayOptions settings, RingSnapshot ring, Quorum own, int r, int w)
    {
        (r, w) = (Math.Min(r, ring.ReplicaCount), Math.Min(w, ring.ReplicaCount));
        return own with { N = ring.ReplicaCount, R = r, W = w, Defaults = settings.Quorum, Named = new((sbyte)r, (sbyte)w) };
    }
}
