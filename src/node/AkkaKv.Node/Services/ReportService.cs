using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Metrics;
using AkkaKv.Node.Stores;
using AkkaKv.Storage;

namespace AkkaKv.Node.Services;

/// <summary>The node's report, and the start of a repair.</summary>
#pragma warning disable CA1001 // The semaphore has no wait handle, so there is nothing to dispose of.
internal sealed class ReportService
#pragma warning restore CA1001
{
    private static readonly TimeSpan SharedCallPause = TimeSpan.FromMilliseconds(50);

    private readonly SemaphoreSlim _startingRepair = new(1, 1);
    private readonly INodeRuntime _runtime;
    private readonly NodePlan _plan;
    private readonly INodeStore _store;
    private readonly GatewayCalls _gateway;
    private readonly SharedCall<NodeReport> _reports;

    public ReportService(INodeRuntime runtime, NodePlan plan, INodeStore store, GatewayCalls gateway, TimeProvider clock)
    {
        (_runtime, _plan, _store, _gateway) = (runtime, plan, store, gateway);
        _reports = new SharedCall<NodeReport>(() => MakeReportAsync(startsRepair: false), SharedCallPause, clock);
    }

    public Task<NodeReport> GetAsync(CancellationToken cancellationToken) => _reports.GetAsync(cancellationToken);

    public async ValueTask<KvResult<RepairStatus>> StartRepairAsync(CancellationToken cancellationToken)
    {
        // One start at a time, so that exactly one of several callers has started the repair and the others have joined it.
        await _startingRepair.WaitAsync(cancellationToken);
        try
        {
            RepairInfo? before = (await _reports.GetAsync(cancellationToken)).Repair;
            if ((await MakeReportAsync(startsRepair: true)).Repair is not { } repair)
                return NodeErrors.RepairTimeout();
            bool isJoined = before is { FinishedAt: null } && before.StartedAt == repair.StartedAt;
            if (!isJoined)
                _store.StartScrub();
            return new RepairStatus(RepairStatus.StateOf(repair, isComplete: true), repair, isJoined);
        }
        finally
        {
            _startingRepair.Release();
        }
    }

    private async Task<NodeReport> MakeReportAsync(bool startsRepair)
    {
        var done = await _gateway.AskAsync<GatewayReportResponse>(replyTo => new GatewayReportRequest(startsRepair, replyTo), default);
        long[] counted = [.. _runtime.CountedByActors];
        counted[(int)Counter.ShedRequests] += _gateway.ShedRequests;
        return _plan.Reported(done?.Report ?? NodeReport.Nothing) with { Counters = CounterNames.Of(counted, _runtime.MessagesDropped) };
    }
}
