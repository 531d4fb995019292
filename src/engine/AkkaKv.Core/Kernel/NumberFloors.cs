namespace AkkaKv.Core.Kernel;

/// <summary>Bounds on the numbers that an earlier cluster may have issued. Its successor continues above them. See ADR 89.</summary>
/// <param name="Round">For the rounds of registers, from which versions and fencing tokens follow.</param>
/// <param name="Counter">The lowest ticket and increment.</param>
/// <param name="Millis">The time at which the bounds held, in milliseconds since 1970. Snowflake ids have later timestamps.</param>
public sealed record NumberFloors(ulong Round, long Counter, long Millis)
{
    /// <summary>The assumed average for one register. At this rate the rounds last until 2085.</summary>
    public const ulong RoundsPerSecond = 64;

    /// <summary>The assumed average for one counter. At this rate the numbers fit a JSON number for centuries.</summary>
    public const long NumbersPerSecond = 1_000_000;

    // 2026-01-01, before the first release.
    private const long OriginMillis = 1_767_225_600_000;

    // For a burst soon after the last known numbers.
    private const long MarginSeconds = 3600;

    // Leaves an eighth of the rounds and half of the numbers. The time is the end of the year 9999.
    private static readonly NumberFloors Largest = new(7UL << 34, 1L << 62, 253_402_300_799_999);

    public static NumberFloors None { get; } = new(0, 0, 0);

    /// <summary>For the terms of leaders, from which the tags and contexts of ordered writes follow: one for each second.</summary>
    public ulong Term => Round / RoundsPerSecond;

    public bool IsValid => Covers(None) && Largest.Covers(this);

    public bool Covers(NumberFloors other) => Round >= other.Round && Counter >= other.Counter && Millis >= other.Millis;

    public NumberFloors Merge(NumberFloors other) =>
        new(Math.Max(Round, other.Round), Math.Max(Counter, other.Counter), Math.Max(Millis, other.Millis));

    /// <summary>The bounds at a later time, if the earlier cluster has kept to the assumed rates.</summary>
    /// <remarks>They also grow with the calendar, which covers a lost cluster that was restored from another backup.</remarks>
    public NumberFloors After(long nowMillis)
    {
        nowMillis = Math.Clamp(nowMillis, 0, Largest.Millis);
        long age = Math.Max(0, nowMillis - OriginMillis) / 1000;
        long unseen = Math.Clamp((nowMillis - Millis) / 1000, 0, age) + MarginSeconds;
        return new NumberFloors(
            Math.Min(Largest.Round, Math.Max((ulong)age * RoundsPerSecond, Round + ((ulong)unseen * RoundsPerSecond))),
            Math.Min(Largest.Counter, Math.Max(age * NumbersPerSecond, Counter + (unseen * NumbersPerSecond))),
            Math.Max(Millis, nowMillis));
    }
}

/// <summary>Floors have risen. Sent to the node's actors that issue ids, versions or terms.</summary>
public sealed record FloorsRaised(NumberFloors Floors) : Message
{
    /// <summary>Partitions have lost most of their copies, so what the receiver has from before these floors may be outdated.</summary>
    internal bool IsOfLoss { get; init; }
}
