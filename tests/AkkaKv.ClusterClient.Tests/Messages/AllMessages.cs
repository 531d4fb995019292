using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Tests.Messages;

/// <summary>One message of each kind with everything set, and one with as little as possible.</summary>
internal static class AllMessages
{
    private static readonly DateTimeOffset Time = DateTimeOffset.FromUnixTimeMilliseconds(1_790_000_000_123);

    private static readonly RequestOptions Options = new(3, 2, 1, QuorumMode.Strict, TimeSpan.FromMilliseconds(1500));

    private static readonly QuorumReport Quorum = new(3, 2, 3, true, "node-1");

    private static readonly KvError Error = new(
        KvErrorCode.QuorumNotReached, "Too few replicas answered.", KvOutcome.Indeterminate, true, 2, 1, ["node-2", "node-3"]);

    private static readonly EntryKey Key = EntryKey.FromText("b", "k");
    private static readonly WatchQuery Watch = WatchQuery.Of(Key) with { Cursor = "c" };

    private static readonly KeyEvent Change =
        new(KeyEventKind.Delete, Key, "1.2", Token(3)) { IsIndeterminate = true, Cursor = "c", MissingNodes = ["n"] };

    public static StrongStep Step { get; } = new(StepKind.Put, Key.Name)
    {
        IfVersion = 0,
        FencingToken = 2,
        Value = Key.Name,
        ContentType = "t",
        ExpiresAt = Time,
        Owner = "o",
        Lease = TimeSpan.FromSeconds(1),
        Waits = true,
        WaitTime = TimeSpan.FromSeconds(2),
    };

    public static StrongStep StepInBucket { get; } = Step with { Bucket = "c", Amount = 3 };

    public static StepResult Result { get; } =
        new(7) { Value = Key.Name, ContentType = "t", WrittenAt = Time, ExpiresAt = Time, Holder = "o", Waiters = 1, Keys = [Key.Name] };

