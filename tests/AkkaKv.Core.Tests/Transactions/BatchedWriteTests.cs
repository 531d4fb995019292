using AkkaKv.Api;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Ordering;

namespace AkkaKv.Core.Tests.Transactions;

public sealed class BatchedWriteTests
{
    private const string Both = "incr k;incr b";

    private readonly TestWorld _world = OrderWorld.Of(nodes: 3);
    private readonly TestPrograms _programs;
    private readonly NodeId[] _owners;

    public BatchedWriteTests()
    {
        (_programs, _owners) = (new TestPrograms(_world), _world.CandidatesOf(OrderWorld.Key));
        _programs.Run(_owners[0], Both).ShouldBe("1,1");
        _world.Trace.Clear();
    }

    private int Doubted => _world.Trace.Count(sent => sent.Message is StepWriteDoubted);

    [Fact]
    public void The_usual_commit_reads_no_owner_and_leaves_no_hint()
    {
        _programs.Run(_owners[0], Both).ShouldBe("2,2");
        _world.Advance(TimeSpan.FromSeconds(5));

        _world.Trace.ShouldNotContain(sent => sent.Message is OrderVoteRequest || sent.Message is HintStoreRequest || sent.Message is StepWriteDoubted);
    }

    [Fact]
    public void New_keys_join_the_batches_without_a_read()
    {
        string[] keys = [.. Enumerable.Range(0, 10).Select(at => $"new{at}")];
        _programs.Run(_owners[0], string.Join(';', Enumerable.Range(0, 100).Select(at => $"!set key{at} value")));
        _world.SplitsSteps = false;
        _world.Trace.Clear();

        _programs.Run(_owners[0], string.Join(';', keys.Select(key => $"incr {key}"))).ShouldBe(string.Join(',', keys.Select(_ => "1")));

        _world.Trace.Where(sent => sent.From.Node != sent.To.Node).Select(sent => sent.Message.GetType()).Distinct()
            .ShouldBe([typeof(AcceptsRequest), typeof(AcceptsResponse)]);
        Doubted.ShouldBe(0);
    }

    [Fact]
    public void A_commit_does_not_take_a_key_for_new_that_only_the_other_owners_have()
    {
        _programs.Delays = (_, to, message) => to.Node == _owners[1] && message is AcceptsRequest or OrderVoteRequest { Kind: VoteKind.Accept };
        _programs.Run(_owners[0], "incr b;set other 41").ShouldBe("2,OK");
        _programs.Delays = (_, _, _) => false;
        Array.ForEach(_owners[1..], owner => _world.Disconnect(owner, _owners[0]));

        _programs.Run(_owners[1], "incr k;incr other").ShouldBe("2,42");
    }

    [Fact]
    public void The_batches_continue_without_an_absent_owner_which_gets_hints()
    {
        Array.ForEach(_owners[..2], owner => _world.Disconnect(owner, _owners[2]));
        _programs.Run(_owners[0], Both).ShouldBe("2,2");
        _world.Trace.Clear();

        _programs.Run(_owners[0], Both).ShouldBe("3,3");

        _world.Trace.ShouldNotContain(sent => sent.Message is VotesCounted || sent.Message is StepWriteDoubted);
        _world.Trace.Count(sent => sent.Message is HintStoreRequest).ShouldBe((2 * 2) + 2);
        Array.ForEach(_owners[..2], owner => _world.Connect(owner, _owners[2]));
        _world.Advance(TimeSpan.FromSeconds(30));
        StoreKey key = StoreKey.Of("db0", "k"u8);
        _world.Stores[_owners[2]].Object(key).ToArray().ShouldBe(_world.Stores[_owners[0]].Object(key).ToArray());
    }

