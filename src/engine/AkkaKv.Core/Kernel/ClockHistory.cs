namespace AkkaKv.Core.Kernel;

/// <summary>The different clocks that members have had. The cluster's time on any node is one of them. Immutable.</summary>
/// <param name="Clocks">Their readings, as in <see cref="ClusterClock"/>, in the order in which they were last seen.</param>
internal sealed record ClockHistory((long Reading, TimeSpan SeenAt)[] Clocks)
{
    // Clocks that are set count as one.
    private const int ClocksMax = 32;

    public static ClockHistory Empty { get; } = new([]);

    public ClockHistory With(ReadOnlySpan<long> readings, TimeSpan now)
    {
        List<(long Reading, TimeSpan SeenAt)> clocks = [.. Clocks];
        foreach (long reading in readings)
        {
            clocks.RemoveAll(clock => Math.Abs(clock.Reading - reading) <= ClusterClock.ToleranceMillis);
            clocks.Add((reading, now));
        }

        return new ClockHistory([.. clocks.TakeLast(ClocksMax)]);
    }
}
