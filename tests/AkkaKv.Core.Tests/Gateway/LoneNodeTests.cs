using AkkaKv.Api;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Gateway;

public sealed class LoneNodeTests
{
    [Fact]
    public void A_cluster_that_is_smaller_than_its_quorum_asks_for_more_nodes()
    {
        var world = new TestWorld(nodes: 1);

        world.Put(world.Nodes[0], EntryKey.FromText("b", "k"), "v").Error!.Detail.ShouldContain("too few members");
    }
}
