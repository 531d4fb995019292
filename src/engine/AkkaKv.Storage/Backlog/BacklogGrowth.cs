namespace AkkaKv.Storage.Backlog;

/// <summary>Measures how fast the backlog grows, over the last five to ten minutes. Safe to use from any thread.</summary>
internal sealed class BacklogGrowth(TimeProvider time, long firstBytes)
{
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private (long At, long Bytes) _older = (time.GetTimestamp(), firstBytes);
    private (long At, long Bytes) _newer = (time.GetTimestamp(), firstBytes);

    /// <summary>Takes the present size.</summary>
    /// <returns>Bytes a second; 0 unless it has grown.</returns>
    public double Measure(long bytes)
    {
        lock (_gate)
        {
            if (time.GetElapsedTime(_newer.At) >= Window)
                (_older, _newer) = (_newer, (time.GetTimestamp(), bytes));
            return Math.Max(0, bytes - _older.Bytes) / Math.Max(1, time.GetElapsedTime(_older.At).TotalSeconds);
        }
    }
}
