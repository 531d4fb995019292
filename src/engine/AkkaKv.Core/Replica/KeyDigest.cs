using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Replica;

/// <summary>Sums up the ordinary keys of a replica with their versions, and its dead keys. See ADR 84.</summary>
/// <remarks>If two replicas have the same digest, a key without a record on one of them has no value and no intent on the other.</remarks>
internal static class KeyDigest
{
    /// <summary>It proves nothing, even if both replicas report it.</summary>
    public const ulong Unknown = 0;

    // The time of this query is 0, so the clocks of the owners play no part.
    private static readonly IndexQuery Sums = new(IndexView.Sums, Limit: 0);

    /// <summary>Asks only the index, which has the durable records.</summary>
    /// <param name="hash">Of any key of the partition.</param>
    public static ulong Of(IStoreReader store, ulong hash)
    {
        if (store.Query(bucket: "", hash, Sums) is not { IsUnexamined: false, HasMore: false } all)
            return Unknown;

        // A deleted counter keeps its resets, and a new one must not drop them.
        ulong digest = store.CountDead(hash).Digest;
        foreach ((string bucket, KeySum sum) in all.Buckets)
            digest += StrongNames.IsStrong(bucket) ? 0 : sum.Digest;
        return digest == Unknown ? ulong.MaxValue : digest;
    }
}
