using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;
using AkkaKv.Node.Metrics;
using AkkaKv.Serving.Overview;

namespace AkkaKv.Node.Overview;

/// <inheritdoc/>
internal sealed class ClusterObserver(
    INodeDiagnostics node, MemberCalls members, OverviewBuilder builder, Func<RingSnapshot?> ring, TimeProvider clock) : IClusterObserver
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    private readonly SharedCall<KvResult<ClusterOverview>> _overviews = new(builder.BuildAsync, TimeSpan.FromMilliseconds(250), clock);

    public required IRefounder Refounder { get; init; }

    public Task<KvResult<ClusterOverview>> OverviewAsync(CancellationToken cancellationToken) => _overviews.GetAsync(cancellationToken);

    public async Task<KvResult<LoadHistory>> HistoryAsync()
    {
        if (!(await node.MembersAsync()).TryGetValue(out IReadOnlyList<MemberInfo>? known, out KvError? error))
            return error;
        await Task.Yield();
        DateTimeOffset now = clock.GetUtcNow();
        var all = await Task.WhenAll(known.Select(
            async member => (member.Name, (await members.CallAsync(member.Name, new(WantsPast: true), CallTimeout / 5)).Past ?? [])));
        return LoadRecorder.Merge(all.ToDictionary(StringComparer.Ordinal), known.FirstOrDefault(static one => one.Self)?.Name ?? "", now);
    }

    public async Task<KvResult<KeyReplicas>> ReplicasAsync(EntryKey key, RequestOptions options)
    {
        if (StrongNames.IsStrong(key.Bucket))
            return new KvError(KvErrorCode.InvalidBucket, "The owners of a strong key hold votes instead of versions. Read its placement.");
        if (!(await node.PlacementAsync(key, options)).TryGetValue(out PlacementInfo? place, out KvError? error))
            return error;
        await Task.Yield();
        IEnumerable<string> joint = ring()?.Second?.OwnersOf(place.Partition, place.Owners.Count).Select(static one => one.Name) ?? [];
        string[] owners = [.. place.Owners.Select(static owner => owner.Name).Union(joint)];
        MemberResponse[] all = await Task.WhenAll(owners.Select(owner => members.CallAsync(owner, new(key), CallTimeout)));
        return new KeyReplicas(place.Partition, [.. owners.Zip(all, (owner, response) => new KeyReplica(
            owner,
            StateOf(response, all),
            [.. response.Held?.Seen.Select(static dot => new Dot(dot.Key, dot.Value).ToString()) ?? []],
            response.Held?.Entries ?? 0,
            response.Held?.Versions ?? []))]);
    }

    public async Task<KvResult<ActionReceipt>> ActAsync(string member, MemberAction action)
    {
        if (!(await node.MembersAsync()).TryGetValue(out IReadOnlyList<MemberInfo>? known, out KvError? error))
            return error;
        await Task.Yield();
        if (!known.Any(one => one.Name == member))
            return RequestErrors.ChangeRefused($"{member} is not a member. 'akkakv status' lists the members.");
        MemberResponse response = await members.CallAsync(member, new(Action: action), CallTimeout);
        if (response.Receipt is { } receipt)
            return receipt;
        string detail = $"{member} has not confirmed the action, which is safe to repeat. {response.Failure}";
        return new KvError(KvErrorCode.NotReady, detail, Outcome: KvOutcome.Indeterminate, Retryable: true);
    }

    private static ReplicaState StateOf(MemberResponse response, MemberResponse[] all) => response.Held switch
    {
        null => response == MemberCalls.Unreachable ? ReplicaState.Unreachable : ReplicaState.Failed,
        { Seen.Count: 0 } => ReplicaState.Empty,
        var held when all.Any(other => other.Held?.Seen.Any(dot => dot.Value > held.Seen.GetValueOrDefault(dot.Key)) == true) =>
            ReplicaState.Behind,
        _ => ReplicaState.Current,
    };
}
