using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Agreement;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Eviction;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Histories;
using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Transactions;
using AkkaKv.Core.Transfer;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;
using AkkaKv.Core.Watching;
using AkkaKv.Ids;

namespace AkkaKv.Wire.Tests.Codec;

/// <summary>Random messages of every kind that travels; the same for the same seed.</summary>
internal sealed partial class MessageGenerator(ulong seed)
{
    private static readonly Func<MessageGenerator, Message>[] Kinds =
    [
        g => new ReplicaReadRequest(g.Key(), g.Random.NextUInt64(), g.Reply(), g.Epoch())
        {
            ObjectBytesMax = g.Random.Next(1 << 30), WithoutValues = g.Flip(), DigestAboveBytes = g.Random.Next(1 << 30), TakesVersion = g.Flip(),
        },
        g => new ReplicaReadResponse(g.Random.NextUInt64(), g.Outcome(), g.Bytes(3000))
        {
            Completeness = (Completeness)g.Random.Next(3),
            IsFromIndex = g.Flip(),
            ObjectBytes = g.Random.Next(1 << 30), Digest = g.Flip() ? (ulong)g.Random.Next(2) * g.Random.NextUInt64() : null,
        },
        g => new ReplicaMergeRequest(g.Key(), g.Bytes(3000), g.Random.NextUInt64(), g.Reply(), g.Epoch()) { IfHeld = g.Flip(), Includes = g.Random.NextUInt64(), Source = g.Flip() ? null : Sender },
        g => new PageFetchRequest(g.Key(), g.Random.NextUInt64(), g.Random.NextUInt64(), g.Reply())
        {
            Draft = g.Random.NextUInt64(), OfIndex = g.Flip(), Start = g.Random.Next(1 << 30), Count = g.Random.Next(1 << 30), BytesMax = g.Random.Next(1 << 30),
            Source = g.Flip() ? null : new NodeId("source"),
        },
        g => new PageFetchResponse(g.Random.NextUInt64(), g.Flip()) { Snapshot = g.Random.NextUInt64(), Content = g.Bytes(3000), Digests = g.Bytes(300) },
        g => new ReplicaViewRequest(
            g.Key(), new(g.Epoch(), g.Flip(), g.Flip(), g.Maybe(() => new PartQuery("/a"))), [Sender], [new(g.Name())], g.Random.NextUInt64(), g.Reply(), g.Epoch()),
        g => new ReplicaViewResponse(g.Random.NextUInt64(), g.Outcome(), g.Bytes(300))
        {
            Siblings = [new(g.Text(20), g.Bytes(300), "text/plain", DateTimeOffset.UnixEpoch, g.Instant()) { OmittedBytes = g.Random.Next(9) }],
            Part = g.Maybe(() => new ValuePart(PartKind.Map, g.Epoch())), Error = g.Maybe(g.Error),
        },
        g => new ReplicaMergeResponse(g.Random.NextUInt64(), g.Outcome()) { KeepsRenewal = g.Flip() },
        g => new GatewayForwardedPutRequest(
            g.Key(), g.Vector(), g.Content(), g.Flip(), 1 + g.Random.Next(15), g.Random.Next(16), 1 + g.Random.Next(15),
            g.Flip(), g.Random.Next(60_001), g.Random.NextUInt64(), g.Reply(), g.Epoch())
        {
            CopiedAtMillis = g.Epoch(),
            Named = g.Flip() ? new NamedQuorum((sbyte)g.Random.Next(16), (sbyte)g.Random.Next(16)) : null,
        },
        g => new PutResponse(g.Flip() ? g.Error() : new WriteReceipt(
            g.Maybe(() => g.Text(40)), g.Maybe(() => new CausalContext(g.Bytes(g.Random.Next(20) == 0 ? CausalContext.TokenBytesMax : 200))), g.Random.Next(101),
            g.Maybe(g.Quorum)) { Results = g.Bytes(100) }, g.Random.NextUInt64(), g.Epoch()),
        g => new GatewayOfferRequest(g.Random.NextUInt64(), g.Reply()),
        g => new GatewayOfferResponse(g.Random.NextUInt64()),
        g => new HintStoreRequest(new NodeId(g.Name()), g.Key(), g.Bytes(3000), g.Random.NextUInt64(), g.Reply()) { IsHandedOver = g.Flip(), LargerN = g.Random.Next(6) },
        g => new ReapCheckResponse(g.Random.NextUInt64(), Sender, [.. Enumerable.Range(0, g.Random.Next(9)).Select(_ => (ReapVerdict)g.Random.Next(5))]),
        g => new DeadKeysAgreed([.. Enumerable.Range(0, g.Random.Next(9)).Select(_ => new DeadKey(g.Key(), g.Random.NextUInt64()))]),
        g => new KeysUsed([.. Enumerable.Range(0, g.Random.Next(9)).Select(_ => g.Key())]),
        g => new DeadKeysRequest(
            g.Random.NextUInt64(), [new DeadKey(g.Key(), g.Random.NextUInt64())], TimeSpan.FromSeconds(g.Random.Next(900)),
            (ulong)g.Random.Next(99), g.Random.Next(99), new Address(Sender, ActorRole.Reaper, g.Random.NextUInt64())),
        g => new HintReadRequest(g.Key(), g.Random.NextUInt64(), g.Reply()) { ObjectBytesMax = g.Random.Next(1 << 30), WithoutValues = g.Random.Next(2) == 0 },
        g => new TreeNodesRequest(g.Leaves(), g.Random.Next(4), g.Indexes(TreeNodesRequest.GroupsMax, TreeShape.LeavesMax), g.Random.NextUInt64(), g.Reply()),
        g => new TreeNodesResponse(g.Random.NextUInt64(), g.State(), g.Hashes(), g.Indexes(100, int.MaxValue)),
        g => new TreeKeysRequest(g.Leaves(), g.Indexes(100, TreeShape.LeavesMax), (long)(g.Random.NextUInt64() >> 1), g.Random.NextUInt64(), g.Reply()),
        g => new TreeKeysResponse(g.Random.NextUInt64(), g.State(), g.Versions(), g.Flip() ? -1 : (long)(g.Random.NextUInt64() >> 1)),
        g => new TreeKeysEnd(g.Reply()),
        g => new EventPullRequest(new(g.Random.NextUInt64(), g.Term()), g.Random.NextUInt64(), g.Reply()),
        g => new EventPullResponse(g.Random.NextUInt64(), new(new(g.Random.NextUInt64(), g.Term()), g.Term() << 32, [.. g.Versions().Select(one => g.Event(one.Key))])),
        g => new PeerPublishRequest(g.Bytes(100), g.Bytes(300), g.Random.NextUInt64(), g.Reply()),
        g => new PeerPublishResponse(g.Random.NextUInt64(), g.Random.Next(1000)),
        g => new PeerEndpointRequest(g.Random.NextUInt64(), g.Reply()),
        g => new PeerEndpointResponse(g.Random.NextUInt64(), g.Text(50), g.Random.Next(65_536)),
        g => new PeerCommandRequest(g.Bytes(300), g.Random.NextUInt64(), g.Reply()),
        g => new PeerCommandResponse(g.Random.NextUInt64(), g.Bytes(300)),
        g => new PeerAvoidRequest(g.Random.NextUInt64(), g.Reply()),
        g => new PeerAvoidResponse(g.Random.NextUInt64()),
        g => new PeerOverviewRequest(g.Bytes(300), g.Random.NextUInt64(), g.Reply()),
        g => new PeerOverviewResponse(g.Random.NextUInt64(), g.Bytes(300)),
        g => new ReplicaScanRequest(g.Flip() ? "" : "carts", g.Random.NextUInt64(), g.Random.NextUInt64(), g.Reply(), g.Epoch()),
        g => new ReplicaScanRequest("carts", g.Random.NextUInt64(), 1, g.Reply(), g.Epoch())
        {
            Query = new((IndexView)g.Random.Next(3), 1 + g.Random.Next(1000)) { From = new byte[g.Random.Next(9)], Before = new byte[] { 7 }, NowMillis = g.Random.Next(1 << 30) },
        },
        g => new ReplicaScanResponse(1, g.Outcome(), [], 0)
        {
            Part = new([.. g.Versions().Select(one => new IndexedKey(one.Key, Presence.Plain, g.Random.NextUInt64(), g.Random.Next(999), g.Flip()))], g.Flip())
            {
                Buckets = [new("carts", new KeySum(3, 2, 1, 4, 500, g.Random.NextUInt64()))], LastHash = g.Random.NextUInt64(), IsUnexamined = g.Flip(),
            },
        },
        g => new ReplicaScanResponse(g.Random.NextUInt64(), g.Outcome(), [.. g.Versions().Select(key => key.Key)], g.Random.NextUInt64()) { Completeness = (Completeness)g.Random.Next(3) },
        g => new TransferPullRequest(g.Random.Next(65_536), (long)(g.Random.NextUInt64() >> 1), 1 + g.Random.Next(TransferPullRequest.BytesMaxMost), g.Random.NextUInt64(), g.Reply()),
        g => new TransferBatch(g.Random.NextUInt64(), (TransferOutcome)g.Random.Next(3), g.Flip() ? -1 : (long)(g.Random.NextUInt64() >> 1), g.Moved(), [.. g.Versions().Select(key => key.Key)], g.Random.Next(5)),
        g => new DirectoryReport(Sender, g.Random.NextUInt64(), g.Random.Next(99), (DirectoryTraits)g.Random.Next(32), g.Key().Bytes)
        {
            Admits = g.Random.Next(2) == 0, WantsReply = g.Random.Next(2) == 0,
        },
        g => new GossipDigest(Sender, (long)(g.Random.NextUInt64() >> 1), g.Entries()),
        g => new GossipDelta(Sender, (long)(g.Random.NextUInt64() >> 1), (long)g.Random.NextUInt64(), g.Entries()),
        g => new AgreementPrepare(g.Decision(), g.Random.NextUInt64(), g.Ballot(Sender), g.Reply()),
        g => new AgreementPromised(g.Decision(), g.Ballot(), Sender, g.Vote(), g.AnyBallot(), g.AnyBallot(), g.Bytes(3000)),
        g => new AgreementAccept(g.Decision(), g.Random.NextUInt64(), g.Ballot(Sender), g.Bytes(3000), g.Reply()),
        g => new AgreementAccepted(g.Decision(), g.Ballot(), Sender, g.Vote(), g.AnyBallot()),
        g => new IdsRequest(g.Random.Next(20_000) - 5_000, g.Random.NextUInt64(), g.Reply()),
        g => new IdsResponse(g.Random.NextUInt64(), g.Ranges(), g.Maybe(g.Refusal)),
        g => new TopologyDigest(g.Epoch(), g.Reply()),
        g => new TopologyNews(g.Configuration()),
        g => new TopologyPollRequest(g.Epoch(), g.Flip(), g.Reply()),
        g => new TopologyPollResponse(Sender, 1_000 + (long)(g.Random.NextUInt64() >> 17), g.Random.Next(1_000), g.Random.NextUInt64(), g.Work()) { Workers = g.Maybe(g.Need) },
        g => g.SnapshotRead(),
        g => new RegisterResponse(g.Flip() ? g.Error() : new StrongResult(g.Flip(), [g.Step(), g.Step()])),
        g => new LogPartRequest(new("b", g.Bytes(100), g.Flip()), g.Mark(), 1 + g.Random.Next(2000), (long)g.Term(), g.Random.NextUInt64(), g.Reply()),
        g => new LogPartResponse(g.Random.NextUInt64(), g.Flip() ? null : new LogPart([.. g.Versions().Select(one => new LoggedKey(one.Key, g.Mark().Next))], g.Mark())
        {
            IsRewound = g.Flip(),
            HasDamage = g.Flip(),
        }),
        .. KindsOfLogs,
    ];

