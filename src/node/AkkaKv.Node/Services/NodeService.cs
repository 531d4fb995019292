using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Events;
using AkkaKv.Node.Listings;
using AkkaKv.Node.Metrics;
using AkkaKv.Node.Security;
using AkkaKv.Node.Stores;
using AkkaKv.Node.Traffic;
using AkkaKv.Node.Watching;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using AkkaKv.Storage;

namespace AkkaKv.Node.Services;

/// <summary>The API of a node in this process. Derived classes start and stop the node.</summary>
internal abstract class NodeService : IAkkaKvNode, IBucketCounter, IFloorAdmin, ICheckpointBuffers
{
    private static readonly TimeSpan RingWait = TimeSpan.FromSeconds(10);

    private readonly NodePlan _plan;
    private readonly INodeStore _store;
    private readonly INodeRuntime _runtime;
    private readonly ReportService _reports;
    private readonly SharedCall<NodeHealth> _health;
    private readonly GatewayCalls _gateway;
    private readonly CheckpointService _checkpoints;
    private readonly TimeProvider _clock;
    private readonly StrongService _strong;
    private readonly BucketService _buckets;

    /// <param name="plan">The plan of the node after its store was opened.</param>
    private protected NodeService(NodePlan plan, NodeStore store, INodeRuntime runtime, EventLog events, TimeProvider clock)
    {
        _plan = plan;
        NodeId self = plan.Actors.Self;
        _store = store.Store;
        _runtime = runtime;
        _clock = clock;
        Invariant.Require(plan.Actors.Gateway.Gateways == plan.Loops, "every loop has one gateway", plan.Actors.Gateway.Gateways);
        Invariant.Require(
            plan.Actors.Topology.Partitions == store.Partitions, "the store is cut by the ring's partitions", store.Partitions);
        Events = events;
        _gateway = new GatewayCalls(runtime, self, store.Partitions, plan.Loops)
        {
            ChecksDirectory = plan.Actors.Directories is not null,
        };
        Topology = new TopologyService(_gateway, self, clock)
        {
            Guarantees = () => RingOfTransactions is { } ring ? new GuaranteeReport(plan, ring) : null,
        };
        _reports = new ReportService(runtime, plan, _store, _gateway, clock);
        Traffic = new TrafficMeter(clock);
        _strong = new StrongService(runtime, _gateway, Events, Traffic, clock)
        {
            Limits = Limits,
            Ring = () => RingOfTransactions,
            ClusterNow = () => clock.GetUtcNow() + ((this as ILocalNode)?.ClockCorrection ?? TimeSpan.Zero),
        };
        Programs = new ProgramService(runtime, _strong.RunForwardedAsync);
        Ids = new IdService(runtime, _strong, _gateway, self, plan.Actors.Ids, Limits, clock);
        _buckets = new BucketService(this, _gateway, self, plan.Actors.Gateway, hasLog: _store.Status.Compaction is not null);
        _checkpoints = new CheckpointService(_store, clock);
        Readiness = new HealthService(runtime, plan, _store, _gateway, Topology, clock);
        OwnBackups = new MemberBackups(_store, _checkpoints, Readiness, clock);
        Keys = new KeyService(this, runtime, _gateway, events);
        _health = new SharedCall<NodeHealth>(Readiness.MakeAsync, pause: TimeSpan.Zero, clock);
    }

    /// <inheritdoc/>
    public KvLimits Limits => _plan.Actors.Gateway.Limits;

    /// <inheritdoc/>
    public IIdService Ids { get; }

    /// <inheritdoc/>
    public IBucketAdmin Buckets => _buckets;

    private protected virtual RingSnapshot? RingOfTransactions => null;

    private protected ProgramService Programs { get; }

    TimeProvider IKeyValueStore.Clock => _clock;

    /// <inheritdoc/>
    public IAccessControl? Access => Security?.Access;

    internal NodeSecurity? Security => _plan.Security;

    /// <summary>Completes when the node has stopped: null when it was disposed, else why it stopped itself.</summary>
    public Task<NodeFailure?> Stopped => _runtime.Stopped;

    /// <summary>The identity of the store.</summary>
    public StoreIdentity StoreIdentity => _store.Identity;

    internal KeyService Keys { get; }

    internal TopologyService Topology { get; }

    internal TrafficMeter Traffic { get; }

    internal HealthService Readiness { get; }

    internal IReadOnlyList<BackupProgress> Backups => _checkpoints.Progress();

    internal MemberBackups OwnBackups { get; }

    private protected EventLog Events { get; }

    private protected GatewayCalls Gateways => _gateway;

    private protected abstract EventFeed Feed { get; }

    private ListingSource Listings => new(_gateway.ListAsync, _plan.Actors.Topology.Partitions, this, RequestGate.Of(this), _clock);

