using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Origins;

/// <summary>Runs an <see cref="OrderedCall"/> at the leader of its key, or leaves it to a coordinator that needs none.</summary>
internal sealed class SingleOperation(LeaderCalls calls, OrderedCall request, TimeSpan startedAt)
{
    private TimeSpan Deadline => startedAt + request.Plan.Quorum.Timeout;

    // A voter and its leader are a majority of three. So the version of its copy usually spares the leader a round trip.
    public void Send(IActorContext context)
    {
        (StoreKey key, NodeId self) = (request.Plan.Key, context.Self.Node);
        Group group = calls.View.Groups.Of(key);
        if (!GroupKeys.NeedsMajority(request: null, key) || group.Majority != 2 || !group.Address.Voters.Contains(self)
            || calls.RouteOf(context, group.Address).Leader == self)
        {
            Send(context, ownVersion: null);
            return;
        }

        var replica = new Address(self, ActorRole.Replica, (ulong)calls.View.Ring.PartitionOf(key));
        context.Spawn(ActorRole.Request, new OwnCopyRead(key, replica, context.Self, (then, version) =>
            Send(then, calls.View.Groups.Of(key).Name == group.Name ? version : null)));
    }

    private void Send(IActorContext context, ulong? ownVersion)
    {
        Group group = calls.View.Groups.Of(request.Plan.Key);
        bool writes = request.Operation is not CommandOperation { IsRead: true };
        if (!writes && calls.View.LacksCopies(request.Plan.Quorum, group))
        {
            Decline(context);
            return;
        }

        var task = new PipelineTask([new LogStep(request.Plan.Key, request.Operation)]) { OriginVersion = ownVersion };
        LeaderCall call = calls.View.CallOf(task, OnEnded, group, request.Plan.Quorum, request.Request.Options, writes, Deadline);
        calls.Begin(context, group.Address, call);
    }

    private void OnEnded(IActorContext context, LeaderCall call)
    {
        KvResult<StepResults> reply = call.Results();
        KvError? error = reply.Error ?? call.Error;
        if (reply.ValueOrDefault is { Results: [var done] })
            request.Succeed(context, done, call.Leader!.Value, context.Now - startedAt);
        else if (error is null || call.Outcome == CallOutcome.Sealed)
            Send(context);
        else if (error is { Code: KvErrorCode.NotEnoughReplicas, Outcome: KvOutcome.NotAttempted })
            Decline(context);
        else
            Fail(context, error);
    }

    private void Decline(IActorContext context)
    {
        if (request.DatacenterRefusal() is { } refusal)
            Fail(context, refusal);
        else if (WideWriteCoordinator.Serves(request))
            context.Spawn(ActorRole.Request, new WideWriteCoordinator(request, Deadline));
        else
            context.Spawn(ActorRole.Request, new UnorderedCoordinator(request, calls.View.Options, Deadline));
    }

    private void Fail(IActorContext context, KvError error)
    {
        context.Count(Counter.QuorumFailures, error.Code == KvErrorCode.QuorumNotReached ? 1 : 0);
        request.Fail(context, error);
    }
}
