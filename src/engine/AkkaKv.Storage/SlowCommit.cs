using System.Globalization;

namespace AkkaKv.Storage;

/// <summary>Where the time of a slow commit went.</summary>
/// <param name="Ended">When the commit was complete.</param>
/// <param name="Write">The time to hand the records to the operating system.</param>
/// <param name="Sync">The time until the disk had them.</param>
/// <param name="GarbageCollection">The part of the commit in which the garbage collector paused the process.</param>
/// <param name="HadFullCollection">Whether it collected the whole heap, and not only the young objects.</param>
public sealed record SlowCommit(DateTimeOffset Ended, TimeSpan Write, TimeSpan Sync, TimeSpan GarbageCollection, bool HadFullCollection)
{
    /// <summary>How many of its latest slow commits a store remembers.</summary>
    public const int RememberedMax = 16;

    /// <summary>A commit is slow if its write, its sync and its <see cref="Maintenance"/> together take longer.</summary>
    public static TimeSpan Threshold { get; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// The writer's other work that delayed the commit or its responses, such as preparing the next segment. It is an upper bound: work
    /// that had begun before the commit's first write arrived counts in full.
    /// </summary>
    public TimeSpan Maintenance { get; init; }

    /// <inheritdoc/>
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Ended.UtcDateTime:yyyy-MM-ddTHH:mm:ss.fffZ}: "
            + $"{Write.TotalMilliseconds:0} ms to write and {Sync.TotalMilliseconds:0} ms to sync, "
            + $"{Maintenance.TotalMilliseconds:0} ms for maintenance, "
            + $"including {GarbageCollection.TotalMilliseconds:0} ms of garbage collection{(HadFullCollection ? " (full)" : "")}");
}
