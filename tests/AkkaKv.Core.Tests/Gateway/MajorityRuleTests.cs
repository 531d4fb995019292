using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;
using static AkkaKv.Core.Tests.Harness.OrderWorld;

namespace AkkaKv.Core.Tests.Gateway;

public sealed class MajorityRuleTests
{
    private const string Refused = nameof(KvOutcome.NotAttempted);

    private static readonly GatewayOptions Unset = new() { ContextSecret = "test"u8.ToArray(), Places = [] };

    [Theory]
    [InlineData(MajorityRule.Default, null, true, 2, Refused)]
    [InlineData(MajorityRule.Default, null, true, 1, "OK")]
    [InlineData(MajorityRule.Default, null, false, 2, "OK")]
    [InlineData(MajorityRule.Default, WithoutMajority.Accept, true, 2, "OK")]
    [InlineData(MajorityRule.None, null, true, 2, Refused)]
    [InlineData(MajorityRule.None, null, true, 1, "OK")]
    [InlineData(MajorityRule.None, WithoutMajority.Refuse, false, 1, Refused)]
    [InlineData(MajorityRule.Refuse, WithoutMajority.Accept, false, 1, Refused)]
    [InlineData(MajorityRule.Accept, WithoutMajority.Refuse, true, 2, Refused)]
    [InlineData(MajorityRule.Accept, null, true, 2, "OK")]
    public void The_smaller_side_follows_the_rule(MajorityRule rule, WithoutMajority? setting, bool needsMajority, int w, string reply)
    {
        TestWorld world = Found(Unset with { WithoutMajority = setting, CommandsNeedMajority = needsMajority }, rule, new(W: w));
        NodeId[] owners = world.OwnersOf(Key);
        world.Split(owners[0], world.Nodes.Except(owners).First());

        (world.Run(owners[1], "set k a"), world.Run(owners[0], "set k b")).ShouldBe(("OK", reply));
        (world.Run(owners[0], "append k c"), world.Run(owners[0], "set k c nx")).ShouldBe((Refused, Refused));
        (world.Wait<PutResponse>(world.StartPut(owners[0], Key, "put")).Result.Error?.Outcome.ToString() ?? "OK").ShouldBe(reply);
        world.Wait<PutResponse>(world.StartPut(owners[0], Key, "plain", options: Unordered)).Result.Error.ShouldBeNull();
        var isCut = world.Loses;
        AttemptTransaction(world, new TestPrograms(world) { Delays = isCut }, owners[0]).ShouldBeNull();
    }

    [Theory]
    [InlineData(MajorityRule.Refuse)]
    [InlineData(MajorityRule.Default)]
    [InlineData(MajorityRule.Accept)]
    public void With_its_own_N_and_a_cut_link_no_increment_repeats(MajorityRule rule)
    {
        TestWorld world = Found(Unset, rule, new(N: 2));
        NodeId[] ends = world.OwnersOf(Key)[..2];
        world.Loses = (from, to, _) => from.Node != to.Node && ends.Contains(from.Node) && ends.Contains(to.Node);
        world.Disconnect(ends[0], ends[1]);

        world.Nodes.Select(node => world.Run(node, "incr k")).ToArray().ShouldBe(["1", "2", "3", "4", "5"]);
        world.Counted.ShouldNotContainKey(Counter.UnorderedWrites);
    }

    [Theory]
    [InlineData(1, MajorityRule.Refuse)]
    [InlineData(2, MajorityRule.Refuse)]
    [InlineData(5, MajorityRule.Refuse)]
    [InlineData(1, MajorityRule.Default)]
    [InlineData(2, MajorityRule.Accept)]
    [InlineData(5, MajorityRule.None)]
    public void With_its_own_N_commands_transactions_and_plain_requests_see_each_other(int n, MajorityRule rule)
    {
        TestWorld world = Found(Unset, rule, new(N: n));
        world.Put(world.Nodes[0], Key, "5").Error.ShouldBeNull();

        world.Run(world.Nodes[1], "append k 0").ShouldBe("2");
        new TestPrograms(world).Run(world.Nodes[2], "append k 1;incr b").ShouldBe("3,1");

        foreach ((NodeId node, bool isCommand) in world.Nodes.SelectMany(node => new[] { (node, true), (node, false) }))
        {
            ulong read = world.Ask(node, to => new GatewayGetRequest(Key, RequestOptions.Default, to) { IsCommand = isCommand });
            world.Wait<GetResponse>(read).Result.Value.Siblings.ShouldHaveSingleItem().Value.ToArray().ShouldBe([.. "501"u8]);
        }

        world.Counted.ShouldNotContainKey(Counter.UnorderedWrites);
    }

