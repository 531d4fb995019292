using AkkaKv.Cli.Bench;
using AkkaKv.Cli.Bench.Targets;

namespace AkkaKv.Cli.Tests.Bench;

public sealed class LatencyReportTests
{
    [Fact]
    public void The_percentiles_of_all_workers_are_at_most_eight_thousandths_too_high()
    {
        BenchTally[] workers = [new(), new()];
        for (int millis = 1; millis <= 10_000; millis++)
            workers[millis % 2].Record(OperationKind.Read, millis * 1_000_000L);
        workers[0].Add(workers[1]);

        var report = LatencyReport.Of(workers[0].Reads, seconds: 2);

        (report.Count, report.PerSecond).ShouldBe((10_000, 5000));
        (double Found, double Exact)[] micros = [(report.P50, 5e6), (report.P90, 9e6), (report.P99, 9.9e6), (report.P999, 9.99e6), (report.Max, 1e7)];
        micros.ShouldAllBe(each => each.Found >= each.Exact && each.Found <= each.Exact * 1.008);
        report.Mean.ShouldBe(5_000_500, tolerance: 5000);
    }

    [Fact]
    public void Extreme_latencies_are_counted_and_no_operations_give_zeros()
    {
        var tally = new BenchTally();
        tally.Record(OperationKind.Write, -5);
        tally.Record(OperationKind.Write, long.MaxValue);

        LatencyReport.Of(tally.Writes, seconds: 1).Count.ShouldBe(2);
        LatencyReport.Of(tally.Reads, seconds: 1).ShouldBe(new LatencyReport(0, 0, 0, 0, 0, 0, 0, 0));
    }
}
