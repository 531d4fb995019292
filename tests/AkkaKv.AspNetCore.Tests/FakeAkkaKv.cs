using System.Text;
using AkkaKv.Api;

namespace AkkaKv.AspNetCore.Tests;

/// <summary>
/// One node in memory with the simplest sibling semantics that a facade can be tested against: a context is the list of
/// the tags that were seen.
/// </summary>
internal sealed class FakeAkkaKv : IAkkaKvNode
{
    private readonly Dictionary<EntryKey, List<Sibling>> values = [];
    private readonly HashSet<Sibling> tombstones = [];
    private static readonly DateTimeOffset WrittenAt = new(2026, 11, 22, 10, 0, 0, TimeSpan.Zero);
    private readonly Lock turn = new();
    private int counter;
    private int shed;

    public KvLimits Limits { get; init; } = new(KeyBytesMax: 64, ValueBytesMax: 16_384);

    public ClusterFacts? Facts { get; init; } = new("shop", "0123456789abcdef", 1, 2);

    public IIdService Ids { get; init; } = new FakeIds();

    public IBucketAdmin Buckets { get; } = new RefusingBucketAdmin(RequestErrors.ChangeRefused("The fake has no buckets."));

    public IAccessControl? Access { get; set; }

    /// <summary>What every request is answered with, when set.</summary>
    public KvError? Error { get; set; }

    /// <summary>What happens before each answer: a test may hold a request here.</summary>
    public Func<CancellationToken, Task> Before { get; set; } = _ => Task.CompletedTask;

    /// <summary>What happens before each report: a test may hold a request here.</summary>
    public Func<Task> BeforeReport { get; set; } = () => Task.CompletedTask;

    public NodeHealth Health { get; set; } = new("node-1", Ready: true, [], new Dictionary<string, string> { ["kind"] = "memory" });

    /// <summary>What the node says of the cluster.</summary>
    public NodeReport Report { get; set; } = NodeReport.Nothing with { Members = [Self], IsComplete = true };

    /// <summary>What a repair that is asked for becomes; null is a node that does not answer in time.</summary>
    public Func<RepairInfo?> Repair { get; set; } = () => null;

    /// <summary>What every reply carries instead of the tags, when set.</summary>
    public CausalContext? Context { get; set; }

    /// <summary>Requests that were refused before they reached the node.</summary>
    public int ShedRequests => shed;

    /// <summary>Makes each page of keys.</summary>
    public Func<KeyQuery, KvResult<KeyList>> List { get; set; } = _ => new KeyList([], null);

    public Func<WatchQuery, CancellationToken, Task<KvResult<KeyEventPage>>> Poll { get; set; } =
        static (_, _) => Task.FromResult<KvResult<KeyEventPage>>(new KeyEventPage([], "c", []));

    public ValueTask<KvResult<KeyEventPage>> PollEventsAsync(WatchQuery query, CancellationToken cancellationToken) =>
        new(Poll(query, cancellationToken));

    public ValueTask<KvResult<KeyList>> ListKeysAsync(KeyQuery query, CancellationToken cancellationToken) => new(List(query));

    public KvResult<KeyList> ListStored(KeyQuery query) =>
        new KeyList([.. values.Keys.Where(key => key.Bucket == query.Bucket && query.Includes(key.Name.Span))], null);

    public ValueTask<KvResult<KeyPage>> ScanAsync(string? bucket, ulong cursor, CancellationToken cancellationToken) =>
        new(new KeyPage([.. values.Keys.Where(key => bucket is null || key.Bucket == bucket)], cursor + 1, IsComplete: true, []));

    public ValueTask<KvResult<CheckpointInfo>> OpenCheckpointAsync(CancellationToken cancellationToken) => new(NodeErrors.NoFiles("node-1"));

    public ValueTask<KvResult<byte[]>> ReadCheckpointAsync(string id, string file, long offset, CancellationToken cancellationToken) =>
        new(NodeErrors.NoCheckpoint("node-1"));

    public ValueTask<KvResult<CheckpointInfo>> CloseCheckpointAsync(string id, CancellationToken cancellationToken) =>
        new(NodeErrors.NoCheckpoint("node-1"));

    public ValueTask<KvResult<StrongResult>> ExecuteAsync(StrongRequest request, CancellationToken cancellationToken) => new(NodeErrors.NoRing());

    public void CountShedRequest() => Interlocked.Increment(ref shed);

    /// <summary>The size of an object that one replica still holds although it was replaced.</summary>
    public long StaleBytes { get; set; }

