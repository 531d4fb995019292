using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

internal static class OrderMutants
{
    public static Mutant[] All =>
    [
        Of("accepts an old term", OrderChecker.Once, ActorRole.Replica, () => new AcceptsOldTerms()),
        Of("a new primary skips its read", OrderChecker.Once, ActorRole.Order, () => new TrustsOwnCopy(static (_, _) => true)),
        Of("a new primary pops from its own copy", OrderChecker.Popped, ActorRole.Order, () => new TrustsOwnCopy(static (_, _) => true, "queue")),
        Of("a new primary sets on its own copy", OrderChecker.Serial, ActorRole.Order, () => new TrustsOwnCopy(static (_, _) => true, "register")),
        Of("the wall clock decides", OrderChecker.Once, ActorRole.Order, () => new TrustsOwnCopy(static (own, other) => own >= other)),
        Of("runs a forwarded command twice", OrderChecker.Once, ActorRole.Order, () => new ForwardsTwice()),
        Of("runs a command after its deadline", OrderChecker.Fenced, ActorRole.Order, () => new RunsLateSets()),
        Of("replaces unordered updates", OrderChecker.Merged, ActorRole.Order, () => new DropsUnordered()),
        Of("takes no detour", OrderedWorkload.Available, ActorRole.Order, () => new ChangesInput(static (_, message) =>
            message is PrimaryRequest { Route.Via: not null } or PrimaryResponse { Route.Via: not null } ? null : message)),
    ];

    // Terms change most often in long runs.
    private static Mutant Of(string name, string promise, ActorRole role, Func<Mutation> make) =>
        new($"ordered: {name}", promise, Mutant.Changing(role, make) with { Shape = static shape => shape with { Replicas = 3, IsLong = true } })
        {
            Ordered = true,
            Changes = Occurrence.Never,
        };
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

/// <summary>Ignores what the other owners hold.</summary>
/// <param name="prefersOwn">Gets the times of writing of the own copy and of the other.</param>
/// <param name="name">Only for this key; null for all.</param>
internal sealed class TrustsOwnCopy(Func<long, long, bool> prefersOwn, string? name = null) : Mutation
{
    private readonly Dictionary<ulong, (StoreKey Key, bool IsOwn)> _reads = [];
    private readonly Dictionary<StoreKey, long> _ownTimes = [];

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is OrderVoteRequest { Kind: VoteKind.Read } read && read.Key.ToString().EndsWith(name ?? "", StringComparison.Ordinal))
            _reads[read.Ticket] = (read.Key, to.Node == context.Self.Node);
        return message;
    }

    public override Message? In(IActorContext context, Message message)
    {
        if (message is not OrderVoteResponse vote || !_reads.TryGetValue(vote.Ticket, out var read)
            || !SiblingSetCodec.TryDecode(vote.Object, out SiblingSet set))
            return message;
        long writtenAt = set.Values is [.., var last] ? last.Content.WrittenAtMillis : 0;
        if (read.IsOwn)
            _ownTimes[read.Key] = writtenAt;
        return !read.IsOwn && prefersOwn(_ownTimes[read.Key], writtenAt) ? vote with { Object = default } : vote;
    }
}

internal sealed class ForwardsTwice : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is OrderRequest && to != context.Self)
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
    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is not OrderVoteRequest { Kind: VoteKind.Accept } accept || !accept.Key.Name.Span.SequenceEqual("hash"u8)
            || !SiblingSetCodec.TryDecode(accept.Object, out SiblingSet set))
            return message;
        var tombstone = new ValueContent(default, null, 0, IsTombstone: true);
        SiblingSet removal = SiblingSet.Empty.Put(Layers.UnorderedOf(set).Seen.Without(1), new Dot(1, 1), tombstone);
        return accept with { Object = SiblingSetCodec.Encode(set.Merge(removal)) };
    }
}
