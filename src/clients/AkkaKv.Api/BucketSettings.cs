namespace AkkaKv.Api;

/// <summary>The settings of a bucket on which the members agree. Null leaves a value to the nodes' own settings.</summary>
/// <remarks>A request overrides all but the size. A strong bucket always uses majorities, so it takes only an expiry.</remarks>
public sealed record BucketSettings
{
    /// <summary>The longest <see cref="DefaultTtl"/>: 100 years.</summary>
    public static TimeSpan TtlMax { get; } = TimeSpan.FromDays(36_500);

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
}
