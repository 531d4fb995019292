using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.Log;

namespace AkkaKv.Simulation.Tests.Mutants;

internal static class PipelineMutants
{
    public static Mutant[] All =>
    [
        Of("acknowledges a last write that it has not run", PipelineChecker.Whole, static steps =>
            steps is [_, .., { Operation: CommandOperation { IsRead: false } write } last]
                ? [.. steps[..^1], last with { Operation = new CommandOperation([[.. "exists"u8], write.Parts[1]], IsResp3: false) }]
                : steps),
        Of("runs its writes backwards", PipelineChecker.InOrder, static steps =>
            Array.TrueForAll(steps, static step => step.Operation is CommandOperation { IsRead: false }) ? [.. Enumerable.Reverse(steps)] : steps),
        new("pipelines: declines a forwarded pipeline that has run", PipelineChecker.Whole, Mutant.Changing(ActorRole.Origin, () => new DeclinesAfterwards()))
        {
            Ordered = true,
            Changes = Occurrence.Never,
            Scenario = static run => run with { Nodes = 5 },
        },
        AfterCrash("reuses a dot", "a dot names exactly one value", () => new IgnoresCrashes(reusesCounters: true)),
        AfterCrash("keeps its early writer id", DotChecker.Remembers, () => new IgnoresCrashes(reusesCounters: false)),
    ];

    private static Mutant AfterCrash(string name, string promise, Func<Mutation> make) => new(
        $"pipelines: {name} after a crash",
        promise,
        Mutant.Changing(ActorRole.Replica, make) with
        {
            Shape = static shape => shape with { Formats = FormatScenario.Newest, Durability = Durability.Always },
        })
    {
        Changes = Occurrence.Never,
    };

    private static Mutant Of(string name, string promise, Func<LogStep[], LogStep[]> change) => new(
        $"pipelines: {name}",
        promise,
        Mutant.Changing(ActorRole.Groups, () => ChangesInput.OfTasks(task => task is PipelineTask all ? all with { Steps = change(all.Steps) } : task)))
    {
        Ordered = true,
        Changes = Occurrence.Never,
    };
}

internal sealed class DeclinesAfterwards : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message) =>
        message is ProgramEnded ended ? ended with { State = ProgramState.Declined } : message;
}

/// <summary>Its writes leave before their sync under one writer id, whatever happens to the process.</summary>
internal sealed class IgnoresCrashes(bool reusesCounters) : Mutation
{
    private ulong _used;

    public override Message? In(IActorContext context, Message message)
    {
        if (message is not StoreReserveDotsResponse block)
            return message;
        ulong first = reusesCounters ? (context.Self.Number << 32) + _used + 1 : block.First;
        _used += (ulong)block.Count;
        return block with { Session = 1, First = first };
    }
}
