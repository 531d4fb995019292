namespace AkkaKv.Storage;

/// <summary>The removal of all superseded records from a store's files, as of its begin. Safe to use from any thread.</summary>
public sealed class StorePurge
{
    private volatile PurgeProgress _progress = new(Percent: 0, Obstacle: null);
    private volatile bool _isAbandoned;

    public PurgeProgress Progress { get => _progress; internal set => _progress = value; }

    /// <inheritdoc cref="StoreStatus.PurgeHasRemains"/>
    internal bool HasRemains { get; init; }

    internal bool IsOver => _isAbandoned || _progress.IsFinished;

    /// <summary>Ends it after the present step.</summary>
    public void Abandon() => _isAbandoned = true;
}

/// <param name="Obstacle">Why it waits, as a sentence; null while it works.</param>
public sealed record PurgeProgress(int Percent, string? Obstacle)
{
    public static PurgeProgress Finished { get; } = new(Percent: 100, Obstacle: null);

    public bool IsFinished => Percent == 100;
}
