using AkkaKv.Simulation.Running;

namespace AkkaKv.Simulation.Tests;

/// <summary>The same seed gives the same trace: twice in a row, in several threads, and on another machine.</summary>
public sealed class ReplayTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(42)]
    [InlineData(2531)]
    [Trait(Tier.Name, Tier.Ci)]
    public void Running_a_seed_twice_gives_the_same_trace(ulong seed) =>
        SimulationRun.Of(new SimulationOptions(seed)).TraceHash.ShouldBe(SimulationRun.Of(new SimulationOptions(seed)).TraceHash);

    // These hashes must be equal on every machine. A change of the protocol, the wire format, the store's pace or the simulator may
    // change them: replay the seeds with --exact and record the new hashes here. Any other change must not.
    [Theory]
    [InlineData(1, "5dd1ad40206147c2")]
    [InlineData(2, "c8f22dab288eb2b6")]
    [InlineData(3, "4bff4666ef6ace34")]
    public void A_seed_has_the_recorded_trace(ulong seed, string hash) =>
        SimulationRun.Of(new SimulationOptions(seed)).TraceHash.ToString("x16").ShouldBe(hash);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void Concurrent_runs_do_not_affect_each_other()
    {
        ulong[] alone = [.. Enumerable.Range(1, 8).Select(seed => SimulationRun.Of(new SimulationOptions((ulong)seed)).TraceHash)];
        var together = new ulong[8];
        Parallel.For(0, 8, i => together[i] = SimulationRun.Of(new SimulationOptions((ulong)i + 1)).TraceHash);
        together.ShouldBe(alone);
    }

    [Fact]
    public void Printing_a_transcript_does_not_change_the_run()
    {
        int lines = 0;
        var options = new SimulationOptions(3);
        SimulationRun.Told(options, _ => lines++).TraceHash.ShouldBe(SimulationRun.Of(options).TraceHash);
        lines.ShouldBeGreaterThan(1000);
    }
}
