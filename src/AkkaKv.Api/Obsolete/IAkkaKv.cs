#pragma warning disable CS1591 // The attributes name the documented replacements.
namespace AkkaKv.Api;

[Obsolete("Use IKeyValueStore, IClusterAdmin and INodeDiagnostics.")]
public interface IAkkaKv
{
    KvLimits Limits { get; }

    IIdService Ids { get; }

    ValueTask<GetReply> GetAsync(EntryKey key, RequestOptions options, CancellationToken cancellation);

    ValueTask<PutReply> PutAsync(EntryKey key, PutRequest put, RequestOptions options, CancellationToken cancellation);

    ValueTask<PutReply> DeleteAsync(EntryKey key, CausalContext? context, RequestOptions options, CancellationToken cancellation);

    ValueTask<IReadOnlyList<MemberInfo>> MembersAsync(CancellationToken cancellation);

    ValueTask<RingInfo> RingAsync(CancellationToken cancellation);

    ValueTask<NodeReport> ReportAsync(CancellationToken cancellation);

    ValueTask<NodeHealth> HealthAsync(CancellationToken cancellation);

    ValueTask<(PlacementInfo? Placement, KvError? Error)> PlacementAsync(
        EntryKey key, RequestOptions options, CancellationToken cancellation);

    ValueTask<RepairInfo?> RepairAsync(CancellationToken cancellation);

    ValueTask<ClusterChangeInfo?> ClusterAsync(CancellationToken cancellation);

    ValueTask<ChangeReply> StageAsync(ClusterChange change, bool takenBack, CancellationToken cancellation);

    ValueTask<PlanReply> PlanAsync(CancellationToken cancellation);

    ValueTask<ChangeReply> CommitAsync(long epoch, CancellationToken cancellation);

    ValueTask<ChangeReply> AbortAsync(IReadOnlyList<string> dead, CancellationToken cancellation);
}
