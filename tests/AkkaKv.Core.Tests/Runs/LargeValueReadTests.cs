using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Runs;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Ordering;

namespace AkkaKv.Core.Tests.Runs;

public sealed class LargeValueReadTests
{
    // Their lengths differ, so the store keeps them in another order than that of their names.
    private static readonly string[] Fields = [.. Enumerable.Range(0, 1500).Select(at => $"f{at}").Order(StringComparer.Ordinal)];

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void An_owner_reads_a_paged_value_from_its_own_copy_in_one_round(int loops)
    {
        TestWorld world = WithHash(loops);
        foreach (NodeId node in world.Nodes)
        {
            world.RunAll(node, "exists other", "hlen k");
            world.Trace.Clear();

            world.RunAll(node, "exists other", "hget k f7", "hkeys k").ShouldBe(["0", "old", string.Join(' ', Fields)]);

            world.Trace.ShouldNotContain(one => one.Message is OrderRequest || one.Message is BatchRequest || one.Message is OrderVoteRequest);
        }
    }

    [Fact]
    public void An_owner_that_has_missed_a_write_does_not_answer_from_its_copy()
    {
        TestWorld world = WithHash(loops: 1);
        NodeId[] owners = world.CandidatesOf(OrderWorld.Key);
        world.RunAll(owners[2], "hget k f7").ShouldBe(["old"]);
        world.Loses = (_, to, message) => to.Node == owners[2] && message is (AcceptsRequest or OrderVoteRequest or ReplicaMergeRequest);

        world.RunAll(owners[0], "hset k f7 new").ShouldBe(["0"]);

        world.RunAll(owners[2], "hget k f7").ShouldBe(["new"]);
    }

    [Fact]
    public void Sampled_reads_of_a_paged_value_repair_only_an_owner_that_is_behind()
    {
        TestWorld world = OrderWorld.Of(nodes: 3);
        NodeId[] owners = world.CandidatesOf(OrderWorld.Key);
        world.RunAll(owners[0], $"sadd k {string.Join(' ', Fields)}");
        world.Advance(TimeSpan.FromMilliseconds(100));
        RepairsOfReads().ShouldBe(0);

        world.Loses = (_, to, message) => to.Node == owners[2] && message is (AcceptsRequest or OrderVoteRequest or ReplicaMergeRequest);
        world.RunAll(owners[0], "sadd k new").ShouldBe(["1"]);
        world.Loses = (_, _, _) => false;
        world.RunAll(owners[2], "sismember k new").ShouldBe(["1"]);
        RepairsOfReads().ShouldBe(1);

        long RepairsOfReads()
        {
            world.Trace.Clear();
            for (int read = 0; read < 60; read++)
            {
                world.RunAll(owners[read % 3], "sismember k f7").ShouldBe(["1"]);
                world.Advance(TimeSpan.FromMilliseconds(10));
            }

            world.Trace.ShouldContain(one => one.Message is ReplicaViewRequest);
            return world.Counted.GetValueOrDefault(Counter.ReadRepairs);
        }
    }

    [Fact]
    public void A_large_value_expires_together_with_a_small_one_of_the_same_run()
    {
        TestWorld world = WithHash(loops: 1);
        NodeId reader = world.CandidatesOf(OrderWorld.Key)[1];
        world.RunAll(reader, "set small 1 px 10", "pexpire k 10").ShouldBe(["OK", "1"]);
        List<(Address To, Message Message)> held = [];
        world.Loses = (_, to, message) =>
        {
            held.AddRange(message is CopiesResponse ? [(to, message)] : []);
            return message is CopiesResponse;
        };

        ulong read = world.StartAll(reader, "exists small", "hlen k");
        world.WallNow += TimeSpan.FromMilliseconds(15);
        world.Advance(TimeSpan.FromMilliseconds(15));
        world.Loses = (_, _, _) => false;
        held.ShouldNotBeEmpty();
        held.ForEach(one => world.Post(one.To, one.Message));

        world.FinishAll(read).ShouldBe(["0", "0"]);
    }

    [Fact]
    public void A_reply_for_which_the_reader_has_no_memory_is_left_to_a_request_of_its_own()
    {
        TestWorld world = WithHash(loops: 1);
        world.RunAll(world.Nodes[0], $"hset k long {new string('v', 70_000)}").ShouldBe(["1"]);

        world.RunAll(world.Nodes[1], "hget k f7", "hgetall k", "hlen k").ShouldBe(["old", OrderWorld.Alone]);
    }

    private static TestWorld WithHash(int loops)
    {
        TestWorld world = OrderWorld.Of(nodes: 3, loops: loops);
        world.RunAll(world.Nodes[0], $"hset k {string.Join(' ', Fields.Select(name => $"{name} old"))}").ShouldBe([$"{Fields.Length}"]);
        world.Advance(TimeSpan.FromMilliseconds(100));
        return world;
    }
}
