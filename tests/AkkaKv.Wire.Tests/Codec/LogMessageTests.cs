using System.Buffers;
using AkkaKv.Api;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Transactions;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Wire.Tests.Codec;

public sealed class LogMessageTests
{
    private static readonly LogName Log = new(3, 0x4000);
    private static readonly Address Origin = new(MessageGenerator.Sender, ActorRole.Origin, 0);
    private static readonly Heartbeat Beat = new(Term: 5, Round: 2, Commit: 7, NeedsResponse: true);
    private static readonly StoreKey Key = StoreKey.Of("db0", "key"u8);

    [Fact]
    public void Every_message_of_a_log_and_every_task_has_a_generator()
    {
        var generator = new MessageGenerator(1);
        Message[] messages = [.. Enumerable.Range(0, 20_000).Select(_ => generator.Next())];
        IEnumerable<object> generated = messages.OfType<RaftEnvelopes>().SelectMany(batch => batch.Envelopes).Select(one => (object)one.Message)
            .Concat(messages.OfType<LeaderRequests>().SelectMany(batch => batch.Requests).Select(one => one.Task));

        generated.Select(one => one.GetType()).Distinct().ShouldBe(
            typeof(Message).Assembly.GetTypes()
                .Where(type => !type.IsAbstract && (type.IsSubclassOf(typeof(RaftMessage)) || type.IsSubclassOf(typeof(LeaderTask)))),
            ignoreOrder: true);
    }

    [Fact]
    public void Appends_of_any_size_take_one_connection()
    {
        WireCodec.Instance.ClassOf(Batch(Append(5, bodyBytes: 1))).ShouldBe(MessageClass.Data);
        WireCodec.Instance.ClassOf(Batch(Append(5, bodyBytes: 4 * WireCodec.BulkObjectBytes))).ShouldBe(MessageClass.Data);
    }

    [Fact]
    public void Only_heartbeats_and_responses_may_overtake()
    {
        var probe = new AppendRequest(5, 1, new EntryId(4, 9), [], 7);

        WireCodec.Instance.UrgentPartOf(Batch(Append(5), probe)).ShouldBeNull();
        WireCodec.Instance.UrgentPartOf(Batch(Append(5), Beat)).ShouldBeOfType<RaftEnvelopes>().Envelopes.ShouldBe([new(Log, Beat)]);
        WireCodec.Instance.UrgentPartOf(Request(new LocateTask(false))).ShouldBeNull();
    }

    [Fact]
    public void A_message_that_would_break_an_invariant_of_its_receiver_is_a_format_error()
    {
        LogEntry seal = new(new EntryId(5, 10), EntryKind.Seal, default, []);
        var write = new WriteOperation(new(default, null, 1), Core.Versions.VersionVector.Empty, WriteRequirement.None);
        var read = new StrongRequest("strong:b", [new StrongStep(StepKind.Get, new byte[] { 1 })]);
        (string Rule, Message Message)[] cases =
        [
            ("the terms of entries rise", Batch(Append(3))),
            ("the terms of entries rise", Batch(Append(6))),
            ("entries follow the start", Batch(Append(5) with { Previous = default })),
            ("only no-ops follow a seal", Batch(Append(5) with { Entries = [seal, Append(5).Entries[0]] })),
            ("an index is at most", Batch(Beat with { Commit = -1 })),
            ("a term is at most", Batch(new LeaderQuery(ulong.MaxValue))),
            ("a snapshot has no term above", Batch(new SnapshotRequest(5, 1, new LogPrefix(new EntryId(6, 9))))),
            ("written before it is synced", Batch(new AppendResponse(5, 1, new Responder(1, false), Written: 3, Synced: 4))),
            ("an incarnation is not 0", Batch(new VoteResponse(5, 1, default, IsGranted: true))),
            ("no floor and no prepare", Request(new ExecuteTask([new(RegisterState.FloorKeyOf(0, 8), null)], AbortsAtError: false))),
            ("no floor and no prepare", Request(new PipelineTask([new(StoreKey.Of(StoreKey.DecisionBucket, "key"u8), null)]))),
            ("a forwarded request is valid", Request(new RegisterTask(Key, new StrongRequest("strong:b", []), 1, false, null))),
            ("a command that writes replaces a write", Request(new RegisterTask(Key, read, 1, false, new(["incr"u8.ToArray(), [1]], false)))),
            ("only a pipeline has puts", Request(new ExecuteTask([new(Key, write)], AbortsAtError: false))),
            ("has an origin", Request(new HoldTask(new TransactionId(Origin with { Role = ActorRole.Replica }, 1, 1), []))),
            ("a refusal has an error", new LeaderResponses(1, [new(1, LeaderOutcome.Refused, 5)])),
        ];

        foreach ((string rule, Message message) in cases)
        {
            var bytes = new ArrayBufferWriter<byte>();
            WireCodec.Instance.Encode(MessageGenerator.Sender, ActorRole.Groups, 0, message, bytes);
            Should.Throw<WireFormatException>(() => WireCodec.Instance.TryDecode(MessageGenerator.Sender, bytes.WrittenSpan, out _))
                .Message.ShouldContain(rule);
        }
    }

    private static AppendRequest Append(ulong entryTerm, int bodyBytes = 0) =>
        new(5, 1, new EntryId(4, 9), [new(new EntryId(entryTerm, 10), EntryKind.Data, new byte[bodyBytes], [])], 7);

    private static RaftEnvelopes Batch(params RaftMessage[] messages) =>
        new(MessageGenerator.Sender, [.. messages.Select(message => new RaftEnvelope(Log, message))]);

    private static LeaderRequests Request(LeaderTask task) => new([new(Log, 5, new LogRequestId(1, 2, 1), task)], Origin);
}