    /// <inheritdoc/>
    public ValueTask<KvResult<EntrySnapshot>> GetAsync(
        EntryKey key, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        Require(key);
        options ??= RequestOptions.Default;
        if (options.Part is { } part && PartErrors.RefusalOf(part) is { } refusal)
            return new(refusal);
        if (!key.CanExist && RequestChecks.CheckBucket(key.Bucket) is null)
            return new(EntrySnapshot.Miss(options));
        if (StrongNames.IsStrong(key.Bucket))
            return StrongKeys.GetAsync(this, key, options, cancellationToken);
        return Keys.GetAsync(key, options, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<KvResult<WriteReceipt>> PutAsync(
        EntryKey key, PutRequest put, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        Require(key);
        ArgumentNullException.ThrowIfNull(put);
        if (OrderErrors.RefusalOf(options) is { } undefined)
            return new(undefined);
        if (StrongNames.IsStrong(key.Bucket))
            return StrongKeys.WriteAsync(_strong, key, put, put.Context, options, cancellationToken);
        return put.ContentType == ContentTypes.Update
            ? UpdateCalls.UpdateAsync(this, key, put, options, cancellationToken)
            : Keys.PutAsync(key, put, options, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<KvResult<WriteReceipt>> DeleteAsync(
        EntryKey key, CausalContext? context = null, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        Require(key);
        if (OrderErrors.RefusalOf(options) is { } undefined)
            return new(undefined);
        if (StrongNames.IsStrong(key.Bucket))
            return StrongKeys.WriteAsync(_strong, key, put: null, context, options, cancellationToken);
        return Keys.DeleteAsync(key, context, options, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<KvResult<StrongResult>> ExecuteAsync(StrongRequest request, CancellationToken cancellationToken = default) =>
        _strong.ExecuteAsync(request, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<KvResult<IReadOnlyList<MemberInfo>>> MembersAsync(CancellationToken cancellationToken = default)
    {
        var done = await _gateway.AskAsync<GatewayMembersResponse>(static replyTo => new GatewayMembersRequest(replyTo), cancellationToken);
        return done is null ? _gateway.Busy() : KvResult<IReadOnlyList<MemberInfo>>.Success(_plan.Reported(done.Members));
    }

    /// <inheritdoc/>
    public async ValueTask<KvResult<RingInfo>> RingAsync(CancellationToken cancellationToken = default)
    {
        var done = await _gateway.AskAsync<GatewayRingResponse>(static replyTo => new GatewayRingRequest(replyTo), cancellationToken);
        return done is null ? _gateway.Busy() : done.Ring with { Members = _plan.Reported(done.Ring.Members) };
    }

    /// <inheritdoc/>
    public async ValueTask<KvResult<PlacementInfo>> PlacementAsync(
        EntryKey key, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        Require(key);
        RequestOptions wanted = options ?? RequestOptions.Default;
        var done = await _gateway.AskAsync<GatewayPlacementResponse>(
            replyTo => new GatewayPlacementRequest(key, wanted, replyTo), cancellationToken);
        return done is null ? _gateway.Busy() : _plan.Reported(done.Result);
    }

    /// <inheritdoc/>
    public async ValueTask<KvResult<NodeReport>> ReportAsync(CancellationToken cancellationToken = default) =>
        await _reports.GetAsync(cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<KvResult<RepairStatus>> RepairAsync(CancellationToken cancellationToken = default) =>
        RepairStatus.Of(await _reports.GetAsync(cancellationToken));

    /// <inheritdoc/>
    public ValueTask<KvResult<RepairStatus>> StartRepairAsync(CancellationToken cancellationToken = default) =>
        _reports.StartRepairAsync(cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<KvResult<ClusterStatus>> StatusAsync(CancellationToken cancellationToken = default) =>
        _plan.Reported(await Topology.StatusAsync(cancellationToken));

    /// <inheritdoc/>
    public ValueTask<KvResult<ChangeReceipt>> StageAsync(ClusterChange change, CancellationToken cancellationToken = default) =>
        Topology.StageAsync(change, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<KvResult<ChangeReceipt>> UnstageAsync(string node, CancellationToken cancellationToken = default) =>
        Topology.UnstageAsync(node, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<KvResult<ChangePlanInfo>> PlanAsync(CancellationToken cancellationToken = default) =>
        Topology.PlanAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask<KvResult<ChangeReceipt>> CommitAsync(long epoch, CancellationToken cancellationToken = default) =>
        Topology.CommitAsync(epoch, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<KvResult<ChangeReceipt>> AbortAsync(
        IReadOnlyList<string>? dead = null, CancellationToken cancellationToken = default) =>
        Topology.AbortAsync(dead, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<KvResult<ChangeReceipt>> SetWithoutMajorityAsync(
        WithoutMajority? choice, CancellationToken cancellationToken = default) => _buckets.SetRuleAsync(choice, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<KvResult<NodeHealth>> HealthAsync(CancellationToken cancellationToken = default) =>
        await _health.GetAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask<KvResult<KeyList>> ListKeysAsync(KeyQuery query, CancellationToken cancellationToken = default) =>
        new KeyListing(Listings, Checked(query), cancellationToken).RunAsync();

    /// <inheritdoc/>
    public ValueTask<KvResult<KeyCount>> CountNextKeysAsync(KeyQuery query, CancellationToken cancellationToken = default) =>
        new KeyCounting(Listings, Checked(query), cancellationToken).CountNextAsync();

    ValueTask<KvResult<IReadOnlyList<BucketUsage>>> IBucketCounter.UsageAsync(string? bucket, CancellationToken cancellationToken) =>
        new KeyCounting(Listings, bucket is null ? null : new KeyQuery(bucket), cancellationToken).UsageAsync();

    /// <inheritdoc/>
    public async ValueTask<KvResult<KeyEventPage>> PollEventsAsync(WatchQuery query, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        if (query.Wait < TimeSpan.Zero || query.Wait > WatchQuery.WaitMax)
            return WatchErrors.Wait(query.Wait);

        // The errors are those of a read: of a key with these bytes, and of a node that is no member or has stopped.
        var example = new EntryKey(query.Bucket ?? "any", query is { IsExact: false, Prefix.IsEmpty: true } ? new byte[1] : query.Prefix);
        return RequestChecks.CheckKey(example, Limits)
            ?? await Feed.PollAsync(query, cancellationToken)
            ?? (await GetAsync(example, new RequestOptions { WithoutValues = true }, cancellationToken)).Error
            ?? NodeErrors.NoRing();
    }

    /// <inheritdoc/>
    public async ValueTask<KvResult<KeyPage>> ScanAsync(
        string? bucket = null, ulong cursor = 0, CancellationToken cancellationToken = default)
    {
        var done = await _gateway.AskAsync<ScanResponse>(replyTo => new GatewayScanRequest(bucket, cursor, replyTo), cancellationToken);
        if (done?.Result.ValueOrDefault is { } page)
            return await _strong.ExpandAsync(page, cancellationToken);
        return done is null ? _gateway.Busy() : done.Result;
    }

    /// <inheritdoc/>
    public ValueTask<KvResult<CheckpointInfo>> OpenCheckpointAsync(CancellationToken cancellationToken = default) =>
        Stopped.IsCompleted ? new(_gateway.Busy()) : _checkpoints.OpenCheckpointAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask<KvResult<byte[]>> ReadCheckpointAsync(
        string id, string file, long offset, CancellationToken cancellationToken = default) =>
        _checkpoints.ReadCheckpointAsync(id, file, offset, cancellationToken);

    ValueTask<KvResult<PartRead>> ICheckpointBuffers.ReadIntoAsync(
        string id, string file, long offset, Memory<byte> into, CancellationToken stop) =>
        _checkpoints.ReadIntoAsync(id, file, offset, into, stop);

    /// <inheritdoc/>
    public ValueTask<KvResult<CheckpointInfo>> CloseCheckpointAsync(string id, CancellationToken cancellationToken = default) =>
        _checkpoints.CloseCheckpointAsync(id, cancellationToken);

    ValueTask<KvResult<FloorsReceipt>> IFloorAdmin.RaiseFloorsAsync(FloorsOrder order, CancellationToken cancellationToken) =>
        new FloorService(Topology, _clock).RaiseFloorsAsync(order, cancellationToken);

    /// <inheritdoc/>
    public void CountShedRequest() => _gateway.CountShedRequest();

    /// <summary>Shows an event of the node's host in the dashboard.</summary>
    internal void KeepEvent(NodeEvent logged) => _plan.RecentEvents?.Add(logged);

    // Checked here, because an exception in an actor would stop the node for a mistake of the caller.
    private static void Require(EntryKey key)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(key.Bucket, nameof(key));
    }

    private static KeyQuery Checked(KeyQuery query) => query?.Bucket is null ? throw new ArgumentNullException(nameof(query)) : query;

    /// <summary>
    /// Completes when every gateway knows a ring, so that requests are not refused because the node has just started.
    /// Ends after a timeout, and when the node has stopped; then the errors of requests have the reason.
    /// </summary>
    internal async Task KnowsRingAsync()
    {
        using var over = new CancellationTokenSource(RingWait);
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
        while (!Stopped.IsCompleted && !over.IsCancellationRequested)
        {
            if (!await IsAboutToBeFoundedAsync() && (await _gateway.ViewsAsync()).All(static view => view is { Members.Count: > 0 }))
                return;
            await ticks.WaitForNextTickAsync();
        }
    }

    // A founder that reaches all others, as a single one does, should not refuse its first request.
    private async Task<bool> IsAboutToBeFoundedAsync() => _plan.Actors.Configuration is null
        && RingOfTransactions is not { IsFounded: true } && await Readiness.RecoveryAsync() is { Votes: false, Awaited: [] };
}
