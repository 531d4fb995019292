#pragma warning disable CS1591 // The attributes name the documented replacements.
namespace AkkaKv.Api;

/// <summary>A failed call throws an <see cref="AkkaKvException"/> if its reply has no place for the error.</summary>
[Obsolete("Use IKeyValueStore, IClusterAdmin and INodeDiagnostics.")]
public sealed class AkkaKvAdapter(IAkkaKvClient store, IClusterAdmin admin, INodeDiagnostics diagnostics) : IAkkaKv
{
    public KvLimits Limits => store.Limits;

    public IIdService Ids => store.Ids;

    public async ValueTask<GetReply> GetAsync(EntryKey key, RequestOptions options, CancellationToken cancellation) =>
        await store.GetAsync(key, options, cancellation).ConfigureAwait(false);

    public async ValueTask<PutReply> PutAsync(EntryKey key, PutRequest put, RequestOptions options, CancellationToken cancellation) =>
        await store.PutAsync(key, put, options, cancellation).ConfigureAwait(false);

    public async ValueTask<PutReply> DeleteAsync(
        EntryKey key, CausalContext? context, RequestOptions options, CancellationToken cancellation) =>
        await store.DeleteAsync(key, context, options, cancellation).ConfigureAwait(false);

    public async ValueTask<IReadOnlyList<MemberInfo>> MembersAsync(CancellationToken cancellation) =>
        (await diagnostics.MembersAsync(cancellation).ConfigureAwait(false)).Value;

    public async ValueTask<RingInfo> RingAsync(CancellationToken cancellation) =>
        (await diagnostics.RingAsync(cancellation).ConfigureAwait(false)).Value;

    public async ValueTask<NodeReport> ReportAsync(CancellationToken cancellation) =>
        (await diagnostics.ReportAsync(cancellation).ConfigureAwait(false)).Value;

    public async ValueTask<NodeHealth> HealthAsync(CancellationToken cancellation) =>
        (await diagnostics.HealthAsync(cancellation).ConfigureAwait(false)).Value;

    public async ValueTask<(PlacementInfo? Placement, KvError? Error)> PlacementAsync(
        EntryKey key, RequestOptions options, CancellationToken cancellation) =>
        PairOf(await diagnostics.PlacementAsync(key, options, cancellation).ConfigureAwait(false));

    public async ValueTask<RepairInfo?> RepairAsync(CancellationToken cancellation) =>
        (await diagnostics.StartRepairAsync(cancellation).ConfigureAwait(false)).Value.Repair;

    public async ValueTask<ClusterChangeInfo?> ClusterAsync(CancellationToken cancellation) =>
        new((await admin.StatusAsync(cancellation).ConfigureAwait(false)).Value);

    public async ValueTask<ChangeReply> StageAsync(ClusterChange change, bool takenBack, CancellationToken cancellation) =>
        ReplyOf(takenBack
            ? await admin.UnstageAsync(change.Node, cancellation).ConfigureAwait(false)
            : await admin.StageAsync(change, cancellation).ConfigureAwait(false));

    public async ValueTask<PlanReply> PlanAsync(CancellationToken cancellation) =>
        ReplyOf(await admin.PlanAsync(cancellation).ConfigureAwait(false));

    public async ValueTask<ChangeReply> CommitAsync(long epoch, CancellationToken cancellation) =>
        ReplyOf(await admin.CommitAsync(epoch, cancellation).ConfigureAwait(false));

    public async ValueTask<ChangeReply> AbortAsync(IReadOnlyList<string> dead, CancellationToken cancellation) =>
        ReplyOf(await admin.AbortAsync(dead, cancellation).ConfigureAwait(false));

    internal static (T? Value, KvError? Error) PairOf<T>(KvResult<T> result)
        where T : class => (result.ValueOrDefault, result.Error);

    private static PlanReply ReplyOf(KvResult<ChangePlanInfo> plan) =>
        plan.Error is { Code: KvErrorCode.NoPlan } refusal ? new(null, refusal.Detail) : new(plan.Value, "");

    private static ChangeReply ReplyOf(KvResult<ChangeReceipt> change) => change.Error switch
    {
        { Outcome: KvOutcome.Indeterminate } unknown => new(Done: false, unknown.Detail, Epoch: 0, IsKnown: false),
        { Code: KvErrorCode.ChangeRefused } refusal => new(Done: false, refusal.Detail, Epoch: 0),
        _ => new(Done: true, change.Value.Detail, change.Value.Epoch),
    };
}
