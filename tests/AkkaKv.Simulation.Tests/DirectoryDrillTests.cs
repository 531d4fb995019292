using AkkaKv.Core.Directories;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.Tests.Mutants;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

public sealed class DirectoryDrillTests
{
    [Fact]
    public void A_cluster_survives_each_loss_of_directories() => RunAll(seeds: 1);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void It_does_so_with_many_seeds() => RunAll(seeds: 40);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void Each_drill_detects_its_mutant()
    {
        Detects(DirectoryFault.OneSnapshot, DirectoryMutants.ForgetsMarks, DirectoryDrill.StaysDeleted);
        Detects(DirectoryFault.AllSnapshots, DirectoryMutants.TakesAllOthersForCurrent, DirectoryDrill.KeepsData);
        Detects(DirectoryFault.MostCopies, DirectoryMutants.IgnoresLosses, DirectoryDrill.VersionsRise);
        Detects(DirectoryFault.Counters, DirectoryMutants.CountsFromTheStart, DirectoryDrill.NumbersDiffer);
        Detects(DirectoryFault.Counters, DirectoryMutants.OverlooksOtherSteps, DirectoryDrill.NumbersDiffer);
    }

    [Fact]
    public void An_idle_cluster_neither_syncs_nor_sends_marks()
    {
        int reports = 0;
        WorldSeams counting = Mutant.Changing(ActorRole.Directories, () => new ChangesInput((_, message) =>
        {
            reports += message is DirectoryReport ? 1 : 0;
            return message;
        }));
        SimWorld world = new DrillCluster(seed: 1, nodes: 7, shape => shape.WithResets() with { Formats = FormatScenario.Newest }, counting).World;
        (int Reports, long Syncs) founded = AfterTwentySeconds();
        founded.Reports.ShouldBePositive();
        AfterTwentySeconds().ShouldBe(founded);

        (int, long) AfterTwentySeconds()
        {
            world.RunUntil(() => false, world.Now + (20 * TimeSpan.TicksPerSecond));
            return (reports, world.Nodes.Sum(node => node.Life!.Store.Log.Status.Syncs));
        }
    }

    private static void RunAll(ulong seeds)
    {
        for (ulong seed = 1; seed <= seeds; seed++)
        {
            foreach (DirectoryFault fault in Enum.GetValues<DirectoryFault>())
                new DirectoryDrill(seed, new WorldSeams()).Run(fault).ShouldBeNull($"{fault}, seed {seed}");
        }
    }

    private static void Detects(DirectoryFault fault, WorldSeams mutant, string promise) =>
        Enumerable.Range(1, 200).Any(seed => new DirectoryDrill((ulong)seed, mutant).Run(fault)?.Promise == promise).ShouldBeTrue(promise);
}
