using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Ordering;

/// <summary>A step of a transaction for a primary on its coordinator's event loop. Answered by <see cref="OwnStepResponse"/>.</summary>
public sealed record OwnStepRequest(OrderRequest Request) : Message
{
    /// <summary>For the hold of a free key, within the handler that has read this value. It succeeds, and gets no response.</summary>
    internal HeldValue? Value { get; init; }
}

/// <param name="Result">As in <see cref="OrderResponse"/>.</param>
/// <param name="Reply">Takes the place of the encoded one in the result.</param>
public sealed record OwnStepResponse(ulong Ticket, KvResult<OperationResult>? Result, TransactionReply? Reply = null) : Message;

/// <summary>An <see cref="OwnStepRequest"/>, for the table of holds.</summary>
internal sealed class OwnStep(Sequencer sequencer, OwnStepRequest own) : HeldOrderRequest(sequencer, own.Request)
{
    public override HeldValue? PeekOwnCopy(IActorContext context) => own.Value ?? base.PeekOwnCopy(context);

    public override void Answer(IActorContext context, KvResult<OperationResult>? result) => Respond(context, result, reply: null);

    public override void Reply(IActorContext context, KvResult<TransactionReply> reply)
    {
        if (own.Value is null)
            Respond(context, reply.Error ?? (KvResult<OperationResult>)OperationResult.Nothing, reply.ValueOrDefault);
    }

    private void Respond(IActorContext context, KvResult<OperationResult>? result, TransactionReply? reply) =>
        Holds.Respond(context, Key, Step!.Id.Coordinator, new OwnStepResponse(own.Request.Ticket, result, reply));
}
