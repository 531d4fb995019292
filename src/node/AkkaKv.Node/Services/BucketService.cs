using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Core.Buckets;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Node.Services;

/// <inheritdoc/>
internal sealed class BucketService(NodeService node, GatewayCalls calls, NodeId self, GatewayOptions own, bool hasLog) : IBucketAdmin
{
    private IBucketCounter Counter => node;

    public async ValueTask<KvResult<IReadOnlyList<BucketInfo>>> ListAsync(CancellationToken cancellationToken)
    {
        if (!(await Counter.UsageAsync(bucket: null, cancellationToken)).TryGetValue(out var usage, out KvError? error)
            || !(await calls.ConfigurationAsync(cancellationToken)).TryGetValue(out ClusterConfiguration? known, out error))
            return error;

        // The reply has arrived on an event loop.
        await Task.Yield();
        var used = usage.ToDictionary(static one => one.Bucket, StringComparer.Ordinal);
        IEnumerable<string> agreed = known.Buckets.Entries.Where(static one => one.Settings is not null).Select(static one => one.Name);
        return used.Keys.Union(agreed).Union(own.Buckets.Keys).Except([Principal.ReservedBucket]).Order(StringComparer.Ordinal)
            .Select(name => Counted(Describe(name, known), used.GetValueOrDefault(name))).ToArray();
    }

    public async ValueTask<KvResult<BucketInfo>> GetAsync(string bucket, CancellationToken cancellationToken)
    {
        if (RefusalOf(bucket) is { } invalid)
            return invalid;
        if (!(await calls.ConfigurationAsync(cancellationToken)).TryGetValue(out ClusterConfiguration? known, out KvError? error))
            return error;

        // An operator needs the settings most when their quorum cannot be reached.
        BucketInfo info = Describe(bucket, known);
        return (await Counter.UsageAsync(bucket, cancellationToken)).ValueOrDefault is { } usage
            ? Counted(info, usage.SingleOrDefault())
            : info;
    }

    public async ValueTask<KvResult<BucketReceipt>> ConfigureAsync(
        string bucket, BucketSettings? settings, CancellationToken cancellationToken)
    {
        if (RefusalOf(bucket) is { } invalid)
            return invalid;
        if (!(await calls.ConfigurationAsync(cancellationToken)).TryGetValue(out ClusterConfiguration? known, out KvError? error))
            return error;
        if (own.DefaultsOf(bucket).N is not null && (Quorums.IsByDatacenter(settings?.R) || Quorums.IsByDatacenter(settings?.W)))
            return RequestErrors.LocalWithOwnN();
        if (settings?.History is not null && !hasLog)
            return new KvError(KvErrorCode.InvalidMetadata, "A history is read from the log, and a store in memory has none. Use a disk.");
        var edit = new BucketEdit([bucket], Empties: false, settings) { KeepsOthers = true };
        return RefusalOf(bucket, settings, Math.Min(Describe(bucket, known).N, known.Members.Count))
            ?? await EditAsync(edit, RequestOptions.Default, cancellationToken);
    }

    public ValueTask<KvResult<BucketReceipt>> EmptyAsync(string bucket, RequestOptions? options, CancellationToken cancellationToken) =>
        RefusalOf(bucket) is { } invalid ? new(invalid) : EmptyAsync([bucket], options ?? RequestOptions.Default, cancellationToken);

    async ValueTask<KvError?> IBucketAdmin.EmptyAllAsync(
        IReadOnlyList<string> buckets, RequestOptions options, CancellationToken cancellation) =>
        (await EmptyAsync(buckets, options, cancellation)).Error;

    /// <inheritdoc cref="IClusterAdmin.SetWithoutMajorityAsync"/>
    public async ValueTask<KvResult<ChangeReceipt>> SetRuleAsync(WithoutMajority? choice, CancellationToken cancellation)
    {
        MajorityRule rule = choice switch
        {
            null => MajorityRule.Default,
            WithoutMajority.Refuse => MajorityRule.Refuse,
            WithoutMajority.Accept => MajorityRule.Accept,
            _ => throw new ArgumentOutOfRangeException(nameof(choice)),
        };
        var edit = new BucketEdit([], Empties: false) { MajorityRule = rule };
        if (!(await EditAsync(edit, RequestOptions.Default, cancellation)).TryGetValue(out BucketReceipt? done, out KvError? error))
            return error;
        if (!(await calls.ConfigurationAsync(cancellation)).TryGetValue(out ClusterConfiguration? known, out error))
            return error with { Outcome = KvOutcome.Indeterminate };
        string overridden = own.With(known.Buckets).WithoutMajorityOf(bucket: "") is { } actual && actual != choice
            ? $" On {self}, Cluster:WithoutMajority={EnumText.Of(actual)} overrides it."
            : "";
        string absent = done.Unconfirmed.Count > 0 ? $" It reaches {string.Join(", ", done.Unconfirmed)} later." : "";
        return new ChangeReceipt($"The rule for commands without a majority is '{EnumText.Of(rule)}'.{overridden}{absent}", known.Epoch);
    }

