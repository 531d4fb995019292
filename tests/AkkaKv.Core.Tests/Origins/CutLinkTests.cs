using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Origins;

/// <summary>Scripts on a strong key, in two sites that only reach a third.</summary>
public sealed class CutLinkTests
{
    private const string Bucket = "strong:db16";
    private const int Scripts = 40;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_busy_client_in_the_other_site_does_not_starve_a_script(bool isNearLeader)
    {
        var world = new TestWorld(nodes: 5, n: 5, votes: true);
        world.Adopt(world.Topology with { Epoch = 2 });
        world.Advance(TimeSpan.FromSeconds(1));
        NodeId[] owners = world.CandidatesOf(EntryKey.FromText(Bucket, "k"));
        (NodeId slow, NodeId busy) = isNearLeader ? (owners[1], owners[2]) : (owners[2], owners[1]);
        ulong number = 0;
        Begin(slow).Commit("incr k");
        Cut(world, east: owners[..2], west: owners[2..4]);
        Begin(owners[2]).Execute("incr k");
        world.Advance(TimeSpan.FromSeconds(1));

        int committed = 0;
        for (int round = 0; round < Scripts; round++)
        {
            TestTransaction script = Begin(slow);
            script.Run("incr k");
            TestTransaction other = Begin(busy).Start(TransactionAction.Execute, "incr k");

            // Long enough for the holder to be asked for a renewal.
            world.Advance(TimeSpan.FromMilliseconds(1200));
            committed += script.Start(TransactionAction.Commit).Finish() == "" ? 1 : 0;
            other.Finish();
        }

        committed.ShouldBe(Scripts);
        Begin(owners[4]).Execute("get k").ShouldBe($"{2 + Scripts + Scripts}");

        TestTransaction Begin(NodeId node) => new(world, node, Bucket, ++number);
    }

    private static void Cut(TestWorld world, NodeId[] east, NodeId[] west)
    {
        world.Loses = (from, to, _) => (east.Contains(from.Node) && west.Contains(to.Node)) || (west.Contains(from.Node) && east.Contains(to.Node));
        Array.ForEach(east, one => Array.ForEach(west, other => world.Disconnect(one, other)));
    }
}
