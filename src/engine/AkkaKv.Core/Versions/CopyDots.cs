using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>The dots of the structured values that a restore or an import writes. See ADR 47.</summary>
/// <remarks>
/// All owners make them under one writer, so the vector of one copy covers the other copy, even if their owners have never met. A merge
/// then keeps one, where it would add their counters and join their lists. The clock only decides which one that is.
/// </remarks>
internal static class CopyDots
{
    public const ulong Writer = 0xFFFF_FFFF_FFFF_FF00;

    private const int BitsPerMilli = 20;
    private const long MillisMax = 1L << 42;
    private const ulong SpreadMin = 1UL << (BitsPerMilli - 1);
    private const ulong SpreadMax = 1UL << 32;
    private const ulong PieceStepMax = 1UL << 16;

    /// <summary>The time of a copy that arrives now. It is never 0, which marks other writes.</summary>
    public static long MillisOf(IActorContext context) => Math.Max(1, context.ClusterNow.ToUnixTimeMilliseconds());

    /// <summary>The first dot of a new copy.</summary>
    /// <param name="seen">The copy follows all that this vector covers, whatever the clock says.</param>
    /// <param name="copiedAtMillis">When the first node received it. A stalled owner applies it much later.</param>
    public static Dot Next(IActorContext context, VersionVector seen, long copiedAtMillis)
    {
        ulong now = (ulong)Math.Clamp(copiedAtMillis, 0, MillisMax) << BitsPerMilli;
        ulong floor = Math.Max(now, seen.CounterOf(Writer) + PieceStepMax);

        // A dot must name one value. Behind an earlier copy the clock does not keep two owners apart, so more bits are random.
        return new Dot(Writer, floor + 1 + (context.Random.NextUInt64() % Math.Clamp(floor - now, SpreadMin, SpreadMax)));
    }
}
