using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using HdrHistogram;

namespace AkkaKv.Cli.Bench;

/// <summary>Latencies in microseconds.</summary>
internal sealed record LatencyReport(long Count, double PerSecond, double Mean, double P50, double P90, double P99, double P999, double Max)
{
    public static LatencyReport Of(LongHistogram nanos, double seconds) => nanos.TotalCount == 0 ? new(0, 0, 0, 0, 0, 0, 0, 0) : new(
        nanos.TotalCount,
        seconds > 0 ? Math.Round(nanos.TotalCount / seconds, 1) : 0,
        Micros(nanos.GetMean()),
        Micros(nanos.GetValueAtPercentile(50)),
        Micros(nanos.GetValueAtPercentile(90)),
        Micros(nanos.GetValueAtPercentile(99)),
        Micros(nanos.GetValueAtPercentile(99.9)),
        Micros(nanos.GetValueAtPercentile(100)));

    private static double Micros(double nanoseconds) => Math.Round(nanoseconds / 1000, 1);
}

/// <summary>The result of a measurement.</summary>
internal sealed record BenchReport(
    BenchOptions Options,
    double Seconds,
    double OperationsPerSecond,
    LatencyReport Reads,
    LatencyReport Writes,
    long Misses,
    long Siblings,
    IReadOnlyDictionary<string, long> Errors,
    double? StealShare,
    IReadOnlyList<string> Warnings,
    IReadOnlyList<string> VoidBecause)
{
    /// <summary>True when the figures do not describe the requested workload.</summary>
    public bool IsVoid => VoidBecause.Count > 0;

    /// <summary>Above this share of stolen CPU time, other guests of the host distort the measurement.</summary>
    public const double StealShareMax = 0.10;

    private const double RateShareMin = 0.95;

    public static BenchReport Of(BenchOptions options, BenchTally tally, int preloadMissing, TimeSpan elapsed, double? steal)
    {
        var warnings = new List<string>();
        if (steal > StealShareMax)
            warnings.Add($"{Shown.Percent(steal.Value)} of the CPU time went to other guests of the host (at most "
                + $"{Shown.Percent(StealShareMax)} is acceptable). Repeat the measurement");
        double seconds = elapsed.TotalSeconds;
        if (tally.Succeeded < RateShareMin * options.Rate * seconds)
            warnings.Add($"the rate of {options.Rate} was not reached, so the latencies grow with the duration. Lower --rate");
        return new BenchReport(
            options,
            Math.Round(seconds, 3),
            seconds > 0 ? Math.Round(tally.Succeeded / seconds, 1) : 0,
            LatencyReport.Of(tally.Reads, seconds),
            LatencyReport.Of(tally.Writes, seconds),
            tally.Misses,
            tally.Siblings,
            tally.Errors,
            steal is { } share ? Math.Round(share, 4) : null,
            warnings,
            [.. Faults(options, tally, preloadMissing)]);
    }

    public void Print(Terminal terminal)
    {
        var output = terminal.OutText;
        output.WriteLine(
            $"{Options.Target}: {Options.Connections} connections to {Options.Endpoints.Count} endpoints, {Options.ValueBytes} B values, "
            + $"{Options.Keys} keys ({Options.Distribution}), {Shown.Percent(Options.ReadShare)} reads, {Seconds:0.0} s, seed "
            + $"{Options.Seed}, pipeline {Options.Pipeline}");
        TablePrinter.ForOut(terminal).Print(
            ["", "COUNT", "PER SECOND", "MEAN", "P50", "P90", "P99", "P99.9", "MAX"],
            [Row("reads", Reads), Row("writes", Writes)]);
        output.WriteLine($"throughput {OperationsPerSecond:N0} operations/s; latencies in milliseconds");
        output.WriteLine(
            $"errors {(Errors.Count == 0 ? "none" : Kinds(Errors))}; "
                + $"misses {Misses}; reads with siblings {Siblings}");
        output.WriteLine($"CPU steal {(StealShare is { } share ? Shown.Percent(share) : "unknown")}");
        foreach (string warning in Warnings)
            terminal.Error.WriteLine($"akkakv: warning: {warning}");
    }

    private static IEnumerable<string> Faults(BenchOptions options, BenchTally tally, int preloadMissing)
    {
        if (preloadMissing > 0)
            yield return $"{preloadMissing} of {options.Keys} keys could not be written before the measurement";
        if (tally.Errors.Count > 0)
            yield return $"operations failed ({Kinds(tally.Errors)})";
        if (tally.Misses > 0)
            yield return $"{tally.Misses} reads found no value, which is cheaper than finding one";
    }

    private static string Kinds(IReadOnlyDictionary<string, long> errors) =>
        string.Join(", ", errors.Select(each => $"{each.Key}: {each.Value}"));

    private static IReadOnlyList<string> Row(string name, LatencyReport report) =>
    [
        name, Shown.Count(report.Count), report.PerSecond.ToString("N0"), Millis(report.Mean), Millis(report.P50), Millis(report.P90),
        Millis(report.P99), Millis(report.P999), Millis(report.Max),
    ];

    private static string Millis(double micros) => (micros / 1000).ToString("0.000");
}
