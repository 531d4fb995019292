using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Simulation.Faults;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

internal static class PurgeMutants
{
    public static Mutant[] All =>
    [
        new("purges: folds nothing", PurgeWorkload.Clean, Mutant.Changing(ActorRole.Replica, () => new ChangesInput(
            static (_, message) => message is ReplicaPurgeRequest purge ? purge with { HasLog = false } : message)))
        {
            Scenario = options => options with
            {
                Purges = true, Structures = true, Pages = true, NoRestore = true, Faults = [FaultKind.Partition], Operations = 100,
                Changes = Occurrence.Never, Ids = Occurrence.Never,
            },
        },
    ];
}
