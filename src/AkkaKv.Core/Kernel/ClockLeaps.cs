using AkkaKv.Api.Structures;

namespace AkkaKv.Core.Kernel;

/// <summary>The recent leaps forward of a clock, against the monotonic one. Immutable.</summary>
/// <param name="Last">The latest reading, as in <see cref="ClusterClock"/>.</param>
/// <param name="Earlier">The readings before leaps, ascending in both parts.</param>
internal sealed record ClockLeaps(long Last, (long Reading, TimeSpan LeftAt)[] Earlier)
{
    // Errors of readings make smaller steps.
    private const long LeapMillisMin = 4 * ClusterClock.ToleranceMillis;

    public static ClockLeaps None { get; } = new(long.MaxValue, []);

    /// <summary>Keeps a leap for the longest time that anything asks about.</summary>
    public ClockLeaps With(long reading, TimeSpan now)
    {
        var kept = Earlier.Where(one => one.Reading < Last && now - one.LeftAt <= Update.IdLifetime);
        return new ClockLeaps(reading, reading - LeapMillisMin > Last ? [.. kept, (Last, now)] : [.. kept]);
    }

    /// <summary>The milliseconds that the clock has gained by leaps in a span before now.</summary>
    public long MillisWithin(TimeSpan span, long reading, TimeSpan now)
    {
        long lowest = reading - LeapMillisMin > Last ? Last : reading;
        foreach ((long earlier, TimeSpan leftAt) in Earlier)
            lowest = now - leftAt <= span ? Math.Min(lowest, earlier) : lowest;
        return reading - lowest;
    }
}
