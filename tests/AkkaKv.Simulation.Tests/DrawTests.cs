using AkkaKv.Simulation.Faults;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.Seeds;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

public sealed class DrawTests
{
    [Fact]
    public void Two_hundred_seeds_draw_every_flag_size_and_level()
    {
        SimulationOptions[] runs = Drawn("--seeds 200");
        RunFlag.All.Where(flag => runs.Count(flag.IsSet) is < 5 or > 195).Select(flag => flag.Name).ShouldBeEmpty();
        runs.Select(run => run.Nodes).Distinct().Order().ShouldBe([3, 4, 5, 6, 7]);
        runs.Select(run => run.Loops!.Value).Distinct().Order().ShouldBe([1, 2, 3, 4]);
        runs.Select(run => run.Formats).Distinct().Order().ShouldBe(Enum.GetValues<FormatScenario>());
        runs.Count(run => run.Formats == FormatScenario.Newest).ShouldBeGreaterThan(120);
    }

    [Fact]
    public void A_flag_narrows_only_its_own_choice() => Drawn("--strong --nodes 4").Select(run => run.Command)
        .ShouldBe(Drawn("--seeds 200").Select(run => (run with { Strong = true, Nodes = 4 }).Command));

    [Fact]
    public void The_draw_adds_nothing_that_a_flag_rules_out()
    {
        Drawn("--changes never").ShouldAllBe(run => !run.Resize && run.Changes == Occurrence.Never);
    }

    [Theory]
    [InlineData("--transactions")]
    [InlineData("--transfers")]
    public void Both_names_turn_on_transactions_and_the_present_one_is_printed(string flag) =>
        Drawn("--exact " + flag).ShouldAllBe(run => run.Transfers && run.Command.Contains(" --transactions", StringComparison.Ordinal));

    [Fact]
    public void A_renamed_flag_is_drawn_by_the_same_seeds() => Drawn("--formats newest")
        .ShouldAllBe(run => run.Transfers == new SeedStreams(run.Seed).Of("draw--transfers").Chance(0.8));

    [Fact]
    public void The_printed_command_has_the_whole_draw()
    {
        foreach (SimulationOptions run in Drawn("--seeds 200"))
        {
            SimulationOptions again = CommandLine.Parse(run.Command.Split(" -- ")[1].Split(' ')).Draw.Of(run.Seed);
            (again with { Faults = run.Faults, Without = run.Without }).ShouldBe(run);
        }
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void Two_hundred_seeds_inject_every_kind_of_fault()
    {
        List<FaultKind> missing = [.. Enum.GetValues<FaultKind>()];
        foreach (RunResult result in Drawn("--seeds 200").TakeWhile(_ => missing.Count > 0).Select(run => SimulationRun.Of(run)))
            missing.RemoveAll(kind => result.Injected[(int)kind] > 0);
        missing.ShouldBeEmpty();
    }

    private static SimulationOptions[] Drawn(string line)
    {
        SeedDraw draw = CommandLine.Parse(line.Split(' ')).Draw;
        return [.. Enumerable.Range(1, 200).Select(seed => draw.Of((ulong)seed))];
    }
}
