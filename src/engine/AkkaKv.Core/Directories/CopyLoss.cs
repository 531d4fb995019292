using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Directories;

/// <summary>The last time that partitions have lost most of their copies. It needs no agreement, because it only rises.</summary>
/// <param name="Round">New versions, fencing tokens and terms lie above it, as above <see cref="NumberFloors.Round"/>.</param>
/// <param name="Millis">When it was noticed, in milliseconds since 1970.</param>
/// <param name="Partitions">Ascending.</param>
public sealed record CopyLoss(ulong Round, long Millis, IReadOnlyList<int> Partitions)
{
    private const long ReportedMillis = 24 * 3_600_000;

    // Keeps the floor rising when the clocks have been set back since the last loss.
    private const ulong RoundsMin = 60 * NumberFloors.RoundsPerSecond;

    public static CopyLoss None { get; } = new(0, 0, []);

    public NumberFloors Floors => new(Round, 0, Millis);

    /// <summary>Operators see a loss for a day.</summary>
    public bool IsRecentAt(long nowMillis) => Round > 0 && nowMillis - Millis < ReportedMillis;

    /// <summary>Adds a loss. The lost copies may have issued as much as a restore assumes of a lost cluster.</summary>
    /// <param name="agreed">The floors of the configuration.</param>
    public CopyLoss After(IReadOnlyList<int> partitions, NumberFloors agreed, long nowMillis)
    {
        NumberFloors estimate = agreed.After(nowMillis);
        var loss = new CopyLoss(Math.Max(estimate.Round, Round + RoundsMin), Math.Max(estimate.Millis, Millis), partitions);
        return Merge(loss.Floors.IsValid ? loss : loss with { Round = estimate.Round });
    }

    /// <returns>This very object when the other one adds nothing.</returns>
    public CopyLoss Merge(CopyLoss other)
    {
        (ulong round, long millis) = (Math.Max(Round, other.Round), Math.Max(Millis, other.Millis));
        int[] partitions = [.. PartitionsAt(millis).Union(other.PartitionsAt(millis)).Order()];
        return round == Round && millis == Millis && partitions.SequenceEqual(Partitions) ? this : new(round, millis, partitions);
    }

    private IReadOnlyList<int> PartitionsAt(long millis) => IsRecentAt(millis) ? Partitions : [];
}
