using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Node;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Transactions;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

internal static class TransactionMutants
{
    public static Mutant[] All =>
    [
        Of("commits without a decision", TransactionChecker.Serial, () => new SkipsDecision()),
        Of("applies abandoned intents", TransactionChecker.Serial, Rewriting(static step =>
            step is { Verb: TransactionVerb.Discard, Id.BeganTicks: 0 } ? step with { Verb = TransactionVerb.Apply } : step)),
        Of("discards abandoned intents", TransactionChecker.Serial, Rewriting(static step =>
            step is { Verb: TransactionVerb.Apply, Id.BeganTicks: 0 } ? step with { Verb = TransactionVerb.Discard } : step)),
        Of("settles without recording the abort", TransactionChecker.Serial, Rewriting(static step =>
            step.Verb == TransactionVerb.DecideAbort ? step with { Decision = step.Decision with { Sequence = 0 } } : step, stallsAt: TransactionVerb.Stage)),
        Of("does not validate a read without holds", TransactionChecker.Serial, Rewriting(static step =>
            step.Verb == TransactionVerb.Validate ? step with { Verb = TransactionVerb.Release } : step)),
        Of("does not confirm the keys that it has only read", TransactionChecker.Serial, Rewriting(static step =>
            step.Verb is TransactionVerb.Confirm or TransactionVerb.ConfirmAndRelease ? step with { Verb = TransactionVerb.Release } : step, stallsAt: TransactionVerb.Hold)),
        WithTrustingSuccessors(Of("commits on the changes of an aborted predecessor", TransactionChecker.Serial, () => new RefusesDecisions())),
        Of("takes an intent after its recovery", TransactionChecker.Serial, () => new RecoversEarly(), ActorRole.Transactions),
        Of("takes the intent of a register after its recovery", TransactionChecker.Serial, () => new IgnoresPins()),
        Of("commits a staged transaction that lacks an intent", TransactionChecker.Serial, Rewriting(static step =>
            step.Verb == TransactionVerb.AbortStaged ? step with { Verb = TransactionVerb.DecideCommit } : step, stallsAt: TransactionVerb.Prepare)),
        Of("aborts a staged transaction that has all its intents", TransactionChecker.Serial, Rewriting(static step =>
            step.Verb == TransactionVerb.DecideAbort ? step with { Verb = TransactionVerb.AbortStaged } : step, stallsAt: TransactionVerb.DecideCommit)),
        Of("leaves a key out of the parts of its record", TransactionChecker.Serial, () => new SweepsRootsEarly(), ActorRole.Transactions),
        Of("allows write skew", TransactionChecker.Serial, Rewriting(static step => step switch
        {
            { Verb: TransactionVerb.Hold, Commands: [{ IsRead: true }] } => step with { Verb = TransactionVerb.Peek },
            { Verb: TransactionVerb.Confirm } => step with { Verb = TransactionVerb.Release },
            _ => step,
        })),
        Of("replies before the commit of its predecessor", TransactionChecker.Serial, () => new RefusesDecisions(repliesEarly: true)),
        Of("commits a batch by its own vote", TransactionChecker.Serial, () => new CommitsAlone(), ActorRole.Batches),
        Of("forgets its consent", TransactionChecker.Serial, () => new ChangesInput(ConsentBlindly), ActorRole.Transactions),
        Of("never settles", TransferWorkload.Unblocked, Dropping<IntentAbandoned>, ActorRole.Transactions),
        Of("never sweeps", TransferWorkload.Swept, Dropping<IntentDue>, ActorRole.Transactions),
        Of("reads past an intent", TransferWorkload.Whole, () => new ReadsPastIntents(), ActorRole.Transactions),
        Of("deletes past the primary", DeleteDrill.Gone, () => new ChangesInput(DeleteUnordered)),
        WithWeakQuorums(Of("commits a batch by its own vote when W is 1", TransactionChecker.Serial, () => new CommitsAlone(), ActorRole.Batches)),
    ];

    private static Mutant Of(string name, string promise, Func<Mutation> make, ActorRole role = ActorRole.Gateway) =>
        new($"transfers: {name}", promise, Mutant.Changing(role, make) with { Shape = static shape => shape with { Replicas = 3 } })
        {
            Changes = Occurrence.Never,
            Scenario = options => options with { Transfers = true, Roomy = true, Founded = true, NoRestore = true, Operations = 20, Ids = Occurrence.Never },
        };

    private static Mutant WithWeakQuorums(Mutant mutant) => mutant with
    {
        Seams = mutant.Seams with { Shape = static shape => shape with { Replicas = 3, WritesAlone = true, HasOwnN = true } },
        Scenario = options => mutant.Scenario(options) with { Refuse = false, Formats = FormatScenario.Newest },
    };

    private static Message DeleteUnordered(IActorContext context, Message message) =>
        message is GatewayDeleteRequest delete ? delete with { Options = delete.Options with { KeepsSiblings = true } } : message;

