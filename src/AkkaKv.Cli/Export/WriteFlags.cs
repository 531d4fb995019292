using System.CommandLine;
using AkkaKv.Api.Backups;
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

    public Option<bool> DryRun { get; } = new("--dry-run") { Description = "Change nothing, and print the plan." };

    public Option<bool> Partial { get; } = new("--partial")
    {
        Description = "Leave out the keys that cannot be written, and trust a copy that may lack keys.",
    };

    /// <summary>Prints the lines of a dry run. With JSON, standard output has only that.</summary>
    public Action<string> ChangesOf(ParseResult parse) => (connection.IsJson(parse) ? terminal.Error : terminal.OutText).WriteLine;

    /// <param name="verb">Such as "restore".</param>
    /// <param name="past">Such as "restored".</param>
    public string SummaryOf(ParseResult parse, string verb, string past, RestoreResult result)
    {
        (string written, string failed) = (Shown.Count(result.Written), Shown.Count(result.Failed));
        (string expired, string deleted) = (Shown.Count(result.Expired), Shown.Count(result.Deleted));
        return parse.GetValue(DryRun)
            ? $"would {verb} {written} keys; {failed} would fail; {expired} have expired; {deleted} others would be deleted"
            : $"{past} {written} keys; {failed} failed; {expired} had expired; {deleted} others were deleted";
    }
}
