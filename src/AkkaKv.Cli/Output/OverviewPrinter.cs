using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Output;

/// <summary>The problems and the load of a cluster. A figure that is not measured is a dash, never a zero.</summary>
internal sealed class OverviewPrinter(Terminal terminal)
{
    private const string Unknown = "-";

    private static readonly string[] SizeUnits = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];

    private readonly TextPrinter _text = TextPrinter.ForOut(terminal);
    private readonly TablePrinter _tables = TablePrinter.ForOut(terminal);

    public void Print(ClusterOverview overview)
    {
        _text.WriteLine(Summary(overview), Tone.Heading);
        PrintProblems(overview.Problems.Select(static problem => problem with { Advice = "" }));
        if (overview.Problems.Any(static problem => problem.Advice.Length > 0))
            _text.WriteLine("'akkakv doctor' says what to do.", Tone.Note);
        _text.WriteLine("");
        _tables.Print(
            ["NODE", "READY", "REQ/S", "ERRORS/S", "P99 MS", "CPU", "MEMORY", "KEYS", "HINTS", "LOG", "FREE", "ZONE", "UP", "VERSION"],
            overview.Members.Select(member => Cells(member, overview.At)),
            ["ERRORS/S", "P99 MS", "CPU", "MEMORY", "HINTS", "KEYS", "FREE", "LOG", "ZONE", "UP", "VERSION"]);
        PrintList(["OPERATION", "REQ/S", "ERRORS/S", "P50 MS", "P95 MS", "P99 MS"], [.. overview.Operations.Select(Cells)]);
        PrintList(["HOT KEY", "REQ/S", "SIZE"], [.. overview.HotKeys.Select(Cells)]);
    }

    public void PrintProblems(IEnumerable<ClusterProblem> problems)
    {
        foreach (ClusterProblem problem in problems)
        {
            string node = problem.Node is { } name && !problem.Text.Contains(name, StringComparison.Ordinal) ? name + ": " : "";
            _text.WriteLine(
                $"{EnumText.Of(problem.Severity)}: {node}{problem.Text} {problem.Advice}".TrimEnd(),
                problem.Severity switch { ProblemSeverity.Error => Tone.Bad, ProblemSeverity.Warning => Tone.Attention, _ => Tone.Plain });
        }
    }

    private static string Summary(ClusterOverview overview)
    {
        MemberLoad[] loads = [.. overview.Members.Select(static member => member.Details?.Load).OfType<MemberLoad>()];
        string rates = loads.Length == 0
            ? "measuring"
            : $"{Figure(loads.Sum(one => one.RequestsPerSecond))} requests/s, {Figure(loads.Sum(one => one.ErrorsPerSecond))} errors/s";
        int ready = overview.Members.Count(static member => member.Details is { Health.Ready: true });
        return $"{ready} of {overview.Members.Count} nodes are ready; {rates}";
    }

    private static string[] Cells(MemberOverview member, DateTimeOffset now)
    {
        MemberDetails? own = member.Details;
        return
        [
            member.Member.Name,
            own switch { null => "no answer", { Draining: true } => "draining", { Health.Ready: true } => "yes", _ => "no" },
            Figure(own?.Load?.RequestsPerSecond),
            Figure(own?.Load?.ErrorsPerSecond),
            own?.Load is { RequestsPerSecond: > 0 } busy ? $"{busy.P99Millis:N1}" : Unknown,
            own?.Load is { } load ? $"{load.CpuCores * 100:0} %" : Unknown,
            Size(own?.MemoryBytes),
            own is null ? Unknown : Shown.Count(own.Disk.UserKeys),
            Shown.Count(member.HintsFor),
            Size(own?.Disk.LogBytes),
            Size(own?.Disk.FreeBytes),
            member.Member.Zone,
            Shown.Age(now - own?.StartedAt),
            own?.Version ?? "",
        ];
    }

    private static string[] Cells(OperationLoad load) =>
    [
        $"{load.Protocol} {load.Operation}", Figure(load.PerSecond), Figure(load.ErrorsPerSecond),
        $"{load.P50Millis:N2}", $"{load.P95Millis:N2}", $"{load.P99Millis:N2}",
    ];

    private static string[] Cells(KeyLoad key) =>
        [$"{key.Bucket}/{Shown.Preview(key.KeyBase64.Span)}", Figure(key.PerSecond), Size(key.Bytes == 0 ? null : key.Bytes)];

    // A rare error must not be rounded to none.
    private static string Figure(double? number) => number?.ToString(number < 10 ? "0.#" : "N0") ?? Unknown;

    public static string Size(long? bytes)
    {
        if (bytes is not (>= 0 and long known))
            return Unknown;
        int unit = (int)long.Log2(known) / 10;
        return $"{Figure((double)known / (1L << (10 * unit)))} {SizeUnits[unit]}";
    }

    private void PrintList(string[] columns, string[][] rows)
    {
        if (rows.Length == 0)
            return;
        _text.WriteLine("");
        _tables.Print(columns, rows);
    }
}