    public static readonly NodeId Sender = new("node-1");

    public RandomSource Random { get; } = new(seed);

    public static int KindCount => Kinds.Length;

    public Message Next() => OfKind(Random.Next(Kinds.Length));

    public Message OfKind(int kind) => Kinds[kind](this);

    public byte[] Bytes(int max)
    {
        var bytes = new byte[Random.Next(max + 1)];
        for (int i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)Random.NextUInt64();
        return bytes;
    }

    // Half of them absent, as in messages of before there were any.
    private long Epoch() => Flip() ? 0 : (long)(Random.NextUInt64() >> 16);

    private static StoreKey Register => StoreKey.Of("strong:b", "key"u8);

    private StrongRequest Strong()
    {
        var request = new StrongRequest(Register.Bucket, []) { Timeout = new TimeSpan(1 + Random.Next(1 << 20)), ObjectBytesMax = Epoch() };
        var put = new StrongStep(StepKind.Put, Register.Name)
        {
            IfVersion = Flip() ? null : Epoch(), FencingToken = Flip() ? null : 1 + Epoch(), Value = Bytes(300), ContentType = Maybe(() => "a/b"), ExpiresAt = Instant(),
        };
        var acquire = new StrongStep(StepKind.Acquire, Register.Name) { Owner = "owner", Lease = TimeSpan.FromSeconds(1 + Random.Next(60)), Waits = Flip() };
        var wait = new StrongStep(StepKind.Inspect, Register.Name) { Owner = Maybe(() => "owner"), WaitTime = new TimeSpan(1 + Random.Next(1 << 20)) };
        return Flip() ? request with { Steps = [Flip() ? acquire : wait] } : request with { Steps = Flip() ? [put] : [put, put], Id = Maybe(() => "id") };
    }

