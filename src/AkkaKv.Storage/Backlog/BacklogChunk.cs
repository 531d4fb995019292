namespace AkkaKv.Storage.Backlog;

/// <summary>Some blocks of sorted entries in a <see cref="BacklogFile"/>. It is never changed.</summary>
/// <param name="Slot">Its place in the file.</param>
/// <param name="Filter">A Bloom filter of its hashes; null when the memory for filters was used up.</param>
internal readonly record struct BacklogChunk(ulong FirstHash, ulong LastHash, int Slot, int Blocks, ulong[]? Filter)
{
    public const int Bytes = 32;

    // About 3 % of the absent keys pass.
    private const int KeysPerWord = 8;

    public int FilterBytes => sizeof(ulong) * (Filter?.Length ?? 0);

    public static ulong[] FilterOf(List<ulong> hashes)
    {
        ulong[] filter = new ulong[1 + (hashes.Count / KeysPerWord)];
        foreach (ulong hash in hashes)
            filter[WordOf(hash, filter)] |= BitsOf(hash);
        return filter;
    }

    public bool MayHave(ulong hash) => Filter is null || (Filter[WordOf(hash, Filter)] & BitsOf(hash)) == BitsOf(hash);

    /// <summary>The block that has a hash if the hashes are evenly spread.</summary>
    public int LikelyBlockOf(ulong hash) => (int)Math.Min(Blocks - 1, Blocks * ((hash - FirstHash) / (LastHash - FirstHash + 1.0)));

    // The hashes of a chunk share their upper bits.
    private static int WordOf(ulong hash, ulong[] filter) => ((ushort)(hash >> 24) * filter.Length) >> 16;

    private static ulong BitsOf(ulong hash) =>
        (1UL << (int)hash) | (1UL << (int)(hash >> 6)) | (1UL << (int)(hash >> 12)) | (1UL << (int)(hash >> 18));
}
