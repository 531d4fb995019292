using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Origins;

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
    public void The_write_of_a_deposed_leader_with_a_fast_clock_is_undone(string before, string deposed, string later, string? value)
    {
        _world.Run(First, before);
        Depose(deposed);
        _world.Run(Second, later);
        _world.Heal().SingleOrDefault().ShouldBe(value);
    }

    [Fact]
    public void An_unordered_value_that_a_deposed_leader_has_replaced_returns()
    {
        Update(First, new Update().Set("/f", "a"));
        Depose("hset k f old");
        _world.Run(Second, "hset k g b").ShouldBe("1");
        _world.Heal().ShouldBe(["""{"f":"a","g":"b"}"""]);
    }

    [Fact]
    public void A_leader_whose_disk_hangs_delays_no_write()
    {
        _world.Run(Other, "set k 0");
        _world.Stores[First].Holds = true;

        _world.Run(Other, "incr k").ShouldBe("1");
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
        _world.Reply<GatewayOperationResponse>(call).ShouldBeNull();
        Array.ForEach(stores, store => store.Release());
        _world.Finish(call).ShouldBe("1");
        _world.Trace.Count(sent => sent.Message is StoreReadRequest).ShouldBe(0);
    }

    [Fact]
    public void A_command_that_arrives_after_its_origin_has_given_up_does_not_run()
    {
        _world.Run(Other, "set k a");
        var network = new TestPrograms(_world) { Delays = (_, _, message) => message is LeaderRequests };
        _world.Run(Other, "set k old").ShouldBe("Indeterminate");
        network.Delays = (_, _, _) => false;
        _world.Run(Other, "set k new").ShouldBe("OK");

        network.Release();

        _world.Heal().ShouldBe(["new"]);
    }

    [Theory]
    [InlineData("append k c", "bc")]
    [InlineData("set k c", "c")]
    public void A_command_follows_an_unordered_put_that_its_leader_has_missed(string command, string value)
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
        _world.Trace.Where(sent => sent.Message is StoreWriteRequest { Space: StoreSpace.Objects }).GroupBy(sent => sent.To)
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
    public void A_leader_that_stops_finishes_its_writes_and_hands_over()
    {
        _world.Run(Other, "set k 0");
        _world.Loses = (_, _, message) => OrderWorld.IsAppend(message);
        ulong[] calls = [.. Enumerable.Range(0, 3).Select(_ => _world.Start(Other, OrderWorld.CommandOf("incr k")))];

        _world.Ask(new Address(First, ActorRole.Groups, 0), caller => new GatewayDrainRequest(caller));
        _world.Loses = (_, _, _) => false;

        calls.Select(_world.Finish).ToArray().ShouldBe(["1", "2", "3"]);
        _world.Run(Other, "incr k").ShouldBe("4");
        Leader().ShouldNotBe(First);
    }

    [Theory]
    [InlineData("set k 41", "incr k", "42")]
    [InlineData("set k a", "set k b nx", "")]
    [InlineData("rpush k a", "rpush k b", "2")]
    public void A_key_that_the_next_candidate_has_missed_is_not_taken_for_new(string missed, string command, string reply)
    {
        _world.Loses = (_, to, message) => to.Node == Second && OrderWorld.IsAppend(message);
        _world.Run(First, missed);
        _world.Split(First);

        _world.Run(Second, command).ShouldBe(reply);
    }

    [Fact]
    public void An_idle_cluster_sends_only_gossip()
    {
        Array.ForEach(_world.Nodes, node => _world.RunAll(node, $"incr {node}"));
        _world.Advance(TimeSpan.FromSeconds(1));
        _world.Trace.Clear();

        _world.Advance(TimeSpan.FromMinutes(1));

        _world.Trace.Where(sent => sent.From.Node != sent.To.Node)
            .ShouldAllBe(sent => sent.Message is GossipDigest || sent.Message is GossipDelta);
    }

    private NodeId Leader() => _world.Trace.Last(sent => sent.Message is LeaderRequests).To.Node;

    // The first owner stores the write, and no other one does.
    private void Depose(string command)
    {
        _world.Loses = (from, to, message) => from.Node == First && to.Node != First && message is RaftEnvelopes or LeaderRequests;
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