    private RegisterSnapshotRequest SnapshotRead()
    {
        var page = new StrongStep(StepKind.Get, Register.Name) { Part = new PartQuery { Snapshot = $"{Random.NextUInt64():x16}node-2" } };
        return new(Register, new StrongRequest(Register.Bucket, [page]) { ObjectBytesMax = Epoch() }, Reply());
    }

    private StepResult Step() => new(Epoch())
    {
        Value = Bytes(300), ContentType = Maybe(Name), WrittenAt = Instant(), ExpiresAt = Instant(), Holder = Maybe(Name), Waiters = Random.Next(256), Keys = [Bytes(9)],
    };

    private ulong Term() => 1 + (Random.NextUInt64() >> 33);

    private TransactionId Holder() => new(Reply() with { Role = ActorRole.Origin }, Random.NextUInt64(), Epoch());

    private DateTimeOffset? Instant() => Flip() ? null : DateTimeOffset.FromUnixTimeMilliseconds(1 + Random.Next(1 << 30));

    private bool Flip() => Random.Next(2) == 0;

    private T? Maybe<T>(Func<T> make)
        where T : class => Flip() ? make() : null;

    private string Text(int max) => new([.. Enumerable.Range(0, Random.Next(max + 1)).Select(_ => "aZ9-é€ \u0001"[Random.Next(8)])]);

