using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>Fits the quorums of a bucket with its own N to the ring's owners, which alone vote. See ADR 102.</summary>
/// <remarks>That depends on the bucket alone, so all its commands take the same path.</remarks>
internal static class CommandQuorums
{
    /// <summary>The quorum of any request, unchecked.</summary>
    public static Quorum Of(GatewayOptions settings, RingSnapshot ring, string bucket, IKeyRequest request) => request switch
    {
        GatewayRunRequest or GatewayOperationRequest or GatewayGetRequest { IsCommand: true } or { Options.IsCommand: true } =>
            OfCommand(settings, ring, bucket, request.Options),
        _ => OfPlain(settings, ring, bucket, request.Options),
    };

    /// <summary>With an own N, commands use so many of the ring's owners that they meet the bucket's plain reads and writes.</summary>
    /// <returns>A quorum with another N than the ring's is invalid.</returns>
    public static Quorum OfCommand(GatewayOptions settings, RingSnapshot ring, string bucket, RequestOptions options)
    {
        Quorum own = settings.QuorumOf(bucket, options, ring.ReplicaCount);
        if (own.N == ring.ReplicaCount || own.Named.IsByDatacenter)
            return own;
        Quorum usual = settings.QuorumOf(bucket, RequestOptions.Default, ring.ReplicaCount);
        (int voters, int copies) = (ring.OwnersPerPartition, Math.Max(own.N, ring.OwnersPerPartition));
        int meeting = Math.Max((voters / 2) + 1, usual.Overlapping ? copies - Math.Min(usual.R, usual.W) + 1 : usual.W);
        return AmongVoters(settings, ring, own, Math.Max(meeting, own.R), options.W ?? meeting);
    }

    // Commands wait only for the ring's owners. So a plain quorum of a larger N must include one of these, or it would not meet them.
    private static Quorum OfPlain(GatewayOptions settings, RingSnapshot ring, string bucket, RequestOptions options)
    {
        Quorum own = settings.QuorumOf(bucket, options, ring.ReplicaCount);
        int least = own.N - ring.ReplicaCount + 1;
        if (Math.Min(own.R, own.W) >= least || !own.Overlapping || options.N is not null || own.Named.IsByDatacenter)
            return own;
        return own with { R = options.R is null ? Math.Max(own.R, least) : own.R, W = options.W is null ? Math.Max(own.W, least) : own.W };
    }

    private static Quorum AmongVoters(GatewayOptions settings, RingSnapshot ring, Quorum own, int r, int w)
    {
        (r, w) = (Math.Min(r, ring.ReplicaCount), Math.Min(w, ring.ReplicaCount));
        return own with { N = ring.ReplicaCount, R = r, W = w, Defaults = settings.Quorum, Named = new((sbyte)r, (sbyte)w) };
    }
}
