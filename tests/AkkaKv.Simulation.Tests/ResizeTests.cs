using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.Tests.Mutants;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

[Trait(Tier.Name, Tier.Full)]
public sealed class ResizeTests(ITestOutputHelper output)
{
    [Fact]
    public void The_worlds_of_the_mutants_hold_without_their_faults()
    {
        var seams = new WorldSeams { Shape = ResizeMutants.All.First().Seams.Shape };
        for (ulong seed = 1; seed <= 4; seed++)
            SimulationRun.Of(new SimulationOptions(seed) { Changes = Occurrence.Always }, seams).Violation.ShouldBeNull($"seed {seed}");
    }

    [Fact]
    public void Every_promise_holds_while_N_rises_and_falls()
    {
        var changes = new SortedSet<(int From, int To)>();
        for (ulong seed = 1; seed <= 20; seed++)
        {
            RingSnapshot? settled = null;
            WorldSeams watching = Mutant.Changing(ActorRole.Gateway, () => new ChangesInput((_, message) =>
            {
                if (message is RingChanged { Ring: { Second: null } ring } && ring.Epoch > (settled?.Epoch ?? 0))
                {
                    changes.Add(((settled ?? ring).ReplicaCount, ring.ReplicaCount));
                    settled = ring;
                }

                return message;
            }));
            var options = new SimulationOptions(seed, Operations: 200) { Resize = true, Strong = true, Ordered = true };
            SimulationRun.Of(options, watching).Violation.ShouldBeNull(options.Command);
        }

        output.WriteLine(string.Join(' ', changes));
        changes.ShouldContain(change => change.From < change.To);
        changes.ShouldContain(change => change.From > change.To);
    }
}
