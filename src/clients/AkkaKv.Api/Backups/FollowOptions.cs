namespace AkkaKv.Api.Backups;

/// <summary>How often a continuous backup adds an instant, and how long it keeps them.</summary>
public sealed record FollowOptions
{
    /// <summary>The time between two instants: 100 ms to 1 minute. Default 10 s. Each instant holds back writes for a moment.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long an instant is kept; null to delete none. It is deleted about a day later at most.</summary>
    public TimeSpan? KeepFor { get; init; }
}
