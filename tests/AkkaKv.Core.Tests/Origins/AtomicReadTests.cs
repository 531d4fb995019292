using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Origins;

public sealed class AtomicReadTests
{
    private readonly List<(Address To, Message Message)> _held = [];

    [Theory]
    [InlineData(10)]
    [InlineData(GatewayRunRequest.AtomicCommandsMax)]
    public void The_keys_of_one_group_are_read_in_one_round_trip_without_a_write(int count)
    {
        TestWorld world = OrderWorld.Of(nodes: 3);
        string[] keys = [.. Enumerable.Range(0, count).Select(at => $"k{at}")];
        Array.ForEach(keys[1..], key => world.RunAll(world.Nodes[0], $"set {key} {key}"));
        world.Advance(TimeSpan.FromSeconds(1));

        foreach (NodeId node in world.Nodes)
        {
            world.Trace.Clear();
            Hold(world, (_, _) => true);
            (ulong read, int hops) = (Start(world, node, keys), 0);
            for (; world.Reply<GatewayRunResponse>(read) is null && hops < 20; hops++)
                Release(world);

            hops.ShouldBe(2);
            world.FinishAll(read).ShouldBe(["", .. keys[1..]]);
            world.Trace.ShouldNotContain(one => one.Message is StoreWriteRequest);
            world.Loses = (_, _, _) => false;
            Release(world);
        }
    }

    [Fact]
    public void The_keys_of_several_groups_are_left_to_a_transaction()
    {
        var cluster = new OriginWorld(nodes: 5);

        cluster.World.FinishAll(Start(cluster.World, cluster.World.Nodes[0], cluster.KeysOfGroups(2))).ShouldBe([OrderWorld.Alone]);
    }

    [Fact]
    public void A_deposed_leader_does_not_answer()
    {
        TestWorld world = OrderWorld.Of(nodes: 3);
        NodeId[] owners = world.CandidatesOf(OrderWorld.Key);
        world.RunAll(owners[0], "set k 0", "set y 0");
        world.Loses = (from, to, _) => (from.Node == owners[0]) != (to.Node == owners[0]);
        world.RunAll(owners[1], "set k 1").ShouldBe(["OK"]);

        world.FinishAll(Start(world, owners[0], "y", "k")).ShouldBe([OrderWorld.Alone]);
    }

    private static ulong Start(TestWorld world, NodeId node, params string[] keys)
    {
        RunCommand[] reads = [.. keys.Select(key => OrderWorld.CommandOf($"get {key}")).Select(get => new RunCommand(StoreKey.Of("db0", get.Parts[1]), get))];
        return world.Ask(node, caller => new GatewayRunRequest("db0", reads, RequestOptions.Default, caller) { IsAtomic = true });
    }

    private void Hold(TestWorld world, Func<Address, Message, bool> isHeld) => world.Loses = (from, to, message) =>
    {
        bool holds = from.Node != to.Node && isHeld(to, message);
        if (holds)
            _held.Add((to, message));
        return holds;
    };

    private void Release(TestWorld world)
    {
        _held.ForEach(one => world.Post(one.To, one.Message));
        _held.Clear();
        world.Run();
    }
}
