#pragma warning disable CS0618 // Programs of the first release use the client as an IAkkaKv.
#pragma warning disable CS1591 // The attributes name the documented replacements.
using AkkaKv.Api;

namespace AkkaKv.Client;

public sealed partial class AkkaKvClient : IAkkaKv
{
    private AkkaKvAdapter Adapter => new(this, Admin, Diagnostics);

    ValueTask<GetReply> IAkkaKv.GetAsync(EntryKey key, RequestOptions options, CancellationToken cancellation) =>
        Adapter.GetAsync(key, options, cancellation);

    ValueTask<PutReply> IAkkaKv.PutAsync(EntryKey key, PutRequest put, RequestOptions options, CancellationToken cancellation) =>
        Adapter.PutAsync(key, put, options, cancellation);

    ValueTask<PutReply> IAkkaKv.DeleteAsync(EntryKey key, CausalContext? context, RequestOptions options, CancellationToken cancellation) =>
        Adapter.DeleteAsync(key, context, options, cancellation);

    [Obsolete("Use Diagnostics.MembersAsync.")]
    public ValueTask<IReadOnlyList<MemberInfo>> MembersAsync(CancellationToken cancellation) => Adapter.MembersAsync(cancellation);

    [Obsolete("Use Diagnostics.RingAsync.")]
    public ValueTask<RingInfo> RingAsync(CancellationToken cancellation) => Adapter.RingAsync(cancellation);

    [Obsolete("Use Diagnostics.ReportAsync.")]
    public ValueTask<NodeReport> ReportAsync(CancellationToken cancellation) => Adapter.ReportAsync(cancellation);

    [Obsolete("Use Diagnostics.HealthAsync.")]
    public ValueTask<NodeHealth> HealthAsync(CancellationToken cancellation) => Adapter.HealthAsync(cancellation);

    [Obsolete("Use Diagnostics.PlacementAsync.")]
    public ValueTask<(PlacementInfo? Placement, KvError? Error)> PlacementAsync(
        EntryKey key, RequestOptions options, CancellationToken cancellation) => Adapter.PlacementAsync(key, options, cancellation);

    [Obsolete("Use Diagnostics.StartRepairAsync.")]
    public ValueTask<RepairInfo?> RepairAsync(CancellationToken cancellation) => Adapter.RepairAsync(cancellation);

    [Obsolete("Use Admin.StatusAsync.")]
    public ValueTask<ClusterChangeInfo?> ClusterAsync(CancellationToken cancellation) => Adapter.ClusterAsync(cancellation);

    [Obsolete("Use Admin.StageAsync or Admin.UnstageAsync.")]
    public ValueTask<ChangeReply> StageAsync(ClusterChange change, bool takenBack, CancellationToken cancellation) =>
        Adapter.StageAsync(change, takenBack, cancellation);

    [Obsolete("Use Admin.PlanAsync.")]
    public ValueTask<PlanReply> PlanAsync(CancellationToken cancellation) => Adapter.PlanAsync(cancellation);

    [Obsolete("Use Admin.CommitAsync.")]
    public ValueTask<ChangeReply> CommitAsync(long epoch, CancellationToken cancellation) => Adapter.CommitAsync(epoch, cancellation);

    [Obsolete("Use Admin.AbortAsync.")]
    public ValueTask<ChangeReply> AbortAsync(IReadOnlyList<string> dead, CancellationToken cancellation) =>
        Adapter.AbortAsync(dead, cancellation);

    [Obsolete("Use DiagnosticsOf(endpoint).HealthAsync.")]
    public async ValueTask<(NodeHealth? Health, KvError? Error)> HealthOfAsync(Uri endpoint, CancellationToken cancellation) =>
        AkkaKvAdapter.PairOf(await DiagnosticsOf(endpoint).HealthAsync(cancellation).ConfigureAwait(false));

    [Obsolete("Use DiagnosticsOf(endpoint).ReportAsync.")]
    public async ValueTask<(NodeReport? Report, KvError? Error)> ReportOfAsync(Uri endpoint, CancellationToken cancellation) =>
        AkkaKvAdapter.PairOf(await DiagnosticsOf(endpoint).ReportAsync(cancellation).ConfigureAwait(false));

    [Obsolete("Use DiagnosticsOf(endpoint).StartRepairAsync.")]
    public async ValueTask<(RepairReply? Repair, KvError? Error)> StartRepairOfAsync(Uri endpoint, CancellationToken cancellation) =>
        RepairReply.PairOf(await DiagnosticsOf(endpoint).StartRepairAsync(cancellation).ConfigureAwait(false));

    [Obsolete("Use DiagnosticsOf(endpoint).RepairAsync.")]
    public async ValueTask<(RepairReply? Repair, KvError? Error)> RepairOfAsync(Uri endpoint, CancellationToken cancellation) =>
        RepairReply.PairOf(await DiagnosticsOf(endpoint).RepairAsync(cancellation).ConfigureAwait(false));
}