    [Fact]
    public void A_commit_whose_batch_is_lost_reaches_the_owners_through_the_queues()
    {
        int batches = 0;
        _programs.Delays = (_, _, message) => message is AcceptsRequest && batches++ < 2;

        _programs.Run(_owners[0], Both).ShouldBe("2,2");

        Doubted.ShouldBe(3);
        _programs.Run(_owners[1], "get k;get b").ShouldBe("2,2");
    }

    [Fact]
    public void Slow_disks_cause_no_reads_and_no_hints()
    {
        Array.ForEach(_owners, owner => _world.Stores[owner].Holds = true);
        List<string> result = _programs.Start(_owners[0], Both);
        _world.Advance(TimeSpan.FromSeconds(1));

        Array.ForEach(_owners, owner => _world.Stores[owner].Holds = false);
        Array.ForEach(_owners, owner => _world.Stores[owner].Release());

        _programs.Finish(result).ShouldBe("2,2");
        _world.Advance(TimeSpan.FromSeconds(5));
        _world.Trace.ShouldNotContain(sent => sent.Message is HintStoreRequest || sent.Message is StepWriteDoubted);
    }

    [Fact]
    public void An_owner_that_does_not_vote_gets_hints()
    {
        _programs.Delays = (_, to, message) => to.Node == _owners[2] && message is AcceptsRequest;

        _programs.Run(_owners[0], Both).ShouldBe("2,2");
        _world.Advance(TimeSpan.FromSeconds(30));

        Doubted.ShouldBe(0);
        StoreKey key = StoreKey.Of("db0", "k"u8);
        _world.Stores[_owners[2]].Object(key).ToArray().ShouldBe(_world.Stores[_owners[0]].Object(key).ToArray());
    }

    [Fact]
    public void A_commit_runs_again_on_an_unordered_write_that_its_primary_has_missed()
    {
        _programs.Delays = (from, to, _) => from.Node != to.Node && to.Node == _owners[0];
        _world.Put(_owners[1], OrderWorld.Key, "40", _world.Get(_owners[1], OrderWorld.Key, new RequestOptions(R: 1)).Value.Context, OrderWorld.Unordered).IsSuccess.ShouldBeTrue();
        _programs.Delays = (_, _, _) => false;

        _programs.Run(_owners[0], Both).ShouldBe("41,2");

        Doubted.ShouldBe(1);
    }

    [Fact]
    public void Votes_of_an_earlier_ring_commit_nothing_without_a_read()
    {
        _programs.Delays = (from, to, message) => from.Node != to.Node && message is AcceptsResponse;
        List<string> result = _programs.Start(_owners[0], Both);

        _world.Adopt(_world.Topology with { Epoch = 3 });
        _programs.Delays = (_, _, _) => false;
        _programs.Release();

        _programs.Finish(result).ShouldBe("2,2");
        Doubted.ShouldBe(3);
    }

    [Fact]
    public void A_write_that_the_disk_of_its_primary_has_lost_fails_although_the_other_owners_have_it()
    {
        _world.Stores[_owners[0]].Holds = true;
        List<string> result = _programs.Start(_owners[0], Both);
        _world.Advance(TimeSpan.FromMilliseconds(500));

        _world.Stores[_owners[0]].WriteOutcome = StoreOutcome.Failed;
        _world.Stores[_owners[0]].Release();
        (_world.Stores[_owners[0]].WriteOutcome, _world.Stores[_owners[0]].Holds) = (StoreOutcome.ReadOnly, false);
        _world.Trace.Clear();
        _world.Run();

        _world.Trace.Select(sent => sent.Message).OfType<StepsResponse>().SelectMany(done => done.Results).Take(3)
            .Select(step => step.Result?.Error?.Outcome).ShouldBe(Enumerable.Repeat<KvOutcome?>(KvOutcome.Indeterminate, 3));
        _world.Advance(TimeSpan.FromSeconds(20));
        (_programs.Finish(result), _programs.Run(_owners[1], "get k;get b")).ShouldBe(("2,2", "2,2"));
    }
}
