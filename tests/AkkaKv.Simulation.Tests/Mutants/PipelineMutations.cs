using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Runs;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.Log;

namespace AkkaKv.Simulation.Tests.Mutants;

internal static class PipelineMutants
{
    public static Mutant[] All =>
    [
        Of("acknowledges a whole batch of which a part was taken", PipelineChecker.Whole, () => new AcknowledgesWholeBatches()),
        Of("votes for all accepts of a batch after storing the first", AcceptChecker.Promise, () => new StoresFirstAccept(), ActorRole.Order),
        new("pipelines: votes for a batch with one outdated term", AcceptChecker.Promise, new WorldSeams
        {
            ActorPlans = options => Mutant.Changing(ActorRole.Order, () => new OverlooksOldTerm(options.Topology.Partitions)).ActorPlans(options),

            // Terms change most often in long runs.
            Shape = static shape => shape with { Formats = FormatScenario.Newest, Replicas = 3, IsLong = true },
        }) { Ordered = true, Changes = Occurrence.Never },
        Of("lets followers pass a command that waits", PipelineChecker.InOrder, () => new LetsFollowersPass()),
        new("pipelines: answers from its own pages whatever the other owners have", PipelineChecker.Whole,
            Mutant.Changing(ActorRole.Runs, () => new BelievesOwnPages()) with { Shape = static shape => shape with { LoopsMax = 1 } })
        {
            Ordered = true,
            Changes = Occurrence.Never,
            Scenario = static run => run with { Pages = true },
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

    private static Mutant Of(string name, string promise, Func<Mutation> make, ActorRole role = ActorRole.Batches) =>
        new($"pipelines: {name}", promise, Mutant.Changing(role, make)) { Ordered = true, Changes = Occurrence.Never };
}

internal sealed class AcknowledgesWholeBatches : Mutation
{
    private OrderRequest[] _batch = [];

    public override Message? In(IActorContext context, Message message)
    {
        _batch = (message as BatchRequest)?.Requests ?? [];
        if (message is not OrderResponse done)
            return message;
        context.Send(done.Route.Back(context.Self, done.Ticket), done);
        return null;
    }

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is not BatchResponse response || _batch.Any(one => one.Operation is CommandOperation { IsRead: true }))
            return message;
        foreach (OrderRequest dropped in _batch[response.Taken..])
        {
            var done = new OrderResponse(dropped.Route, dropped.Ticket, OperationResult.Nothing, context.Now);
            context.StartTimer(TimeSpan.FromMilliseconds(10), done);
        }

        return response with { Taken = _batch.Length };
    }
}

/// <summary>The first command of a batch reaches its queue a little after the others.</summary>
internal sealed class LetsFollowersPass : Mutation
{
    public override Message? In(IActorContext context, Message message)
    {
        if (message is not BatchRequest { Reserves: false, Requests: [var first, _, ..] requests }
            || requests.Count(one => one.Key.Equals(first.Key)) > 1)
            return message;
        context.StartTimer(TimeSpan.FromMilliseconds(30), new BatchRequest([first], Reserves: false));
        return new BatchRequest(requests[1..], Reserves: false);
    }
}

/// <summary>The other owners seem to have the reader's version of each paged value.</summary>
internal sealed class BelievesOwnPages : Mutation
{
    private readonly Dictionary<ulong, ulong?[]> _ownVersions = [];

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is CopiesRequest request)
            _ownVersions[request.Ticket] = Array.ConvertAll(request.Keys, query => PagedVersionOf(context.Store, query.Key));
        return message;
    }

    public override Message? In(IActorContext context, Message message) =>
        message is CopiesResponse response && _ownVersions.Remove(response.Ticket, out ulong?[]? versions)
            ? response with { Copies = [.. response.Copies.Zip(versions, static (copy, own) => copy with { Version = own ?? copy.Version })] }
            : message;

    private static ulong? PagedVersionOf(IStoreReader store, StoreKey key) =>
        store.TryRead(key, out ReadOnlyMemory<byte> stored) && ObjectHead.NeedsPages(stored) ? store.VersionOf(key) : null;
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

internal sealed class StoresFirstAccept : Mutation
{
    public override Message? In(IActorContext context, Message message)
    {
        if (message is not AcceptsRequest { Accepts: [var first, .. { Length: > 0 } rest] } batch)
            return message;
        context.Send(batch.ReplyTo, new AcceptsResponse([.. rest.Select(one => one.Ticket)]));
        return batch with { Accepts = [first] };
    }
}

/// <summary>Votes for a whole batch, although its replica has promised a later term than that of one accept.</summary>
internal sealed class OverlooksOldTerm(int partitions) : Mutation
{
    private AcceptsRequest? _batch;

    public override Message? In(IActorContext context, Message message)
    {
        _batch = message as AcceptsRequest;
        if (_batch is not { Accepts.Length: > 1 } || context.Random.Next(2) == 0)
            return message;

        // That alone breaks no promise, but lets terms end meanwhile.
        context.StartTimer(TimeSpan.FromSeconds(5), message);
        return null;
    }

    // Such an accept is not staged, but goes to its replica alone.
    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (_batch is not { Accepts.Length: > 1 } batch || message is not OrderVoteRequest alone)
            return message;
        context.Store.Read(RegisterState.TermKeyOf((int)to.Number, partitions), StoreSpace.Objects, out ReadOnlyMemory<byte> promise);
        if (!SiblingSetCodec.TryDecode(promise, out SiblingSet record) || RegisterState.Of(record).Promised <= alone.Term)
            return message;
        context.Send(batch.ReplyTo, new AcceptsResponse([batch.Ticket]));
        return null;
    }
}
