using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Ordering;

public sealed class OrderedWriteTests
{
    private readonly TestWorld _world = OrderWorld.Of(nodes: 5, WithoutMajority.Accept);

    private static EntryKey Key => OrderWorld.Key;

    private NodeId First => _world.CandidatesOf(Key)[0];

    private NodeId Second => _world.CandidatesOf(Key)[1];

    private NodeId Third => _world.CandidatesOf(Key)[2];

    private NodeId Other => _world.Nodes.Except(_world.CandidatesOf(Key)).First();

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, true)]
    [InlineData(1, false)]
    public void With_one_link_cut_every_increment_through_every_node_counts_once(int rank, bool isNoticed)
    {
        NodeId[] ends = [First, _world.CandidatesOf(Key)[rank]];
        _world.Loses = (from, to, _) => from.Node != to.Node && ends.Contains(from.Node) && ends.Contains(to.Node);
        if (isNoticed)
            _world.Disconnect(ends[0], ends[1]);
        _world.Run(First, "set k 0").ShouldBe("OK");

        ulong[] calls = [.. Enumerable.Range(0, 200).Select(at => _world.Start(_world.Nodes[at % 5], OrderWorld.CommandOf("incr k")))];

        calls.Select(_world.Finish).ToArray().ShouldBe(Enumerable.Range(1, 200).Select(sum => $"{sum}"), ignoreOrder: true);
        _world.Heal().ShouldBe(["200"]);
        _world.Counted[Counter.TermsWon].ShouldBe(1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Owners_that_reach_each_other_only_through_other_nodes_order_all_increments(bool isFirstDown)
    {
        _world.Run(First, "set k 0");
        NodeId[] owners = [First, Second, Third], serving = [.. _world.Nodes.Where(node => !isFirstDown || node != First)];
        Cut((one, other) => (owners.Contains(one) && owners.Contains(other)) || !serving.Contains(one) || !serving.Contains(other));

        for (int sum = 1; sum <= 40; sum++)
        {
            _world.Run(serving[sum % serving.Length], "incr k").ShouldBe($"{sum}");
            _world.Advance(TimeSpan.FromMilliseconds(200));
        }

        _world.Counted[Counter.TermsWon].ShouldBe(2);
        _world.Heal().ShouldBe(["40"]);
    }

    [Fact]
    public void A_primary_that_has_lost_its_detours_gives_way_to_writes_without_a_majority()
    {
        NodeId[] owners = [First, Second, Third];
        Cut((one, other) => owners.Contains(one) && owners.Contains(other));
        _world.Run(First, "append k a").ShouldBe("1");
        Cut((one, other) => one == Second || one == Third || other == Second || other == Third);
        _world.Run(First, "append k b").ShouldBe("Indeterminate");

        _world.Run(First, "append k c").ShouldBe("NotAttempted");
        _world.Run(First, "set k d").ShouldBe("OK");
    }

    [Theory]
    [InlineData("set k a", "append k old", "append k b", "ab")]
    [InlineData("set k a", "set k old", "set k new", "new")]
    [InlineData("set k a", "set k old", "del k", null)]
    [InlineData("del k", "set k old", "del k", null)]
    [InlineData("set k a", "del k", "setnx k b", "a")]
    [InlineData("hset k f a", "hset k f old", "hset k g b", """{"f":"a","g":"b"}""")]
    [InlineData("hset k f a", "del k", "hset k g b", """{"f":"a","g":"b"}""")]
    [InlineData("sadd k a b", "srem k a", "sadd k a", """{"$set":["a","b"]}""")]
    public void The_write_of_a_deposed_primary_with_a_fast_clock_is_undone(string before, string deposed, string later, string? value)
    {
        _world.Run(First, before);
        Depose(deposed);
        _world.Run(Second, later);
        _world.Heal().SingleOrDefault().ShouldBe(value);
    }

    [Fact]
    public void An_unordered_value_that_a_deposed_primary_has_replaced_returns()
    {
        Update(First, new Update().Set("/f", "a"));
        Depose("hset k f old");
        _world.Run(Second, "hset k g b").ShouldBe("1");
        _world.Heal().ShouldBe(["""{"f":"a","g":"b"}"""]);
    }

    [Theory]
    [InlineData("hset k f a e a", "hset k f old", "hdel k f", "hset k g b", """{"e":"a","g":"b"}""")]
    [InlineData("incrby k 5", "incrby k 100", "del k", "incr k", """{"$counter":6}""")]
    public void A_removal_that_has_seen_a_deposed_write_merges_with_the_later_one(
        string before, string deposed, string removal, string later, string value)
    {
        _world.Run(First, before);
        Depose(deposed);
        _world.Run(Other, removal).ShouldBe("1");
        _world.Run(Second, later);
        _world.Heal().ShouldBe([value]);
    }

    [Fact]
    public void A_command_whose_result_a_client_has_replaced_does_not_run_again()
    {
        _world.Run(First, "set k a");
        _world.Loses = (_, to, message) => to.Node != First && message is AcceptsRequest or OrderVoteRequest;
        ulong append = _world.Start(First, OrderWorld.CommandOf("append k x"));
        _world.Put(Second, Key, "ax!", _world.Get(First, Key, new RequestOptions(R: 3)).Value.Context, OrderWorld.Unordered);

        _world.Heal().ShouldBe(["ax!"]);
        _world.Finish(append).ShouldBe("2");
    }

    [Fact]
    public void An_idle_primary_that_resumes_during_an_election_across_a_cut_link_keeps_its_term()
    {
        _world.Run(First, "set k 0");
        _world.Disconnect(First, Second);
        _world.Advance(TimeSpan.FromSeconds(3));
        _world.Stores[First].Holds = _world.Stores[Second].Holds = true;
        ulong[] calls = [.. new[] { Second, First }.Select(node => _world.Start(node, OrderWorld.CommandOf("incr k")))];
        foreach (NodeId node in new[] { Second, First })
        {
            _world.Stores[node].Holds = false;
            _world.Stores[node].Release();
            _world.Run();
        }

        calls.Select(_world.Finish).ToArray().ShouldBe(["1", "2"]);
        _world.Counted[Counter.TermsWon].ShouldBe(1);
    }

    [Fact]
    public void An_idle_primary_is_not_confirmed_by_an_owner_that_is_writing_a_later_promise()
    {
        _world.Run(First, "set k 0");
        _world.Disconnect(First, Second);
        _world.Advance(TimeSpan.FromSeconds(3));
        _world.Stores[Third].Holds = true;
        ulong[] calls = [.. new[] { Second, First }.Select(node => _world.Start(node, OrderWorld.CommandOf("incr k")))];

        _world.Stores[Third].Holds = false;
        _world.Stores[Third].Release();

        calls.Select(_world.Finish).ToArray().ShouldBe(["1", "2"]);
    }

    [Fact]
    public void A_primary_whose_disk_hangs_steps_aside()
    {
        _world.Run(Other, "set k 0");
        _world.Stores[First].Holds = true;
        _world.Run(Other, "incr k").ShouldBe("Indeterminate");
        _world.Run(Other, "incr k").ShouldBe("2");
    }

    [Fact]
    public void All_owners_sync_a_write_at_once_and_ask_their_stores_for_no_record()
    {
        _world.Run(Other, "set k 0");
        TestStore[] stores = [.. _world.OwnersOf(Key).Select(owner => _world.Stores[owner])];
        Array.ForEach(stores, store => store.Holds = true);
        _world.Trace.Clear();

        ulong call = _world.Start(Other, OrderWorld.CommandOf("incr k"));
        stores.Select(store => store.Held).ShouldBe([1, 1, 1]);
        Array.ForEach(stores, store => store.Release());

        _world.Finish(call).ShouldBe("1");
        _world.Trace.Count(sent => sent.Message is StoreReadRequest).ShouldBe(0);
    }

    [Fact]
    public void A_vote_does_not_count_if_its_owner_has_healed_without_the_write_before_the_primary_synced()
    {
        StoreKey key = StoreKey.Of(Key.Bucket, Key.Name.Span);
        _world.Run(Other, "set k old");
        _world.Stores[First].Holds = true;
        _world.Loses = (_, to, message) => to.Node == Third && message is AcceptsRequest or OrderVoteRequest;
        ulong call = _world.Start(Other, OrderWorld.CommandOf("set k new"));
        _world.Stores[Second].Damage(key);
        _world.Post(new Address(Second, ActorRole.Gateway, 0), new StoreRecordDamaged(key, StoreSpace.Objects));
        _world.Run();
        _world.Stores[Second].IsDamaged(key).ShouldBeFalse();

        _world.Stores[First].Release();
        _world.Finish(call).ShouldBe("OK");
        _world.Split(First);

        _world.Run(Second, "getdel k").ShouldBe("new");
    }

    [Fact]
    public void A_command_that_arrives_after_its_deadline_does_not_run()
    {
        _world.Run(Other, "set k a");
        List<(Address To, Message Message)> delayed = [];
        _world.Loses = (_, to, message) =>
        {
            delayed.AddRange(message is OrderRequest ? [(to, message)] : []);
            return message is OrderRequest;
        };
        _world.Run(Other, "set k old").ShouldBe("Indeterminate");
        _world.Loses = (_, _, _) => false;
        _world.Run(First, "set k new");

        _world.Post(delayed.Single().To, delayed[0].Message);

        _world.Heal().ShouldBe(["new"]);
    }

    [Theory]
    [InlineData("append k c", "bc")]
    [InlineData("set k c", "c")]
    public void A_command_follows_an_unordered_put_that_its_primary_has_missed(string command, string value)
    {
        _world.Run(First, "set k a");
        _world.Loses = (_, to, message) => to.Node == First && message is ReplicaMergeRequest;
        _world.Put(Second, Key, "b", _world.Get(Second, Key).Value.Context).IsSuccess.ShouldBeTrue();
        _world.Run(First, command);
        _world.Heal().ShouldBe([value]);
    }

    [Fact]
    public void A_replaced_unordered_value_leaves_the_disk()
    {
        _world.Put(First, Key, new string('x', 1000));
        _world.Run(First, "del k").ShouldBe("1");
        _world.Trace.Where(sent => sent.Message is StoreWriteRequest).GroupBy(sent => sent.To)
            .Select(writes => ((StoreWriteRequest)writes.Last().Message).Object.Length).ShouldAllBe(bytes => bytes < 100);
    }

    [Fact]
    public void A_command_that_finds_nothing_stores_nothing()
    {
        _world.Run(First, "lpop k").ShouldBe("");
        _world.Get(First, Key).Value.Context.ShouldBeNull();
    }

    [Theory]
    [InlineData("set k 1", "incr k")]
    [InlineData("set k a", "append k b")]
    [InlineData("del k", "set k a nx")]
    [InlineData("rpush k a", "lpop k")]
    [InlineData("hset k f 1", "hincrby k f 1")]
    [InlineData("zadd k 1 a", "zincrby k 1 a")]
    public void Without_a_majority_a_command_that_does_not_merge_is_refused(string before, string command)
    {
        _world.Run(First, before);
        string[] values = _world.Heal();
        _world.Split(First, Other);
        _world.Run(Other, command).ShouldBe("NotAttempted");
        _world.Heal().ShouldBe(values);
    }

    [Theory]
    [InlineData("incr k", "incr k", "incr k", "get k", "3")]
    [InlineData("sadd k a b", "sadd k c", "srem k a", "smembers k", "b c")]
    [InlineData("hset k f 1", "hincrby k f 1", "hset k f 7 g 8", "hvals k", "2 8")]
    [InlineData("set k a", "set k new", "set k old", "get k", "new")]
    [InlineData("set k a", "del k", "set k old", "exists k", "0")]
    [InlineData("set k a", "set k new", "del k", "get k", "new")]
    [InlineData("del k", "expire k 9", "set k kept", "get k", "kept")]
    public void A_write_without_a_majority_merges_or_ranks_below(string before, string ordered, string unordered, string read, string value)
    {
        _world.Run(First, before);
        _world.Split(First, Other);
        _world.Run(Second, ordered);
        _world.WallNow += TimeSpan.FromSeconds(30);
        _world.Run(Other, unordered).ShouldBeOneOf("OK", "1", "2");
        _world.Heal();
        _world.Run(Third, read).ShouldBe(value);
    }

    [Fact]
    public void Of_two_conditional_puts_one_succeeds_and_without_a_majority_none_does()
    {
        CausalContext? read = Put(Other, "a", null, WriteOrder.Replace).Value.Context;
        CausalContext? written = Put(Second, "b", read, WriteOrder.IfUnchanged).Value.Context;
        Put(Third, "c", read, WriteOrder.IfUnchanged).Error!.Code.ShouldBe(KvErrorCode.PreconditionFailed);

        _world.Split(First, Other);
        Put(Other, "minority", written, WriteOrder.IfUnchanged).Error.ShouldBe(OrderErrors.NoMajority());
        Put(Second, "majority", written, WriteOrder.IfUnchanged).IsSuccess.ShouldBeTrue();
        _world.Heal().ShouldBe(["majority"]);
    }

    [Fact]
    public void A_primary_that_stops_finishes_its_write_and_hands_over_the_rest()
    {
        _world.Run(Other, "set k 0");
        _world.Loses = (_, to, message) => to.Node != First && message is AcceptsRequest or OrderVoteRequest;
        ulong[] calls = [.. Enumerable.Range(0, 3).Select(_ => _world.Start(Other, OrderWorld.CommandOf("incr k")))];
        _world.Ask(_world.Trace.Last(sent => sent.Message is OrderRequest).To, caller => new GatewayDrainRequest(caller));
        _world.Loses = (_, _, _) => false;

        calls.Select(_world.Finish).ToArray().ShouldBe(["1", "2", "3"]);
        Primary().ShouldBe(Second);
    }

    [Fact]
    public void The_preferred_owner_gets_its_partition_back_under_load()
    {
        _world.Split(First);
        _world.Run(Other, "set k 0");
        _world.Loses = (_, _, _) => false;
        Array.ForEach([.. _world.Nodes.Where(node => node != First)], node => _world.Connect(node, First));
        for (int sum = 1; sum <= 70; sum++)
        {
            _world.Run(Other, "incr k").ShouldBe($"{sum}");
            _world.Advance(TimeSpan.FromMilliseconds(100));
        }

        Primary().ShouldBe(First);
    }

    [Fact]
    public void A_primary_with_a_full_disk_steps_aside()
    {
        _world.Run(Other, "set k 0");
        _world.Stores[First].WriteOutcome = StoreOutcome.InsufficientStorage;
        _world.Run(Other, "incr k").ShouldBe("1");
    }

    private void Cut(Func<NodeId, NodeId, bool> isCut)
    {
        _world.Loses = (from, to, _) => from.Node != to.Node && isCut(from.Node, to.Node);
        foreach (NodeId node in _world.Nodes)
            Array.ForEach([.. _world.Nodes.Where(other => other > node && isCut(node, other))], other => _world.Disconnect(node, other));
    }

    private NodeId Primary() => _world.Trace.Last(sent => sent.Message is OrderRequest).To.Node;

    // The first owner stores the write, and no other one does.
    private void Depose(string command)
    {
        _world.Loses = (_, to, message) => to.Node != First && message is AcceptsRequest or OrderVoteRequest { Kind: VoteKind.Accept };
        _world.WallNow += TimeSpan.FromSeconds(30);
        _world.Run(First, command).ShouldBe("Indeterminate");
        _world.WallNow -= TimeSpan.FromSeconds(30);
        _world.Split(First, Other);
    }

    private KvResult<WriteReceipt> Put(NodeId node, string value, CausalContext? read, WriteOrder order) =>
        _world.Wait<PutResponse>(_world.StartPut(node, Key, value, read, new RequestOptions { Order = order })).Result;

    private void Update(NodeId node, Update update) =>
        _world.Wait<PutResponse>(_world.Ask(node, caller => new GatewayPutRequest(Key, update.ToPut(), RequestOptions.Default, caller)))
            .Result.IsSuccess.ShouldBeTrue();
}
