using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Origins;

/// <summary>Has the leader of a key merge a majority of its copies, and then acknowledges a plain write.</summary>
/// <remarks>Without a majority no command is ordered either, so the write is acknowledged as it is.</remarks>
internal sealed class PlainWriteMerge(LeaderCalls calls, PlainWriteStored write)
{
    public void Send(IActorContext context)
    {
        var barrier = new PipelineTask([new LogStep(write.Key, CommandOperation.BarrierOf(write.Key.Name))])
        {
            ReadsMajority = true,
            WithoutContext = true,
        };
        calls.Begin(context, calls.View.Groups.Of(write.Key).Address, new LeaderCall(barrier, OnEnded) { BeginBy = write.Deadline });
    }

    private void OnEnded(IActorContext context, LeaderCall call)
    {
        KvResult<StepResults> reply = call.Results();
        KvError? error = reply.Error ?? call.Error;
        if (reply.ValueOrDefault is { Results: [_] } || (error?.Code == KvErrorCode.NotEnoughReplicas && !call.Route.HasMajority))
            context.Send(write.ReplyTo, write.Response);
        else if (error is null || call.Outcome == CallOutcome.Sealed)
            Send(context);
        else
            context.Send(write.ReplyTo, new PutResponse(OrderErrors.NotMerged()));
    }
}
