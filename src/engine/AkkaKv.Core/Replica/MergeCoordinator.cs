using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>Has a replica of this node merge some objects of one key in their order.</summary>
/// <param name="ended">Gets the last refusal, or <see cref="ReplicaOutcome.Done"/>.</param>
internal sealed class MergeCoordinator(
    Address replica, ReplicaMergeRequest request, IEnumerable<ReadOnlyMemory<byte>> objects, Action<IActorContext, ReplicaOutcome> ended)
    : Actor
{
    private readonly Queue<ReadOnlyMemory<byte>> _objects = new(objects);
    private ReplicaOutcome _outcome;

    /// <summary>Answers a request with an <see cref="ObjectBundle"/>.</summary>
    public static void MergeBundle(IActorContext context, ReplicaMergeRequest merge, ObjectBundle bundle) => context.Spawn(
        ActorRole.Request,
        new MergeCoordinator(context.Self, merge with { Source = merge.Source ?? merge.ReplyTo.Node }, bundle.Objects, (then, outcome) =>
            then.Send(merge.ReplyTo, new ReplicaMergeResponse(merge.Ticket, outcome))));

    /// <summary>For an actor of a partition that cannot open another node's object: its own replica catches up with that node.</summary>
    /// <param name="resume">Makes the actor's next message from an object that includes the given one; from null after a failure.</param>
    public static void CatchUp(
        IActorContext context, StoreKey key, ReadOnlyMemory<byte> foreign, NodeId source, long epoch,
        Func<ReadOnlyMemory<byte>?, Message> resume)
    {
        Address actor = context.Self;
        var merge = new ReplicaMergeRequest(key, foreign, 0, actor, epoch) { Source = source, UsesReserve = actor.Role == ActorRole.Order };
        context.Spawn(ActorRole.Request, new MergeCoordinator(actor with { Role = ActorRole.Replica }, merge, [foreign], (then, outcome) =>
            then.Send(actor, outcome == ReplicaOutcome.Done && PageStore.Of(then).TryRead(then, key) is { } own
                ? resume(SiblingSetCodec.Encode(own))
                : resume(default(ReadOnlyMemory<byte>?)))));
    }

    /// <summary>The same for a primary. The vote arrives again, with the own replica's merge in place of its object.</summary>
    public static void CatchUp(IActorContext context, StoreKey key, OrderVoteResponse vote, NodeId source, long epoch) =>
        CatchUp(context, key, vote.Object, source, epoch, merged => merged is { } bytes
            ? vote with { Object = bytes }
            : new OrderVoteResponse(vote.Ticket, RegisterOutcome.Unsure, vote.Promised));

    public override void Start(IActorContext context) => Continue(context);

    public override void Receive(IActorContext context, Message message)
    {
        if (message is not ReplicaMergeResponse done)
            return;
        _outcome = done.Outcome == ReplicaOutcome.Done ? _outcome : done.Outcome;
        Continue(context);
    }

    // A head whose pages are lost does not concern those of other writers.
    private void Continue(IActorContext context)
    {
        if (_outcome is ReplicaOutcome.Done or ReplicaOutcome.PagesMissing && _objects.TryDequeue(out ReadOnlyMemory<byte> next))
        {
            context.Send(replica, request with { Object = next, ReplyTo = context.Self, IsRelayed = true, IsRepair = request.IsRepair });
            return;
        }

        ended(context, _outcome);
        context.Stop();
    }
}
