namespace AkkaKv.Backup.Clusters;

/// <summary>Says how far a long command is, every few seconds. Safe to use from any thread.</summary>
internal sealed class ProgressLine(Action<string> print, TimeProvider time, TimeSpan interval)
{
    private readonly Lock _gate = new();
    private long _shownAt = time.GetTimestamp();

    public TimeProvider Time => time;

    /// <summary>Prints the text, unless a line was printed recently.</summary>
    public void Update(string text)
    {
        lock (_gate)
        {
            if (time.GetElapsedTime(_shownAt) >= interval)
                Announce(text);
        }
    }

    /// <summary>Prints the text now, before a step that has no progress of its own.</summary>
    public void Announce(string text)
    {
        lock (_gate)
        {
            print(text);
            _shownAt = time.GetTimestamp();
        }
    }

    /// <summary>Pauses, and says why.</summary>
    public Task WaitAsync(string reason, TimeSpan pause, CancellationToken cancellation)
    {
        Update(reason);
        return Task.Delay(pause, time, cancellation);
    }
}
