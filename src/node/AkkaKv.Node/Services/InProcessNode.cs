using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Overview;

namespace AkkaKv.Node.Services;

/// <summary>The API of a node in this process, which may be starting or stopping.</summary>
/// <remarks>
/// The protocols get an instance that responds immediately, with "not ready" while no node is open, because their clients retry. A program
/// gets one as its client: those calls go through <see cref="ClientCalls"/>.
/// </remarks>
internal sealed class InProcessNode(NodeLifecycle lifecycle, ClientCalls? calls = null) : IAkkaKvNode, IBucketCounter, IFloorAdmin,
    IBackupRelay, IPurger, IObservedNode, ILocalNode, IIdService, IBucketAdmin, ICheckpointBuffers
{
    public InProcessNode()
        : this(new NodeLifecycle())
    {
    }

    private delegate ValueTask<KvResult<T>> Call<in TAsk, T>(IAkkaKvNode to, TAsk ask, CancellationToken stop)
        where T : class;

    public NodeLifecycle Lifecycle => lifecycle;

    public KvLimits Limits => lifecycle.Limits;

    public ClusterFacts? Facts => lifecycle.Facts;

    public TimeProvider Clock => lifecycle.Clock;

    public IAccessControl? Access => lifecycle.Access;

    public IIdService Ids => this;

    public IBucketAdmin Buckets => this;

    public KvResult<IClusterObserver> Observer => (Node as IObservedNode)?.Observer ?? NotReady();

    public KvResult<ICommandStore> Commands => (Node as IObservedNode)?.Commands ?? NotReady();

    public TimeSpan ClockCorrection => (Node as ILocalNode)?.ClockCorrection ?? TimeSpan.Zero;

    bool ILocalNode.SyncsWrites => Node is ILocalNode { SyncsWrites: true };

    public long KeysEvicted => (Node as ILocalNode)?.KeysEvicted ?? 0;

    (long Used, long Max)? ILocalNode.StoreMemory => (Node as ILocalNode)?.StoreMemory;

    public long KeysExpired => (Node as ILocalNode)?.KeysExpired ?? 0;

    private IAkkaKvNode? Node => lifecycle.Node;

    /// <summary>A program's client of this node. Its calls appear in the node's metrics.</summary>
    public static IAkkaKvClient ClientOf(IAkkaKvNode node)
    {
        NodeLifecycle shared = (node as InProcessNode)?.Lifecycle ?? NodeLifecycle.Of(node);
        return new InProcessNode(shared, new ClientCalls(shared) { Requests = RequestGate.Of(node).Metrics });
    }

    /// <summary>A client of the node that is open at each attempt. Its calls appear in no metrics.</summary>
    public static IAkkaKvClient ClientOf(NodeLifecycle nodes, TimeSpan deadline) =>
        new InProcessNode(nodes, new ClientCalls(nodes) { Deadline = deadline });

    public long? EvictionSizeOf(string bucket) => (Node as ILocalNode)?.EvictionSizeOf(bucket);

    public void CountShedRequest() => Node?.CountShedRequest();

    public ValueTask<KvResult<EntrySnapshot>> GetAsync(EntryKey key, RequestOptions? options, CancellationToken cancellationToken) =>
        CallAsync(
            (key, options),
            static (to, ask, stop) => to.GetAsync(ask.key, ask.options, stop),
            new("get", key?.Bucket, options?.Timeout),
            cancellationToken);

    public ValueTask<KvResult<WriteReceipt>> PutAsync(
        EntryKey key, PutRequest put, RequestOptions? options, CancellationToken cancellationToken) => CallAsync(
        (key, put, options, calls),
        static (to, ask, stop) => to.PutAsync(ask.key, ask.calls?.ByClusterTime(ask.put) ?? ask.put, ask.options, stop),
        new(put?.ContentType == ContentTypes.Update ? "update" : "put", key?.Bucket, options?.Timeout),
        cancellationToken);

    public ValueTask<KvResult<WriteReceipt>> DeleteAsync(
        EntryKey key, CausalContext? context, RequestOptions? options, CancellationToken cancellationToken) => CallAsync(
        (key, context, options),
        static (to, ask, stop) => to.DeleteAsync(ask.key, ask.context, ask.options, stop),
        new("delete", key?.Bucket, options?.Timeout),
        cancellationToken);

    public ValueTask<KvResult<StrongResult>> ExecuteAsync(StrongRequest request, CancellationToken cancellationToken) => CallAsync(
        (request, calls),
        static (to, ask, stop) => to.ExecuteAsync(ask.calls?.ByClusterTime(ask.request) ?? ask.request, stop),
        calls is null ? default : ClientCalls.ShapeOf(request),
        cancellationToken);

    public ValueTask<KvResult<KeyList>> ListKeysAsync(KeyQuery query, CancellationToken cancellationToken) =>
        CallAsync(query, static (to, ask, stop) => to.ListKeysAsync(ask, stop), new("list", query?.Bucket), cancellationToken);

    public ValueTask<KvResult<KeyCount>> CountNextKeysAsync(KeyQuery query, CancellationToken cancellationToken) =>
        CallAsync(query, static (to, ask, stop) => to.CountNextKeysAsync(ask, stop), new("list", query?.Bucket), cancellationToken);

    public ValueTask<KvResult<KeyEventPage>> PollEventsAsync(WatchQuery query, CancellationToken cancellationToken) =>
        CallAsync(query, static (to, ask, stop) => to.PollEventsAsync(ask, stop), new(SkipsQueue: true), cancellationToken);

    public ValueTask<KvResult<IdBatch>> NextAsync(IdScheme scheme, int count, CancellationToken cancellationToken) =>
        CallAsync((scheme, count), static (to, ask, stop) => to.Ids.NextAsync(ask.scheme, ask.count, stop), default, cancellationToken);

    public ValueTask<KvResult<SnowflakeInfo>> DecodeAsync(long id, CancellationToken cancellationToken) =>
        CallAsync(id, static (to, ask, stop) => to.Ids.DecodeAsync(ask, stop), default, cancellationToken);

    public ValueTask<KvResult<ClientLease>> LeaseWorkerAsync(Guid holder, long nowMillis, CancellationToken cancellationToken) =>
        CallAsync(holder, (to, ask, stop) => to.Ids.LeaseWorkerAsync(ask, nowMillis, stop), new(IsIdempotent: true), cancellationToken);

    public ValueTask<KvResult<ClientRelease>> ReleaseWorkerAsync(Guid holder, long lastMillis, CancellationToken cancellationToken) =>
        CallAsync(holder, (to, ask, stop) => to.Ids.ReleaseWorkerAsync(ask, lastMillis, stop), new(IsIdempotent: true), cancellationToken);

    public ValueTask<KvResult<IReadOnlyList<BucketInfo>>> ListAsync(CancellationToken cancellationToken) =>
        CallAsync(default(ValueTuple), static (to, _, stop) => to.Buckets.ListAsync(stop), default, cancellationToken);

    public ValueTask<KvResult<BucketInfo>> GetAsync(string bucket, CancellationToken cancellationToken) =>
        CallAsync(bucket, static (to, ask, stop) => to.Buckets.GetAsync(ask, stop), default, cancellationToken);

    public ValueTask<KvResult<BucketReceipt>> ConfigureAsync(
        string bucket, BucketSettings? settings, CancellationToken cancellationToken) =>
        CallAsync(bucket, (to, ask, stop) => to.Buckets.ConfigureAsync(ask, settings, stop), new(IsIdempotent: true), cancellationToken);

    public ValueTask<KvResult<BucketReceipt>> EmptyAsync(string bucket, RequestOptions? options, CancellationToken cancellationToken) =>
        CallAsync(bucket, (to, ask, stop) => to.Buckets.EmptyAsync(ask, options, stop), default, cancellationToken);

    public ValueTask<KvResult<NodeHealth>> HealthAsync(CancellationToken cancellationToken) => lifecycle.HealthAsync(cancellationToken);

    public ValueTask<KvResult<IReadOnlyList<MemberInfo>>> MembersAsync(CancellationToken cancellationToken) =>
        Node?.MembersAsync(cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<RingInfo>> RingAsync(CancellationToken cancellationToken) =>
        Node?.RingAsync(cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<PlacementInfo>> PlacementAsync(EntryKey key, RequestOptions? options, CancellationToken cancellationToken) =>
        Node?.PlacementAsync(key, options, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<NodeReport>> ReportAsync(CancellationToken cancellationToken) =>
        Node?.ReportAsync(cancellationToken) ?? new(NodeReport.Nothing);

    public ValueTask<KvResult<RepairStatus>> RepairAsync(CancellationToken cancellationToken) =>
        Node?.RepairAsync(cancellationToken) ?? new(RepairStatus.Of(NodeReport.Nothing));

    public ValueTask<KvResult<RepairStatus>> StartRepairAsync(CancellationToken cancellationToken) =>
        Node?.StartRepairAsync(cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<ClusterStatus>> StatusAsync(CancellationToken cancellationToken) =>
        Node?.StatusAsync(cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<ChangeReceipt>> StageAsync(ClusterChange change, CancellationToken cancellationToken) =>
        Node?.StageAsync(change, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<ChangeReceipt>> UnstageAsync(string node, CancellationToken cancellationToken) =>
        Node?.UnstageAsync(node, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<ChangePlanInfo>> PlanAsync(CancellationToken cancellationToken) =>
        Node?.PlanAsync(cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<ChangeReceipt>> CommitAsync(long epoch, CancellationToken cancellationToken) =>
        Node?.CommitAsync(epoch, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<ChangeReceipt>> AbortAsync(IReadOnlyList<string>? dead, CancellationToken cancellationToken) =>
        Node?.AbortAsync(dead, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<ChangeReceipt>> SetWithoutMajorityAsync(WithoutMajority? choice, CancellationToken cancellationToken) =>
        Node?.SetWithoutMajorityAsync(choice, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<IReadOnlyList<BucketUsage>>> UsageAsync(string? bucket, CancellationToken cancellationToken) =>
        (Node as IBucketCounter)?.UsageAsync(bucket, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<KeyPage>> ScanAsync(string? bucket, ulong cursor, CancellationToken cancellationToken) =>
        Node?.ScanAsync(bucket, cursor, cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<FloorsReceipt>> RaiseFloorsAsync(FloorsOrder order, CancellationToken cancellationToken) =>
        (Node as IFloorAdmin)?.RaiseFloorsAsync(order, cancellationToken) ?? new(NotReady());

    public Task<KvResult<BackupReceipt>> SendAsync(BackupOrder order, CancellationToken cancellationToken) =>
        (Node as IBackupRelay)?.SendAsync(order, cancellationToken) ?? Task.FromResult<KvResult<BackupReceipt>>(NotReady());

    public Task<KvResult<PurgeStatus>> StartPurgeAsync(CancellationToken cancellationToken) =>
        (Node as IPurger)?.StartPurgeAsync(cancellationToken) ?? Task.FromResult<KvResult<PurgeStatus>>(NotReady());

    public Task<KvResult<PurgeStatus>> PurgeStatusAsync(string? id, CancellationToken cancellationToken) =>
        (Node as IPurger)?.PurgeStatusAsync(id, cancellationToken) ?? Task.FromResult<KvResult<PurgeStatus>>(NotReady());

    public ValueTask<KvResult<CheckpointInfo>> OpenCheckpointAsync(CancellationToken cancellationToken) =>
        Node?.OpenCheckpointAsync(cancellationToken) ?? new(NotReady());

    public ValueTask<KvResult<byte[]>> ReadCheckpointAsync(string id, string file, long offset, CancellationToken cancellationToken) =>
        Node?.ReadCheckpointAsync(id, file, offset, cancellationToken) ?? new(NotReady());

    ValueTask<KvResult<PartRead>> ICheckpointBuffers.ReadIntoAsync(
        string id, string file, long offset, Memory<byte> into, CancellationToken stop) =>
        Node?.ReadIntoAsync(id, file, offset, into, stop) ?? new(NotReady());

    public ValueTask<KvResult<CheckpointInfo>> CloseCheckpointAsync(string id, CancellationToken cancellationToken) =>
        Node?.CloseCheckpointAsync(id, cancellationToken) ?? new(NotReady());

    // The arguments come apart from the function, so that a request of a protocol allocates nothing here.
    private ValueTask<KvResult<T>> CallAsync<TAsk, T>(TAsk ask, Call<TAsk, T> call, ClientCalls.Shape shape, CancellationToken stop)
        where T : class => calls is null ? AttemptAsync(ask, call, stop) : calls.RunAsync(AttemptOf(ask, call, stop), shape, stop);

    private Func<ValueTask<KvResult<T>>> AttemptOf<TAsk, T>(TAsk ask, Call<TAsk, T> call, CancellationToken stop)
        where T : class => () => AttemptAsync(ask, call, stop);

    private ValueTask<KvResult<T>> AttemptAsync<TAsk, T>(TAsk ask, Call<TAsk, T> call, CancellationToken stop)
        where T : class => Node is { } open ? call(open, ask, stop) : new(NotReady());

    private KvError NotReady() => lifecycle.NotReady();
}
