using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Origins;
using static AkkaKv.Core.Tests.Harness.OrderWorld;

namespace AkkaKv.Core.Tests.Gateway;

public sealed class WithoutMajorityTests
{
    private const string Refused = nameof(KvOutcome.NotAttempted);

    [Theory]
    [InlineData(3, 2, 2, null, true, OrderNeed.Required, OrderNeed.Required)]
    [InlineData(3, 2, 2, null, false, OrderNeed.UnlessMerging, OrderNeed.Optional)]
    [InlineData(3, 2, 1, null, true, OrderNeed.UnlessMerging, OrderNeed.Optional)]
    [InlineData(3, 1, 2, WithoutMajority.Accept, true, OrderNeed.UnlessMerging, OrderNeed.None)]
    [InlineData(3, 2, 2, WithoutMajority.Refuse, false, OrderNeed.Required, OrderNeed.Required)]
    [InlineData(3, 1, 2, WithoutMajority.Refuse, true, OrderNeed.Required, OrderNeed.None)]
    [InlineData(3, 1, 3, WithoutMajority.Refuse, true, OrderNeed.Required, OrderNeed.Optional)]
    [InlineData(3, 2, 1, WithoutMajority.Refuse, true, OrderNeed.Required, OrderNeed.Required)]
    [InlineData(2, 2, 2, null, true, OrderNeed.Required, OrderNeed.Required)]
    [InlineData(2, 2, 1, null, true, OrderNeed.UnlessMerging, OrderNeed.Optional)]
    public void Only_a_setting_weakens_the_order(int n, int r, int w, WithoutMajority? choice, bool needsMajority, OrderNeed writes, OrderNeed reads)
    {
        var settings = new GatewayOptions { ContextSecret = default, Places = [], WithoutMajority = choice, CommandsNeedMajority = needsMajority };
        var ring = RingSnapshot.Of(new TestWorld().Topology with { Formats = FormatLevels.Newest });

        OrderPolicy.Of(settings, ring, "db0", new(n, r, w)).ShouldBe(new(writes, reads));
    }

