using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Harness;
using static AkkaKv.Core.Tests.Registers.RegisterWorld;

namespace AkkaKv.Core.Tests.Registers;

public sealed class ProposalTests
{
    private readonly TestWorld _world = OfProposers();

    [Fact]
    public void The_last_writer_needs_one_round_trip_and_a_read_writes_nothing()
    {
        VotesOf(0, Put("a")).ShouldBe([VoteKind.Prepare, VoteKind.Accept]);
        VotesOf(0, Put("b")).ShouldBe([VoteKind.Accept]);
        VotesOf(1, Step(StepKind.Get)).ShouldBe([VoteKind.Read]);
        VotesOf(1, Put("c") with { IfVersion = 0 }).ShouldBe([VoteKind.Read]);
        VotesOf(0, Put("d")).ShouldBe([VoteKind.Accept]);
        VotesOf(1, Put("e")).ShouldBe([VoteKind.Prepare, VoteKind.Accept]);
    }

    [Fact]
    public void The_loss_of_the_last_writer_costs_no_time()
    {
        _world.Execute(0, Put("a"));
        _world.Silence(0);

        _world.Execute(1, Put("b")).Value.Succeeded.ShouldBeTrue();

        (_world.Read(2), _world.Now).ShouldBe(("b", TimeSpan.Zero));
    }

    [Fact]
    public void A_write_that_another_node_has_adopted_is_not_run_again()
    {
        _world.Execute(0, Put("a"));
        LoseVotesFor(0);
        ulong call = _world.Start(0, [Put("b")]);
        _world.Execute(1, Put("c"));
        _world.Loses = (_, _, _) => false;

        _world.Await(call).Value.Succeeded.ShouldBeTrue();
        _world.Read(0).ShouldBe("c");
    }

    [Fact]
    public void A_read_with_little_time_settles_owners_that_differ()
    {
        _world.Silence(2);
        _world.Execute(0, Put("a"));
        _world.Silence(0);
        var read = new StrongRequest(Bucket, [Step(StepKind.Get)]) { Timeout = TimeSpan.FromMilliseconds(70) };

        _world.Await(_world.Ask(_world.Nodes[1], caller => new GatewayStrongRequest(read, caller))).Text().ShouldBe("a");
    }

    [Fact]
    public void An_id_settles_an_unknown_outcome()
    {
        StrongStep swap = Put("b") with { IfVersion = _world.Execute(0, Put("a")).Value.Steps[0].Version };
        LoseVotesFor(0);
        _world.Execute(0, swap, "id").Error!.Outcome.ShouldBe(KvOutcome.Indeterminate);
        _world.Execute(1, Put("c"));

        _world.Execute(2, swap, "id").Value.Succeeded.ShouldBeTrue();
        _world.Read(2).ShouldBe("c");
    }

    [Fact]
    public void An_owner_with_a_new_disk_votes_only_when_it_has_caught_up()
    {
        _world.Silence(2);
        _world.Execute(0, Put("a"));
        _world.Stores[_world.Nodes[1]].Wipe();
        _world.Loses = (_, to, message) => to.Node == _world.Nodes[0] && message is RegisterVoteRequest or ReplicaScanRequest;
        _world.Restart(_world.Nodes[1]);

        _world.Execute(2, Step(StepKind.Get)).Error!.Nodes.ShouldBe(["node-1", "node-2"], ignoreOrder: true);

        _world.Silence(0);
        _world.Advance(TimeSpan.FromSeconds(5));
        _world.Read(2).ShouldBe("a");
    }

    [Fact]
    public void A_long_outage_does_not_lengthen_the_waits_after_it()
    {
        _world.Stores[_world.Nodes[1]].WriteOutcome = _world.Stores[_world.Nodes[2]].WriteOutcome = StoreOutcome.ReadOnly;
        WriteEverySecond(30);
        LoseVotesFor(0);
        WriteEverySecond(1);
        (_world.Stores[_world.Nodes[1]].WriteOutcome, _world.Loses) = (StoreOutcome.Done, (_, _, _) => false);
        WriteEverySecond(4);

        _world.Execute(0, Put("b")).Value.Succeeded.ShouldBeTrue();
    }

    [Fact]
    public void A_read_is_not_answered_from_a_vote_that_is_older_than_it()
    {
        _world.Execute(1, Put("a"));
        (Address To, Message Vote) held = default;
        _world.Loses = (_, to, message) => message is RegisterVoteResponse && (held = (to, message)).To == to;
        _world.Start(0, [Step(StepKind.Get)]);
        _world.Silence(2);
        _world.Execute(1, Put("b"));
        _world.Silence(1);

        ulong later = _world.Start(0, [Step(StepKind.Get)]);
        _world.Post(held.To, held.Vote!);

        _world.Await(later).Text().ShouldBe("b");
    }

    [Fact]
    public void A_plain_write_cannot_reach_a_register()
    {
        _world.Execute(0, Put("a"));

        _world.Put(_world.Nodes[0], EntryKey.FromText(Bucket, "key"), "b").IsSuccess.ShouldBeFalse();

        _world.Read(0).ShouldBe("a");
    }

    private void WriteEverySecond(int seconds)
    {
        for (; seconds > 0; seconds--, _world.Advance(TimeSpan.FromSeconds(1)))
            _world.Start(0, [Put("a")]);
    }

    private void LoseVotesFor(int node) =>
        _world.Loses = (from, to, message) => message is RegisterVoteResponse && to.Node == _world.Nodes[node] && from != to;

    private VoteKind[] VotesOf(int node, StrongStep step)
    {
        _world.Trace.Clear();
        _world.Execute(node, step).IsSuccess.ShouldBeTrue();
        return [.. _world.Trace.Where(sent => sent.To.Node == _world.Nodes[2]).Select(sent => sent.Message).OfType<RegisterVoteRequest>()
            .Select(vote => vote.Kind)];
    }
}
