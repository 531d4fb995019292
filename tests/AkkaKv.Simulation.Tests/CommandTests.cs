using AkkaKv.Simulation.Faults;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.Shrink;
using AkkaKv.Simulation.Tests.Mutants;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

public sealed class CommandTests
{
    [Theory]
    [InlineData("--nodez 3", "--nodez is not an option. Did you mean --nodes?")]
    [InlineData("--nodes", "--nodes must be followed by a value; found nothing.")]
    [InlineData("--tell --seeds=3", "--tell must be followed by a value; found nothing.")]
    [InlineData("--nodes 0", "--nodes must be a whole number from 1 to 32; found \"0\".")]
    [InlineData("--faults Kill,Earthquake", "--faults must be none, or some of ")]
    [InlineData("--faults 3", "--faults must be none, or some of ")]
    [InlineData("--changes often", "--changes must be always, never or sometimes; found \"often\".")]
    [InlineData("--without 1,x", "--without must be whole numbers separated by commas; found \"1,x\".")]
    [InlineData("seeds 3", "\"seeds\" is one argument too many.")]
    [InlineData("--minutes=-1", "--minutes must be a positive number; found \"-1\".")]
    [InlineData("--minutes -1", "--minutes must be followed by a value; found \"-1\", which begins with a dash. Write --minutes=-1.")]
    public void An_invalid_argument_is_reported(string line, string error) =>
        Should.Throw<UsageException>(() => CommandLine.Parse(line.Split(' '))).Message.ShouldStartWith(error);

    [Fact]
    public void Seeds_are_endless_with_minutes_or_soak_unless_they_are_given()
    {
        Parse("--soak").Seeds.ShouldBe(long.MaxValue);
        Parse("--minutes 1.5").ShouldSatisfyAllConditions(
            options => options.Seeds.ShouldBe(long.MaxValue),
            options => options.Minutes.ShouldBe(1.5));
        Parse("--processor-minutes 2").ShouldSatisfyAllConditions(
            options => options.Seeds.ShouldBe(long.MaxValue),
            options => options.ProcessorMinutes.ShouldBe(2));
        Parse("--minutes 1 --seeds 7").Seeds.ShouldBe(7);
        Parse("--first 18446744073709551615").FirstSeed.ShouldBe(ulong.MaxValue);
    }

    [Theory]
    [InlineData("--seeds 2 --processor-minutes 0.000001", false)]
    [InlineData("--seeds 2 --processor-minutes 100000 --minutes 0.000000000001", true)]
    public void A_sweep_ends_at_its_first_limit_and_reports_missing_processor_time(string line, bool isStarved)
    {
        var sweep = new SeedSweep(Parse(line));
        sweep.Run(static _ => { }, static _ => { });
        sweep.Summary.Report().ShouldStartWith("0 seeds");
        sweep.WasStarved.ShouldBe(isStarved);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void Every_fault_is_injected_unless_some_are_named()
    {
        Parse("--seeds 7").Draw.Of(7).Faults.ShouldBe(new SimulationOptions(7).Faults);
        SimulationRun.Of(Parse("--exact").Draw.Of(3)).TraceHash.ShouldBe(SimulationRun.Of(new SimulationOptions(3)).TraceHash);
        Parse("--faults none").Draw.Of(7).Faults.ShouldNotBeNull().ShouldBeEmpty();
        Parse("--faults Kill,Loss").Draw.Of(7).Faults.ShouldBe([FaultKind.Kill, FaultKind.Loss]);
    }

    [Fact]
    public void The_printed_command_repeats_the_run()
    {
        var options = new SimulationOptions(77, 3, 120) { Faults = [FaultKind.Kill, FaultKind.Loss], Without = [2, 5] };
        string line = options.Command[(options.Command.IndexOf(" -- ", StringComparison.Ordinal) + 4)..];
        SweepOptions parsed = CommandLine.Parse(line.Split(' '));
        SimulationOptions again = parsed.Draw.Of(parsed.Replay!.Value);
        again.Command.ShouldBe(options.Command);
        SimulationRun.Of(again).TraceHash.ShouldBe(SimulationRun.Of(options).TraceHash);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void A_shrunk_run_fails_with_the_same_check()
    {
        Mutant mutant = Mutant.All.First(candidate => candidate.Name == "waits for one acknowledgement too few");
        RunResult Run(SimulationOptions options) => SimulationRun.Of(options, mutant.Seams);
        ulong seed = 1;
        while (Run(new SimulationOptions(seed)).Violation is null)
            seed++;
        RunResult failed = Run(new SimulationOptions(seed));
        RunResult smallest = new Shrinker(Run, triesMax: 150).Shrink(failed);
        smallest.Violation!.Promise.ShouldBe(failed.Violation!.Promise);
        smallest.Options.Operations.ShouldBeLessThan(failed.Options.Operations);
        smallest.Planned.Count.ShouldBeLessThan(failed.Planned.Count);
        Run(smallest.Options).TraceHash.ShouldBe(smallest.TraceHash);
        FailureReport.WithTranscript(smallest).ShouldContain(smallest.Options.Command);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void A_too_old_backup_is_not_restored()
    {
        var strict = new WorldSeams { Shape = shape => shape with { Grace = 0 } };
        int restored = 0;
        for (ulong seed = 1; seed <= 60; seed++)
            restored += SimulationRun.Of(new SimulationOptions(seed, 5, 60), strict).Injected[(int)FaultKind.Restore];
        restored.ShouldBe(0);
    }

    private static SweepOptions Parse(string line) => CommandLine.Parse(line.Split(' '));
}
