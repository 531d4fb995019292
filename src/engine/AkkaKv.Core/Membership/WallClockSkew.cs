using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Membership;

/// <summary>Estimates how far a peer's wall clock is ahead: for display and expiry, never for ordering.</summary>
internal static class WallClockSkew
{
    private static readonly TimeSpan RoundTripMax = TimeSpan.FromSeconds(10);

    // The end of the year 9999, as far after 1970 as a clock may be before it. The difference of two such clocks is a TimeSpan.
    private static readonly long WallMillisMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>
    /// The peer's clock at its response plus half the round trip, minus this node's clock. Source: Cristian, "Probabilistic
    /// clock synchronization", 1989. The error is at most half the round trip.
    /// </summary>
    /// <returns>Milliseconds; null when the timestamps are implausible.</returns>
    public static double? Estimate(TimeSpan now, DateTimeOffset wallNow, GossipDelta answer)
    {
        double roundTripMillis = now.TotalMilliseconds - (answer.SentAtMicros / 1_000.0);
        if (roundTripMillis < 0 || roundTripMillis > RoundTripMax.TotalMilliseconds)
            return null;
        if (answer.WallMillis < -WallMillisMax || answer.WallMillis > WallMillisMax)
            return null;
        double fraction = wallNow.Ticks % TimeSpan.TicksPerMillisecond / (double)TimeSpan.TicksPerMillisecond;
        return answer.WallMillis + (roundTripMillis / 2) - (wallNow.ToUnixTimeMilliseconds() + fraction);
    }

    /// <summary>A plausible response as a reading of the <see cref="ClusterClock"/>; null when it took too long to be exact.</summary>
    public static long? ReadingOf(TimeSpan now, GossipDelta answer)
    {
        long nowMillis = (long)now.TotalMilliseconds, errorMillis = (nowMillis - (answer.SentAtMicros / 1_000)) / 2;
        return errorMillis < ClusterClock.ToleranceMillis ? answer.WallMillis + errorMillis - nowMillis : null;
    }
}