    private string Name() => "n" + Text(30).Replace("\u0001", "", StringComparison.Ordinal);

    private StoreKey Key() => StoreKey.Of(new string('b', 1 + Random.Next(64)), [.. Bytes(1023), 7]);

    private Address Reply() => new(Flip() ? Sender : new NodeId(Name()), (ActorRole)(1 + Random.Next(7)), Random.NextUInt64());

    private ReplicaOutcome Outcome() => (ReplicaOutcome)Random.Next(Enum.GetValues<ReplicaOutcome>().Length);

    private KeyEvent Event(StoreKey key) =>
        new((KeyEventKind)Random.Next(3), new(key.Bucket, key.Name), Maybe(Name), Flip() ? null : new(key.Bytes)) { IsIndeterminate = Flip() };

    private int Leaves() => TreeShape.LeavesMin << Random.Next(11);

    private TreeState State() => (TreeState)Random.Next(Enum.GetValues<TreeState>().Length);

    private int[] Indexes(int count, int max) => [.. Enumerable.Range(0, 1 + Random.Next(count)).Select(_ => Random.Next(max))];

    private ulong[] Hashes() => [.. Enumerable.Range(0, Random.Next(100)).Select(_ => Random.NextUInt64())];

    private KeyVersion[] Versions() => [.. Enumerable.Range(0, Random.Next(5)).Select(_ => new KeyVersion(Key(), Random.NextUInt64()))];

    private TransferredObject[] Moved() => [.. Enumerable.Range(0, Random.Next(5)).Select(_ => new TransferredObject(Key(), Bytes(3000)))];

    private VersionVector Vector()
    {
        ulong writer = 0;
        return VersionVector.Of([.. Enumerable.Range(0, Random.Next(6)).Select(_ => new Dot(writer += 1 + (Random.NextUInt64() >> 4), 1 + (Random.NextUInt64() >> 1)))]);
    }

    private ValueContent Content() =>
        new(Bytes(3000), Maybe(() => Text(85)), (long)(Random.NextUInt64() >> 17) - 60_000_000_000_000, (long)(Random.NextUInt64() >> 17), Flip());

    private QuorumReport Quorum() => new(Random.Next(16), Random.Next(16), Random.Next(16), Flip(), Text(50));

    private GossipEntry[] Entries() =>
        [.. Enumerable.Range(0, Random.Next(200)).Select(_ => new GossipEntry((uint)Random.NextUInt64(), Random.NextUInt64() >> Random.Next(64), Random.NextUInt64() >> Random.Next(64)))];

