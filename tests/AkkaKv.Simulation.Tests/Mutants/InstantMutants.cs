using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Faults of backups of one instant.</summary>
internal static class InstantMutants
{
    public static Mutant[] All =>
    [
        Of("continues before all nodes have paused", InstantChecker.Closed, new() { Paused = static checkpoint => checkpoint.ResumeWrites() }),
        Of("ignores prepares", InstantChecker.Whole, new() { BackedUp = static (key, set) => key.IsDecision ? SiblingSet.Empty : set }),
    ];

    private static Mutant Of(string name, string promise, WorldSeams seams) => new($"instants: {name}", promise, seams)
    {
        Changes = Occurrence.Never,
        Scenario = static run => run with { Backups = true, Transfers = true, Roomy = true, NoRestore = true, Operations = 20, Ids = Occurrence.Never },
    };
}
