using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>Has a replica of this node merge some objects of one key in their order.</summary>
/// <param name="ended">Gets the first refusal, or <see cref="ReplicaOutcome.Done"/>.</param>
internal sealed class MergeCoordinator(
    Address replica, ReplicaMergeRequest request, IEnumerable<ReadOnlyMemory<byte>> objects, Action<IActorContext, ReplicaOutcome> ended)
    : Actor
{
    // Changes that are written together repeat each other in their heads.
    private const int UnderWayMax = 32;

    private readonly ReadOnlyMemory<byte>[] _objects = [.. objects];
    private ReplicaOutcome _outcome;
    private int _window = UnderWayMax;
    private int _next;
    private int _underWay;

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
        (Address actor, var merge) = (context.Self, new ReplicaMergeRequest(key, foreign, 0, context.Self, epoch) { Source = source });
        context.Spawn(ActorRole.Request, new MergeCoordinator(actor with { Role = ActorRole.Replica }, merge, [foreign], (then, outcome) =>
            then.Send(actor, outcome == ReplicaOutcome.Done && PageStore.Of(then).TryRead(then, key) is { } own
                ? resume(SiblingSetCodec.Encode(own))
                : resume(default(ReadOnlyMemory<byte>?)))));
    }

    public override void Start(IActorContext context) => Continue(context);

    public override void Receive(IActorContext context, Message message)
    {
        if (message is not ReplicaMergeResponse done)
            return;
        _underWay--;
        // Missing pages let the sender drop its hint, so they must not hide a failure of the store.
        if (done.Outcome != ReplicaOutcome.Done && _outcome is ReplicaOutcome.Done or ReplicaOutcome.PagesMissing)
            _outcome = done.Outcome;
        // The bundle alone may exceed the replica's bounds, and would then be refused each time.
        if (_underWay == 0 && _outcome == ReplicaOutcome.Busy && _window > 1 && _objects.Length > 1)
            (_outcome, _window, _next) = (ReplicaOutcome.Done, 1, 0);
        Continue(context);
    }

    // A change without its base does not concern those of other writers.
    private void Continue(IActorContext context)
    {
        bool hasFailed = _outcome is not (ReplicaOutcome.Done or ReplicaOutcome.PagesMissing);
        for (; _underWay < _window && _next < _objects.Length && !hasFailed; _underWay++)
            context.Send(replica, request with { Object = _objects[_next++], ReplyTo = context.Self, IsRelayed = true });
        if (_underWay > 0)
            return;
        ended(context, _outcome);
        context.Stop();
    }
}
