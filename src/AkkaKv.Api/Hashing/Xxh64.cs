using System.Buffers.Binary;
using System.Numerics;

namespace AkkaKv.Api.Hashing;

/// <summary>
/// XXH64. Equal on every machine and in every version, so that all nodes and releases place a key in the same partition.
/// Source: the xxHash specification, "XXH64 algorithm", whose test vectors are in the tests.
/// </summary>
internal static class Xxh64
{
    private const ulong Prime1 = 0x9E3779B185EBCA87;
    private const ulong Prime2 = 0xC2B2AE3D27D4EB4F;
    private const ulong Prime3 = 0x165667B19E3779F9;
    private const ulong Prime4 = 0x85EBCA77C2B2AE63;
    private const ulong Prime5 = 0x27D4EB2F165667C5;

    /// <summary>The 64-bit hash of the bytes.</summary>
    public static ulong Of(ReadOnlySpan<byte> bytes, ulong seed = 0)
    {
        ulong hash = bytes.Length >= 32 ? HashStripes(ref bytes, seed) : seed + Prime5 + (ulong)bytes.Length;
        return Avalanche(HashRest(bytes, hash));
    }

    // Four accumulators of eight bytes each. Leaves the last 0 to 31 bytes in `bytes`.
    private static ulong HashStripes(ref ReadOnlySpan<byte> bytes, ulong seed)
    {
        ulong length = (ulong)bytes.Length;
        ulong accumulator1 = seed + Prime1 + Prime2;
        ulong accumulator2 = seed + Prime2;
        ulong accumulator3 = seed;
        ulong accumulator4 = seed - Prime1;
        while (bytes.Length >= 32)
        {
            accumulator1 = Round(accumulator1, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            accumulator2 = Round(accumulator2, BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]));
            accumulator3 = Round(accumulator3, BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]));
            accumulator4 = Round(accumulator4, BinaryPrimitives.ReadUInt64LittleEndian(bytes[24..]));
            bytes = bytes[32..];
        }

        ulong hash = BitOperations.RotateLeft(accumulator1, 1) + BitOperations.RotateLeft(accumulator2, 7)
            + BitOperations.RotateLeft(accumulator3, 12) + BitOperations.RotateLeft(accumulator4, 18);
        hash = MergeAccumulator(hash, accumulator1);
        hash = MergeAccumulator(hash, accumulator2);
        hash = MergeAccumulator(hash, accumulator3);
        hash = MergeAccumulator(hash, accumulator4);
        return hash + length;
    }

    private static ulong HashRest(ReadOnlySpan<byte> bytes, ulong hash)
    {
        for (; bytes.Length >= 8; bytes = bytes[8..])
            hash = (BitOperations.RotateLeft(hash ^ Round(0, BinaryPrimitives.ReadUInt64LittleEndian(bytes)), 27) * Prime1) + Prime4;
        if (bytes.Length >= 4)
        {
            hash = (BitOperations.RotateLeft(hash ^ (BinaryPrimitives.ReadUInt32LittleEndian(bytes) * Prime1), 23) * Prime2) + Prime3;
            bytes = bytes[4..];
        }

        foreach (byte b in bytes)
            hash = BitOperations.RotateLeft(hash ^ (b * Prime5), 11) * Prime1;
        return hash;
    }

    private static ulong Round(ulong accumulator, ulong input) => BitOperations.RotateLeft(accumulator + (input * Prime2), 31) * Prime1;

    private static ulong MergeAccumulator(ulong hash, ulong accumulator) => ((hash ^ Round(0, accumulator)) * Prime1) + Prime4;

    private static ulong Avalanche(ulong hash)
    {
        hash = (hash ^ (hash >> 33)) * Prime2;
        hash = (hash ^ (hash >> 29)) * Prime3;
        return hash ^ (hash >> 32);
    }
}
