using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Overview;

namespace AkkaKv.Node.Services;

/// <summary>
/// The API of a node that may be starting or stopping. It responds immediately, with "not ready" before the node is open and
/// after it has closed.
/// </summary>
internal sealed class StartingNodeService
    : IAkkaKvNode, IBucketCounter, IFloorAdmin, IBackupRelay, IPurger, IObservedNode, ILocalNode, IIdService, ICheckpointBuffers
{
    private volatile string node = "this node";
    private volatile KvLimits limits = new();
    private volatile ClusterFacts? facts;
    private volatile IAkkaKvNode? inner;
    private volatile string reason = "The node is starting: it opens its store and connects to its peers.";
    private volatile bool isStopping;
    private volatile string? failure;
    private volatile Func<string> waiting = static () => "";

    public KvLimits Limits => limits;

    public ClusterFacts? Facts => facts;

    /// <summary>A caller may keep the result from before the node was open.</summary>
    public IIdService Ids => inner?.Ids ?? this;

    public IBucketAdmin Buckets => inner?.Buckets ?? new RefusingBucketAdmin(NotReady());

    /// <summary>Set before <see cref="Configure"/>, after which the routes of a program admit requests.</summary>
    public IAccessControl? Access { get; set; }

    public KvResult<IClusterObserver> Observer => (inner as IObservedNode)?.Observer ?? NotReady();

    public KvResult<ICommandStore> Commands => (inner as IObservedNode)?.Commands ?? NotReady();

    public TimeSpan ClockCorrection => (inner as ILocalNode)?.ClockCorrection ?? TimeSpan.Zero;

    public long KeysEvicted => (inner as ILocalNode)?.KeysEvicted ?? 0;

    (long Used, long Max)? ILocalNode.StoreMemory => (inner as ILocalNode)?.StoreMemory;

    public long KeysExpired => (inner as ILocalNode)?.KeysExpired ?? 0;

    public long? EvictionSizeOf(string bucket) => (inner as ILocalNode)?.EvictionSizeOf(bucket);

    public bool IsOpen => inner is not null;

    /// <summary>The node will serve no more requests.</summary>
    public bool HasEnded => failure is not null || (inner is { } open ? open is NodeService { Stopped.IsCompleted: true } : isStopping);

    /// <summary>Sets the facts that are known from the settings before the node is open.</summary>
    public void Configure(string name, KvLimits limitsOfNode, ClusterFacts factsOfCluster)
    {
        node = name;
        limits = limitsOfNode;
        facts = factsOfCluster;
    }

    /// <summary>Sets the source of the reason why the start waits, as a sentence; empty when it does not wait.</summary>
    public void StartsWith(Func<string> waitsFor) => waiting = waitsFor;

    /// <summary>From now on requests are refused with the cause, and without the advice to retry.</summary>
    public void FailStart(string cause) => failure = $"The start failed: {cause}";

    /// <summary>From now on requests reach the node.</summary>
    public void Open(IAkkaKvNode service)
    {
        waiting = static () => "";
        inner = service;
    }

    /// <summary>From now on the node reports that it is not ready, so that clients move to others. It still serves requests.</summary>
    public void AnnounceStop()
    {
        waiting = static () => "";
        reason = "The node is stopping.";
        isStopping = true;
    }

    /// <summary>From now on new requests are refused; pending ones finish.</summary>
    public void Close()
    {
        AnnounceStop();
        inner = null;
    }

    public void CountShedRequest() => inner?.CountShedRequest();

    public ValueTask<KvResult<EntrySnapshot>> GetAsync(EntryKey key, RequestOptions? options, CancellationToken cancellationToken) =>
        inner?.GetAsync(key, options, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<WriteReceipt>> PutAsync(
        EntryKey key, PutRequest put, RequestOptions? options, CancellationToken cancellationToken) =>
        inner?.PutAsync(key, put, options, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<WriteReceipt>> DeleteAsync(
        EntryKey key, CausalContext? context, RequestOptions? options, CancellationToken cancellationToken) =>
        inner?.DeleteAsync(key, context, options, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<IReadOnlyList<MemberInfo>>> MembersAsync(CancellationToken cancellationToken) =>
        inner?.MembersAsync(cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<StrongResult>> ExecuteAsync(StrongRequest request, CancellationToken cancellationToken) =>
        inner?.ExecuteAsync(request, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<RingInfo>> RingAsync(CancellationToken cancellationToken) =>
        inner?.RingAsync(cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<PlacementInfo>> PlacementAsync(EntryKey key, RequestOptions? options, CancellationToken cancellationToken) =>
        inner?.PlacementAsync(key, options, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<NodeReport>> ReportAsync(CancellationToken cancellationToken) =>
        inner?.ReportAsync(cancellationToken) ?? new(NodeReport.Nothing);

    public ValueTask<KvResult<RepairStatus>> RepairAsync(CancellationToken cancellationToken) =>
        inner?.RepairAsync(cancellationToken) ?? new(RepairStatus.Of(NodeReport.Nothing));

    public ValueTask<KvResult<RepairStatus>> StartRepairAsync(CancellationToken cancellationToken) =>
        inner?.StartRepairAsync(cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<ClusterStatus>> StatusAsync(CancellationToken cancellationToken) =>
        inner?.StatusAsync(cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<ChangeReceipt>> StageAsync(ClusterChange change, CancellationToken cancellationToken) =>
        inner?.StageAsync(change, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<ChangeReceipt>> UnstageAsync(string node, CancellationToken cancellationToken) =>
        inner?.UnstageAsync(node, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<ChangePlanInfo>> PlanAsync(CancellationToken cancellationToken) =>
        inner?.PlanAsync(cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<ChangeReceipt>> CommitAsync(long epoch, CancellationToken cancellationToken) =>
        inner?.CommitAsync(epoch, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<ChangeReceipt>> AbortAsync(IReadOnlyList<string>? dead, CancellationToken cancellationToken) =>
        inner?.AbortAsync(dead, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<ChangeReceipt>> SetWithoutMajorityAsync(WithoutMajority? choice, CancellationToken cancellationToken) =>
        inner?.SetWithoutMajorityAsync(choice, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<NodeHealth>> HealthAsync(CancellationToken cancellationToken) =>
        (isStopping ? null : inner)?.HealthAsync(cancellationToken)
        ?? new(new NodeHealth(node, Ready: false, [Reason], new Dictionary<string, string>(StringComparer.Ordinal)));

    public ValueTask<KvResult<KeyList>> ListKeysAsync(KeyQuery query, CancellationToken cancellationToken) =>
        inner?.ListKeysAsync(query, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<KeyCount>> CountNextKeysAsync(KeyQuery query, CancellationToken cancellationToken) =>
        inner?.CountNextKeysAsync(query, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<IReadOnlyList<BucketUsage>>> UsageAsync(string? bucket, CancellationToken cancellationToken) =>
        (inner as IBucketCounter)?.UsageAsync(bucket, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<KeyEventPage>> PollEventsAsync(WatchQuery query, CancellationToken cancellationToken) =>
        inner?.PollEventsAsync(query, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<KeyPage>> ScanAsync(string? bucket, ulong cursor, CancellationToken cancellationToken) =>
        inner?.ScanAsync(bucket, cursor, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<FloorsReceipt>> RaiseFloorsAsync(FloorsOrder order, CancellationToken cancellationToken) =>
        (inner as IFloorAdmin)?.RaiseFloorsAsync(order, cancellationToken) ?? new(NotReady());

    public Task<KvResult<BackupReceipt>> SendAsync(BackupOrder order, CancellationToken cancellationToken) =>
        (inner as IBackupRelay)?.SendAsync(order, cancellationToken) ?? Task.FromResult<KvResult<BackupReceipt>>(NotReady());

    public Task<KvResult<PurgeStatus>> StartPurgeAsync(CancellationToken cancellationToken) =>
        (inner as IPurger)?.StartPurgeAsync(cancellationToken) ?? Task.FromResult<KvResult<PurgeStatus>>(NotReady());

    public Task<KvResult<PurgeStatus>> PurgeStatusAsync(string? id, CancellationToken cancellationToken) =>
        (inner as IPurger)?.PurgeStatusAsync(id, cancellationToken) ?? Task.FromResult<KvResult<PurgeStatus>>(NotReady());

    public ValueTask<KvResult<CheckpointInfo>> OpenCheckpointAsync(CancellationToken cancellationToken) =>
        inner?.OpenCheckpointAsync(cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<byte[]>> ReadCheckpointAsync(string id, string file, long offset, CancellationToken cancellationToken) =>
        inner?.ReadCheckpointAsync(id, file, offset, cancellationToken) ?? new(NotReady());

    ValueTask<KvResult<PartRead>> ICheckpointBuffers.ReadIntoAsync(
        string id, string file, long offset, Memory<byte> into, CancellationToken stop) =>
        inner?.ReadIntoAsync(id, file, offset, into, stop) ?? new(NotReady());

    public ValueTask<KvResult<CheckpointInfo>> CloseCheckpointAsync(string id, CancellationToken cancellationToken) =>
        inner?.CloseCheckpointAsync(id, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<IdBatch>> NextAsync(IdScheme scheme, int count, CancellationToken cancellationToken) =>
        inner?.Ids.NextAsync(scheme, count, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<SnowflakeInfo>> DecodeAsync(long id, CancellationToken cancellationToken) =>
        inner?.Ids.DecodeAsync(id, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<ClientLease>> LeaseWorkerAsync(Guid holder, long nowMillis, CancellationToken cancellationToken) =>
        inner?.Ids.LeaseWorkerAsync(holder, nowMillis, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<ClientRelease>> ReleaseWorkerAsync(Guid holder, long lastMillis, CancellationToken cancellationToken) =>
        inner?.Ids.ReleaseWorkerAsync(holder, lastMillis, cancellationToken) ?? new(NotReady());

    private string Reason => failure ?? (waiting() is { Length: > 0 } why ? why : reason);

    private KvError NotReady() =>
        NodeErrors.NotServing(node, Reason) is var error && failure is { } cause ? error with { Detail = cause } : error;
}
