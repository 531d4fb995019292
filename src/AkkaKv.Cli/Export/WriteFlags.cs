using System.CommandLine;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Export;

/// <summary>The options and the summary that imports and restores share.</summary>
internal sealed class WriteFlags(Terminal terminal, ConnectionFlags connection)
{
    public Option<string?> Resume { get; } = new("--resume")
    {
        Description = "Continue at the position that an interrupted run printed.",
        HelpName = "POSITION",
    };

    public Option<bool> DryRun { get; } = new("--dry-run") { Description = "Change nothing, and list what would change." };

    /// <summary>Prints the lines of a dry run. With JSON, standard output has only that.</summary>
    public Action<string> ChangesOf(ParseResult parse) => (connection.IsJson(parse) ? terminal.Error : terminal.OutText).WriteLine;

    public string SummaryOf(ParseResult parse, string verb, long written, long failed, long expired) => parse.GetValue(DryRun)
        ? $"would change {Shown.Count(written)} keys; {Shown.Count(failed)} would fail; {Shown.Count(expired)} have expired"
        : $"{verb} {Shown.Count(written)} keys; {Shown.Count(failed)} failed; {Shown.Count(expired)} had expired";
}
