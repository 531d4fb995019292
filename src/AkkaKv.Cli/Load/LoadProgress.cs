using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Load;

/// <summary>
/// Shows the progress of a load on standard error: on a terminal one line that is updated, elsewhere a plain line every few
/// seconds.
/// </summary>
internal sealed class LoadProgress(Terminal terminal, LoadCounts counts, Func<long> bytesRead, long? bytesTotal)
{
    private readonly long _started = terminal.Time.GetTimestamp();

    public TimeSpan Elapsed => terminal.Time.GetElapsedTime(_started);

    public double Rate => counts.Acknowledged / Math.Max(0.001, Elapsed.TotalSeconds);

    public async Task ShowAsync(CancellationToken end)
    {
        var every = terminal.ErrorIsTerminal ? TimeSpan.FromMilliseconds(200) : TimeSpan.FromSeconds(5);
        using var ticks = new PeriodicTimer(every, terminal.Time);
        try
        {
            while (await ticks.WaitForNextTickAsync(end))
            {
                if (terminal.ErrorIsTerminal)
                    TextPrinter.ForError(terminal).ReplaceLine(Line());
                else
                    await terminal.Error.PrintLineAsync(Line());
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            if (terminal.ErrorIsTerminal)
                TextPrinter.ForError(terminal).ReplaceLine("");
        }
    }

    public string Line()
    {
        string lost = counts.Failed + counts.Malformed is > 0 and var number ? $"  {Shown.Count(number)} failed" : "";
        string tally = $"{Shown.Count(counts.Acknowledged)} acknowledged{lost}  {Shown.Count((long)Rate)}/s";
        if (bytesTotal is not > 0)
            return tally;
        double share = Math.Min(1, bytesRead() / (double)bytesTotal);
        string eta = share > 0 ? Shown.Clock(Elapsed * ((1 - share) / share)) : "?";
        return $"[{Bar(share, 24)}] {share * 100,3:0} %  {tally}  ETA {eta}";
    }

    private static string Bar(double share, int width)
    {
        int full = (int)(share * width);
        return new string('#', full) + new string('-', width - full);
    }
}
