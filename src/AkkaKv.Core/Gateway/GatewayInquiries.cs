using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Gateway;

/// <summary>Answers the questions about the cluster that a gateway takes.</summary>
internal static class GatewayInquiries
{
    /// <param name="cluster">Null before the first ring. The answers are empty then; that is not an error.</param>
    public static void Answer(IActorContext context, Message request, (ClusterView View, int Partitions)? cluster, TimeSpan clockAhead)
    {
        switch (request)
        {
            case GatewayMembersRequest members:
                context.Send(members.ReplyTo, new GatewayMembersResponse(cluster?.View.Members() ?? []) { ClockAhead = clockAhead });
                break;
            case GatewayRingRequest ring:
                context.Send(ring.ReplyTo, new GatewayRingResponse(cluster?.View.Ring() ?? new RingInfo(0, 0, 0, [], [])));
                break;
            case GatewayReportRequest report when cluster is var (view, partitions):
                context.Spawn(ActorRole.Request, new ReportCoordinator(view, partitions, report));
                break;
            case GatewayReportRequest report: context.Send(report.ReplyTo, new GatewayReportResponse(NodeReport.Nothing)); break;
            default: throw new InvariantException($"{request.GetType().Name} is no question about the cluster");
        }
    }
}