    private static Mutant WithTrustingSuccessors(Mutant mutant) => mutant with
    {
        Seams = mutant.Seams with
        {
            ActorPlans = options => [.. mutant.Seams.ActorPlans(options)
                .Select(plan => plan.Role == ActorRole.Order ? plan with { Make = () => new TrustsPredecessors(plan.Make()) } : plan)],
        },
    };

    private static Func<Mutation> Rewriting(Func<TransactionOperation, TransactionOperation> change, TransactionVerb? stallsAt = null) =>
        () => new RewritesSteps(change, stallsAt);

    private static ChangesInput Dropping<T>() => new(static (_, message) => message is T ? null : message);

    // The loss of a response alone breaks no promise.
    private static Message? ConsentBlindly(IActorContext context, Message message)
    {
        if (message is not ConsentRequest consent)
            return message is ProgramResponse && context.Random.Next(2) == 0 ? null : message;
        context.Send(consent.ReplyTo, new ConsentResponse(consent.Ticket, consent.Group, IsGiven: true));
        return null;
    }
}

/// <summary>Has staged transactions recovered while an intent is late, which alone breaks no promise. Its fences leave the holds.</summary>
internal sealed class RecoversEarly : Mutation
{
    public override Message? In(IActorContext context, Message message)
    {
        if (message is not GatewayOperationRequest late)
            return message;
        context.Send(context.Self with { Role = ActorRole.Gateway }, late);
        return null;
    }

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is not GatewayOperationRequest { Operation: TransactionOperation step } request)
            return message;
        if (step.Verb == TransactionVerb.Stage)
            context.StartTimer(TimeSpan.FromMilliseconds(30), new IntentAbandoned(step.Keys[0], step.Decision));
        if (step.Verb != TransactionVerb.Prepare || context.Random.Next(2) == 0)
            return step.Verb == TransactionVerb.Fence ? request with { Operation = step with { Version = 0 } } : message;
        context.StartTimer(TimeSpan.FromMilliseconds(150), message);
        return null;
    }
}

/// <summary>The same for registers, whose fences may run at another owner than their holds. Its late intents take any ballot.</summary>
internal sealed class IgnoresPins : Mutation
{
    public override Message? In(IActorContext context, Message message)
    {
        switch (message)
        {
            case GatewayOperationRequest { Operation: TransactionOperation { Verb: TransactionVerb.Stage, Keys: [{ IsStrong: true } key, ..] } stage }:
                context.StartTimer(TimeSpan.FromMilliseconds(30), new IntentAbandoned(key, stage.Decision));
                return message;
            case IntentAbandoned:
                context.Send(context.Self with { Role = ActorRole.Transactions }, message);
                return null;
            case GatewayStrongRequest { Operation: TransactionOperation { Verb: TransactionVerb.Fence } fence } request:
                return request with { Operation = fence with { Version = 0 } };
            case GatewayStrongRequest { Operation: TransactionOperation { IsPinned: true } prepare } request when context.Random.Next(2) == 0:
                context.StartTimer(TimeSpan.FromMilliseconds(150), request with { Operation = prepare with { IsPinned = false } });
                return null;
            default:
                return message;
        }
    }
}

/// <summary>Sweeps each root at once and refuses its coordinator's applications, which alone breaks no promise. Parts lack keys.</summary>
internal sealed class SweepsRootsEarly : Mutation
{
    private readonly HashSet<ulong> _roots = [];

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is not GatewayOperationRequest { Operation: TransactionOperation step } request)
            return message;
        if (step is { Verb: TransactionVerb.DecideCommit, Keys: [] } && _roots.Add(step.Decision.Record))
            context.StartTimer(TimeSpan.FromMilliseconds(30), new IntentDue(request.Hashed!));
        if (step is { Verb: TransactionVerb.Apply, Id.BeganTicks: > 0 } && _roots.Contains(step.Decision.Record))
            return request with { Options = request.Options with { W = int.MaxValue } };
        return step is { Verb: TransactionVerb.OpenRecord, Keys: [var first, ..] } && first.Hash % 2 == 0
            ? request with { Operation = step with { Keys = [StoreKey.Of(first.Bucket, "other"u8)] } }
            : message;
    }
}

/// <summary>Tells the coordinator that its commit is recorded, and writes nothing.</summary>
internal sealed class SkipsDecision : Mutation
{
    public override Message? In(IActorContext context, Message message)
    {
        if (message is not GatewayOperationRequest { Operation: TransactionOperation { Verb: TransactionVerb.DecideCommit } step } request)
            return message;
        var record = new DecisionRecord(step.Decision.Sequence, IsCommitted: true, 0, []);
        context.Send(request.ReplyTo, new GatewayOperationResponse(new OperationResult(TransactionCodec.Encode(new([new(record.Encode())])))) { Ticket = request.Ticket });
        return null;
    }
}

