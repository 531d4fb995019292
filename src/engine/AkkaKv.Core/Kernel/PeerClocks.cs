namespace AkkaKv.Core.Kernel;

/// <summary>
/// The wall clocks of the other reachable members, pushed within a node whenever one of them moved against this node's monotonic clock.
/// </summary>
/// <param name="OffsetsMillis">Each member's wall clock, in milliseconds since 1970, minus this node's monotonic clock.</param>
public sealed record PeerClocksChanged(IReadOnlyList<long> OffsetsMillis) : Message;

/// <summary>
/// Judges a wall clock by those of the other members. A timestamp that is made durable or sent to others can't be taken back, so a
/// clock that is far ahead of all others must not make one. A node that reaches no other has nothing to compare with.
/// </summary>
/// <remarks>The readings of others follow the monotonic clock, so a jump of this node's wall clock does not move them.</remarks>
public sealed class PeerClocks
{
    /// <summary>2025-01-01. A clock before this release was made has never been set, so it proves nothing.</summary>
    internal const long FirstPlausibleMillis = 1_735_689_600_000;

    private IReadOnlyList<long> _offsetsMillis = [];

    public void Take(PeerClocksChanged changed) => _offsetsMillis = changed.OffsetsMillis;

    /// <summary>Milliseconds by which a clock is ahead of every other member's; 0 when it is not, or when none is known.</summary>
    /// <param name="now">The monotonic clock.</param>
    public long AheadOfAll(long wallMillis, TimeSpan now)
    {
        long latest = long.MinValue;
        foreach (long offset in _offsetsMillis)
            latest = Math.Max(latest, offset + (long)now.TotalMilliseconds);
        return AheadOf(latest, wallMillis);
    }

    /// <summary>Whether another member's clock confirms this one; true when no other clock is known.</summary>
    public bool Confirm(long wallMillis, TimeSpan now, TimeSpan tolerance)
    {
        bool isAnyKnown = false;
        foreach (long offset in _offsetsMillis)
        {
            long other = offset + (long)now.TotalMilliseconds;
            if (other < FirstPlausibleMillis)
                continue;
            isAnyKnown = true;
            if (Math.Abs(other - wallMillis) <= tolerance.TotalMilliseconds)
                return true;
        }

        return !isAnyKnown;
    }

    /// <summary>Milliseconds by which a clock is ahead of the latest other one; 0 when that was never set.</summary>
    public static long AheadOf(long latestMillis, long wallMillis) =>
        latestMillis < FirstPlausibleMillis ? 0 : Math.Max(0, wallMillis - latestMillis);
}
