namespace AkkaKv.Cli.Bench;

/// <summary>
/// When one connection sends at a fixed rate. All times are timestamps. The wait of an operation behind a slow one is part of its latency;
/// leaving it out is the "coordinated omission" (Tene 2013, "How NOT to Measure Latency").
/// </summary>
internal sealed class SendSchedule(long first, long interval)
{
    public long DueAt { get; private set; } = first;

    /// <summary>The time for which earlier responses have held up the current operation.</summary>
    public long Delay { get; private set; }

    /// <summary>Moves on to the next operation. A generator that wakes late adds no delay.</summary>
    public void Advance(long responseTime)
    {
        DueAt += interval;
        Delay = Math.Max(0, Delay + responseTime - interval);
    }
}
