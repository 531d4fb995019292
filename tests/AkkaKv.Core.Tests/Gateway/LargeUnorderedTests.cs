using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Gateway;

public sealed class LargeUnorderedTests
{
    [Fact]
    public void Without_a_majority_a_collection_that_cannot_be_read_whole_takes_commands_that_merge()
    {
        TestWorld world = OrderWorld.Of(nodes: 4, WithoutMajority.Accept);
        NodeId[] owners = world.CandidatesOf(OrderWorld.Key);
        NodeId other = world.Nodes.Except(owners).Single();
        for (int field = 0; field < 8; field++)
            world.Run(other, $"hset k {field} {new string('v', 500_000)}").ShouldBe("1");
        world.Split(owners[0], other);

        world.Run(other, "hdel k 0 1 2 3 4 5 6").ShouldBe("7");
        world.Run(other, "hincrby k n 2").ShouldBe("2");

        world.Heal();
        world.Run(owners[1], "hkeys k").ShouldBe("7 n");
    }
}
