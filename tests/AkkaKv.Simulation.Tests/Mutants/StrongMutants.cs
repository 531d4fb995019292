using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Faults of strong keys and locks. <see cref="LogMutants"/> has those of the log below them.</summary>
internal static class StrongMutants
{
    public static Mutant[] All =>
    [
        Of("runs a command twice", StrongChecker.Linearizable, () => new ChangesInput(RunCommandsTwice), ActorRole.Gateway) with { Ordered = true },
        Of("ignores ids", StrongChecker.Linearizable, () => new ChangesInput(IgnoreIds), ActorRole.Gateway),
        Of("pushes an element twice", StrongChecker.Appended, () => OfRequests(PushTwice)) with
        {
            Scenario = static options => options with { Pages = true },
        },
        Of("writes one key of two", StrongChecker.Atomic, () => OfRequests(static request =>
            request with { Steps = [.. request.Steps.Select((step, index) => index == 0 ? step : new StrongStep(StepKind.Get, step.Key))] })),
        Of("keeps no floor", StrongChecker.Versions, () => new ChangesInput(DropFloors), ActorRole.Replica) with
        {
            Scenario = static options => options with { Founded = true, Roomy = true, NoRestore = true, Faults = [], Ids = Occurrence.Never },
            Changes = Occurrence.Never,
        },
        Of("never serves a register", StrongWorkload.Available, ChangesInput.Dropping<CheckedStrongRequest>, ActorRole.Origin),
        Of("never reaps", StrongWorkload.Reaped, () => new ChangesInput(KeepRegisters), ActorRole.Replica),
        Of("lets a lease live too long", StrongWorkload.Expires, () => ScalingLeases(1.25)),
        Of("ends a lease too early", StrongChecker.Exclusive, () => ScalingLeases(0.9)),
        Of("hands out a fencing token twice", StrongChecker.Tokens, () => new RepeatsTokens(), ActorRole.Origin),
        OfStock("decrements without its condition", StockChecker.Bounded, () => OfRequests(DecrementAlways)),
        OfStock("ignores the id of a transaction", StockChecker.Once, () => ChangesInput.OfCommands(WithoutId)),
    ];

    private static Mutant Of(string name, string promise, Func<Mutation> make, ActorRole role = ActorRole.Groups) =>
        new($"strong: {name}", promise, Mutant.Changing(role, make)) { Strong = true };

    private static Mutant OfStock(string name, string promise, Func<Mutation> make) =>
        new($"stock: {name}", promise, Mutant.Changing(ActorRole.Groups, make)) { Scenario = StrongTests.WithStock };

    private static ChangesInput OfRequests(Func<StrongRequest, StrongRequest> change) =>
        ChangesInput.OfTasks(task => task is RegisterTask call ? call with { Request = change(call.Request) } : task);

    private static ChangesInput ScalingLeases(double factor) =>
        OfRequests(request => request with { Steps = [.. request.Steps.Select(step => step with { Lease = step.Lease * factor })] });

    // No client has the number 0.
    private static Message RunCommandsTwice(IActorContext context, Message message)
    {
        if (message is not GatewayStrongRequest { Operation: CommandOperation, ReplyTo: { Role: ActorRole.Caller, Number: not 0 } } call)
            return message;
        context.StartTimer(TimeSpan.FromMilliseconds(20), call with { ReplyTo = call.ReplyTo with { Number = 0 } });
        return message;
    }

    // Half of the responses are lost, so that clients repeat their requests. That alone breaks no promise.
    private static Message IgnoreIds(IActorContext context, Message message)
    {
        if (message is not GatewayStrongRequest { Request.Id: not null, ReplyTo.Role: ActorRole.Caller } call)
            return message;
        Address replyTo = context.Random.Next(2) == 0 ? call.ReplyTo : call.ReplyTo with { Number = 0 };
        return call with { Request = call.Request with { Id = null }, ReplyTo = replyTo };
    }

    // The update is an array of one operation.
    private static StrongRequest PushTwice(StrongRequest request) =>
        request.Steps is [{ ContentType: ContentTypes.Update, Value.Span: [_, .. var push, _] } step] && step.Key.Span.SequenceEqual("list"u8)
            ? request with { Steps = [step with { Value = (byte[])[(byte)'[', .. push, (byte)',', .. push, (byte)']'] }] }
            : request;

    private static Message DropFloors(IActorContext context, Message message) =>
        message is ReplicaMergeRequest { Key.Bucket: StrongNames.Prefix } floor ? floor with { Object = default } : message;

    private static Message? KeepRegisters(IActorContext context, Message message) =>
        message is ReplicaForgetRequest { Key.IsStrong: true, ClearStamp: null } ? null : message;

    private static StrongRequest DecrementAlways(StrongRequest request) => request.Steps is [{ Kind: StepKind.Decrement } step]
        ? request with
        {
            Steps = [new(StepKind.Put, step.Key) { Value = new Update().Increment("", -step.Amount).ToPut().Value, ContentType = ContentTypes.Update }],
        }
        : request;

    // The steps of a register follow their mode, the length of their id, and the id.
    private static CommandOperation WithoutId(CommandOperation command) =>
        command.Parts is [var name, [var mode, var idBytes, .. var rest]] && name.AsSpan().SequenceEqual("kv.steps"u8)
            ? new CommandOperation([name, [mode, 0, .. rest[idBytes..]]], IsResp3: false)
            : command;

    /// <summary>Takes the round for the fencing token, although one round may have several holders.</summary>
    private sealed class RepeatsTokens : Mutation
    {
        public override Message? Out(IActorContext context, Address to, Message message) =>
            message is RegisterResponse { Result.ValueOrDefault: { Steps: [{ Holder: not null } held] } result } done
                ? done with { Result = result with { Steps = [held with { Version = (long)RegisterState.RoundOf((ulong)held.Version) }] } }
                : message;
    }
}
