using AkkaKv.Core.Kernel;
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
