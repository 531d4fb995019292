using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Transactions;
using AkkaKv.Core.Versions;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Changes each message that an actor receives.</summary>
internal sealed class ChangesInput(Func<IActorContext, Message, Message?> change) : Mutation
{
    public static Mutation VotesAtOnce() => new ChangesInput(static (context, message) =>
    {
        if (message is RingChanged)
            context.Send(context.Self, new VotingAllowed());
        return message;
    });

    public static Mutation NeverVotes() => new ChangesInput(static (_, message) => message is VotingAllowed ? null : message);

    public static Mutation NeverReaps() => new ChangesInput(static (_, message) =>
        message is ReplicaForgetRequest { Key.IsStrong: true, ClearStamp: null } ? null : message);

    public static Mutation UsesOneRing() => new ChangesInput(static (_, message) =>
        message is RingChanged { Ring: var ring } ? new RingChanged(RingSnapshot.Of(ring.Topology with { SecondMembers = null })) : message);

    public static Mutation KeepsNoFloor() => new ChangesInput(static (_, message) =>
        message is ReplicaMergeRequest { Key.Bucket: StrongNames.Prefix } floor ? floor with { Object = default } : message);

    // No coordinator waits for ticket 0. A write ignores the bound that marks the second copy.
    public static Mutation RunsCommandsTwice() => new ChangesInput(static (context, message) =>
    {
        if (message is not RegisterRequest { Operation: CommandOperation, Request.ObjectBytesMax: 0 } call)
            return message;
        context.Send(context.Self, call with { Request = call.Request with { ObjectBytesMax = 1 } });
        return call with { Ticket = 0 };
    });

    // Without the value of another owner, the proposer builds on its own.
    public static Mutation IgnoresForeignPages() => new ChangesInput(static (context, message) =>
        message is RegisterVoteRequest { Kind: VoteKind.Prepare } vote && vote.ReplyTo != context.Self && vote.Key.Name.Span.SequenceEqual("list"u8)
            ? vote with { Known = ulong.MaxValue }
            : message);

    public static Mutation IgnoresIds() => OfRequests(static request => request with { Id = null });

    public static Mutation DecrementsAlways() => OfRequests(static request => request.Steps is [{ Kind: StepKind.Decrement } step]
        ? request with { Steps = [new(StepKind.Put, step.Key) { Value = new Update().Increment("", -step.Amount).ToPut().Value, ContentType = ContentTypes.Update }] }
        : request);

    public static Mutation IgnoresIdsOfTransactions() => new ChangesInput(static (_, message) =>
        message is TransactionRequest request ? request with { Steps = [.. request.Steps.Select(WithoutId)] } : message);

    public static Mutation WritesOneKey() => OfRequests(static request =>
        request with { Steps = [.. request.Steps.Select((step, index) => index == 0 ? step : new StrongStep(StepKind.Get, step.Key))] });

    public static Mutation ScalesLeases(double factor) =>
        OfRequests(request => request with { Steps = [.. request.Steps.Select(step => step with { Lease = step.Lease * factor })] });

    public override Message? In(IActorContext context, Message message) => change(context, message);

    // The steps of a register follow their mode, the length of their id, and the id.
    private static TransactionStep WithoutId(TransactionStep step) =>
        step.Command is { Parts: [var name, [var mode, var idBytes, .. var rest]] } && name.AsSpan().SequenceEqual("kv.steps"u8)
            ? step with { Command = new CommandOperation([name, [mode, 0, .. rest[idBytes..]]], IsResp3: false) }
            : step;

    private static ChangesInput OfRequests(Func<StrongRequest, StrongRequest> change) =>
        new((_, message) => message is RegisterRequest call ? call with { Request = change(call.Request) } : message);
}

/// <summary>Stores a register without its promise.</summary>
internal sealed class ForgetsPromises : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is not StoreWriteRequest { Key.IsStrong: true } write || !SiblingSetCodec.TryDecode(write.Object, out SiblingSet set))
            return message;
        var state = RegisterState.Of(set);
        ulong round = RegisterState.RoundOf(state.Accepted);
        return round == 0 ? message : write with { Object = SiblingSetCodec.Encode((state with { Promised = round }).ToSet()) };
    }
}

/// <summary>Takes the round for the fencing token, although one round may have several holders.</summary>
internal sealed class RepeatsTokens : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message) =>
        message is RegisterResponse { Result.ValueOrDefault: { Steps: [{ Holder: not null } held] } result } done
            ? done with { Result = result with { Steps = [held with { Version = (long)RegisterState.RoundOf((ulong)held.Version) }] } }
            : message;
}

/// <summary>Takes the refusal of a round that another proposer has, and of a ballot that it has used, for a vote.</summary>
internal sealed class ReusesBallots : Mutation
{
    private readonly Dictionary<ulong, ulong> _rounds = [];

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is RegisterVoteRequest vote && to != context.Self)
            _rounds[vote.Ticket] = RegisterState.RoundOf(vote.Ballot);
        return message;
    }

    public override Message? In(IActorContext context, Message message) =>
        message is RegisterVoteResponse { Outcome: RegisterOutcome.Outbid } vote && vote.Promised == _rounds.GetValueOrDefault(vote.Ticket)
            ? vote with { Outcome = RegisterOutcome.Granted }
            : message;
}
