using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

internal static class OrderMutants
{
    public static Mutant[] All =>
    [
        Of("runs a command twice", OrderChecker.Once, ActorRole.Gateway, () => new RepeatsCommands("log")),
        Of("runs the command of a register twice", OrderChecker.Serial, ActorRole.Gateway, () => new RepeatsCommands("register")),
        Of("pops without removing", OrderChecker.Popped, ActorRole.Groups, () => ChangesInput.OfCommands(static command =>
            command.Request.Name == "lpop" ? new([[.. "lindex"u8], command.Parts[1], [.. "0"u8]], IsResp3: false) : command)),
        Of("runs a command after its deadline", OrderChecker.Fenced, ActorRole.Gateway, () => new RunsLateSets()),
        Of("replaces unordered updates", OrderChecker.Merged, ActorRole.Apply, () => new DropsUnordered()),
        Of("appends without a majority when W is 1", OrderChecker.Once, ActorRole.Origin, () => new Unchanged(),
            static actor => actor is UnorderedCoordinator ? new AppendsWithoutMajority() : null),
        Of("runs a condition without a majority", OrderChecker.Once, ActorRole.Origin, () => new ChangesInput(static (_, message) =>
            message is OrderedCall { Request: GatewayPutRequest { Key.NameText: "swapped" } } put ? put with { Need = OrderNeed.Optional } : message)),
        Of("puts past the commands of its key", OrderChecker.Once, ActorRole.Gateway, () => WritesAtAnyOwner(MixedClients.Database, "log")),
        Of("tests at any owner", OrderChecker.Once, ActorRole.Gateway, () => WritesAtAnyOwner(OrderedCalls.Bucket, "tested")),
        Of("relays no task", OrderedWorkload.Available, ActorRole.Origin, ChangesInput.Dropping<LeaderRequests>),
    ];

    private static ChangesInput WritesAtAnyOwner(string bucket, string key) => new((_, message) =>
        message is GatewayPutRequest put && put.Key == EntryKey.FromText(bucket, key)
            ? put with { Options = put.Options with { KeepsSiblings = true } }
            : message);

    // Terms change most often in long runs.
    private static Mutant Of(string name, string promise, ActorRole role, Func<Mutation> make, Func<Actor, Mutation?>? ofSpawned = null) =>
        new($"ordered: {name}", promise, Mutant.Changing(role, make, ofSpawned) with { Shape = static shape => shape with { Replicas = 3, IsLong = true } })
        {
            Ordered = true,
            Changes = Occurrence.Never,
        };
}

/// <summary>Takes the APPEND of a client with a W of 1 for a command that merges.</summary>
internal sealed class AppendsWithoutMajority : Mutation
{
    private CommandQuery? _append;

    // An owner returns no write for such a command, so it runs here on the whole value.
    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is not GatewayGetRequest { Key.NameText: "weak", Options: { W: 1, Part.Command: { } command } } get)
            return message;
        _append = command;
        return get with { Options = get.Options with { Part = null, ForCommands = true } };
    }

    public override Message? In(IActorContext context, Message message)
    {
        if (_append is null || message is not GetResponse { Result.ValueOrDefault: { } entry } read)
            return message;
        var run = new CommandRun(entry.Siblings, context.ClusterNow.ToUnixTimeMilliseconds(), _append.ValueBytesMax, new(_append.Seed));
        run.Run(new CommandOperation(_append.Parts, _append.IsResp3));
        PutRequest? put = run.IsChanged ? run.ToPut(wasWritten: entry.Context is not null) : null;
        var effect = new CommandEffect(run.ResultOf(0, OperationResult.Nothing).Reply, Merges: true, run.IsChanged, put, 0);
        return read with { Result = entry with { Part = ValuePart.Absent with { Effect = effect } } };
    }
}

/// <summary>Runs each command of one key a second time. No client has the number 0.</summary>
internal sealed class RepeatsCommands(string key) : Mutation
{
    public override Message? In(IActorContext context, Message message)
    {
        if (message is GatewayOperationRequest { ReplyTo: { Role: ActorRole.Caller, Number: not 0 } } request && request.Key.NameText == key)
            context.StartTimer(TimeSpan.FromMilliseconds(20), request with { ReplyTo = request.ReplyTo with { Number = 0 } });
        return message;
    }
}

/// <summary>Runs overwrites long after their clients have given up, as if they had waited in a socket.</summary>
internal sealed class RunsLateSets : Mutation
{
    public override Message? In(IActorContext context, Message message)
    {
        if (message is not GatewayOperationRequest { Operation.Overwrites: true, ReplyTo: { Role: ActorRole.Caller, Number: not 0 } } set)
            return message;
        context.StartTimer(TimeSpan.FromSeconds(8), set with { ReplyTo = set.ReplyTo with { Number = 0 } });
        context.Send(set.ReplyTo, new GatewayOperationResponse(new KvError(KvErrorCode.QuorumNotReached, "Timed out.", KvOutcome.Indeterminate)));
        return null;
    }
}

/// <summary>An ordered write of the hash removes the unordered values that its leader has held.</summary>
internal sealed class DropsUnordered : Mutation
{
    public override Message? In(IActorContext context, Message message) =>
        message is ApplyRequest round ? round with { Writes = round.Writes.ConvertAll(WithoutUnordered) } : message;

    private static KeyWrite WithoutUnordered(KeyWrite write)
    {
        if (!write.Key.Name.Span.SequenceEqual("hash"u8) || !SiblingSetCodec.TryDecode(write.Object, out SiblingSet set))
            return write;
        var tombstone = new ValueContent(default, null, 0, IsTombstone: true);
        SiblingSet removal = SiblingSet.Empty.Put(set.Seen.Without(OrderBallot.Writer).Without(1), new Dot(1, 1), tombstone);
        return write with { Object = SiblingSetCodec.Encode(set.Merge(removal)), Includes = 0 };
    }
}
