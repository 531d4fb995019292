using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary>
/// Shows the progress of the nodes on standard error: on a terminal one line that is updated, elsewhere a line
/// for each node with news, every few seconds.
/// </summary>
internal sealed class MemberProgress(Terminal terminal)
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, string> _shown = [];
    private long? _last;

    public void Show(IReadOnlyList<(string Node, string Line, bool IsOver)> runs)
    {
        if (terminal.ErrorIsTerminal)
        {
            TextPrinter.ForError(terminal).ReplaceLine(string.Join(" | ", runs.Where(run => !run.IsOver).Select(run => run.Line)));
            return;
        }

        if (_last is { } last && terminal.Time.GetElapsedTime(last) < Every)
            return;
        _last = terminal.Time.GetTimestamp();
        foreach ((string node, string line, _) in runs)
        {
            if (_shown.GetValueOrDefault(node) == line)
                continue;
            _shown[node] = line;
            terminal.Error.WriteLine(line);
        }
    }

    /// <summary>Clears the line on a terminal.</summary>
    public void End()
    {
        if (terminal.ErrorIsTerminal)
            TextPrinter.ForError(terminal).ReplaceLine("");
    }
}
