using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Origins;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Leaders;

/// <summary>Tasks that reach a leader after others have overtaken them.</summary>
public sealed class LateTaskTests
{
    private readonly OriginWorld _cluster = new(nodes: 3);
    private readonly ulong _term;
    private ulong _lastNumber;

    public LateTaskTests() => _term = Ask(RequestOf(new LocateTask(Suspects: false)))!.Value.Term;

    private TestWorld World => _cluster.World;

    private Address Leader => new(_cluster.LeaderOf("k"), ActorRole.Groups, 0);

    [Fact]
    public void A_first_sending_is_not_refused_after_its_repetition_has_run()
    {
        LeaderRequest first = RequestOf(new PipelineTask([StepOf("incr k")]));
        Ask(first with { First = new FirstSending(_term, Commit: 1) })!.Value.Outcome.ShouldBe(LeaderOutcome.Done);

        // A leader that hands over runs no task.
        World.Loses = (_, _, message) => message is RaftEnvelopes;
        World.Ask(Leader, to => new GatewayDrainRequest(to));

        Ask(first with { TimeLeft = TimeSpan.Zero }).ShouldBeNull();
        Ask(RequestOf(first.Task) with { TimeLeft = TimeSpan.Zero })!.Value.Outcome.ShouldBe(LeaderOutcome.Refused);
    }

    [Fact]
    public void A_repetition_does_not_overtake_a_large_reply_with_an_unknown_outcome()
    {
        World.RunAll(Leader.Node, $"rpush k {new string('x', 100_000)} y").ShouldBe(["2"]);
        LeaderRequest first = RequestOf(new PipelineTask([StepOf("lpop k")]));
        LeaderRequest again = first with { First = new FirstSending(_term, Commit: 1) };
        Ask(first)!.Value.Reply.Length.ShouldBeGreaterThan(100_000);

        Ask(again).ShouldBeNull();
        World.RunAll(Leader.Node, "llen k").ShouldBe(["1"]);
    }

    [Fact]
    public void A_wait_that_has_crossed_its_release_revives_no_holds()
    {
        var younger = new TransactionId(Leader with { Role = ActorRole.Caller }, Number: 77, BeganTicks: long.MaxValue);
        Ask(RequestOf(new BlockTask(younger, [StepOf("lpop q")], TimeSpan.Zero)));
        Ask(RequestOf(new HoldTask(younger, [StepOf("incr k")])))!.Value.Outcome.ShouldBe(LeaderOutcome.Done);
        _cluster.Begin(Leader.Node).Commit("incr k").ShouldBe("1");
        World.RunAll(Leader.Node, "rpush q x").ShouldBe(["1"]);

        Ask(RequestOf(new CommitTask(younger, []) { Continues = true }))!.Value.Outcome.ShouldBe(LeaderOutcome.Refused);
    }

    [Fact]
    public void A_leader_drops_the_prepare_of_a_log_that_has_ended_without_a_seal()
    {
        var transaction = new TransactionId(Leader with { Role = ActorRole.Caller }, Number: 77, BeganTicks: 0);
        LogAddress other = _cluster.GroupOf("k").Address with { Name = new LogName(Epoch: 9, FirstPartition: 0) };
        Ask(RequestOf(new HoldTask(transaction, [StepOf("set k 7")])));
        Ask(RequestOf(new CommitTask(transaction, []) { Continues = true, Participants = [other] }))!.Value.Outcome.ShouldBe(LeaderOutcome.Done);

        _cluster.Kill(Leader.Node);

        World.RunAll(_cluster.OtherThanLeadersOf("k"), "incr k").ShouldBe(["1"]);
    }

    private static LogStep StepOf(string line)
    {
        var command = OrderWorld.CommandOf(line);
        return new(StoreKey.Of("db0", command.Parts[1]), command);
    }

    private LeaderRequest RequestOf(LeaderTask task) =>
        new(_cluster.GroupOf("k").Name, _term, new LogRequestId(Origin: 2, ++_lastNumber, DoneBelow: 0), task)
        {
            TimeLeft = TimeSpan.FromSeconds(1),
        };

    private LeaderResponse? Ask(LeaderRequest request) =>
        World.Reply<LeaderResponses>(World.Ask(Leader, to => new LeaderRequests([request], to)))?.Responses.Single();
}
