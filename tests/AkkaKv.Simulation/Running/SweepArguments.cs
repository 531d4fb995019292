using System.CommandLine;
using System.Globalization;
using AkkaKv.Arguments;
using AkkaKv.Simulation.Faults;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>The options of a sweep over seeds.</summary>
internal sealed class SweepArguments
{
    private const long SeedsDefault = 100;

    private readonly Option<long> _seeds = CheckedOption.Whole("--seeds", "N", "How many seeds to run.", 1, long.MaxValue, SeedsDefault);
    private readonly Option<ulong?> _first = Seed("--first", "The first seed. Default: 1.");

    private readonly Option<double?> _minutes = Minutes("--minutes", "Stop after so many minutes, however many seeds that is.");
    private readonly Option<double?> _processorMinutes =
        Minutes("--processor-minutes", "Stop after so many minutes of processor time for each worker, however busy the machine is.");

    private readonly Option<bool> _soak = CheckedOption.Flag("--soak", "Run until stopped; report failures and continue.");
    private readonly Option<int?> _nodes = Count("--nodes", "S", "The nodes of each cluster. Default: 3 to 7.", 32);
    private readonly Option<int?> _loops = Count("--loops", "L", "The most event loops of a node. Default: 1 to 4.", 16);
    private readonly Option<int?> _operations = Count("--operations", "K", "The plain reads and writes of each run.", 1_000_000);

    private readonly Option<FaultKind[]?> _faults = CheckedOption.Of(
        "--faults",
        "A,B|none",
        "Only these kinds of faults. Default: all.",
        $"none, or some of {string.Join(", ", Enum.GetNames<FaultKind>())}",
        KindsOf);

    private readonly Option<Occurrence?> _changes =
        When("--changes", "Whether the members change: always, never or sometimes (the default).");
    private readonly Option<Occurrence?> _ids =
        When("--ids", "Whether clients ask for unique ids: always, never or sometimes (the default).");

    private readonly Option<bool>[] _flags = [.. RunFlag.All.Select(OptionOf)];
    private readonly Option<bool> _exact = CheckedOption.Flag("--exact", "The seed adds no flag, and draws neither nodes nor level.");

    private readonly Option<FormatScenario?> _formats = CheckedOption.Of<FormatScenario?>(
        "--formats",
        "WHICH",
        "The format level: the newest, held at the previous one, or a rise from that under faults (previous).",
        "newest, held or previous",
        text => NameOf<FormatScenario>(text));

    private readonly Option<int[]?> _without = CheckedOption.Of(
        "--without", "I,J", "Leave out planned faults by their index.", "whole numbers separated by commas", CommandLine.NumbersOf);

    private readonly Option<long> _workers = CheckedOption.Whole("--workers", "W", "Runs at a time.", 1, 256, Environment.ProcessorCount);

    private readonly Option<long> _twiceEvery = CheckedOption.Whole(
        "--twice-every", "N", "Run each N-th seed twice and compare the traces; 0 for never.", 0, int.MaxValue, 50);

    private readonly Option<bool> _noShrink = CheckedOption.Flag("--no-shrink", "Report a failure without reducing it.");
    private readonly Option<ulong?> _replay = Seed("--replay", "Run this one seed and print what happened.");
    private readonly Option<string?> _tell =
        CheckedOption.Text("--tell", "TEXT", "With --replay: print every event that contains the text.");

    public void AddTo(Command command)
    {
        Option[] all =
        [
            _seeds, _first, _minutes, _processorMinutes, _soak, _workers, _twiceEvery, _noShrink, _replay, _tell,
            _exact, _nodes, _loops, _operations, _formats, _faults, _without, _changes, _ids, .. _flags,
        ];
        foreach (Option option in all)
            command.Options.Add(option);
    }

    public SweepOptions Read(ParseResult parse)
    {
        bool isEndless = parse.GetValue(_soak) || parse.IsGiven(_minutes) || parse.IsGiven(_processorMinutes);
        return new SweepOptions
        {
            FirstSeed = parse.GetValue(_first) ?? 1,
            Seeds = isEndless && !parse.IsGiven(_seeds) ? long.MaxValue : parse.GetValue(_seeds),
            Minutes = parse.GetValue(_minutes),
            ProcessorMinutes = parse.GetValue(_processorMinutes),
            Soak = parse.GetValue(_soak),
            Workers = (int)parse.GetValue(_workers),
            Replay = parse.GetValue(_replay),
            TwiceEvery = (int)parse.GetValue(_twiceEvery),
            Shrinks = !parse.GetValue(_noShrink),
            Tell = parse.GetValue(_tell),
            Draw = new SeedDraw
            {
                Given = ReadRun(parse),
                Nodes = parse.GetValue(_nodes),
                Operations = parse.GetValue(_operations),
                Formats = parse.GetValue(_formats),
                IsExact = parse.GetValue(_exact),
            },
        };
    }

    private SimulationOptions ReadRun(ParseResult parse)
    {
        var run = new SimulationOptions(0)
        {
            Changes = parse.GetValue(_changes) ?? Occurrence.Sometimes,
            Ids = parse.GetValue(_ids) ?? Occurrence.Sometimes,
            Loops = parse.GetValue(_loops),
            Without = parse.GetValue(_without) ?? [],
        };
        foreach ((RunFlag flag, Option<bool> option) in RunFlag.All.Zip(_flags))
            run = flag.With(run, parse.GetValue(option));

        // An array option that is not given has an empty value, which would mean no faults.
        return parse.IsGiven(_faults) ? run with { Faults = parse.GetValue(_faults)! } : run;
    }

    private static Option<bool> OptionOf(RunFlag flag)
    {
        Option<bool> option = CheckedOption.Flag(flag.Name, flag.Description);
        if (flag.FormerName is { } former)
            option.Aliases.Add(former);
        return option;
    }

    private static Option<int?> Count(string name, string value, string description, int max) => CheckedOption.Of<int?>(
        name,
        value,
        description,
        $"a whole number from 1 to {max}",
        text => int.TryParse(text, CultureInfo.InvariantCulture, out int count) && count >= 1 && count <= max ? count : null);

    private static Option<double?> Minutes(string name, string description) => CheckedOption.Of<double?>(
        name,
        "M",
        description,
        "a positive number",
        text => double.TryParse(text, CultureInfo.InvariantCulture, out double minutes) && minutes > 0 ? minutes : null);

    private static Option<ulong?> Seed(string name, string description) => CheckedOption.Of<ulong?>(
        name,
        "SEED",
        description,
        "a seed, 0 to 2^64 - 1",
        text => ulong.TryParse(text, CultureInfo.InvariantCulture, out ulong seed) ? seed : null);

    private static Option<Occurrence?> When(string name, string description) => CheckedOption.Of<Occurrence?>(
        name,
        "WHEN",
        description,
        "always, never or sometimes",
        text => NameOf<Occurrence>(text));

    private static FaultKind[]? KindsOf(string text)
    {
        if (text == "none")
            return [];
        FaultKind?[] kinds = [.. text.Split(',').Select(NameOf<FaultKind>)];
        return kinds.Contains(null) ? null : [.. kinds.Select(kind => kind!.Value)];
    }

    // Enum.TryParse takes numbers too.
    private static T? NameOf<T>(string text)
        where T : struct, Enum =>
        Enum.TryParse(text, ignoreCase: true, out T value) && !char.IsAsciiDigit(text[0]) && text[0] != '-' ? value : null;
}