    public static IReadOnlyDictionary<string, IKvMessage> Named { get; } = new Dictionary<string, IKvMessage>(StringComparer.Ordinal)
    {
        ["get"] = new KvGet("b", "k"),
        ["get with options"] = new KvGet("b", "ключ") { Options = Options, ValueBytesMax = 100_000 },
        ["get of a part"] = new KvGet("b", "k")
        {
            Options = Options with
            {
                Part = new PartQuery("/ä")
                {
                    Limit = 7, Start = -2, Reverse = true, Cursor = "c", Member = "", From = "f", To = "t", MinScore = -0.5, MaxScore = 2,
                    BeginsSnapshot = true, Snapshot = "s",
                },
            },
        },
        ["part"] = new KvGetResponse([], null, null)
        {
            Part = new ValuePart(PartKind.Map, 9)
            {
                Value = Key.Name, NextCursor = "c", Snapshot = "s", ExpiresAt = Time,
                Items = [new(3, "n", Key.Name) { ExpiresAt = Time }, new(4, null, default) { IsOmitted = true }],
            },
        },
        ["put"] = new KvPut("b", "k", "v"u8.ToArray()),
        ["put with options"] = new KvPut(
            new EntryKey("b", new byte[] { 0, 255 }),
            new PutRequest("v"u8.ToArray(), "text/plain", Token(1, 2, 3), Time.AddDays(1), true))
        {
            Options = Options,
            TimeToLive = TimeSpan.FromHours(1),
        },
        ["delete"] = new KvDelete("b", "k"),
        ["delete with options"] = new KvDelete("b", "k", Token(4)) { Options = new RequestOptions(Mode: QuorumMode.Sloppy) },
        ["ids"] = new KvNextIds(IdScheme.Snowflake),
        ["ids of a scheme"] = new KvNextIds(IdScheme.Increment, 1000),
        ["configuration request"] = new KvConfigurationRequest(),
        ["member request"] = new KvMemberRequest(),
        ["nothing found"] = new KvGetResponse([], null, Quorum),
        ["values"] = new KvGetResponse(
            [
                new Sibling("1.7", "v"u8.ToArray(), "text/plain", Time, Time.AddDays(1)),
                new Sibling("2.9", ReadOnlyMemory<byte>.Empty, null, Time, null),
            ],
            Token(9, 9),
            Quorum),
        ["failed read"] = KvGetResponse.Failed(Error),
        ["written"] = new KvWriteResponse("1.8", Token(5), 1, Quorum),
        ["failed write"] = KvWriteResponse.Failed(new KvError(KvErrorCode.Busy, "Busy.", Retryable: true)),
        ["lease"] = new KvLeaseWorker(new Guid("00010203-0405-0607-0809-0a0b0c0d0e0f"), 5),
        ["release"] = new KvReleaseWorker(new Guid("00010203-0405-0607-0809-0a0b0c0d0e0f"), 6),
        ["leased"] = new KvWorkerResponse(new ClientLease(1, 2, 3, 4, new IdLayoutInfo(5, 6, 7, 8, 9, 10))),
        ["released"] = new KvWorkerResponse(Lease: null, Released: true),
        ["not leased"] = KvWorkerResponse.Failed(new KvError(KvErrorCode.IdsUnavailable, "No lease.")),
        ["new ids"] = new KvIdsResponse(["1", "2"], "The time bits end soon."),
        ["no ids"] = KvIdsResponse.Failed(new KvError(KvErrorCode.IdsUnavailable, "No lease.")),
        ["not founded"] = new KvConfigurationResponse("c", ReadOnlyMemory<byte>.Empty),
        ["configuration"] = new KvConfigurationResponse("c", new byte[] { 1, 0 }),
        ["member"] = new KvMemberResponse(
            new ClusterMember("node-1", "10.0.0.1:7101", "http://10.0.0.1:7000", 1.5, "zone-a", "00000000000000ff")),
        ["head"] = new KvGet(Key) { Options = new() { WithoutValues = true }, CorrelationId = "7" },
        ["summary"] = new KvGetResponse([new("1.7", default, null, null, null) { OmittedBytes = 9 }], null, null) { Key = Key },
        ["mismatch"] = KvWriteResponse.Failed(new(KvErrorCode.PreconditionFailed, "") { Tags = [] }) with { Key = Key, CorrelationId = "" },
        ["execute"] = new KvExecute(new("b", [Step]) { Id = "i", Timeout = Options.Timeout }) { ResultBytesMax = 9 },
        ["execute in another bucket"] = new KvExecute(new("b", [StepInBucket]) { Id = "i", Timeout = Options.Timeout }) { ResultBytesMax = 9 },
        ["executed"] = new KvExecuteResponse(new(true, [Result, new(0)])) { Key = Key },
        ["list"] = new KvListKeys(new("b") { Prefix = Key.Name, Limit = 5, Cursor = 6 }) { ResultBytesMax = 9 },
        ["keys"] = new KvKeysResponse(new([Key], 6)),
        ["decode"] = new KvDecodeId(5),
        ["decoded"] = new KvDecodeResponse(new(5, Time, 1, 2, 3)),
        ["poll"] = new KvPollEvents(Watch) { ResultBytesMax = 9 },
        ["events"] = new KvEventsResponse(new([Change, new(KeyEventKind.Lost)], "c", ["n"])),
        ["subscribe"] = new KvSubscribe(new WatchQuery(Bucket: null)) { CorrelationId = "7" },
        ["changed"] = new KvChanged(Change) { CorrelationId = "7" },
        ["unsubscribe"] = new KvUnsubscribe(Watch),
        ["unsubscribed"] = new KvUnsubscribed(Watch, new(KvErrorCode.Busy, "Busy.")),
        ["link"] = new KvLinkRequest(),
        ["linked"] = new KvLinkResponse("akka.tcp://s@h:1/user/g", 9),
        ["frame"] = new KvFrame([new(1, "get1", 5, 2, Key.Name), new(2, "", 0, 3, default)], 9),
        ["configure"] = new KvBucketRequest(BucketVerb.Configure, "b") { Settings = new() { W = 1, DefaultTtl = Options.Timeout }, Options = Options },
        ["buckets"] = new KvBucketResponse([new("b", 3, 2, 1, true) { Keys = 4, Settings = new() { R = 2 } }], new(["n"]) { DeletedKeys = 5 }),
        ["count"] = new KvCountKeys(new("b") { Prefix = Key.Name, Cursor = 6 }),
        ["counted"] = new KvCountResponse(new(4, 5, 6)),
        ["failure"] = new KvFailure(new KvError(KvErrorCode.NotReady, "Unknown."), "scan2", 1),
    };

    private static CausalContext Token(params byte[] bytes) => new(bytes);
}
