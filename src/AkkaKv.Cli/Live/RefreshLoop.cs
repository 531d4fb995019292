using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Live;

/// <summary>Repeats a report: in place on a terminal, and one below the other elsewhere or with a limit.</summary>
/// <param name="report">Prints one report or its error, and returns the exit code.</param>
internal sealed class RefreshLoop(Terminal terminal, RefreshOptions options, Func<Terminal, CancellationToken, Task<int>> report)
{
    public async Task<int> RunAsync(string title, CancellationToken cancellation)
    {
        try
        {
            return terminal is { OutIsTerminal: true, IsDumb: false } && options is { Limit: null, IsJson: false }
                ? await ReplaceAsync(title, cancellation)
                : await AppendAsync(title, cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return ExitCode.Interrupted;
        }
    }

    // An outage passes. A wrong password does not, and each attempt would be a refusal in the audit log.
    private static bool IsFinal(int code) => code is not (ExitCode.Ok or ExitCode.Unavailable);

    private string Heading(string title) => $"{title}  {Shown.Moment(terminal.Time.GetUtcNow())}";

    private async Task<int> AppendAsync(string title, CancellationToken cancellation)
    {
        for (long count = 1; ; count++)
        {
            if (!options.IsJson)
                TextPrinter.ForOut(terminal).WriteLine("--- " + Heading(title), Tone.Note);
            int code = await report(terminal, cancellation);
            if (IsFinal(code) || count == options.Limit || terminal.OutIsClosed())
                return code;
            await Task.Delay(options.Interval, terminal.Time, cancellation);
        }
    }

    private async Task<int> ReplaceAsync(string title, CancellationToken cancellation)
    {
        await using var frame = new StringWriter();
        Terminal buffered = terminal with { OutText = frame, Error = frame };
        int code;
        using (var screen = FullScreen.Open(terminal, cancellation))
        {
            try
            {
                screen.Show(title, "Waiting for the cluster.");
                while (!IsFinal(code = await report(buffered, screen.Closing)))
                {
                    screen.Show(Heading(title), frame.ToString());
                    frame.GetStringBuilder().Clear();
                    await Task.Delay(options.Interval, terminal.Time, screen.Closing);
                }
            }
            catch (OperationCanceledException) when (screen.Closing.IsCancellationRequested && !cancellation.IsCancellationRequested)
            {
                return ExitCode.Ok;
            }
        }

        await terminal.Error.PrintAsync(frame.ToString());
        return code;
    }
}