    /// <summary>The largest object that each read took.</summary>
    public List<long> LargestReads { get; } = [];

    public EntryKey? LastKey { get; private set; }

    public PutRequest? LastPut { get; private set; }

    public RequestOptions? LastOptions { get; private set; }

    public Func<PartQuery, KvResult<EntrySnapshot>>? ReadPart { get; init; }

    public async ValueTask<KvResult<EntrySnapshot>> GetAsync(EntryKey key, RequestOptions? options, CancellationToken cancellationToken)
    {
        if (await EnterAsync(key, options, cancellationToken) is { } error)
            return error;
        if (options?.Part is { } part && ReadPart is not null)
            return ReadPart(part);
        lock (turn)
        {
            LargestReads.Add(options!.ObjectBytesMax);
            var all = values.GetValueOrDefault(key, []);
            long bytes = Math.Max(StaleBytes, all.Sum(sibling => (long)sibling.Value.Length));
            if (options.ObjectBytesMax > 0 && bytes > options.ObjectBytesMax)
                return RequestErrors.ObjectTooLarge(bytes, options.ObjectBytesMax);
            IEnumerable<Sibling> live = all.Except(tombstones);
            if (options.WithoutValues)
                live = live.Select(sibling => sibling with { Value = default, OmittedBytes = sibling.Value.Length });
            return new EntrySnapshot([.. live], Context ?? (all.Count == 0 ? null : ContextOf(all)), Quorum(2, options));
        }
    }

    public async ValueTask<KvResult<WriteReceipt>> PutAsync(EntryKey key, PutRequest put, RequestOptions? options, CancellationToken cancellationToken)
    {
        LastPut = put;
        if (await EnterAsync(key, options, cancellationToken) is { } error)
            return error;
        return Write(
            key, put.Context, put.LastWriteWins ?? false, options, tag => new Sibling(tag, put.Value, put.ContentType, WrittenAt, put.ExpiresAt));
    }

    public async ValueTask<KvResult<WriteReceipt>> DeleteAsync(EntryKey key, CausalContext? context, RequestOptions? options, CancellationToken cancellationToken)
    {
        if (await EnterAsync(key, options, cancellationToken) is { } error)
            return error;
        return Write(key, context, lastWriteWins: false, options, tag =>
        {
            var tombstone = new Sibling(tag, ReadOnlyMemory<byte>.Empty, null, WrittenAt, null);
            tombstones.Add(tombstone);
            return tombstone;
        });
    }

    public ValueTask<KvResult<IReadOnlyList<MemberInfo>>> MembersAsync(CancellationToken cancellationToken) =>
        new(KvResult<IReadOnlyList<MemberInfo>>.Success([Self]));

    public ValueTask<KvResult<RingInfo>> RingAsync(CancellationToken cancellationToken) => new(new RingInfo(1, 2, 1, [["node-1"], ["node-1"]], [Self]));

    public async ValueTask<KvResult<PlacementInfo>> PlacementAsync(EntryKey key, RequestOptions? options, CancellationToken cancellationToken)
    {
        if (await EnterAsync(key, options, cancellationToken) is { } error)
            return error;
        return new PlacementInfo(key, 0xFEDC_BA98_7654_3210, 1, [Self], []);
    }

    public async ValueTask<KvResult<NodeReport>> ReportAsync(CancellationToken cancellationToken)
    {
        await BeforeReport();
        return Report;
    }

    public ValueTask<KvResult<RepairStatus>> RepairAsync(CancellationToken cancellationToken) => new(RepairStatus.Of(Report));

    public ValueTask<KvResult<RepairStatus>> StartRepairAsync(CancellationToken cancellationToken)
    {
        RepairInfo? before = Report.Repair;
        if (Repair() is not { } repair)
            return new(NodeErrors.RepairTimeout());
        Report = Report with { Repair = repair };
        bool isJoined = before is { FinishedAt: null } && before.StartedAt == repair.StartedAt;
        return new(new RepairStatus(RepairStatus.StateOf(repair, isComplete: true), repair, isJoined));
    }

    /// <summary>What the node knows of its cluster; null is a node that does not answer in time.</summary>
    public ClusterStatus? Cluster { get; set; } = Founded;

    /// <summary>What becomes of each order.</summary>
    public Func<string, KvResult<ChangeReceipt>> Order { get; set; } = order => new ChangeReceipt(order, 8);

    public KvResult<ChangePlanInfo> Plan { get; set; } = NodeErrors.NoPlan("Nothing is staged.");

