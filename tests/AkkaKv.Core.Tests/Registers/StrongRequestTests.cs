using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Tests.Harness;
using static AkkaKv.Core.Tests.Registers.RegisterWorld;

namespace AkkaKv.Core.Tests.Registers;

public sealed class StrongRequestTests
{
    private readonly TestWorld _world = OrderWorld.Of(nodes: 4);
    private readonly int[] _nodes;

    public StrongRequestTests()
    {
        _nodes = _world.Ranked();
        _world.Execute(_nodes[1], Put("0"));
    }

    private NodeId Leader => _world.Nodes[_nodes[0]];

    [Fact]
    public void A_put_is_one_entry_whichever_node_takes_it()
    {
        _world.Trace.Clear();

        for (int put = 0; put < 100; put++, _world.Advance(TimeSpan.FromMilliseconds(200)))
            _world.Execute(put % 4, Put($"{put}")).Value.Succeeded.ShouldBeTrue();

        Entries().ShouldBe(100);
    }

    [Fact]
    public void After_the_loss_of_the_leader_puts_take_no_time()
    {
        _world.Split(Leader);

        PutAtOnce(_nodes[1..]);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_cut_link_delays_no_node(int rank)
    {
        NodeId other = _world.Nodes[_nodes[rank]];
        _world.Loses = (from, to, _) => (from.Node, to.Node) == (Leader, other) || (from.Node, to.Node) == (other, Leader);
        _world.Disconnect(Leader, other);

        for (int put = 0; put < 20; put++)
        {
            TimeSpan began = _world.Now;
            _world.Execute(put % 4, Put("1")).Value.Succeeded.ShouldBeTrue();
            (_world.Now - began).ShouldBeLessThan(TimeSpan.FromMilliseconds(100));
        }
    }

    [Fact]
    public void A_hung_leader_fails_no_put_and_delays_only_the_first()
    {
        _world.Loses = (from, to, _) => (from.Node == Leader) != (to.Node == Leader);

        _world.Execute(_nodes[2], Put("1")).Value.Succeeded.ShouldBeTrue();

        PutAtOnce(_nodes[2]);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("id")]
    public void A_write_that_was_at_a_dying_leader_does_not_run_again(string? id)
    {
        _world.Loses = (from, _, message) => from.Node == Leader && message is LeaderResponses;
        ulong call = _world.Start(_nodes[1], [Put("1")], id);

        _world.Split(Leader);
        _world.Execute(_nodes[2], Put("2"));

        (_world.Await(call).Value.Succeeded, _world.Read(_nodes[1])).ShouldBe((true, "2"));
    }

    [Fact]
    public void An_id_settles_an_unknown_outcome()
    {
        StrongStep swap = Put("b") with { IfVersion = _world.Execute(0, Put("a")).Value.Steps[0].Version };
        _world.Loses = (_, _, message) => message is LeaderResponses;
        _world.Execute(_nodes[1], swap, "id").Error!.Outcome.ShouldBe(KvOutcome.Indeterminate);
        _world.Loses = (_, _, _) => false;
        _world.Execute(1, Put("c"));

        _world.Execute(2, swap, "id").Value.Succeeded.ShouldBeTrue();

        _world.Read(2).ShouldBe("c");
    }

    [Fact]
    public void A_cut_off_leader_returns_no_old_value()
    {
        _world.Loses = (from, to, _) => (from.Node == Leader) != (to.Node == Leader);
        _world.Execute(_nodes[1], Put("1")).Value.Succeeded.ShouldBeTrue();

        _world.Execute(_nodes[0], Step(StepKind.Get)).IsSuccess.ShouldBeFalse();
    }

    [Fact]
    public void A_long_outage_does_not_lengthen_the_waits_after_it()
    {
        TestStore[] followers = [.. _nodes[1..3].Select(node => _world.Stores[_world.Nodes[node]])];
        Array.ForEach(followers, store => store.WriteOutcome = StoreOutcome.Busy);
        for (int second = 0; second < 30; second++, _world.Advance(TimeSpan.FromSeconds(1)))
            _world.Start(_nodes[0], [Put("a")]);

        Array.ForEach(followers, store => store.WriteOutcome = StoreOutcome.Done);
        _world.Advance(TimeSpan.FromSeconds(4));

        PutAtOnce(_nodes);
    }

    [Fact]
    public void A_plain_write_cannot_reach_a_register()
    {
        _world.Execute(0, Put("a"));

        _world.Put(_world.Nodes[0], EntryKey.FromText(Bucket, "key"), "b").IsSuccess.ShouldBeFalse();

        _world.Read(0).ShouldBe("a");
    }

    [Fact]
    public void A_request_that_changes_nothing_writes_nothing()
    {
        _world.Trace.Clear();

        _world.Await(Command(0, "set key 1 nx")).Text().ShouldBe("$-1\r\n");
        _world.Await(Command(1, "lpush key a")).Text().ShouldStartWith("-WRONGTYPE");
        _world.Execute(2, Put("c") with { IfVersion = 0 }).Value.Succeeded.ShouldBeFalse();
        _world.Read(3).ShouldBe("0");

        Entries().ShouldBe(0);
    }

    private int Entries() => _world.Trace.SelectMany(sent => OrderWorld.RaftMessagesOf(sent.Message)).OfType<AppendRequest>()
        .SelectMany(append => append.Entries).DistinctBy(entry => entry.Id).Count();

    private ulong Command(int node, string line) => _world.Start(node, Step(StepKind.Put), OrderWorld.CommandOf(line));

    private void PutAtOnce(params int[] nodes)
    {
        TimeSpan began = _world.Now;
        for (int put = 0; put < 12; put++)
            _world.Execute(nodes[put % nodes.Length], Put("9")).Value.Succeeded.ShouldBeTrue();
        _world.Now.ShouldBe(began);
    }
}
