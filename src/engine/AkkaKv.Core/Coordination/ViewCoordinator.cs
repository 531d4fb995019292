using AkkaKv.Api;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Coordination;

/// <summary>Answers a read of a paged value at an owner, after its replica has merged the rest of the quorum.</summary>
internal sealed class ViewCoordinator(ReplicaViewRequest request, Address replica, long wholeBytesMax) : Actor
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly bool[] _hasAnswered = new bool[request.Owners.Count + request.Fallbacks.Count];
    private int _merged;
    private int _pageMisses;

    public override void Start(IActorContext context)
    {
        ulong slot = 0;
        foreach (NodeId owner in request.Owners)
            context.Send(replica with { Node = owner }, new ReplicaReadRequest(request.Key, slot++, context.Self, request.Epoch));
        foreach (NodeId fallback in request.Fallbacks)
            context.Send(new Address(fallback, ActorRole.Hints, replica.Number), new HintReadRequest(request.Key, slot++, context.Self));
        if (slot == 0)
            Answer(context);
        else
            context.StartTimer(Patience, new CoordinatorTimeout(CoordinationPhase.Gathering));
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case ReplicaReadResponse done when IsOpen(done.Ticket): OnRead(context, done); break;
            case ReplicaMergeResponse done: OnMerged(context, done.Ticket, done.Outcome); break;
            case PageArrived: Answer(context); break;
            case CoordinatorTimeout: End(context, new ReplicaViewResponse(request.Ticket, ReplicaOutcome.Busy, default)); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private bool IsOpen(ulong slot) => slot < (ulong)_hasAnswered.Length && !_hasAnswered[slot];

    private bool IsOwner(ulong slot) => slot < (ulong)request.Owners.Count;

    private void OnRead(IActorContext context, ReplicaReadResponse done)
    {
        _hasAnswered[done.Ticket] = true;
        if (done.Outcome != ReplicaOutcome.Done)
        {
            OnMerged(context, done.Ticket, done.Outcome);
            return;
        }

        context.Send(replica, new ReplicaMergeRequest(request.Key, done.Object, done.Ticket, context.Self, request.Epoch)
        {
            Source = IsOwner(done.Ticket) ? request.Owners[(int)done.Ticket] : null,
            IsOptional = !IsOwner(done.Ticket),
        });
    }

    private void OnMerged(IActorContext context, ulong slot, ReplicaOutcome outcome)
    {
        if (outcome != ReplicaOutcome.Done && IsOwner(slot))
            End(context, new ReplicaViewResponse(request.Ticket, outcome, default));
        else if (++_merged == _hasAnswered.Length)
            Answer(context);
    }

    private void Answer(IActorContext context)
    {
        try
        {
            PageStore.Of(context).Cold.TryRun(context, ref _pageMisses, new PageArrived(request.Key), () =>
                End(context, request.Query.Part is { Snapshot: not null } kept ? ViewOf(kept, context) : ViewOf(context)));
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            End(context, new ReplicaViewResponse(request.Ticket, ReplicaOutcome.Corrupt, default));
        }
    }

    private ReplicaViewResponse ViewOf(PartQuery kept, IActorContext context)
    {
        KvResult<ValuePart> part = PartSnapshots.ReadKept(context, request.Key, kept);
        return new ReplicaViewResponse(request.Ticket, ReplicaOutcome.Done, default) { Part = part.ValueOrDefault, Error = part.Error };
    }

    private ReplicaViewResponse ViewOf(IActorContext context)
    {
        SiblingSet set = PageStore.Of(context).Read(request.Key);
        KvResult<EntrySnapshot> view = ClientView.Of(context, request.Key, set, request.Query, wholeBytesMax);

        // Commands decode their value outside the event loop, so they need its entries.
        bool sendsEntries = view.ValueOrDefault?.Siblings is [.., { Entries: not null }];
        return new ReplicaViewResponse(
            request.Ticket, ReplicaOutcome.Done, sendsEntries ? SiblingSetCodec.EncodeWhole(set) : SiblingSetCodec.Encode(set))
        {
            Siblings = sendsEntries ? [] : view.ValueOrDefault?.Siblings ?? [],
            Part = view.ValueOrDefault?.Part,
            Error = view.Error,
        };
    }

    private void End(IActorContext context, ReplicaViewResponse response)
    {
        context.Send(request.ReplyTo, response);
        context.Stop();
    }
}
