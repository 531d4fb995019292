using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Origins;

/// <summary>A leader with a large transaction keeps its term through a pause that deposes any other.</summary>
public sealed class BusyLeaderTests
{
    private const int Large = TransactionLimits.RoundCommandsMax;

    private readonly OriginWorld _cluster = new(nodes: 3);

    private TestWorld World => _cluster.World;

    private NodeId Leader => _cluster.LeaderOf("k");

    private NodeId Follower => _cluster.OtherThanLeadersOf("k");

    private bool HasSeenElection => World.Trace.Exists(static sent =>
        sent.Message is RaftEnvelopes batch && Array.Exists(batch.Envelopes, static one => one.Message is VoteRequest { IsPreVote: false }));

    [Theory]
    [InlineData(Large, "")]
    [InlineData(Large / 4, "PreconditionFailed")]
    public void Only_a_large_transaction_outlasts_a_pause_of_its_leader(int commands, string outcome)
    {
        TestTransaction transaction = _cluster.Begin(Follower);
        for (int round = 0; round < 4; round++)
            transaction.Run(Increments(commands / 4));
        World.Advance(TimeSpan.FromMilliseconds(100));

        PauseLeader(TimeSpan.FromSeconds(1.5));

        transaction.Start(TransactionAction.Commit).Finish().ShouldBe(outcome);
        HasSeenElection.ShouldBe(outcome != "");
    }

    [Fact]
    public void A_large_transaction_of_one_request_runs_only_after_its_announcement()
    {
        _cluster.Begin(Follower).Execute(Increments(Large)).ShouldEndWith($",{Large}");

        RaftMessage[] sent = [.. World.Trace.SelectMany(static one => (one.Message as RaftEnvelopes)?.Envelopes ?? [])
            .Select(static one => one.Message)];
        sent[0].ShouldBeOfType<Heartbeat>().IsBusy.ShouldBeTrue();
        sent.TakeWhile(static one => one is not AppendRequest).ShouldContain(static one => one is AppendResponse);
    }

    [Fact]
    public void A_busy_leader_that_is_killed_is_replaced_at_once()
    {
        _cluster.Begin(Follower).Run(Increments(Large));

        _cluster.Kill(Leader);
        World.Advance(TimeSpan.FromMilliseconds(100));

        HasSeenElection.ShouldBeTrue();
    }

    [Fact]
    public void A_leader_that_hangs_after_its_large_transaction_is_replaced_within_a_second()
    {
        _cluster.Begin(Follower).Commit(Increments(Large));
        World.Advance(TimeSpan.FromSeconds(2));

        PauseLeader(TimeSpan.FromSeconds(1));

        HasSeenElection.ShouldBeTrue();
    }

    private static string[] Increments(int count) => [.. Enumerable.Repeat("incr k", count)];

    // Another client meets the silence.
    private void PauseLeader(TimeSpan time)
    {
        World.Loses = (from, _, message) => from.Node == Leader && message is RaftEnvelopes or LeaderResponses;
        World.StartAll(Follower, "incr other");
        World.Advance(time);
        World.Loses = (_, _, _) => false;
    }
}
