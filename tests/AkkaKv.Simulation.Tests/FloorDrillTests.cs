using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.Tests.Mutants;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

public sealed class FloorDrillTests
{
    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void Floors_hold_through_crashes()
    {
        for (ulong seed = 1; seed <= 40; seed++)
            new FloorDrill(seed, new WorldSeams()).Run().ShouldBeNull($"seed {seed}");
    }

    [Fact]
    public void A_ring_without_the_floors_is_detected() =>
        new FloorDrill(1, Mutant.Changing(ActorRole.Topology, () => new DropsTheFloors())).Run()
            .ShouldNotBeNull().Story.ShouldContain("under the floor");

    private sealed class DropsTheFloors : Mutation
    {
        public override Message? Out(IActorContext context, Address to, Message message) =>
            message is RingTopologyAdopted ring ? new RingTopologyAdopted(ring.Topology with { Floors = NumberFloors.None }) : message;
    }
}
