using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Replica;

/// <summary>Says in 64 bits which keys of a replica have no intent. Keys share a bit by their hashes.</summary>
/// <remarks>A set bit is a proof, and a clear one says nothing. So 0 is always right.</remarks>
internal static class IntentFilter
{
    // So many keys leave hardly any bit.
    private const int KeysMax = 256;

    // The index takes each key with an intent for unsure. The time of these queries is 0, so no expiry adds to them.
    private static readonly IndexQuery Sums = new(IndexView.Sums, Limit: 0);
    private static readonly IndexQuery UnsureKeys = new(IndexView.Sums, KeysMax);

    // The upper bits of a hash choose the partition.
    public static ulong BitOf(StoreKey key) => 1UL << (int)(key.Hash % 64);

    /// <summary>Asks only the index, which has the durable records.</summary>
    /// <param name="hash">Of any key of the partition.</param>
    public static ulong Of(IStoreReader store, ulong hash)
    {
        if (store.Query(bucket: "", hash, Sums) is not { IsUnexamined: false, HasMore: false } all)
            return 0;
        ulong filter = ulong.MaxValue;
        foreach ((string bucket, KeySum sum) in all.Buckets)
        {
            // Each write of a register reads it.
            if (sum.Unsure == 0 || StrongNames.IsStrong(bucket))
                continue;
            if (sum.Unsure > KeysMax)
                return 0;
            foreach (IndexedKey unsure in store.Query(bucket, hash, UnsureKeys).Keys)
                filter &= ~BitOf(unsure.Key);
        }

        return filter;
    }
}
