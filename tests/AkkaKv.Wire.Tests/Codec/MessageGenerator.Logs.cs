using AkkaKv.Api;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Wire.Tests.Codec;

// The messages of replicated logs, their leaders and their origins.
internal sealed partial class MessageGenerator
{
    private static Func<MessageGenerator, Message>[] KindsOfLogs =>
    [
        g => new RaftEnvelopes(Sender, g.Some(() => new RaftEnvelope(g.Log(), g.OfLog(g.Term())) { HeldByAll = g.Epoch(), Dead = (uint)g.Random.Next(8), IsFull = g.Flip(), IsFilling = g.Flip() })),
        g => new LeaderRequests(g.Some(g.ForLeader), g.Reply()),
        g => new LeaderResponses(g.Random.NextUInt64(), g.Some(g.OfLeader)),
        g => new ClientWoken(g.Random.NextUInt64(), g.Log(), g.Term(), g.Random.Next(999)),
    ];

    private T[] Some<T>(Func<T> make) => [.. Enumerable.Range(0, Random.Next(4)).Select(_ => make())];

    private LogName Log() => new((ulong)Epoch(), (ushort)Random.NextUInt64());

    private LogRequestId RequestId() => new(Random.NextUInt64(), Term(), Term());

    private RaftMessage OfLog(ulong term)
    {
        (var last, var responder, long index) = (new EntryId(term / 2, 1 + Epoch()), new Responder(Random.NextUInt64() | 1, Flip()), Epoch());
        responder = responder with { IsForgetful = Flip() };
        return Random.Next(8) switch
        {
            0 => new AppendRequest(term, Term(), last, [.. Some(() => Bytes(300)).Select(Entry)], index),
            1 => new Heartbeat(term, Term(), index, Flip())
            {
                Admission = Flip() ? null : new Admission(Random.NextUInt64(), Epoch()), IsBusy = Flip(),
            },
            2 => new SnapshotRequest(term, Term(), new LogPrefix(last, Term())),
            3 => new TimeoutNow(term, Term()),
            4 => new AppendResponse(term, Term(), responder, index, index / 2) { ContinueAfter = Flip() ? null : last },
            5 => new LeaderQuery(term),
            6 => new VoteRequest(term, Random.NextUInt64(), last, Flip(), Flip()),
            _ => new VoteResponse(term, Random.NextUInt64(), responder, Flip()),
        };

        LogEntry Entry(byte[] body, int at) => new(
            new EntryId(term, last.Index + 1 + at), (EntryKind)Random.Next(at == 2 ? 3 : 2), body, Some(() => new RequestOutcome(RequestId(), Bytes(30))))
        {
            NeedsSync = Flip(),
        };
    }

    private LeaderRequest ForLeader() => new(Log(), Term(), RequestId(), Task(Holder() with { Coordinator = Reply() with { Role = ActorRole.Origin } }))
    {
        First = Flip() ? null : new FirstSending(Term(), Epoch()), TimeLeft = new TimeSpan(Epoch()), R = Random.Next(16), W = Random.Next(16),
        NeedsEachDatacenter = Flip(), IsWitness = Flip(),
    };

    private LeaderTask Task(TransactionId id)
    {
        LogStep[] steps = Some(() => new LogStep(Flip() ? Key() : Register, Flip() ? null : new CommandOperation([Bytes(9), Bytes(30)], Flip())));
        LeaderTask task = Random.Next(14) switch
        {
            0 => new PipelineTask([.. steps, new(Key(), new WriteOperation(Content(), Vector(), (WriteRequirement)Random.Next(2)))])
            {
                OriginVersion = Flip() ? (ulong)Random.Next(9) : null,
            },
            1 => new ExecuteTask(steps, Flip()),
            2 => new HoldTask(id, steps) { Continues = Flip(), IsSpanning = Flip(), OnlyWaits = Flip() },
            3 => new CommitTask(id, steps)
            {
                Continues = Flip(), Participants = Some(() => new LogAddress(Log(), [Sender, new(Name())])), Programs = Some(() => new ProgramResult(Term(), Bytes(30), Flip())),
                Aborts = Flip(),
            },
            4 => new LocateTask(Flip()),
            5 => new InquireTask(id.Number),
            6 => new DecideTask(id.Number, Flip(), Flip()),
            7 => new ForgetTask(id.Number),
            8 => new ReleaseTask(id.Number),
            9 => new RenewTask(id.Number),
            10 => new BlockTask(id, steps, new TimeSpan(Epoch())),
            11 => OfRegister(Strong() with { Timeout = null }),
            12 => new IntentTask(new(Key(), (Core.Upgrades.IntentAction)Random.Next(4), new(id.Number, Term()))),
            _ => new ProgramTask(Key(), Bytes(300), Epoch(), Flip()) { Steps = steps, AbortsAtError = Flip() },
        };
        return task is StepsTask some ? some with { WithoutContext = Flip(), ReplyBytesMax = Flip() ? long.MaxValue : Epoch() } : task;
    }

    private RegisterTask OfRegister(StrongRequest request) => new(
        Register, request, Random.Next(int.MaxValue), Flip(),
        request is { Steps: [{ Kind: StepKind.Put }], Id: null } ? new CommandOperation([Bytes(9), Bytes(30)], Flip()) : null);

    private LeaderResponse OfLeader()
    {
        var outcome = (LeaderOutcome)Random.Next(Enum.GetValues<LeaderOutcome>().Length);
        return new(Term(), outcome, Term())
        {
            Reply = Bytes(300), Error = outcome == LeaderOutcome.Refused ? Error() : Maybe(Error), Leader = Flip() ? null : Reply().Node, Commit = Epoch(),
        };
    }
}
