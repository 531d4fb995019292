using AkkaKv.Api;

namespace AkkaKv.Extensions.Tests.Released;

// Each has the members with which its interface was released, as the class of a user has. Never adapt one to a later change.
internal class AkkaKvClientWrapper(IAkkaKvClient inner) : IAkkaKvClient
{
    public IIdService Ids => inner.Ids;

    public KvLimits Limits => inner.Limits;

    public ValueTask<KvResult<EntrySummary>> HeadAsync(
        EntryKey key, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        inner.HeadAsync(key, OlderRecords.Copy(options), cancellationToken);

    public ValueTask<KvResult<KeyList>> ListKeysAsync(KeyQuery query, CancellationToken cancellationToken = default) =>
        inner.ListKeysAsync(OlderRecords.Copy(query), cancellationToken);

    public ValueTask<KvResult<WriteReceipt>> DeleteAsync(
        EntryKey key, CausalContext? context = null, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        inner.DeleteAsync(key, context, OlderRecords.Copy(options), cancellationToken);

    public ValueTask<IReadOnlyList<KvResult<WriteReceipt>>> DeleteManyAsync(
        IReadOnlyList<BatchDelete> deletes, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        inner.DeleteManyAsync(deletes, OlderRecords.Copy(options), cancellationToken);

    public ValueTask<KvResult<EntrySnapshot>> GetAsync(
        EntryKey key, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        inner.GetAsync(key, OlderRecords.Copy(options), cancellationToken);

    public ValueTask<IReadOnlyList<KvResult<EntrySnapshot>>> GetManyAsync(
        IReadOnlyList<EntryKey> keys, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        inner.GetManyAsync(keys, OlderRecords.Copy(options), cancellationToken);

    public ValueTask<KvResult<WriteReceipt>> PutAsync(
        EntryKey key, PutRequest put, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        inner.PutAsync(key, put, OlderRecords.Copy(options), cancellationToken);

    public ValueTask<IReadOnlyList<KvResult<WriteReceipt>>> PutManyAsync(
        IReadOnlyList<BatchPut> puts, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        inner.PutManyAsync(puts, OlderRecords.Copy(options), cancellationToken);

    public ValueTask<KvResult<KeyEventPage>> PollEventsAsync(WatchQuery query, CancellationToken cancellationToken = default) =>
        inner.PollEventsAsync(query, cancellationToken);

    public ValueTask<KvResult<StrongResult>> ExecuteAsync(StrongRequest request, CancellationToken cancellationToken = default) =>
        inner.ExecuteAsync(OlderRecords.Copy(request), cancellationToken);
}

internal sealed class AkkaKvNodeWrapper(IAkkaKvNode inner) : AkkaKvClientWrapper(new AkkaKvClientWrapper(inner)), IAkkaKvNode
{
    public IAccessControl? Access => inner.Access;

    public ClusterFacts? Facts => inner.Facts;

    public void CountShedRequest() => inner.CountShedRequest();

    public ValueTask<KvResult<CheckpointInfo>> CloseCheckpointAsync(string id, CancellationToken cancellationToken = default) =>
        inner.CloseCheckpointAsync(id, cancellationToken);

    public ValueTask<KvResult<CheckpointInfo>> OpenCheckpointAsync(CancellationToken cancellationToken = default) =>
        inner.OpenCheckpointAsync(cancellationToken);

    public ValueTask<KvResult<byte[]>> ReadCheckpointAsync(
        string id, string file, long offset, CancellationToken cancellationToken = default) =>
        inner.ReadCheckpointAsync(id, file, offset, cancellationToken);

    public ValueTask<KvResult<ChangeReceipt>> AbortAsync(
        IReadOnlyList<string>? dead = null, CancellationToken cancellationToken = default) =>
        inner.AbortAsync(dead, cancellationToken);

    public ValueTask<KvResult<ChangeReceipt>> CommitAsync(long epoch, CancellationToken cancellationToken = default) =>
        inner.CommitAsync(epoch, cancellationToken);

    public ValueTask<KvResult<ChangePlanInfo>> PlanAsync(CancellationToken cancellationToken = default) =>
        inner.PlanAsync(cancellationToken);

    public ValueTask<KvResult<ChangeReceipt>> StageAsync(ClusterChange change, CancellationToken cancellationToken = default) =>
        inner.StageAsync(change, cancellationToken);

    public ValueTask<KvResult<ClusterStatus>> StatusAsync(CancellationToken cancellationToken = default) =>
        inner.StatusAsync(cancellationToken);

    public ValueTask<KvResult<ChangeReceipt>> UnstageAsync(string node, CancellationToken cancellationToken = default) =>
        inner.UnstageAsync(node, cancellationToken);

    public ValueTask<KvResult<KeyPage>> ScanAsync(string? bucket = null, ulong cursor = 0, CancellationToken cancellationToken = default) =>
        inner.ScanAsync(bucket, cursor, cancellationToken);

    public ValueTask<KvResult<NodeHealth>> HealthAsync(CancellationToken cancellationToken = default) =>
        inner.HealthAsync(cancellationToken);

    public ValueTask<KvResult<IReadOnlyList<MemberInfo>>> MembersAsync(CancellationToken cancellationToken = default) =>
        inner.MembersAsync(cancellationToken);

    public ValueTask<KvResult<PlacementInfo>> PlacementAsync(
        EntryKey key, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        inner.PlacementAsync(key, OlderRecords.Copy(options), cancellationToken);

    public ValueTask<KvResult<RepairStatus>> RepairAsync(CancellationToken cancellationToken = default) =>
        inner.RepairAsync(cancellationToken);

    public ValueTask<KvResult<NodeReport>> ReportAsync(CancellationToken cancellationToken = default) =>
        inner.ReportAsync(cancellationToken);

    public ValueTask<KvResult<RingInfo>> RingAsync(CancellationToken cancellationToken = default) => inner.RingAsync(cancellationToken);

    public ValueTask<KvResult<RepairStatus>> StartRepairAsync(CancellationToken cancellationToken = default) =>
        inner.StartRepairAsync(cancellationToken);
}

internal sealed class IdServiceWrapper(IIdService inner) : IIdService
{
    public ValueTask<KvResult<SnowflakeInfo>> DecodeAsync(long id, CancellationToken cancellationToken = default) =>
        inner.DecodeAsync(id, cancellationToken);

    public ValueTask<KvResult<IdBatch>> NextAsync(IdScheme scheme, int count = 1, CancellationToken cancellationToken = default) =>
        inner.NextAsync(scheme, count, cancellationToken);

    public ValueTask<KvResult<ClientLease>> LeaseWorkerAsync(Guid holder, long nowMillis, CancellationToken cancellationToken = default) =>
        inner.LeaseWorkerAsync(holder, nowMillis, cancellationToken);

    public ValueTask<KvResult<ClientRelease>> ReleaseWorkerAsync(
        Guid holder, long lastMillis, CancellationToken cancellationToken = default) =>
        inner.ReleaseWorkerAsync(holder, lastMillis, cancellationToken);
}

internal sealed class BucketAdminWrapper(IBucketAdmin inner) : IBucketAdmin
{
    public ValueTask<KvResult<BucketReceipt>> ConfigureAsync(
        string bucket, BucketSettings? settings, CancellationToken cancellationToken = default) =>
        inner.ConfigureAsync(bucket, settings, cancellationToken);

    public ValueTask<KvResult<BucketReceipt>> EmptyAsync(
        string bucket, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        inner.EmptyAsync(bucket, options, cancellationToken);

    public ValueTask<KvResult<BucketInfo>> GetAsync(string bucket, CancellationToken cancellationToken = default) =>
        inner.GetAsync(bucket, cancellationToken);

    public ValueTask<KvResult<IReadOnlyList<BucketInfo>>> ListAsync(CancellationToken cancellationToken = default) =>
        inner.ListAsync(cancellationToken);
}

[Obsolete("Like its interface.")]
internal sealed class AkkaKvWrapper(IAkkaKv inner) : IAkkaKv
{
    public IIdService Ids => inner.Ids;

    public KvLimits Limits => inner.Limits;

    public ValueTask<ChangeReply> AbortAsync(IReadOnlyList<string> dead, CancellationToken cancellation) =>
        inner.AbortAsync(dead, cancellation);

    public ValueTask<ClusterChangeInfo?> ClusterAsync(CancellationToken cancellation) => inner.ClusterAsync(cancellation);

    public ValueTask<ChangeReply> CommitAsync(long epoch, CancellationToken cancellation) => inner.CommitAsync(epoch, cancellation);

    public ValueTask<PutReply> DeleteAsync(EntryKey key, CausalContext? context, RequestOptions options, CancellationToken cancellation) =>
        inner.DeleteAsync(key, context, options, cancellation);

    public ValueTask<GetReply> GetAsync(EntryKey key, RequestOptions options, CancellationToken cancellation) =>
        inner.GetAsync(key, options, cancellation);

    public ValueTask<NodeHealth> HealthAsync(CancellationToken cancellation) => inner.HealthAsync(cancellation);

    public ValueTask<IReadOnlyList<MemberInfo>> MembersAsync(CancellationToken cancellation) => inner.MembersAsync(cancellation);

    public ValueTask<(PlacementInfo? Placement, KvError? Error)> PlacementAsync(
        EntryKey key, RequestOptions options, CancellationToken cancellation) =>
        inner.PlacementAsync(key, options, cancellation);

    public ValueTask<PlanReply> PlanAsync(CancellationToken cancellation) => inner.PlanAsync(cancellation);

    public ValueTask<PutReply> PutAsync(EntryKey key, PutRequest put, RequestOptions options, CancellationToken cancellation) =>
        inner.PutAsync(key, put, options, cancellation);

    public ValueTask<RepairInfo?> RepairAsync(CancellationToken cancellation) => inner.RepairAsync(cancellation);

    public ValueTask<NodeReport> ReportAsync(CancellationToken cancellation) => inner.ReportAsync(cancellation);

    public ValueTask<RingInfo> RingAsync(CancellationToken cancellation) => inner.RingAsync(cancellation);

    public ValueTask<ChangeReply> StageAsync(ClusterChange change, bool takenBack, CancellationToken cancellation) =>
        inner.StageAsync(change, takenBack, cancellation);
}
