using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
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
        var barrier = new PipelineTask([new LogStep(write.Key, CommandOperation.BarrierOf(write.Key.Name))]) { WithoutContext = true };
        (OriginView view, Group group) = (calls.View, calls.View.Groups.Of(write.Key));

        // The copies that the leader reads must meet the W copies of the write, whose N may differ from the ring's.
        int meeting = Math.Max(write.Quorum.N, group.Voters) - write.Quorum.CopiesIn(view.Ring) + 1;
        calls.Begin(context, group.Address, new LeaderCall(barrier, OnEnded) { Copies = Math.Max(1, meeting), BeginBy = write.Deadline });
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
