namespace AkkaKv.Core.Directories;

/// <summary>The options of a <see cref="DirectoryActor"/>.</summary>
public sealed record DirectoryOptions
{
    /// <summary>How often a directory that changes raises its mark. Default 1 s: a younger snapshot may stay unnoticed.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The peers that get each new mark. Default 4: all of them in a cluster of five.</summary>
    public int Fanout { get; init; } = 4;

    /// <summary>
    /// How long a restarted node waits for the other members after the first one's report, which may be the only one that has missed its
    /// last mark. Default 500 ms: enough to connect to another continent.
    /// </summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The N of each bucket that has its own.</summary>
    internal IReadOnlyList<int> BucketReplicaCounts { get; init; } = [];
}
