using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Leaders;

public sealed class LargeValueReadTests
{
    // Their lengths differ, so the store keeps them in another order than that of their names.
    private static readonly string[] Fields = [.. Enumerable.Range(0, 1500).Select(at => $"f{at}").Order(StringComparer.Ordinal)];

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_paged_value_is_read_through_each_node_without_a_write(int loops)
    {
        TestWorld world = WithHash(loops);
        foreach (NodeId node in world.Nodes)
        {
            world.RunAll(node, "exists other", "hlen k");
            world.Trace.Clear();

            world.RunAll(node, "exists other", "hget k f7", "hkeys k").ShouldBe(["0", "old", string.Join(' ', Fields)]);

            world.Trace.ShouldNotContain(one => one.Message is StoreWriteRequest);
        }
    }

    [Fact]
    public void An_owner_that_has_missed_a_write_does_not_answer_from_its_copy()
    {
        TestWorld world = WithHash(loops: 1);
        NodeId[] owners = world.CandidatesOf(OrderWorld.Key);
        world.RunAll(owners[2], "hget k f7").ShouldBe(["old"]);
        world.Loses = (_, to, message) => to.Node == owners[2] && (OrderWorld.IsAppend(message) || message is ReplicaMergeRequest);

        world.RunAll(owners[0], "hset k f7 new").ShouldBe(["0"]);

        world.RunAll(owners[2], "hget k f7").ShouldBe(["new"]);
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
