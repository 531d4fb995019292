using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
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
        Of("accepts an old term", OrderChecker.Once, ActorRole.Replica, () => new AcceptsOldTerms()),
        Of("a new primary skips its read", OrderChecker.Once, ActorRole.Order, () => new TrustsOwnCopy("")),
        Of("a new primary pops from its own copy", OrderChecker.Popped, ActorRole.Order, () => new TrustsOwnCopy("queue")),
        Of("a new primary sets on its own copy", OrderChecker.Serial, ActorRole.Order, () => new TrustsOwnCopy("register")),
        Of("a new primary takes a missed key for new", OrderChecker.Once, ActorRole.Order, () => new ChangesInput(static (_, message) =>
            message is OrderVoteResponse { Keys: not 0 } promise ? promise with { Keys = 1 } : message)),
        Of("the wall clock decides", OrderChecker.Once, ActorRole.Order, () => new KeepsLaterTime()),
        Of("runs a forwarded command twice", OrderChecker.Once, ActorRole.Runs, () => new ForwardsTwice()),
        Of("runs a command after its deadline", OrderChecker.Fenced, ActorRole.Order, () => new RunsLateSets()),
        Of("replaces unordered updates", OrderChecker.Merged, ActorRole.Order, () => new DropsUnordered()),
        Of("appends without a majority when W is 1", OrderChecker.Once, ActorRole.Runs, () => new Unchanged(),
            static actor => actor is UnorderedCoordinator ? new AppendsWithoutMajority() : null),
        Of("runs a condition without a majority", OrderChecker.Once, ActorRole.Runs, () => new ChangesInput(static (_, message) =>
            message is OrderedCall { Request: GatewayPutRequest { Key.NameText: "swapped" } } put ? put with { Need = OrderNeed.Optional } : message)),
        Of("puts past the commands of its key", OrderChecker.Once, ActorRole.Gateway, () => WritesAtAnyOwner(MixedClients.Database, "log")),
        Of("tests at any owner", OrderChecker.Once, ActorRole.Gateway, () => WritesAtAnyOwner(OrderedCalls.Bucket, "tested")),
        Of("takes no detour", OrderedWorkload.Available, ActorRole.Order, () => new ChangesInput(static (_, message) =>
            message is PrimaryRequest { Route.Via: not null } or PrimaryResponse { Route.Via: not null } ? null : message)),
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

/// <summary>Votes for a deposed primary, and does not tell it of the later term.</summary>
internal sealed class AcceptsOldTerms : Mutation
{
    private readonly HashSet<ulong> _ofPrimaries = [];

    public override Message? In(IActorContext context, Message message)
    {
        if (message is OrderVoteRequest { Kind: not VoteKind.Prepare } vote)
            _ofPrimaries.Add(vote.Ticket);
        return message;
    }

    public override Message? Out(IActorContext context, Address to, Message message) => message switch
    {
        OrderVoteResponse { Outcome: RegisterOutcome.Outbid } vote when _ofPrimaries.Contains(vote.Ticket) =>
            vote with { Outcome = RegisterOutcome.Granted },
        PreVoteResponse poll => poll with { Promised = 0, Primary = null },
        _ => message,
    };
}

/// <summary>Ignores what the other owners hold of the keys that end with this name.</summary>
internal sealed class TrustsOwnCopy(string name) : Mutation
{
    private readonly HashSet<ulong> _reads = [];

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is OrderVoteRequest { Kind: VoteKind.Read } read && to.Node != context.Self.Node
            && read.Key.ToString().EndsWith(name, StringComparison.Ordinal))
            _reads.Add(read.Ticket);
        return message;
    }

    public override Message? In(IActorContext context, Message message) =>
        message is OrderVoteResponse vote && _reads.Contains(vote.Ticket) ? vote with { Object = default } : message;
}

/// <summary>Of two accepted values it keeps the one with the later time of writing, whatever their ballots.</summary>
internal sealed class KeepsLaterTime : Mutation
{
    private readonly Dictionary<StoreKey, (long At, ReadOnlyMemory<byte> Object)> _latest = [];
    private readonly HashSet<AcceptsRequest> _changed = [];

    // As if the primary had sent that value, so that the owner's vote is true.
    public override Message? In(IActorContext context, Message message)
    {
        if (message is not AcceptsRequest batch || _changed.Remove(batch))
            return message;
        batch = batch with { Accepts = Array.ConvertAll(batch.Accepts, Later) };
        _changed.Add(batch);
        context.Send(context.Self, batch);
        return null;
    }

    private Accept Later(Accept accept)
    {
        if (!SiblingSetCodec.TryDecode(accept.Object, out SiblingSet set) || set.Count == 0)
            return accept;
        if (set.Values[^1].Content.WrittenAtMillis is var at && at >= _latest.GetValueOrDefault(accept.Key).At)
            _latest[accept.Key] = (at, accept.Object);
        return accept with { Object = _latest[accept.Key].Object };
    }
}

internal sealed class ForwardsTwice : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is OrderRequest && to.Node != context.Self.Node)
            context.Send(to, message);
        return message;
    }
}

/// <summary>Runs some overwrites long after their clients have given up, as if they had waited in a socket.</summary>
internal sealed class RunsLateSets : Mutation
{
    public override Message? In(IActorContext context, Message message)
    {
        if (message is not OrderRequest { Operation.Overwrites: true } set || set.Deadline == TimeSpan.MaxValue)
            return message;
        context.StartTimer(TimeSpan.FromSeconds(8), set with { Deadline = TimeSpan.MaxValue });
        return null;
    }
}

/// <summary>An ordered write of the hash removes the unordered values that its primary holds.</summary>
internal sealed class DropsUnordered : Mutation
{
    public override bool IsTraced => true;

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is not OrderVoteRequest { Kind: VoteKind.Accept } accept || !accept.Key.Name.Span.SequenceEqual("hash"u8)
            || !SiblingSetCodec.TryDecode(accept.Object, out SiblingSet set))
            return message;
        var tombstone = new ValueContent(default, null, 0, IsTombstone: true);
        SiblingSet removal = SiblingSet.Empty.Put(set.Seen.Without(OrderBallot.Writer).Without(1), new Dot(1, 1), tombstone);
        return accept with { Object = SiblingSetCodec.Encode(set.Merge(removal)) };
    }
}
