using AkkaKv.Core.Directories;
using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Faults of what the members remember for each other.</summary>
internal static class DirectoryMutants
{
    public static WorldSeams ForgetsMarks => Reading((self, table) => table with { Marks = [.. table.Marks.Where(mark => mark.Node != self)] });

    public static WorldSeams CountsFromTheStart => Changing(
        ActorRole.Ids, message => message is CeilingChanged changed ? changed with { From = 0 } : message);

    public static WorldSeams OverlooksOtherSteps => Changing(
        ActorRole.Ids, message => message is CeilingChanged { Obstacle.Detail: { } why } changed && why.Contains("overlap", StringComparison.Ordinal)
            ? changed with { Ceiling = long.MaxValue }
            : message);

    public static WorldSeams IgnoresLosses => Changing(ActorRole.Replica, message => message is FloorsRaised ? null : message);

    public static WorldSeams TakesAllOthersForCurrent => Changing(
        ActorRole.Directories, message => message is DirectoryReport report ? report with { Traits = DirectoryTraits.Checked } : message);

    public static IReadOnlyList<Mutant> All { get; } =
    [
        Of("ignores what its peers remember", DirectoryChecker.Noticed, ForgetsMarks),
        Of("publishes its mark before it is durable", DirectoryChecker.NoFalseAlarm, Mutant.Changing(ActorRole.Directories, () => new WritesLate())),
        Of("lets a wiped counter begin again", IdChecker.Unique, CountsFromTheStart),
    ];

    private static Mutant Of(string name, string promise, WorldSeams seams) => new($"directories: {name}", promise, seams)
    {
        Changes = Occurrence.Never,
        Scenario = run => run with { Resets = true, Founded = true, NoRestore = true, Formats = FormatScenario.Newest },
    };

    private static WorldSeams Changing(ActorRole role, Func<Message, Message?> change) =>
        Mutant.Changing(role, () => new ChangesInput((_, message) => change(message)));

    private static WorldSeams Reading(Func<NodeId, DirectoryTable, DirectoryTable> change) => Mutant.Changing(
        ActorRole.Directories, () => new ChangesInput((context, message) => message is DirectoryReport report
            ? report with { Table = DirectoryCodec.Encode(change(context.Self.Node, DirectoryCodec.DecodeTable(report.Table)!)) }
            : message));

    /// <summary>Each write stores the record of the one before.</summary>
    private sealed class WritesLate : Mutation
    {
        private FactWriteRequest? _last;

        public override Message? Out(IActorContext context, Address to, Message message)
        {
            if (message is not FactWriteRequest write)
                return message;
            (FactWriteRequest sent, _last) = (_last ?? write, write);
            return sent;
        }
    }
}
