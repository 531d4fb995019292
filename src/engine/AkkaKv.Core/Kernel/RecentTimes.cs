namespace AkkaKv.Core.Kernel;

/// <summary>The times that the clocks of the members have lately shown, as far as this node knows. The default has none.</summary>
/// <remarks>What has such a time may be new, however old it looks by the time of a request, so it must not be forgotten.</remarks>
/// <param name="now">The monotonic clock.</param>
internal readonly struct RecentTimes(ClockHistory? history, TimeSpan now)
{
    // Two nodes read a clock, each with an error, and the history joins near readings.
    private const long ErrorMillisMax = 4 * ClusterClock.ToleranceMillis;

    /// <summary>The present clock of a member is unknown, so any time may be recent.</summary>
    public bool IsPartial { get; init; }

    public static RecentTimes Of(IActorContext context) =>
        new(context.Clock.History, context.Now) { IsPartial = context.Clock.LacksMembers };

    /// <summary>True when a node may have read these Unix milliseconds within a span before now.</summary>
    public bool Include(long millis, TimeSpan span)
    {
        foreach ((long reading, TimeSpan seenAt) in history?.Clocks ?? [])
        {
            // A clock that was set runs on here, because other nodes learn that later.
            long age = reading + (long)now.TotalMilliseconds - millis;
            if (now - seenAt <= span && age >= -ErrorMillisMax && age <= span.TotalMilliseconds)
                return true;
        }

        return false;
    }
}
