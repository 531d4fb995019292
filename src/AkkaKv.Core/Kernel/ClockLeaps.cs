namespace AkkaKv.Core.Kernel;

/// <summary>The latest leaps of a clock, against the monotonic one. Immutable.</summary>
/// <param name="Last">The latest reading, as in <see cref="ClusterClock"/>; null before the first.</param>
/// <param name="Earlier">The readings before leaps, the oldest first.</param>
internal sealed record ClockLeaps(long? Last, (long Reading, TimeSpan LeftAt)[] Earlier)
{
    /// <summary>Errors of readings make smaller steps.</summary>
    public const long LeapMillisMin = 4 * ClusterClock.ToleranceMillis;

    // A median moves among the few different clocks of the members.
    private const int EarlierMax = 32;

    public static ClockLeaps None { get; } = new(null, []);

    public ClockLeaps With(long reading, TimeSpan now)
    {
        if (Last is not { } last || Math.Abs(reading - last) <= LeapMillisMin)
            return this with { Last = reading };
        var others = Earlier.Where(one => Math.Abs(one.Reading - last) > ClusterClock.ToleranceMillis);
        return new ClockLeaps(reading, [.. others.TakeLast(EarlierMax - 1), (last, now)]);
    }
}
