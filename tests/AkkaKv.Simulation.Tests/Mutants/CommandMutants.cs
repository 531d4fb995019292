using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Faults of single commands beside transactions, of streams, and of blocked clients.</summary>
internal static class CommandMutants
{
    public static Mutant[] All =>
    [
        Of("acknowledges a SET before the transactions ahead of it", TransactionChecker.Serial, AcknowledgeSetAtOnce),
        Of("lets a fallback node answer nil", TransactionChecker.Serial, static (_, message) =>
            message is GatewayGetRequest { IsCommand: true } get ? get with { IsCommand = false } : message),
        Of("adds an entry to a stream twice", TransactionChecker.Serial, AddTwice),
        Of("serves the last blocked client first", BlockedClientsDrill.InTurn, Mutant.Changing(ActorRole.Groups, () => new ChangesInput(PreferLateClients))),
        Of("gives an entry to every consumer of a group", BlockedClientsDrill.InTurn, Mutant.Changing(ActorRole.Groups, () => ChangesInput.OfCommands(
            static read => Is(read, "kv.xreadgroup"u8) ? new([[.. "xrange"u8], read.Parts[1], [.. "-"u8], [.. "+"u8]], IsResp3: false) : read))),
    ];

    private static Mutant Of(string name, string promise, Func<IActorContext, Message, Message?> change) =>
        Of(name, promise, Mutant.Changing(ActorRole.Gateway, () => new ChangesInput(change)));

    private static Mutant Of(string name, string promise, WorldSeams seams) =>
        new($"commands: {name}", promise, seams with { Shape = static shape => shape with { Replicas = 3 } })
        {
            Changes = Occurrence.Never,
            Scenario = ScenarioOf,
        };

    private static SimulationOptions ScenarioOf(SimulationOptions run) =>
        run with { Transfers = true, Refuse = true, Founded = true, Roomy = true, NoRestore = true, Operations = 20, Ids = Occurrence.Never };

    private static bool Is(CommandOperation command, ReadOnlySpan<byte> name) => name.SequenceEqual(command.Parts[0]);

    private static Address NoCaller(IActorContext context) => new(context.Self.Node, ActorRole.Caller, 0);

    private static Message PreferLateClients(IActorContext context, Message message) => message is LeaderRequests batch
        ? batch with { Requests = [.. batch.Requests.Select(one => one.Task is BlockTask block ? one with { Task = block with { Waited = 2 * context.Now } } : one)] }
        : message;

    private static Message AcknowledgeSetAtOnce(IActorContext context, Message message)
    {
        if (message is not GatewayOperationRequest { Operation: CommandOperation set } request || !Is(set, "set"u8))
            return message;
        context.Send(request.ReplyTo, new GatewayOperationResponse(OperationResult.Stored));
        return request with { ReplyTo = NoCaller(context) };
    }

    private static Message AddTwice(IActorContext context, Message message)
    {
        if (message is GatewayOperationRequest { Operation: CommandOperation add, ReplyTo.Number: not 0 } request && Is(add, "xadd"u8)
            && request.Key.NameText != "jobs")
            context.Send(context.Self, request with { ReplyTo = NoCaller(context) });
        return message;
    }
}
