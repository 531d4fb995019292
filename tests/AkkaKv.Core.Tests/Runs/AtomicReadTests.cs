using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Runs;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Ordering;

namespace AkkaKv.Core.Tests.Runs;

public sealed class AtomicReadTests
{
    private readonly List<(Address To, Message Message)> _held = [];

    [Theory]
    [InlineData(3, 10, false, 1)]
    [InlineData(3, 10, true, 2)]
    [InlineData(5, 10, false, 2)]
    [InlineData(5, 10, true, 2)]
    [InlineData(3, GatewayRunRequest.AtomicCommandsMax, false, 2)]
    public void Several_keys_are_read_in_two_round_trips_without_a_write(int nodes, int count, bool isNewTerm, int roundTrips)
    {
        TestWorld world = OrderWorld.Of(nodes);
        string[] keys = [.. Enumerable.Range(0, count).Select(at => $"k{at}")];
        Array.ForEach(keys[1..], key => world.RunAll(world.Nodes[0], $"set {key} {key}"));
        Array.ForEach(isNewTerm ? world.Nodes : [], world.Restart);
        world.Adopt(world.Topology with { Epoch = 2 });
        world.Advance(TimeSpan.FromSeconds(3));
        foreach (NodeId node in world.Nodes)
        {
            world.FinishAll(Start(world, node, keys));
            world.Trace.Clear();
            Hold(world, (_, _) => true);
            (ulong read, int hops) = (Start(world, node, keys), 0);
            for (; world.Reply<GatewayRunResponse>(read) is null && hops < 20; hops++)
                Release(world);

            hops.ShouldBeInRange(2, 2 * roundTrips);
            world.FinishAll(read).ShouldBe(["", .. keys[1..]]);
            world.Trace.ShouldNotContain(one => one.Message is StoreWriteRequest);
            world.Loses = (_, _, _) => false;
            Release(world);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_later_write_is_never_seen_without_an_earlier_one(bool deposes)
    {
        for (int slow = 0; slow < 5; slow++)
        {
            TestWorld world = OrderWorld.Of(nodes: 5);
            NodeId[] owners = world.CandidatesOf(OrderWorld.Key);
            string other = Enumerable.Range(0, 100).Select(at => $"y{at}").First(key => world.CandidatesOf(EntryKey.FromText("db0", key))[0] != owners[0]);
            NodeId reader = world.Nodes.Except(owners).First(), late = world.Nodes[slow];
            world.RunAll(reader, "set k 0", $"set {other} 0");
            Hold(world, (to, message) => message is CopiesRequest && to.Node == late);
            ulong read = Start(world, reader, "k", other);
            if (deposes)
                Depose(world, owners);
            world.RunAll(owners[1], "set k 1").ShouldBe(["OK"]);
            world.RunAll(owners[1], $"set {other} 1").ShouldBe(["OK"]);
            world.Loses = (_, _, _) => false;
            Release(world);

            string.Join(' ', world.FinishAll(read)).ShouldBeOneOf("0 0", "1 1", OrderWorld.Alone);
        }
    }

    [Fact]
    public void A_deposed_primary_does_not_answer()
    {
        TestWorld world = OrderWorld.Of(nodes: 3);
        NodeId[] owners = world.CandidatesOf(OrderWorld.Key);
        world.RunAll(owners[0], "set k 0", "set y 0");
        Depose(world, owners);
        world.RunAll(owners[1], "set k 1").ShouldBe(["OK"]);

        world.FinishAll(Start(world, owners[0], "y", "k")).ShouldBe([OrderWorld.Alone]);
    }

    // The primary does not notice it.
    private static void Depose(TestWorld world, NodeId[] owners)
    {
        foreach (NodeId owner in owners[1..])
            world.Post(TestWorld.MembershipOf(owner), new Core.Membership.PeerDisconnected(owners[0]));
        world.Run();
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
