using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Export;

/// <summary>Says on standard error how far a long command is, every few seconds. Safe to use from any thread.</summary>
internal sealed class ProgressLine(Terminal terminal)
{
    private readonly Lock _gate = new();
    private readonly TimeSpan _interval = TimeSpan.FromSeconds(terminal.ErrorIsTerminal ? 2 : 5);
    private long _shownAt = terminal.Time.GetTimestamp();

    /// <summary>Prints the text, unless a line was printed recently.</summary>
    public void Update(string text)
    {
        lock (_gate)
        {
            if (terminal.Time.GetElapsedTime(_shownAt) >= _interval)
                Announce(text);
        }
    }

    /// <summary>Prints the text now, before a step that has no progress of its own.</summary>
    public void Announce(string text)
    {
        lock (_gate)
        {
            terminal.Error.WriteLine(text);
            _shownAt = terminal.Time.GetTimestamp();
        }
    }

    /// <summary>Pauses, and says why.</summary>
    public Task WaitAsync(string reason, TimeSpan pause, CancellationToken cancellation)
    {
        Update(reason);
        return Task.Delay(pause, terminal.Time, cancellation);
    }
}
