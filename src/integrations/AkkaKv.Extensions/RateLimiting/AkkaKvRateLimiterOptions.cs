using AkkaKv.Extensions.Keys;

namespace AkkaKv.Extensions.RateLimiting;

/// <summary>A limit for fixed windows. Give all processes the same one.</summary>
public sealed record AkkaKvRateLimiterOptions
{
    /// <summary>The permits of one window, for all processes together; at least 1.</summary>
    public required int PermitLimit { get; init; }

    /// <summary>From one second to 366 days. Windows begin at its multiples since 1970, by the application's clock.</summary>
    public required TimeSpan Window { get; init; }

    /// <summary>The strong bucket of the counters.</summary>
    public string Bucket { get; init; } = "strong:rate-limits";

    /// <summary>While the cluster is unavailable, each process applies the limit alone. By default the limiter throws then.</summary>
    public bool FailOpen { get; init; }

    internal void Check()
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(PermitLimit);
        ArgumentOutOfRangeException.ThrowIfLessThan(Window, TimeSpan.FromSeconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Window, TimeSpan.FromDays(366));
        StrongKeyNames.CheckBucket(Bucket);
    }
}