/// <param name="stallsAt">Some of these steps wait until the holds have lapsed. That alone breaks no promise, but shows a fault sooner.</param>
internal sealed class RewritesSteps(Func<TransactionOperation, TransactionOperation> change, TransactionVerb? stallsAt) : Mutation
{
    public override Message? In(IActorContext context, Message message)
    {
        if (((message as GatewayOperationRequest)?.Operation ?? (message as GatewayStrongRequest)?.Operation) is not TransactionOperation step)
            return message;
        if (step.Verb == stallsAt && context.Random.Next(stallsAt == TransactionVerb.Hold ? 20 : 3) == 0)
            context.StartTimer(TimeSpan.FromSeconds(2.5), message);
        else if (stallsAt is null || step.Verb != TransactionVerb.Renew)
            return message is GatewayOperationRequest request ? request with { Operation = change(step) } : (GatewayStrongRequest)message with { Operation = change(step) };
        return null;
    }
}

/// <summary>Leaves committed intents for readers to meet, and tells those that they are settled.</summary>
internal sealed class ReadsPastIntents : Mutation
{
    public override Message? In(IActorContext context, Message message)
    {
        if (message is not SettleRequest read)
            return message;
        context.Send(read.ReplyTo, new SettleResponse(Error: null));
        return null;
    }

    public override Message? Out(IActorContext context, Address to, Message message) =>
        message is GatewayOperationRequest { Operation: TransactionOperation { Verb: TransactionVerb.Apply, Id.BeganTicks: > 0 } } apply && apply.Hashed!.Hash % 2 == 0 && context.Random.Next(20) > 0
            ? apply with { Options = apply.Options with { W = int.MaxValue } }
            : message;
}

/// <summary>Lets the successor of a hold commit on the version from before its predecessor. No message has that version.</summary>
internal sealed class TrustsPredecessors(Actor order) : Actor
{
    public override void Start(IActorContext context) => order.Start(context);

    public override void Receive(IActorContext context, Message message)
    {
        order.Receive(context, message);
        foreach (object gate in ((IDictionary)Field(order, "_sequencer", "<Holds>k__BackingField", "_gates")!).Values)
        {
            if (Field(gate, "_successor", "<Draft>k__BackingField", "_startVersion") is StrongBox<ulong?> expected)
                expected.Value ??= ((StrongBox<ulong?>)Field(gate, "_hold", "<Draft>k__BackingField", "_startVersion")!).Value;
        }
    }

    private static object? Field(object? owner, params string[] path) =>
        path.Aggregate(owner, static (one, name) => one?.GetType().GetField(name, BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(one));
}

/// <summary>Refuses some commits late, so that successors see their changes. That alone breaks no promise.</summary>
internal sealed class RefusesDecisions(bool repliesEarly = false) : Mutation
{
    public override Message? In(IActorContext context, Message message)
    {
        // A reader's confirmation is the step that waits for its predecessor.
        if (repliesEarly && message is GatewayOperationRequest { Operation: TransactionOperation { Verb: TransactionVerb.ConfirmAndRelease } read } confirm)
            return confirm with { Operation = read with { Verb = TransactionVerb.Release } };
        if (message is not GatewayOperationRequest { Operation: TransactionOperation { Verb: TransactionVerb.Stage } step } request
            || context.Random.Next(2) == 0)
            return message;
        context.StartTimer(TimeSpan.FromMilliseconds(50), request with { Operation = step with { Verb = TransactionVerb.DecideAbort, Keys = [] } });
        return null;
    }
}

/// <summary>Sends the steps of a batch through the gateway, where mutations see them. Those of registers go there when they are turned back.</summary>
internal sealed class StepsPassGateway : Mutation
{
    public static ActorPlan Wrap(ActorPlan plan) =>
        plan.Role == ActorRole.Transactions ? plan with { Make = () => new MutantActor(plan.Make(), new StepsPassGateway()) } : plan;

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is not StepsRequest batch)
            return message;
        foreach (OrderRequest step in batch.Steps)
        {
            var options = new RequestOptions(W: step.NeedsEachDatacenter ? Quorums.Each : step.W);
            if (step.Key.IsStrong)
                context.Send(context.Self, new StepsResponse([new StepDone(step.Ticket, Result: null)], context.Now));
            else
                context.Send(context.Self with { Role = ActorRole.Gateway }, new GatewayOperationRequest(new(step.Key.Bucket, step.Key.Name), step.Operation, options, context.Self, step.Key) { Ticket = step.Ticket });
        }

        return null;
    }
}

/// <summary>Takes the vote of its own replica for that of all owners, and sends them few of its accepts.</summary>
internal sealed class CommitsAlone : Mutation
{
    public override Message? In(IActorContext context, Message message) => message is AcceptsResponse votes
        ? new AcceptsResponse([.. votes.Tickets.Where(ticket => !AcceptsRequest.IsTicketOfBatch(ticket))
            .SelectMany(ticket => Enumerable.Range(0, 3).Select(rank => (ticket / JointQuorum.RanksMax * JointQuorum.RanksMax) + (ulong)rank))])
        : message;

    public override Message? Out(IActorContext context, Address to, Message message) => message is AcceptsRequest && context.Random.Next(4) > 0 ? null : message;
}
