using AkkaKv.Core.Buckets;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

internal static class BucketMutants
{
    public static Mutant[] All =>
    [
        Of("repairs old objects into the new generation", EmptyingChecker.Gone, Mutant.Changing(ActorRole.Replica, () => new OnRetiredMerge(
            static (_, merge, buckets) => merge with { Key = buckets.Current(merge.Key) }))),
        Of("acknowledges a write of an old generation", EmptyingChecker.Kept, Mutant.Changing(ActorRole.Replica, () => new OnRetiredMerge(Acknowledge))),
        Of("does not wait for the members", EmptyingChecker.Kept, Mutant.Changing(ActorRole.Buckets, () => new Unchanged(), _ => new AnswersItsOwnPolls())),
        Of("assumes that no client lowers W", EmptyingChecker.Kept, Mutant.Changing(ActorRole.Buckets, () => new ChangesInput(
            static (_, message) => message is BucketEditRequest edit ? edit with { Clients = new(W: 3) } : message))),
        Of("never purges", BucketWorkload.Purged, Mutant.Changing(ActorRole.Purge, () => new ChangesInput(static (_, _) => null))),
    ];

    // The workload cuts members off by itself, and other faults would mostly end its checks.
    private static Mutant Of(string name, string promise, WorldSeams seams) => new($"buckets: {name}", promise, seams)
    {
        Scenario = options => options with { Buckets = true, Faults = [], Operations = 20, Changes = Occurrence.Never, Ids = Occurrence.Never },
    };

    private static Message? Acknowledge(IActorContext context, ReplicaMergeRequest merge, BucketCatalog buckets)
    {
        context.Send(merge.ReplyTo, new ReplicaMergeResponse(merge.Ticket, ReplicaOutcome.Done));
        return null;
    }
}

internal sealed class OnRetiredMerge(Func<IActorContext, ReplicaMergeRequest, BucketCatalog, Message?> change) : Mutation
{
    private BucketCatalog _buckets = BucketCatalog.Empty;

    public override Message? In(IActorContext context, Message message)
    {
        _buckets = (message as RingChanged)?.Ring.Buckets ?? _buckets;
        return message is ReplicaMergeRequest merge && _buckets.IsRetired(merge.Key) ? change(context, merge, _buckets) : message;
    }
}

/// <summary>Takes the status of its own node for that of every member.</summary>
internal sealed class AnswersItsOwnPolls : Mutation
{
    private readonly Queue<NodeId> _polled = new();

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is not TopologyPollRequest)
            return message;
        _polled.Enqueue(to.Node);
        context.Send(to with { Node = context.Self.Node }, message);
        return null;
    }

    public override Message? In(IActorContext context, Message message) =>
        message is TopologyPollResponse status ? status with { From = _polled.Dequeue() } : message;
}
