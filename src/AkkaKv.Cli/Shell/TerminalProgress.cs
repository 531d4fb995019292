using AkkaKv.Backup.Clusters;

namespace AkkaKv.Cli.Shell;

/// <summary>The progress of long commands, on standard error.</summary>
internal static class TerminalProgress
{
    public static ProgressLine NewProgress(this Terminal terminal) =>
        new(terminal.Error.WriteLine, terminal.Time, TimeSpan.FromSeconds(terminal.ErrorIsTerminal ? 2 : 5));
}