    public static ClusterStatus Founded { get; } = new(
        7, "00000000000000aa", TopologyPhase.Settled, 64, 3, [new ClusterMember("node-1", "127.0.0.1:7101", StoreId: "00000000000000bb")], null, [], [], [], "")
    {
        Encoded = new byte[] { 1, 2, 3 },
    };

    public ValueTask<KvResult<ClusterStatus>> StatusAsync(CancellationToken cancellationToken) =>
        new(Cluster is null ? NodeErrors.StatusTimeout() : Cluster);

    public ValueTask<KvResult<ChangeReceipt>> StageAsync(ClusterChange change, CancellationToken cancellationToken) =>
        new(Order($"stage {EnumText.Of(change.Kind)} {change.Node}{(change.Dead ? " dead" : "")} {change.Member?.Endpoint}".TrimEnd()));

    public ValueTask<KvResult<ChangeReceipt>> UnstageAsync(string node, CancellationToken cancellationToken) => new(Order($"unstage {node}"));

    public ValueTask<KvResult<ChangePlanInfo>> PlanAsync(CancellationToken cancellationToken) => new(Plan);

    public ValueTask<KvResult<ChangeReceipt>> CommitAsync(long epoch, CancellationToken cancellationToken) => new(Order($"commit {epoch}"));

    public ValueTask<KvResult<ChangeReceipt>> AbortAsync(IReadOnlyList<string>? dead, CancellationToken cancellationToken) =>
        new(Order("abort " + string.Join(',', dead ?? [])));

    public ValueTask<KvResult<ChangeReceipt>> SetWithoutMajorityAsync(WithoutMajority? choice, CancellationToken cancellationToken) =>
        new(Order($"without majority {choice}"));

    public ValueTask<KvResult<NodeHealth>> HealthAsync(CancellationToken cancellationToken) => new(Health);

    public static MemberInfo Self { get; } = new("node-1", "127.0.0.1:7101", "http://127.0.0.1:7001", "", 1, Reachable: true, Self: true, 2);

    private async Task<KvError?> EnterAsync(EntryKey key, RequestOptions? options, CancellationToken cancellationToken)
    {
        LastKey = key;
        LastOptions = options;
        await Before(cancellationToken);
        if (Error is not null)
            return Error;
        if (key.Bucket.Length is 0 or > EntryKey.BucketCharsMax)
            return new KvError(KvErrorCode.InvalidBucket, "The bucket must have 1 to 64 characters.");
        if (key.Name.Length == 0 || key.Name.Length > Limits.KeyBytesMax)
            return new KvError(KvErrorCode.InvalidKey, $"The key must have 1 to {Limits.KeyBytesMax} bytes; found {key.Name.Length}.");
        return options?.N is < 1 or > 15 ? new KvError(KvErrorCode.InvalidQuorum, "N must be 1 to 15.") : null;
    }

    private WriteReceipt Write(EntryKey key, CausalContext? context, bool lastWriteWins, RequestOptions? options, Func<string, Sibling> make)
    {
        lock (turn)
        {
            if (!values.TryGetValue(key, out var all))
                values[key] = all = [];
            var seen = context is null ? [] : Encoding.ASCII.GetString(context.Token.Span).Split(',');
            all.RemoveAll(sibling => lastWriteWins || tombstones.Contains(sibling) || seen.Contains(sibling.Tag));
            var made = make($"a:{++counter}");
            all.Add(made);
            return new WriteReceipt(
                made.Tag, all.Count > 1 ? null : Context ?? ContextOf(all), all.Except(tombstones).Count(), Quorum(2, options));
        }
    }

    private static QuorumReport Quorum(int got, RequestOptions? options) => new(options?.N ?? 3, 2, got, Overlapping: true, "node-1");

    private static CausalContext ContextOf(List<Sibling> all) =>
        new(Encoding.ASCII.GetBytes(string.Join(',', all.Select(sibling => sibling.Tag))));
}

/// <summary>Fails every call.</summary>
internal sealed class RefusingBucketAdmin(KvError error) : IBucketAdmin
{
    public ValueTask<KvResult<IReadOnlyList<BucketInfo>>> ListAsync(CancellationToken cancellationToken) => new(error);

    public ValueTask<KvResult<BucketInfo>> GetAsync(string bucket, CancellationToken cancellationToken) => new(error);

    public ValueTask<KvResult<BucketReceipt>> ConfigureAsync(
        string bucket, BucketSettings? settings, CancellationToken cancellationToken) => new(error);

    public ValueTask<KvResult<BucketReceipt>> EmptyAsync(string bucket, RequestOptions? options, CancellationToken cancellationToken) =>
        new(error);
}
