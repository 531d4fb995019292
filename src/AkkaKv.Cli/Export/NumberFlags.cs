using System.CommandLine;
using AkkaKv.Api.Backups;
using AkkaKv.Arguments;

namespace AkkaKv.Cli.Export;

/// <summary>The options by which a restore or an import leaves parts out, and continues the numbers of another cluster.</summary>
/// <param name="parts">The choices of <c>--skip</c>, separated by bars.</param>
internal sealed class NumberFlags(string parts)
{
    private readonly Option<string[]> _skip = CheckedOption.Choice<string[]>(
        "--skip", parts, "Leave out a part; repeatable. numbers: versions, fencing tokens and ids may then repeat.");
    private readonly Option<long?> _ticketsFrom = new("--tickets-from")
    {
        Description = "The next ticket and increment in a new cluster. Default: a safe estimate of 14 digits or more.",
        HelpName = "N",
    };
    private readonly Option<long> _sequenceGap = CheckedOption.Value(
        "--sequence-gap", "N", "The numbers that each HiLo sequence skips in a new cluster.", new RestoreOptions().SequenceGap);

    public Symbol[] All => [_skip, _ticketsFrom, _sequenceGap];

    public RestoreOptions Read(ParseResult parse) => new()
    {
        Skip = (parse.GetValue(_skip) ?? []).Aggregate(
            BackupParts.None, static (all, part) => all | Enum.Parse<BackupParts>(part, ignoreCase: true)),
        TicketsFrom = parse.GetValue(_ticketsFrom),
        SequenceGap = parse.GetValue(_sequenceGap),
    };
}
