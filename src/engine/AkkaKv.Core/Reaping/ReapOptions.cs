namespace AkkaKv.Core.Reaping;

/// <summary>Settings of the removal of deleted and expired keys.</summary>
/// <param name="Grace">
/// How long every member must have held nothing older than a key's tombstone, and have reached all others. It must be longer than the
/// lifetime of any request and message. Default five minutes.
/// </param>
/// <param name="SweepInterval">Time between two sweeps of a partition for dead keys. Default one minute.</param>
/// <param name="BatchKeysMax">The usual number of dead keys in one request to the members. Default 64, a few kilobytes.</param>
public sealed record ReapOptions(TimeSpan Grace, TimeSpan SweepInterval, int BatchKeysMax = 64)
{
    /// <summary>
    /// Maximum number of concurrent checks of a partition; further ones agree to nothing.
    /// </summary>
    public const int ChecksMax = 8;

    public static ReapOptions Default { get; } =
        new(TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(1)) { IdLifetimeMax = TimeSpan.FromDays(1) };

    /// <summary>How fast the sweeps of all partitions remove a backlog on idle nodes. Busy ones keep an eighth of it.</summary>
    public double BacklogKeysPerSecond { get; init; } = 4000;

    /// <summary>A dead key waits no longer than this for its request ids. It is the grace, if an operator has set that.</summary>
    public TimeSpan IdLifetimeMax { get; init; } = TimeSpan.MaxValue;

    /// <summary>The grace of deleted keys while a node is short of space; at most the usual one. Default five minutes.</summary>
    public TimeSpan ShortGrace { get => field < Grace ? field : Grace; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Time limit for the members' responses.</summary>
    public TimeSpan AnswerTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>An operator who has lengthened the short grace does not want any key to go sooner.</summary>
    internal static TimeSpan DefaultGraceOf(TimeSpan shortGrace) =>
        new(Math.Clamp(shortGrace.Ticks, Default.Grace.Ticks, TimeSpan.TicksPerDay));

    /// <summary>Each sweep passes all dead keys, so a longer grace needs rarer ones.</summary>
    internal static TimeSpan DefaultIntervalOf(TimeSpan grace) =>
        new(Math.Clamp(grace.Ticks / 5, Default.SweepInterval.Ticks, TimeSpan.TicksPerHour));

    internal TimeSpan IntervalOf(bool isShortOfSpace) => isShortOfSpace && ShortGrace / 4 < SweepInterval ? ShortGrace / 4 : SweepInterval;
}