    private static KvError? RefusalOf(string bucket)
    {
        ArgumentNullException.ThrowIfNull(bucket);
        return bucket == Principal.ReservedBucket
            ? new KvError(KvErrorCode.InvalidBucket, $"{bucket} holds the cluster's users and leases. It is not a bucket of clients.")
            : RequestChecks.CheckBucket(bucket);
    }

    private static KvError? RefusalOf(string bucket, BucketSettings? settings, int n) => settings switch
    {
        { R: not null } or { W: not null } or { LastWriteWins: not null } when StrongNames.IsStrong(bucket) =>
            new(KvErrorCode.InvalidQuorum, "A strong bucket always uses majorities, and has no conflicts. Set only a lifetime or history."),
        { EvictAboveBytes: not null } when StrongNames.IsStrong(bucket) =>
            new(KvErrorCode.InvalidMetadata, "A strong bucket cannot evict. Use an ordinary bucket, or give the keys a lifetime."),
        { EvictAboveBytes: < 1 and var bytes } =>
            new(KvErrorCode.InvalidMetadata, $"The size above which a bucket evicts must be at least 1 byte; found {bytes}."),
        { R: Quorums.Each } => RequestErrors.EachForReads(),
        { R: { } r and not Quorums.Local } when r < 1 || r > n => RequestErrors.QuorumSize("R", r, n),
        { W: { } w and not (Quorums.Local or Quorums.Each) } when w < 1 || w > n => RequestErrors.QuorumSize("W", w, n),
        { DefaultTtl: { } ttl } when ttl.TotalMilliseconds < 1 || ttl > BucketSettings.TtlMax =>
            new(KvErrorCode.InvalidMetadata, $"The default lifetime must be 1 ms to {BucketSettings.TtlMax.Days} days; found {ttl}."),
        { History: { } history } when history.TotalSeconds < 1 || history > BucketSettings.HistoryMax =>
            new(KvErrorCode.InvalidMetadata, $"The history must be 1 second to {BucketSettings.HistoryMax.Days} days; found {history}."),
        _ => null,
    };

    private static BucketInfo Counted(BucketInfo info, BucketUsage? usage) =>
        info with { Keys = usage?.Keys ?? 0, Bytes = usage?.Bytes ?? 0 };

    private BucketInfo Describe(string bucket, ClusterConfiguration known)
    {
        (GatewayOptions options, int n) = (own.With(known.Buckets), known.Ring.ReplicaCount);
        Quorum quorum = options.QuorumOf(bucket, RequestOptions.Default, n);
        int r = Quorums.IsByDatacenter(quorum.Named.R) ? quorum.Named.R : quorum.R;
        int w = Quorums.IsByDatacenter(quorum.Named.W) ? quorum.Named.W : quorum.W;
        BucketInfo info = StrongNames.IsStrong(bucket)
            ? new(bucket, n, (n / 2) + 1, (n / 2) + 1, LastWriteWins: false)
            : new(bucket, quorum.N, r, w, options.DefaultsOf(bucket).LastWriteWins);
        return info with { Settings = known.Buckets.Find(bucket)?.Settings };
    }

    // Buckets that cannot begin a generation lose their keys one by one. That never removes a write which it has not seen.
    private async ValueTask<KvResult<BucketReceipt>> EmptyAsync(
        IReadOnlyList<string> buckets, RequestOptions options, CancellationToken cancellation)
    {
        if (!(await calls.ConfigurationAsync(cancellation)).TryGetValue(out ClusterConfiguration? known, out KvError? error))
            return error;
        if (QuorumRules.Check(options, own.QuorumOf(buckets[0], options, known.ReplicaCount), known.Members.Count) is { } invalid)
            return invalid;
        if (known.ClusterId == 0)
            return OrderErrors.NotFounded(await UnreachableAsync());

        string[] ordinary = [.. buckets.Where(static bucket => !StrongNames.IsStrong(bucket))];
        KvResult<BucketReceipt> retired = ordinary is [] ? default : await EditAsync(new(ordinary, Empties: true), options, cancellation);
        string[] left = [.. retired.IsSuccess ? buckets.Except(ordinary) : buckets];
        if (left is [] || retired.Error is { Outcome: KvOutcome.Indeterminate })
            return retired;
        return await new KeyDeletion(node, Counter, options, hasBegun: retired.IsSuccess).RunAsync(left, cancellation);
    }

    private async Task<string[]> UnreachableAsync() =>
        [.. ((await calls.ViewsAsync())[0]?.Members ?? []).Where(static member => !member.Reachable).Select(static member => member.Name)];

    private async ValueTask<KvResult<BucketReceipt>> EditAsync(BucketEdit edit, RequestOptions clients, CancellationToken cancellation)
    {
        return await calls.AskAsync<BucketEditResponse>(
            ActorRole.Buckets, to => new BucketEditRequest(edit, clients, to), cancellation) switch
        {
            null => calls.Busy() with { Outcome = KvOutcome.Indeterminate },
            { Outcome: BucketEditOutcome.Done } done => new BucketReceipt(done.Unconfirmed),
            { Outcome: BucketEditOutcome.Refused } refused => RequestErrors.ChangeRefused(refused.Problem.Text),
            var unknown => new KvError(KvErrorCode.QuorumNotReached, unknown.Problem.Text, KvOutcome.Indeterminate, Retryable: true),
        };
    }
}
