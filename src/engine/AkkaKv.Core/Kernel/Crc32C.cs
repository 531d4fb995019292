using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace AkkaKv.Core.Kernel;

/// <summary>
/// CRC-32C (Castagnoli), computed by the processor's instruction where available. Source: RFC 3720, B.4, whose vectors are
/// in the tests. Detects every burst of up to 32 bits and, at our record sizes, every error of up to three bits.
/// </summary>
public static class Crc32C
{
    /// <summary>The standard checksum: initial value and final complement applied.</summary>
    public static uint Of(ReadOnlySpan<byte> bytes) => ~Continue(uint.MaxValue, bytes);

    /// <summary>Extends a running state (not a finished checksum) by the bytes.</summary>
    /// <remarks>Optimized at once: the compiler's first tiers would check most of a log at its opening, several times slower.</remarks>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static uint Continue(uint state, ReadOnlySpan<byte> bytes)
    {
        for (; bytes.Length >= 8; bytes = bytes[8..])
            state = BitOperations.Crc32C(state, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        foreach (byte b in bytes)
            state = BitOperations.Crc32C(state, b);
        return state;
    }

    /// <summary>Extends a running state by one number, as 8 little-endian bytes.</summary>
    public static uint Continue(uint state, ulong number) => BitOperations.Crc32C(state, number);
}
