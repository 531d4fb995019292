using System.Runtime.CompilerServices;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.Backup;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Faults of backups of one instant.</summary>
internal static class InstantMutants
{
    public static Mutant[] All =>
    [
        Of("continues before all nodes have paused", InstantChecker.Closed, new() { Paused = static checkpoint => checkpoint.ResumeWrites() }),
        Of("reads only the replicas", InstantChecker.Whole, new LosesTasks<DecideTask>().AddTo(new() { BackedUp = StoredOf })),
    ];

    // The merge of the copies, without the entries and the prepares that the backup has too.
    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern SiblingSet StoredOf(ClusterCopy backup, StoreKey key);

    private static Mutant Of(string name, string promise, WorldSeams seams) => new($"instants: {name}", promise, seams)
    {
        Changes = Occurrence.Never,
        Scenario = static run => run with { Backups = true, Transfers = true, Roomy = true, NoRestore = true, Operations = 20, Ids = Occurrence.Never },
    };
}
