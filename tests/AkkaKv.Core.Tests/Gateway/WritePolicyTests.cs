using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using static AkkaKv.Core.Tests.Harness.OrderWorld;

namespace AkkaKv.Core.Tests.Gateway;

/// <summary>A condition is ordered or refused, and so is every write to a bucket of commands.</summary>
public sealed class WritePolicyTests
{
    private static readonly EntryKey Plain = EntryKey.FromText("b", "k");
    private static readonly RequestOptions IfUnchanged = new() { Order = WriteOrder.IfUnchanged };

    private TestWorld _world = Of(nodes: 5);

    [Theory]
    [InlineData(MajorityRule.Default, null, null)]
    [InlineData(MajorityRule.Accept, null, null)]
    [InlineData(MajorityRule.Default, null, 1)]
    [InlineData(MajorityRule.Default, 2, null)]
    public void Only_the_side_with_a_majority_gives_a_name(MajorityRule rule, int? n, int? w)
    {
        _world = MajorityRuleTests.Found(rule, Plain.Bucket, new(N: n, W: w));
        (NodeId lone, NodeId other) = SplitOffOwnerOf(Plain);

        Put(lone, Plain, "ada", options: IfUnchanged).Error.ShouldBe(OrderErrors.NoMajority());
        Put(other, Plain, "bob", options: IfUnchanged).Error.ShouldBeNull();

        _world.Heal(Plain).ShouldBe(["bob"]);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(5)]
    public void A_command_sees_each_plain_write_of_a_bucket_with_its_own_N(int n)
    {
        _world = MajorityRuleTests.Found(MajorityRule.Default, "db0", new(N: n));

        foreach (string key in Enumerable.Range(0, 20).Select(at => $"k{at}"))
        {
            _world.Wait<PutResponse>(_world.StartPut(_world.Nodes[0], EntryKey.FromText("db0", key), "5", options: OrderWorld.Unordered));
            _world.RunAll(_world.Nodes[1], $"incr {key}").ShouldBe(["6"], key);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(5)]
    public void Of_two_conditions_one_succeeds_in_a_bucket_with_its_own_N(int n)
    {
        _world = MajorityRuleTests.Found(MajorityRule.Default, Plain.Bucket, new(N: n));
        CausalContext? read = Put(_world.Nodes[0], Plain, "5").Value.Context;

        ulong[] calls = [.. _world.Nodes.Select(node => _world.StartPut(node, Plain, "6", read, IfUnchanged))];

        calls.Select(call => _world.Wait<PutResponse>(call).Result.Error).OfType<KvError>().ShouldBe(Enumerable.Repeat(OrderErrors.Changed(), 4));
        _world.Get(_world.Nodes[4], Plain).Value.Siblings.ShouldHaveSingleItem().Value.ToArray().ShouldBe([.. "6"u8]);
    }

    [Fact]
    public void A_condition_is_refused_with_a_quorum_that_no_primary_can_keep()
    {
        _world = MajorityRuleTests.Found(MajorityRule.Default, Plain.Bucket, new(N: 5));

        Put(_world.Nodes[0], Plain, "v", options: IfUnchanged with { N = 2 }).Error.ShouldBe(OrderErrors.OtherN(2));
        Put(_world.Nodes[0], Plain, "v", options: IfUnchanged with { W = 4 }).Error.ShouldBe(OrderErrors.MoreThanVoters(4, 3));
    }

    [Theory]
    [InlineData(WriteOrder.Concurrent)]
    [InlineData(WriteOrder.Replace)]
    public void Puts_succeed_on_both_sides_of_a_split(WriteOrder order)
    {
        (NodeId lone, NodeId other) = SplitOffOwnerOf(Plain);

        Put(lone, Plain, "a", options: new() { Order = order }).Error.ShouldBeNull();
        Put(other, Plain, "b", options: new() { Order = order }).Error.ShouldBeNull();

        _world.Heal(Plain).ShouldBe(["a", "b"], ignoreOrder: true);
    }

    [Theory]
    [InlineData("""[{"op":"pop","path":"/jobs"}]""", false)]
    [InlineData("""{"id":"1","operations":[{"op":"increment","path":"/n"},{"op":"test","path":"/jobs","value":[1]}]}""", false)]
    [InlineData("""[{"\u006fp":"p\u006fp","path":"/jobs"}]""", false)]
    [InlineData("""[{"op":"set","path":"/job","value":{"op":"test"}}]""", true)]
    [InlineData("""[{"op":"increment","path":"/n"},{"op":"unset","path":"/jobs"}]""", true)]
    public void Without_a_majority_an_update_runs_unless_it_tests_or_pops(string update, bool runs)
    {
        Finish(Send(_world.Nodes[0], Plain, """[{"op":"push","path":"/jobs","values":[1]}]""")).Error.ShouldBeNull();
        (NodeId lone, _) = SplitOffOwnerOf(Plain);

        foreach (WriteOrder order in (WriteOrder[])[WriteOrder.Concurrent, WriteOrder.Replace])
            Finish(Send(lone, Plain, update, new() { Order = order })).Error.ShouldBe(runs ? null : OrderErrors.NoMajority());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Of_two_updates_with_a_test_one_succeeds_while_an_owner_is_late(int late)
    {
        NodeId[] owners = _world.OwnersOf(Plain);
        Finish(Send(owners[0], Plain, """[{"op":"set","path":"/holder","value":"none"}]""")).Error.ShouldBeNull();
        var network = new TestPrograms(_world) { Delays = (from, to, _) => from.Node != to.Node && (from.Node == owners[late] || to.Node == owners[late]) };

        ulong[] calls = [.. new[] { owners[late], owners[(late + 1) % 3] }.Select(node => Send(
            node, Plain, $$"""[{"op":"test","path":"/holder","value":"none"},{"op":"replace","path":"/holder","value":"{{node}}"}]"""))];
        _world.Advance(TimeSpan.FromMilliseconds(300));
        network.Delays = (_, _, _) => false;
        network.Release();

        calls.Select(call => Finish(call).Error).ToArray().ShouldBe([null, UpdateErrors.TestFailed(0, "/holder")], ignoreOrder: true);
    }

    [Fact]
    public void A_put_with_a_context_is_refused_after_a_command_that_it_has_not_seen()
    {
        NodeId[] owners = _world.CandidatesOf(Key);
        _world.Run(owners[0], "set k 5");
        CausalContext? read = _world.Get(owners[1], Key).Value.Context;
        _world.Run(owners[0], "incr k").ShouldBe("6");

        Put(owners[1], Key, "100", read).Error.ShouldBe(OrderErrors.Changed());
        Finish(_world.Ask(owners[1], to => new GatewayDeleteRequest(Key, read, RequestOptions.Default, to))).Error.ShouldBe(OrderErrors.Changed());
        Put(owners[1], Key, "100", _world.Get(owners[1], Key).Value.Context).Error.ShouldBeNull();

        _world.Run(owners[0], "incr k").ShouldBe("101");
    }

    [Theory]
    [InlineData("db0")]
    [InlineData("db15")]
    [InlineData("memcached")]
    public void A_put_without_a_context_is_a_SET_and_only_KV_SET_and_a_copy_make_siblings(string bucket)
    {
        (NodeId node, var key) = (_world.Nodes[0], EntryKey.FromText(bucket, "k"));
        Put(node, key, "a");

        Put(node, key, "b").Value.Siblings.ShouldBe(1);
        Put(node, key, "c", options: Unordered).Value.Siblings.ShouldBe(2);
        var copy = new PutRequest("d"u8.ToArray()) { WrittenAt = _world.WallNow };
        Finish(_world.Ask(node, to => new GatewayPutRequest(key, copy, RequestOptions.Default, to))).Value.Siblings.ShouldBe(3);
    }

    [Theory]
    [InlineData(WithoutMajority.Refuse)]
    [InlineData(WithoutMajority.Accept)]
    public void Without_a_majority_a_write_to_a_database_follows_the_rule_of_its_commands(WithoutMajority rule)
    {
        _world = Of(nodes: 5, rule);
        Finish(Send(_world.Nodes[0], Key, """[{"op":"increment","path":""}]""")).Error.ShouldBeNull();
        CausalContext? read = _world.Get(_world.Nodes[0], Key).Value.Context;
        (NodeId lone, _) = SplitOffOwnerOf(Key);
        KvError? expected = rule == WithoutMajority.Refuse ? OrderErrors.NoMajority() : null;

        Put(lone, Key, "a", read).Error.ShouldBe(OrderErrors.NoMajority());
        Finish(Send(lone, Key, """[{"op":"increment","path":""}]""")).Error.ShouldBe(expected);
        Finish(_world.Ask(lone, to => new GatewayDeleteRequest(Key, Context: null, RequestOptions.Default, to))).Error.ShouldBe(expected);
        Put(lone, Key, "b").Error.ShouldBe(expected);

        _world.Heal(Key).ShouldBe([expected is null ? "b" : """{"$counter":1}"""]);
    }

    /// <summary>The last owner keeps one other node, which is enough for W.</summary>
    private (NodeId Lone, NodeId OfMajority) SplitOffOwnerOf(EntryKey key)
    {
        NodeId[] owners = _world.OwnersOf(key);
        _world.Split(owners[2], _world.Nodes.Except(owners).First());
        return (owners[2], owners[0]);
    }

    private KvResult<WriteReceipt> Put(NodeId node, EntryKey key, string value, CausalContext? read = null, RequestOptions? options = null) =>
        Finish(_world.StartPut(node, key, value, read, options));

    private ulong Send(NodeId node, EntryKey key, string update, RequestOptions? options = null) => _world.Ask(
        node, to => new GatewayPutRequest(key, new(Encoding.ASCII.GetBytes(update), ContentTypes.Update), options ?? RequestOptions.Default, to));

    private KvResult<WriteReceipt> Finish(ulong call) => _world.Wait<PutResponse>(call).Result;
}
