namespace AkkaKv.Core.Versions;

/// <summary>The position of an ordered write in its partition: the term of its leader, and a sequence number in that term.</summary>
/// <remarks>A ballot is the counter of a dot under one reserved writer, so contexts and tags need no second form.</remarks>
public static class OrderBallot
{
    /// <summary>The writer of all ordered writes. Its counter in a set is the ballot of the set's ordered layer.</summary>
    public const ulong Writer = 0xFFFF_FFFF_FFFF_FF02;

    /// <summary>Its counter is the ballot up to which unordered writes have replaced the ordered values.</summary>
    public const ulong ReplacedWriter = 0xFFFF_FFFF_FFFF_FF01;

    public const ulong TermMax = (1UL << 32) - 1;

    private const int SequenceBits = 32;

    public static ulong TermOf(ulong ballot) => ballot >> SequenceBits;

    /// <summary>The ballot before all writes of a term.</summary>
    public static ulong StartOf(ulong term) => term << SequenceBits;

    /// <summary>The latest ballot that a vector knows; 0 when no ordered write is behind it.</summary>
    public static ulong LatestOf(VersionVector seen) => Math.Max(seen.CounterOf(Writer), seen.CounterOf(ReplacedWriter));
}
