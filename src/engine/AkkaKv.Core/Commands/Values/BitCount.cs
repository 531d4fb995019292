using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace AkkaKv.Commands.Values;

/// <summary>Counts the bits that are set. Adders of single bits reduce eight vectors to one, and only that is counted.</summary>
/// <remarks>Source: the Harley-Seal method in Muła, Kurz and Lemire, "Faster population counts using AVX2 instructions", 2018.</remarks>
internal static class BitCount
{
    private const int BlockVectors = 8;

    public static long Of(ReadOnlySpan<ulong> numbers)
    {
        ReadOnlySpan<Vector<ulong>> rest = MemoryMarshal.Cast<ulong, Vector<ulong>>(numbers);
        numbers = numbers[((rest.Length - (rest.Length % BlockVectors)) * Vector<ulong>.Count)..];
        Vector<ulong> ones = default, twos = default, fours = default;
        long eights = 0;
        for (; rest.Length >= BlockVectors; rest = rest[BlockVectors..])
        {
            Vector<ulong> first = Add(ref twos, Add(ref ones, rest[0], rest[1]), Add(ref ones, rest[2], rest[3]));
            Vector<ulong> second = Add(ref twos, Add(ref ones, rest[4], rest[5]), Add(ref ones, rest[6], rest[7]));
            eights += Of(Add(ref fours, first, second));
        }

        long count = (8 * eights) + (4 * Of(fours)) + (2 * Of(twos)) + Of(ones);
        foreach (ulong number in numbers)
            count += BitOperations.PopCount(number);
        return count;
    }

    /// <returns>The carry of each bit.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector<ulong> Add(ref Vector<ulong> sum, Vector<ulong> left, Vector<ulong> right)
    {
        Vector<ulong> either = left ^ right, carry = (left & right) | (either & sum);
        sum ^= either;
        return carry;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static long Of(Vector<ulong> bits)
    {
        long count = 0;
        for (int at = 0; at < Vector<ulong>.Count; at++)
            count += BitOperations.PopCount(bits[at]);
        return count;
    }
}
