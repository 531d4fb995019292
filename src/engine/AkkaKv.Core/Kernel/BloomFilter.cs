namespace AkkaKv.Core.Kernel;

/// <summary>A Bloom filter of hashes. All bits of a hash are in one word, so a test reads one cache line.</summary>
public static class BloomFilter
{
    public static void Add(ulong[] filter, ulong hash) => filter[WordOf(hash, filter)] |= BitsOf(hash);

    /// <summary>False when the hash was certainly not added.</summary>
    public static bool MayHave(ulong[] filter, ulong hash) => (filter[WordOf(hash, filter)] & BitsOf(hash)) == BitsOf(hash);

    // A remainder also spreads hashes that share their upper bits.
    private static uint WordOf(ulong hash, ulong[] filter) => (uint)(hash >> 24) % (uint)filter.Length;

    private static ulong BitsOf(ulong hash) =>
        (1UL << (int)hash) | (1UL << (int)(hash >> 6)) | (1UL << (int)(hash >> 12)) | (1UL << (int)(hash >> 18));
}
