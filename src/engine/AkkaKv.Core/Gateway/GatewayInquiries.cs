using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Gateway;

/// <summary>Answers the questions about the cluster that a gateway takes.</summary>
internal static class GatewayInquiries
{
    /// <remarks>Before the first ring the answers are empty; that is not an error, except for a placement.</remarks>
    public static void Answer(IActorContext context, Message request, RequestPlanner planner)
    {
        ClusterView? view = planner.NotReady() is null
            ? new(planner.Ring, planner.Reachability!, planner.Options.Places, context.Self.Node)
            : null;
        switch (request)
        {
            case GatewayMembersRequest members:
                TimeSpan clockAhead = planner.IsClockAhead(context, out TimeSpan ahead) ? ahead : TimeSpan.Zero;
                context.Send(members.ReplyTo, new GatewayMembersResponse(view?.Members() ?? []) { ClockAhead = clockAhead });
                break;
            case GatewayRingRequest ring:
                context.Send(ring.ReplyTo, new GatewayRingResponse(view?.Ring() ?? new RingInfo(0, 0, 0, [], [])));
                break;
            case GatewayPlacementRequest placement:
                KvError? error = planner.Resolve(placement, out StoreKey key, out Quorum quorum);
                KvResult<PlacementInfo> result = error is null ? view!.Placement(placement.Key, key, quorum.N) : error;
                context.Send(placement.ReplyTo, new GatewayPlacementResponse(result));
                break;
            case GatewayReportRequest report when view is not null:
                context.Spawn(ActorRole.Request, new ReportCoordinator(view, planner.Ring.Partitions, report));
                break;
            case GatewayReportRequest report: context.Send(report.ReplyTo, new GatewayReportResponse(NodeReport.Nothing)); break;
            default: throw new InvariantException($"{request.GetType().Name} is no question about the cluster");
        }
    }
}
