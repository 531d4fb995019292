namespace AkkaKv.Api;

/// <summary>The settings of a bucket on which the members agree. Null leaves a value to the nodes' own settings.</summary>
/// <remarks>A request overrides all but the size and the history. A strong bucket takes only an expiry and a history.</remarks>
public sealed record BucketSettings
{
    /// <summary>The longest <see cref="DefaultTtl"/>: 100 years.</summary>
    public static TimeSpan TtlMax { get; } = TimeSpan.FromDays(36_500);

    /// <summary>The longest <see cref="History"/>: 30 days.</summary>
    public static TimeSpan HistoryMax { get; } = TimeSpan.FromDays(30);

    /// <summary>The replies that a read needs: 1 to N, or <see cref="Quorums.Local"/>.</summary>
    public int? R { get; init; }

    /// <summary>The acknowledgements that a write needs: 1 to N, or one of <see cref="Quorums"/>.</summary>
    public int? W { get; init; }

    /// <summary>Whether each write replaces all values that its coordinating replica holds.</summary>
    public bool? LastWriteWins { get; init; }

    /// <summary>The lifetime of a key after a write that leaves it without an expiry, in whole milliseconds.</summary>
    public TimeSpan? DefaultTtl { get; init; }

    /// <summary>Makes the bucket a cache: above this size, and when a node lacks space, it loses its least recently used keys.</summary>
    /// <remarks>At least 1. It is compared with <see cref="BucketInfo.Bytes"/>, which counts each key once.</remarks>
    public long? EvictAboveBytes { get; init; }

    /// <summary>The time for which the cursor of a watch continues without a loss: 1 second to <see cref="HistoryMax"/>.</summary>
    /// <remarks>Deleted keys then keep their names on the disks for at least twice as long. See docs/using/watching.md.</remarks>
    public TimeSpan? History { get; init; }
}
