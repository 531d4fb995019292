using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Ordering;

/// <summary>A step of a <see cref="StepsRequest"/>, for the table of holds.</summary>
internal sealed class BatchedStep(Sequencer sequencer, OrderRequest request, LoopWrites loop, Address replyTo)
    : HeldOrderRequest(sequencer, request)
{
    public override void Answer(IActorContext context, KvResult<OperationResult>? result) => Respond(context, new(Ticket, result));

    public override void Reply(IActorContext context, KvResult<TransactionReply> reply)
    {
        if (reply.IsSuccess && replyTo.Node == context.Self.Node)
            Respond(context, new StepDone(Ticket, (KvResult<OperationResult>)OperationResult.Nothing, reply.Value));
        else
            base.Reply(context, reply);
    }

    private void Respond(IActorContext context, in StepDone done)
    {
        if (done.IsLarge || Holds.Withholds(Key))
            Holds.Respond(context, Key, replyTo, new StepsResponse([done], context.Now));
        else
            loop.Answer(context, replyTo, done);
    }
}
