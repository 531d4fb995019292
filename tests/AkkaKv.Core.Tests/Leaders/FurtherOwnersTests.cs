using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Origins;

namespace AkkaKv.Core.Tests.Leaders;

public sealed class FurtherOwnersTests
{
    private static readonly StoreKey Stored = StoreKey.Of("db0", "k"u8);

    private readonly OriginWorld _cluster = new(nodes: 5, new BucketDefaults(N: 5));

    private TestWorld World => _cluster.World;

    private NodeId Leader => _cluster.LeaderOf("k");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_further_owners_of_a_larger_N_get_each_ordered_write_or_its_hint(bool isAway)
    {
        NodeId[] further = [.. World.Nodes.Except(_cluster.GroupOf("k").Members)];
        if (isAway)
            World.Split(further[0]);

        World.RunAll(Leader, "incr k").ShouldBe(["1"]);
        World.RunAll(Leader, "incr k").ShouldBe(["2"]);
        World.Heal(Api.EntryKey.FromText("other", "k"));

        further.Length.ShouldBe(2);
        foreach (NodeId node in further)
            World.Stores[node].Object(Stored).ToArray().ShouldBe(World.Stores[Leader].Object(Stored).ToArray());
    }
}
