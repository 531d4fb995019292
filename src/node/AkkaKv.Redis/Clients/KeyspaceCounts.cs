using AkkaKv.Api;

namespace AkkaKv.Redis.Clients;

/// <summary>The numbers of keys for INFO. Many clients send that whenever they connect, so they share one count of the cluster.</summary>
internal sealed class KeyspaceCounts(IBucketCounter? counter, TimeProvider clock)
{
    private static readonly TimeSpan AgeMax = TimeSpan.FromMilliseconds(500);

    // A node that hangs must not delay new connections.
    private static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private Task? _count;
    private long _startedAt;

    /// <summary>The result of the last count that succeeded.</summary>
    public IReadOnlyList<BucketUsage> Latest { get; private set; } = [];

    /// <summary>Counts now.</summary>
    public async Task CountAsync()
    {
        if (counter is not null && (await counter.UsageAsync(bucket: null, CancellationToken.None)).ValueOrDefault is { } usage)
            Latest = usage;
    }

    /// <summary>Waits briefly for a recent count.</summary>
    public Task RefreshAsync()
    {
        lock (_lock)
        {
            if (_count is null || (_count.IsCompleted && clock.GetElapsedTime(_startedAt) > AgeMax))
                (_startedAt, _count) = (clock.GetTimestamp(), CountAsync());
            return _count.IsCompleted ? _count : Task.WhenAny(_count.WaitAsync(WaitMax, clock));
        }
    }
}