    [Theory]
    [InlineData(2, 4)]
    [InlineData(1, 5)]
    public void A_plain_read_of_a_larger_N_meets_a_command_before_its_further_copies_arrive(int r, int w)
    {
        TestWorld world = Found(Unset, MajorityRule.Refuse, new(N: 5, R: r, W: w));
        NodeId[] owners = world.OwnersOf(Key), further = [.. world.Nodes.Except(owners)];
        world.Put(owners[0], Key, "old").Error.ShouldBeNull();
        var network = new TestPrograms(world) { Delays = (from, to, _) => owners.Contains(from.Node) && further.Contains(to.Node) };
        world.Run(owners[0], "set k new").ShouldBe("OK");

        ulong read = world.Ask(further[0], to => new GatewayGetRequest(Key, RequestOptions.Default, to));
        world.Advance(TimeSpan.FromMilliseconds(300));
        network.Delays = (_, _, _) => false;
        network.Release();

        world.Wait<GetResponse>(read).Result.Value.Siblings.ShouldHaveSingleItem().Value.ToArray().ShouldBe([.. "new"u8]);
    }

    [Fact]
    public void Commands_keep_all_copies_of_a_larger_N()
    {
        TestWorld world = Found(Unset, MajorityRule.Refuse, new(N: 5, R: 3, W: 3));
        NodeId owner = world.OwnersOf(Key)[0], further = world.Nodes.Except(world.OwnersOf(Key)).First();

        world.Put(owner, Key, "a").Error.ShouldBeNull();
        Copies().ShouldBe("a a a a a");
        world.Run(owner, "set k b").ShouldBe("OK");
        Copies().ShouldBe("b b b b b");
        new TestPrograms(world).Run(owner, "set k c;set j d").ShouldBe("OK,OK");
        Copies().ShouldBe("c c c c c");

        world.Split(further);
        world.Run(owner, "del k").ShouldBe("1");
        world.Loses = (_, _, _) => false;
        Array.ForEach([.. world.Nodes.Where(node => node != further)], node => world.Connect(node, further));
        world.Advance(TimeSpan.FromSeconds(30));
        Copies().ShouldBe("");

        string Copies() => string.Join(' ', world.Nodes.SelectMany(node =>
        {
            var key = StoreKey.Of(Key.Bucket, Key.Name.Span);
            ulong read = world.Ask(new Address(node, ActorRole.Replica, (ulong)world.Ring.PartitionOf(key)), to => new ReplicaReadRequest(key, 0, to, 2));
            SiblingSetCodec.TryDecode(world.Wait<ReplicaReadResponse>(read).Object, out SiblingSet held).ShouldBeTrue();
            return held.WithoutHidden(0).Values.ToArray().Select(value => Encoding.UTF8.GetString(value.Content.Payload.Span));
        }));
    }

    [Theory]
    [InlineData(MajorityRule.None, 2)]
    [InlineData(MajorityRule.Accept, 2)]
    [InlineData(MajorityRule.Default, 1)]
    [InlineData(MajorityRule.Default, 5)]
    [InlineData(MajorityRule.Refuse, 5)]
    public void An_own_N_is_ordered_before_the_level_has_risen(MajorityRule rule, int n)
    {
        TestWorld world = Found(Unset, rule, new(N: n), formats: FormatLevel.PromptReaping);

        world.Run(world.Nodes[0], "set k a").ShouldBe("OK");
        AttemptTransaction(world, new TestPrograms(world), world.Nodes[0]).ShouldBe("OK,OK");
    }

    [Fact]
    public void The_rule_of_a_new_cluster_costs_no_message_and_no_write()
    {
        // The messages between nodes and the stored writes of SET, GET and a put without any rule.
        (int, int)[] usual = [(8, 6), (2, 0), (4, 3)];

        CostsOf(MajorityRule.None).ShouldBe(usual);
        CostsOf(MajorityRule.Default).ShouldBe(usual);

        static (int, int)[] CostsOf(MajorityRule rule)
        {
            TestWorld world = Found(Unset, rule, new());
            NodeId node = world.CandidatesOf(Key)[1];
            world.RunAll(node, "set k first");
            var plain = EntryKey.FromText("b", "k");
            Action[] requests = [() => world.RunAll(node, "set k v"), () => world.RunAll(node, "get k"), () => world.Put(world.OwnersOf(plain)[1], plain, "v")];
            return Array.ConvertAll(requests, request =>
            {
                world.Trace.Clear();
                request();
                return (world.Trace.Count(one => one.From.Node != one.To.Node), world.Trace.Count(one => one.Message is StoreWriteRequest));
            });
        }
    }

    internal static TestWorld Found(MajorityRule rule, string name, BucketDefaults bucket) => Found(Unset, rule, bucket, name);

    /// <returns>Null when it was refused.</returns>
    private static string? AttemptTransaction(TestWorld world, TestPrograms programs, NodeId node)
    {
        List<string?> replies = [];
        programs.Attempt(node, "set k a;set j b", isRepeated: false, replies.Add);
        world.Advance(TimeSpan.FromSeconds(5));
        return replies.ShouldHaveSingleItem();
    }

    private static TestWorld Found(GatewayOptions settings, MajorityRule rule, BucketDefaults bucket, string name = "db0",
        FormatLevel formats = FormatLevels.Newest)
    {
        var world = new TestWorld(5, gateway: settings with { Buckets = new Dictionary<string, BucketDefaults> { [name] = bucket } }, votes: true);
        world.Adopt(world.Topology with { Epoch = 2, Formats = formats, Buckets = new(2, 1, []) { MajorityRule = rule } });
        world.Advance(TimeSpan.FromSeconds(1));
        return world;
    }
}
