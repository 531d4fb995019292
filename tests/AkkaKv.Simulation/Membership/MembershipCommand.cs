using System.CommandLine;
using AkkaKv.Arguments;
using AkkaKv.Simulation.Running;

namespace AkkaKv.Simulation.Membership;

/// <summary>The command <c>membership</c>: measures the failure detector and the gossip, and prints markdown tables.</summary>
internal static class MembershipCommand
{
    private static readonly MeasurementOptions Defaults = new();

    public static Command Build()
    {
        var what = new Argument<string>("WHAT")
        {
            Description = "detection, cost, rounds, plot (cost and rounds) or all.",
            DefaultValueFactory = _ => "all",
        };
        what.AcceptOnlyFromAmong("detection", "cost", "rounds", "plot", "all");
        Option<long> seed = CheckedOption.Whole("--seed", "SEED", "Where random numbers begin.", 0, long.MaxValue, 1);
        Option<long> runs = CheckedOption.Whole("--runs", "N", "Runs with ten nodes; fewer with more.", 1, 1_000_000, Defaults.Runs);
        Option<long> nodeDays = CheckedOption.Whole(
            "--node-days", "D", "Undisturbed life to count false suspicions in.", 1, 10_000, (long)Defaults.NodeDays);
        Option<int[]?> sizes = CheckedOption.Of(
            "--sizes", "A,B", "Numbers of nodes, 2 to 1000.", "whole numbers from 2 to 1000, separated by commas", SizesOf);
        Option<long> bytes = CheckedOption.Whole(
            "--bytes", "N", "The largest gossip message.", 128, 65_536, Defaults.Membership.GossipBytesMax);
        Option<long> ageTicks = CheckedOption.Whole(
            "--age-ticks", "N", "Ticks that each node has behind it: old counters take more bytes.", 0, 10_000_000, 0);
        Option<string?> svg = CheckedOption.Text("--svg", "FILE", "Draw cost and rounds (with plot and all).");
        var command = new Command("membership", "Measure how fast members learn about each other, and what that costs.")
        {
            what, seed, runs, nodeDays, sizes, bytes, ageTicks, svg,
        };
        command.SetAction(parse =>
        {
            var options = new MeasurementOptions
            {
                Seed = (ulong)parse.GetValue(seed),
                Runs = (int)parse.GetValue(runs),
                NodeDays = parse.GetValue(nodeDays),
                Membership = new() { GossipBytesMax = (int)parse.GetValue(bytes) },
                AgeTicks = (int)parse.GetValue(ageTicks),
                Svg = parse.GetValue(svg),
            };
            Run(
                parse.GetRequiredValue(what),
                parse.GetValue(sizes) is { Length: > 0 } given ? WithSizes(options, given) : options,
                Console.Out);
        });
        return command;
    }

    private static void Run(string what, MeasurementOptions options, TextWriter output)
    {
        if (what is "detection" or "all")
            DetectionMeasurement.Run(options, output);
        output.WriteLine();
        IReadOnlyList<CostRow> cost = what is "cost" or "plot" or "all" ? CostMeasurement.Run(options, output) : [];
        output.WriteLine();
        IReadOnlyList<RoundsRow> rounds = what is "rounds" or "plot" or "all" ? RoundsMeasurement.Run(options, output) : [];
        if (options.Svg is { } path && what is ("plot" or "all"))
            File.WriteAllText(path, MembershipPlot.Of(options, cost, rounds));
    }

    private static MeasurementOptions WithSizes(MeasurementOptions options, int[] sizes) =>
        options with { Nodes = sizes, RoundsNodes = sizes, DetectionNodes = sizes };

    private static int[]? SizesOf(string text) =>
        CommandLine.NumbersOf(text) is { } sizes && Array.TrueForAll(sizes, static size => size is >= 2 and <= 1_000) ? sizes : null;
}
