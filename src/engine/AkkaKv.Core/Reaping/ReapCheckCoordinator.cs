using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Reaping;

/// <summary>A member's answer to one <see cref="DeadKeysRequest"/>.</summary>
/// <remarks>Its stages follow each other: it raises the floor, reads the hints, and asks the replica.</remarks>
/// <param name="reaper">Its number is the partition.</param>
internal sealed class ReapCheckCoordinator(DeadKeysRequest request, Address reaper, ReapView view, RequestBound checks) : Actor
{
    private readonly bool[] _hasHint = new bool[request.Keys.Count];
    private int _reads = request.Keys.Count;

    private Address Replica => reaper with { Role = ActorRole.Replica };

    public override void Start(IActorContext context)
    {
        if (!CanVouch(context))
            Answer(context, _ => ReapVerdict.Unsure);
        else if (request.Floor > 0 && view.Ring!.Owns(reaper.Node, (int)reaper.Number))
            RaiseFloor(context);
        else
            ReadHints(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case ReplicaMergeResponse { Outcome: ReplicaOutcome.Done }: ReadHints(context); break;
            case ReplicaMergeResponse: Answer(context, _ => ReapVerdict.Unsure); break;
            case StoreReadResponse done: OnHintRead(context, done); break;
            case ReplicaAgesResponse when !CanVouch(context): Answer(context, _ => ReapVerdict.Unsure); break;
            case ReplicaAgesResponse done: Answer(context, at => VerdictOf(context, at, done.Ages[at])); break;
            default: break; // A peer's response to a sweep that has ended; ignore.
        }
    }

    // After a failed sync the disk may have an older value that the index lacks.
    private bool CanVouch(IActorContext context) =>
        view.Ring!.Epoch == request.Epoch && view.IsStableFor(request.Grace, context.Now) && !context.Store.IsReadOnly;

    // A register without a record starts above the floor, so that it beats the tombstone of an owner that misses the removal.
    private void RaiseFloor(IActorContext context)
    {
        StoreKey key = RegisterState.FloorKeyOf((int)reaper.Number, view.Ring!.Partitions);
        ReadOnlyMemory<byte> floor = SiblingSetCodec.Encode(RegisterState.FloorOf(request.Floor));
        context.Send(Replica, new ReplicaMergeRequest(key, floor, Ticket: 0, context.Self, request.Epoch));
    }

    private void ReadHints(IActorContext context)
    {
        foreach ((int at, DeadKey dead) in request.Keys.Index())
            context.SendToStore(new StoreReadRequest(dead.Key, (ulong)at, context.Self, StoreSpace.Hints) { ObjectBytesMax = 1 });
    }

    private void OnHintRead(IActorContext context, StoreReadResponse done)
    {
        Invariant.Require(_reads > 0, "the store answers each read once", done.Ticket);
        _hasHint[(int)done.Ticket] = done is not { Outcome: StoreOutcome.Done, Object.IsEmpty: true };
        if (--_reads == 0)
            context.Send(Replica, new ReplicaAgesRequest([.. request.Keys.Select(static one => (one.Key, one.Version))], context.Self));
    }

    private ReapVerdict VerdictOf(IActorContext context, int at, TimeSpan? age)
    {
        if (_hasHint[at])
            return ReapVerdict.Hinted;
        if (age is null)
            return ReapVerdict.Differs;
        if (view.IsInHistory(context.Store, request.Keys[at].Key, request.Grace))
            return ReapVerdict.StillAlive;
        bool isRecent = age < request.Grace || RecentHints.Of(context).MayHaveHad(request.Keys[at].Key, context.Now - request.Grace);
        return isRecent ? ReapVerdict.StillAlive : ReapVerdict.Agreed;
    }

    private void Answer(IActorContext context, Func<int, ReapVerdict> verdictOf)
    {
        ReapVerdict[] verdicts = [.. Enumerable.Range(0, request.Keys.Count).Select(verdictOf)];
        context.Send(request.ReplyTo, new ReapCheckResponse(request.Round, reaper.Node, verdicts));
        checks.Leave();
        context.Stop();
    }
}