    [Theory]
    [InlineData("set k 5", "OK")]
    [InlineData("del k", "0")]
    [InlineData("incr k", "1")]
    [InlineData("get k", "")]
    public void An_owner_and_a_fallback_answer_only_if_the_bucket_accepts(string command, string accepted)
    {
        foreach (WithoutMajority? choice in (WithoutMajority?[])[null, WithoutMajority.Accept, WithoutMajority.Refuse])
        {
            TestWorld world = Of(nodes: 5, choice, FormatLevels.Newest);
            NodeId[] owners = world.OwnersOf(Key);
            world.Split(owners[0], world.Nodes.Except(owners).First());
            world.Run(owners[1], "set k 7 nx").ShouldBe("OK");

            Read(world, owners[0]).ShouldBe(choice != WithoutMajority.Accept ? Refused : "");
            world.Run(owners[0], command).ShouldBe(choice != WithoutMajority.Accept ? Refused : accepted);
            Read(world, owners[1]).ShouldBe("7");
        }
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    [InlineData(3, 1)]
    [InlineData(3, 2)]
    [InlineData(1, 3)]
    [InlineData(3, 3)]
    public void A_majority_orders_commands_whatever_the_quorums(int r, int w)
    {
        TestWorld world = Of(nodes: 5, formats: FormatLevels.Newest);
        NodeId away = world.OwnersOf(Key)[0];
        world.Split(away);

        ulong[] calls = [.. world.Nodes.Except([away]).Select(node => Start(world, node, "append k x", new(R: r, W: w)))];

        calls.Select(world.Finish).ToArray().ShouldBe(["1", "2", "3", "4"], ignoreOrder: true);
        world.Counted.ShouldNotContainKey(Counter.UnorderedWrites);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void With_a_W_of_1_a_lone_node_keeps_each_increment(int r)
    {
        TestWorld world = Of(nodes: 3, choice: null, FormatLevels.Newest);
        world.Split(world.Nodes[0]);
        List<(Address To, Message Message)> held = Hold(world, message => message is GatewayPutRequest);
        ulong[] calls = [.. Enumerable.Range(0, 3).Select(_ => Start(world, world.Nodes[0], "incr k", new(R: r, W: 1)))];

        world.Split(world.Nodes[0]);
        held.ForEach(one => world.Post(one.To, one.Message));

        calls.Select(world.Finish).ToArray().ShouldBeSubsetOf(["1", "2", "3"]);
        world.Heal();
        world.Finish(Start(world, world.Nodes[0], "incr k", new(R: 3))).ShouldBe("4");
    }

    [Fact]
    public void A_W_above_the_reachable_owners_still_needs_its_copies()
    {
        TestWorld world = Of(nodes: 5, formats: FormatLevels.Newest);
        NodeId[] owners = world.OwnersOf(Key);
        world.Split(owners[0]);
        var cut = world.Loses;
        world.Loses = (from, to, message) => cut(from, to, message) || message is HintStoreRequest;

        world.Finish(Start(world, owners[1], "set k v", new(W: 3))).ShouldBe(nameof(KvOutcome.Indeterminate));
        world.Finish(Start(world, owners[1], "set k v", new(W: 3, Mode: QuorumMode.Strict))).ShouldBe(Refused);
    }

    [Fact]
    public void A_fallback_gets_the_write_also_if_the_first_reachable_owner_has_not_voted()
    {
        TestWorld world = Of(nodes: 5, formats: FormatLevels.Newest);
        (NodeId[] owners, NodeId leader) = (world.OwnersOf(Key), world.CandidatesOf(Key)[0]);
        NodeId behind = owners.First(owner => owner != leader), origin = world.Nodes.Except(owners).First();
        NodeId third = owners.Single(owner => owner != leader && owner != behind);
        world.Run(leader, "set k old").ShouldBe("OK");
        world.Loses = (from, to, _) => IsLink(from, to, origin, third) || IsLink(from, to, leader, behind);
        world.Disconnect(origin, third);
        world.Disconnect(leader, behind);

        world.Finish(Start(world, origin, "set k new", new(W: 3))).ShouldBe("OK");

        world.Trace.Where(one => one.From.Node == origin).Select(one => one.Message).OfType<HintStoreRequest>().ShouldHaveSingleItem()
            .Object.Span.IndexOf("new"u8).ShouldBePositive();
        world.Trace.ShouldContain(one => one.To.Node == behind && one.From.Node == origin && one.Message is ReplicaMergeRequest);

        static bool IsLink(Address from, Address to, params NodeId[] ends) => from.Node != to.Node && ends.Contains(from.Node) && ends.Contains(to.Node);
    }

    [Fact]
    public void A_new_cluster_refuses_commands_until_it_has_leaders_and_takes_puts()
    {
        TestWorld world = Of(nodes: 3, WithoutMajority.Refuse, FormatLevel.Baseline);
        NodeId node = world.Nodes[0];

        (world.Run(node, "set k v"), Read(world, node), world.RunAll(node, "set k v")[0]).ShouldBe((Refused, Refused, Alone));
        world.Put(node, Key, "p").Error!.Code.ShouldBe(KvErrorCode.NotReady);
        world.Put(node, EntryKey.FromText("b", "k"), "p", options: new() { Order = WriteOrder.Replace }).Error.ShouldBeNull();
        world.Put(node, Key, "p", options: Unordered).Error.ShouldBeNull();
        world.Adopt(world.Topology with { Epoch = 3, Formats = FormatLevels.Newest });
        world.Run(node, "append k v").ShouldBe("2");
    }

    [Fact]
    public void A_read_does_not_return_a_write_that_is_later_undone()
    {
        TestWorld world = Of(nodes: 3, WithoutMajority.Refuse, FormatLevels.Newest);
        NodeId leader = world.CandidatesOf(Key)[0];
        world.Run(leader, "set k a");
        List<(Address To, Message Message)> held = Hold(world, message => message is GatewayGetRequest { IsCommand: false });
        ulong read = StartRead(world, leader);
        world.Loses = (from, to, message) => from.Node != to.Node && message is RaftEnvelopes or ReplicaMergeRequest;
        world.Start(leader, CommandOf("append k b"));

        world.Post(held.Single().To, held[0].Message);
        world.Run();
        world.Split(leader);

        Finish(world, read).ShouldBe("a");
        world.Run(world.CandidatesOf(Key)[1], "append k c").ShouldBe("2");
    }

    [Fact]
    public void A_key_that_changes_between_all_steps_of_a_read_is_still_read()
    {
        TestWorld world = Of(nodes: 3, WithoutMajority.Refuse, FormatLevels.Newest);
        NodeId node = world.Nodes[0];
        world.Run(node, "set k a");
        List<(Address To, Message Message)> held = Hold(world, message => message is GatewayGetRequest { IsCommand: false });
        ulong read = StartRead(world, node);
        world.Run(node, "set k b");
        (Address to, Message get) = held.Single();
        held = Hold(world, message => OriginWorld.TasksOf(message).Any(task => task is StepsTask { Steps: [{ Operation.Overwrites: false }] }));
        world.Post(to, get);
        world.Run(node, "set k c");
        world.Run(node, "set k d");

        world.Loses = (_, _, _) => false;
        world.Post(held.Single().To, held[0].Message);

        Finish(world, read).ShouldBeOneOf("b", "c");
    }

    [Fact]
    public void A_value_that_was_read_outlives_the_write_of_a_deposed_leader()
    {
        TestWorld world = Of(nodes: 3, WithoutMajority.Refuse, FormatLevels.Newest);
        NodeId[] owners = world.CandidatesOf(Key);
        world.Run(owners[0], "set k 0");
        WriteOnlyAt(owners[0], "append k a");
        world.Split(owners[0]);
        WriteOnlyAt(owners[1], "append k b");
        world.Split(owners[1]);
        world.Connect(owners[0], owners[2]);
        world.Advance(TimeSpan.FromSeconds(3));
        // Neither write has committed, and the read decides that for good.
        world.Get(owners[0], Key);

        world.RunAll(owners[0], "get k").ShouldBe(["0"]);

        world.Heal().ShouldBe(["0"]);

        void WriteOnlyAt(NodeId leader, string command)
        {
            var cut = world.Loses;
            world.Loses = (from, to, message) => cut(from, to, message)
                || RaftMessagesOf(message).Any(one => one is AppendRequest { Entries: [.., { Body.IsEmpty: false }] });
            world.Run(leader, command).ShouldBe(nameof(KvOutcome.Indeterminate));
        }
    }

    [Theory]
    [InlineData(null)]
    [InlineData(WithoutMajority.Refuse)]
    public void Refusing_costs_SET_and_GET_no_message_and_no_write(WithoutMajority? choice)
    {
        TestWorld world = Of(nodes: 3, choice, FormatLevels.Newest);
        NodeId node = world.CandidatesOf(Key)[1];
        world.RunAll(node, "get k");

        CostOf("set k new").ShouldBe((8, 6));
        CostOf("set k again").ShouldBe((8, 6));
        // One read in ten also repairs.
        Enumerable.Range(0, 3).Min(_ => CostOf("get k")).ShouldBe((2, 0));

        (int Messages, int Writes) CostOf(string line)
        {
            world.Trace.Clear();
            world.RunAll(node, line);
            return (world.Trace.Count(one => one.From.Node != one.To.Node), world.Trace.Count(one => one.Message is StoreWriteRequest));
        }
    }

    private static List<(Address To, Message Message)> Hold(TestWorld world, Predicate<Message> isHeld)
    {
        List<(Address, Message)> held = [];
        world.Loses = (_, to, message) =>
        {
            if (isHeld(message))
                held.Add((to, message));
            return isHeld(message);
        };
        return held;
    }

    private static ulong Start(TestWorld world, NodeId node, string line, RequestOptions options) =>
        world.Ask(node, caller => new GatewayOperationRequest(Key, CommandOf(line), options, caller));

    private static ulong StartRead(TestWorld world, NodeId node) =>
        world.Ask(node, caller => new GatewayGetRequest(Key, RequestOptions.Default, caller) { IsCommand = true });

    private static string Read(TestWorld world, NodeId node) => Finish(world, StartRead(world, node));

    private static string Finish(TestWorld world, ulong read) => world.Wait<GetResponse>(read).Result switch
    {
        { Error: { } error } => $"{error.Outcome}",
        var found => string.Join(' ', found.Value.Siblings.Select(one => Encoding.UTF8.GetString(one.Value.Span))),
    };
}
