using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;

namespace AkkaKv.Core.Gateway;

/// <summary>Reads a further page of a strong key's snapshot. That is in the memory of one node, so the read bypasses the log.</summary>
internal sealed class SnapshotCoordinator(RequestPlan plan, StrongRequest request, NodeId holder) : Actor
{
    public override void Start(IActorContext context)
    {
        int rank = plan.Owners.RankOf(holder);
        if (rank < 0 || !plan.IsReachable(rank))
        {
            End(context, PartErrors.SnapshotGone());
            return;
        }

        context.Send(plan.ReplicaOf(rank), new RegisterSnapshotRequest(plan.Key, request, context.Self));
        context.StartTimer(plan.Quorum.Timeout, new RegisterResponse(StrongErrors.NoMajority(mayAppear: false, [holder.Name])));
    }

    public override void Receive(IActorContext context, Message message)
    {
        if (message is RegisterResponse { Result.ValueOrDefault: null or { Steps.Count: 1 } } done)
            End(context, done.Result);
    }

    private void End(IActorContext context, KvResult<StrongResult> result)
    {
        context.Send(plan.ReplyTo, new RegisterResponse(result));
        context.Send(plan.Gateway, new RequestEnded(RequestKind.Forward, null, plan.Epoch));
        context.Stop();
    }
}