    private IdRange[] Ranges() =>
        [.. Enumerable.Range(0, Random.Next(9)).Select(_ => new IdRange((long)(Random.NextUInt64() >> 2), 1 + Random.Next(1_000), 1 + Random.Next(1_000)))];

    private IdRefusal Refusal() => new((IdRefusalKind)(1 + Random.Next(Enum.GetValues<IdRefusalKind>().Length)), Text(200), Flip());

    private EpochWork Work() => new(
        Random.Next(1_000), Flip(), Random.Next(65_537), Random.Next(65_537), (long)(Random.NextUInt64() >> 12), (long)(Random.NextUInt64() >> 12), Random.Next(1_000_000), Waiting());

    private Reason Waiting() => Flip()
        ? Reason.OfText(Text(200))
        : Reason.Join(TransferReasons.CopyWaiting(Random.Next(100), Random.Next(100)), NodeReasons.Silent(Name()));

    private ClusterConfiguration Configuration()
    {
        RingMember[] members = [.. Enumerable.Range(0, 1 + Random.Next(5)).Select(i => Member($"m{i}"))];
        bool isChanging = Flip();
        long epoch = 1 + Random.Next(100);
        return new ClusterConfiguration(epoch, Random.NextUInt64(), 1 << Random.Next(10), 1 + Random.Next(15), members)
        {
            Phase = isChanging ? (TopologyPhase)(1 + Random.Next(3)) : TopologyPhase.Settled,
            Next = isChanging ? [Member("n0"), Member("n1")] : null,
            Gone = isChanging && Flip() ? [new NodeId("m0")] : [],
            Staged = isChanging ? [] : [new StagedChange(ChangeKind.Leave, new NodeId("m0"), null, Flip()), new StagedChange(ChangeKind.Join, new NodeId("x"), Member("x") with { IsMoved = false })],
            RingEpoch = 1 + Random.Next((int)epoch),
            Workers = Maybe(Workers),
        };
    }

    private WorkerLeases Workers()
    {
        WorkerLease[] leases = [.. Enumerable.Range(0, Random.Next(5)).Select(i => new WorkerLease(i * 3, new NodeId($"m{i}"), 1 + (Random.NextUInt64() >> 1), Random.Next(1_000), 1_000 + (long)(Random.NextUInt64() >> 2)) { Process = (ulong)i * Random.NextUInt64(), IsGivenUp = Flip() })];
        return new WorkerLeases(1_024, "bits" + Text(20), Random.Next(1_000), leases);
    }

    private WorkerNeed Need() => new(Random.Next(WorkerLeases.CountMax + 1), Text(50), Flip() ? Random.Next(WorkerLeases.CountMax) : null, (long)(Random.NextUInt64() >> 20)) { Process = Random.NextUInt64(), GivesUp = Flip() ? Random.Next(WorkerLeases.CountMax) : null };

    private RingMember Member(string name) =>
        new(new NodeId(name), 0.5 + Random.NextDouble(), Text(20)) { Endpoint = Text(20), Http = Text(20), StoreId = Random.NextUInt64(), IsMoved = Flip() };

    private string Decision() => new([.. Enumerable.Range(0, 1 + Random.Next(DecisionBounds.NameCharsMax)).Select(_ => (char)('!' + Random.Next('~' - '!' + 1)))]);

    private Ballot Ballot(NodeId? proposer = null) =>
        new(1 + (long)(Random.NextUInt64() >> 4), proposer ?? (Flip() ? Sender : new NodeId(Name())), Random.NextUInt64());

    private Ballot AnyBallot() => Flip() ? Core.Agreement.Ballot.None : Ballot();

    private VoteOutcome Vote() => (VoteOutcome)Random.Next(Enum.GetValues<VoteOutcome>().Length);

    private KvError Error() => new(
        (KvErrorCode)Random.Next(Enum.GetValues<KvErrorCode>().Length),
        Text(200),
        (KvOutcome)Random.Next(2),
        Flip(),
        Flip() ? Random.Next(16) : null,
        Flip() ? Random.Next(16) : null,
        Maybe<IReadOnlyList<string>>(() => [.. Enumerable.Range(0, Random.Next(4)).Select(_ => Text(20))]));

    private LogMark Mark() => new(Number32(), new(Number32(), Number32(), Number32()), End(), Flip(), new(End(), Number32(), Number32()));

    private LogEnd End() => new(Number32(), Number32());

    private uint Number32() => (uint)Random.NextUInt64();
}
