using AkkaKv.Api;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Reaping;

namespace AkkaKv.Core.Gateway;

/// <summary>
/// Requests the status of all parts of this node and combines the responses. Parts that do not respond within a second are left out.
/// </summary>
internal sealed class ReportCoordinator(ClusterView view, int partitions, GatewayReportRequest request) : Actor
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly HintTotals _hints = new();
    private readonly ReapTotals _reaping = new();
    private MembershipStatusResponse? _members;
    private AntiEntropyStatusResponse? _comparisons;
    private RepairStatusResponse? _repair;
    private TimerId _timer;
    private int _missing;

    public override void Start(IActorContext context)
    {
        _timer = context.StartTimer(Patience, new TooLate());
        Ask(context, ActorRole.Membership, 0, new MembershipStatusRequest(context.Self));
        Ask(context, ActorRole.AntiEntropy, 0, new AntiEntropyStatusRequest(context.Self));
        Message repair = request.StartsRepair ? new RepairStartRequest(context.Self) : new RepairStatusRequest(context.Self);
        Ask(context, ActorRole.AntiEntropy, 0, repair);
        for (int partition = 0; partition < partitions; partition++)
        {
            Ask(context, ActorRole.Hints, (ulong)partition, new HintsStatusRequest(context.Self));
            Ask(context, ActorRole.Reaper, (ulong)partition, new ReapStatusRequest(context.Self));
        }
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case MembershipStatusResponse response: _members = response; break;
            case AntiEntropyStatusResponse response: _comparisons = response; break;
            case RepairStatusResponse response: _repair = response; break;
            case HintsStatusResponse response: _hints.Add(response); break;
            case ReapStatusResponse response: _reaping.Add(response); break;
            case TooLate: Answer(context); return;
            default: return; // Reply to a different request; ignore.
        }

        if (--_missing == 0)
            Answer(context);
    }

    private void Ask(IActorContext context, ActorRole role, ulong number, Message question)
    {
        _missing++;
        context.Send(new Address(context.Self.Node, role, number), question);
    }

    private void Answer(IActorContext context)
    {
        IReadOnlyList<HintsInfo> hints = _hints.ByTarget();
        var report = new NodeReport(
            MemberReports.Of(view.Members(), _members, _comparisons, hints),
            hints,
            _reaping.Total(),
            new AntiEntropyInfo(_comparisons?.TreeBytes ?? 0, _comparisons?.Pause ?? TimeSpan.Zero, _comparisons?.WaitingFor.Text ?? "")
            {
                Exchanges = [.. _comparisons?.Exchanges.Select(exchange => exchange.InfoAt(context.Now)) ?? []],
            },
            _repair?.Repair,
            _missing == 0);
        context.Send(request.ReplyTo, new GatewayReportResponse(report));
        context.CancelTimer(_timer);
        context.Stop();
    }

    private sealed record TooLate : Message;
}
