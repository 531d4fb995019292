using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Runs;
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
        Of("splits an MGET", TransactionChecker.Serial, static (_, message) =>
            message is GatewayRunRequest run ? run with { IsAtomic = false } : message),
        Of("lets a fallback node answer nil", TransactionChecker.Serial, static (_, message) =>
            message is GatewayGetRequest { IsCommand: true } get ? get with { IsCommand = false } : message),
        Of("lets no owner contradict the first round of an MGET", TransactionChecker.Serial, Mutant.Changing(ActorRole.Runs, () => new BelievesPrimaries())),
        Of("lets a SET replace an intent", TransactionChecker.Serial, Mutant.Changing(ActorRole.Replica, () => new ReportsNoIntents())) with
        {
            Scenario = static run => ScenarioOf(run) with { Nodes = 3, Faults = [] },
        },
        Of("adds an entry to a stream twice", TransactionChecker.Serial, AddTwice),
        Of("serves the last blocked client first", BlockedClientsDrill.InTurn, ChangingSteps(static (context, step) =>
            step.Verb == TransactionVerb.Await ? step with { Waited = 2 * context.Now } : step)),
        Of("gives an entry to every consumer of a group", BlockedClientsDrill.InTurn, ChangingSteps(static (_, step) =>
            step is { Verb: TransactionVerb.Execute, Commands: [var read] } && Is(read, "kv.xreadgroup"u8)
                ? step with { Commands = [new([[.. "xrange"u8], read.Parts[1], [.. "-"u8], [.. "+"u8]], IsResp3: false)] } : step)),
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

    private static Func<IActorContext, Message, Message?> ChangingSteps(Func<IActorContext, TransactionOperation, TransactionOperation> change) =>
        (context, message) => message is GatewayOperationRequest { Operation: TransactionOperation step } request
            ? request with { Operation = change(context, step) } : message;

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

    /// <summary>Tells a new primary that none of its keys has an intent.</summary>
    private sealed class ReportsNoIntents : Mutation
    {
        private readonly HashSet<ulong> _promises = [];

        public override Message? In(IActorContext context, Message message)
        {
            if (message is OrderVoteRequest request && RegisterState.IsTermKey(request.Key))
                _promises.Add(request.Ticket);
            return message;
        }

        public override Message? Out(IActorContext context, Address to, Message message) =>
            message is OrderVoteResponse vote && _promises.Contains(vote.Ticket) ? vote with { Version = ulong.MaxValue } : message;
    }

    /// <summary>The other owners seem to confirm whatever the primary has said last.</summary>
    private sealed class BelievesPrimaries : Mutation
    {
        private readonly Dictionary<ulong, CopyQuery[]> _asked = [];
        private readonly Dictionary<StoreKey, KeyCopy> _ofPrimaries = [];

        public override Message? Out(IActorContext context, Address to, Message message)
        {
            if (message is CopiesRequest request)
                _asked[request.Ticket] = request.Keys;
            return message;
        }

        public override Message? In(IActorContext context, Message message) =>
            message is CopiesResponse response && _asked.Remove(response.Ticket, out CopyQuery[]? keys)
                ? response with { Copies = [.. keys.Zip(response.Copies, Confirmed)] } : message;

        private KeyCopy Confirmed(CopyQuery query, KeyCopy copy) =>
            copy.Leads && (query.WithObject || !_ofPrimaries.ContainsKey(query.Key))
                ? _ofPrimaries[query.Key] = copy : _ofPrimaries.GetValueOrDefault(query.Key, copy);
    }
}
