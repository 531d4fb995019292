using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Backlog;

/// <summary>Some blocks of sorted entries in a <see cref="BacklogFile"/>. It is never changed.</summary>
/// <param name="Slot">Its place in the file.</param>
/// <param name="Filter">A Bloom filter of its hashes; null when the memory for filters was used up.</param>
internal readonly record struct BacklogChunk(ulong FirstHash, ulong LastHash, int Slot, int Blocks, ulong[]? Filter)
{
    public const int Bytes = 48;
    public const int BlocksMax = 16;

    // About 3 % of the absent keys pass.
    private const int KeysPerWord = 8;

    /// <summary>A byte for each block: the <see cref="ShareOf"/> its first hash.</summary>
    /// <remarks>The hashes are not evenly spread, because an event loop has only some of the partitions.</remarks>
    public UInt128 Starts { get; init; }

    /// <summary>It is a single block of the size of a slot, because it begins with an entry that fits no usual block.</summary>
    public bool IsWide { get; init; }

    public int FilterBytes => sizeof(ulong) * (Filter?.Length ?? 0);

    public static ulong[] FilterOf(List<ulong> hashes)
    {
        ulong[] filter = new ulong[1 + (hashes.Count / KeysPerWord)];
        foreach (ulong hash in hashes)
            BloomFilter.Add(filter, hash);
        return filter;
    }

    public bool MayHave(ulong hash) => Filter is null || BloomFilter.MayHave(Filter, hash);

    /// <summary>Where a hash lies within the chunk's range, in 256ths.</summary>
    public byte ShareOf(ulong hash) => (byte)Math.Min(byte.MaxValue, 256 * ((hash - FirstHash) / (LastHash - FirstHash + 1.0)));

    /// <summary>The first and the last block that may have a hash; mostly the same.</summary>
    public (int First, int Last) BlocksOf(ulong hash)
    {
        (byte share, int first, int last) = (ShareOf(hash), 0, 0);
        for (UInt128 rest = Starts >> 8; last + 1 < Blocks && (byte)rest <= share; rest >>= 8)
            (first, last) = ((byte)rest < share ? last + 1 : first, last + 1);
        return (first, last);
    }
}
