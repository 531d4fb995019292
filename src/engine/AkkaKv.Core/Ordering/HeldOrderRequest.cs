using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Ordering;

/// <summary>An operation on an ordinary key, for the table of holds.</summary>
internal class HeldOrderRequest(Sequencer sequencer, OrderRequest request) : KeyRequest
{
    public override StoreKey Key => request.Key;

    public override TransactionOperation? Step => request.Operation as TransactionOperation;

    public override TimeSpan Deadline => request.Deadline;

    public override bool Writes => Step?.Writes ?? request.Operation is not CommandOperation { IsRead: true };

    public override NodeId? Via => request.Route.Via;

    protected HoldTable Holds => sequencer.Holds;

    protected ulong Ticket => request.Ticket;

    public override HeldValue? PeekOwnCopy(IActorContext context) => sequencer.PeekOwnCopy(context, request);

    public override void Submit(IActorContext context) => sequencer.Submit(context, request);

    public override void Submit(IActorContext context, KeyAccess access, TimeSpan? timeout = null)
    {
        if (!sequencer.TrySubmitInBatch(context, request, access))
            sequencer.Submit(context, request with { Operation = access, Deadline = context.Now + timeout ?? Deadline });
    }

    public override void Answer(IActorContext context, KvResult<OperationResult>? result) => sequencer.Respond(context, request, result);

    public override void TimeOut(IActorContext context) => Fail(context, OrderErrors.NotBegun());
}
