namespace AkkaKv.Core.Kernel;

/// <summary>The times that the cluster's clock has lately shown on this node, before and after its leaps. The default has none.</summary>
/// <remarks>What has such a time may be new, however old it looks by the time of a request, so it must not be forgotten.</remarks>
/// <param name="reading">The present one, as in <see cref="ClusterClock"/>.</param>
/// <param name="now">The monotonic clock.</param>
internal readonly struct RecentTimes(ClockLeaps? leaps, long reading, TimeSpan now)
{
    public static RecentTimes Of(IActorContext context) => context.Clock.RecentAt(context.WallNow, context.Now);

    /// <summary>True when a node may have read these Unix milliseconds within a span before now.</summary>
    public bool Include(long millis, TimeSpan span)
    {
        if (leaps is null)
            return false;
        foreach ((long earlier, TimeSpan leftAt) in leaps.Earlier)
        {
            if (now - leftAt <= span && IsRecentBy(earlier, millis, span))
                return true;
        }

        return IsRecentBy(reading, millis, span) || (leaps.Last is { } last && IsRecentBy(last, millis, span));
    }

    // An earlier clock runs on, because other nodes leap later.
    private bool IsRecentBy(long clock, long millis, TimeSpan span) =>
        clock + (long)now.TotalMilliseconds - millis is >= -ClockLeaps.LeapMillisMin and var age && age <= span.TotalMilliseconds;
}
