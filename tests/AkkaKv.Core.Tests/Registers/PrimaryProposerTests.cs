using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Ordering;
using static AkkaKv.Core.Tests.Registers.RegisterWorld;

namespace AkkaKv.Core.Tests.Registers;

public sealed class PrimaryProposerTests
{
    private readonly TestWorld _world = OrderWorld.Of(nodes: 4);
    private readonly int[] _nodes;

    public PrimaryProposerTests()
    {
        _nodes = _world.Ranked();
        _world.Execute(_nodes[1], Put("0"));
    }

    private NodeId Primary => _world.Nodes[_nodes[0]];

    [Fact]
    public void Only_the_first_put_prepares_whichever_nodes_take_the_others()
    {
        for (int put = 0; put < 100; put++, _world.Advance(TimeSpan.FromMilliseconds(200)))
            _world.Execute(put % 4, Put($"{put}")).Value.Succeeded.ShouldBeTrue();

        _world.Rounds().ShouldBe((1, 101));
    }

    [Fact]
    public void An_owner_reads_by_itself_and_leaves_the_read_to_the_primary_when_it_is_behind()
    {
        _world.Trace.Clear();
        _world.Read(_nodes[2]).ShouldBe("0");
        _world.Trace.Single(sent => sent.Message is RegisterRequest).To.Node.ShouldNotBe(Primary);

        _world.Silence(_nodes[2]);
        _world.Execute(_nodes[0], Put("1"));
        _world.Loses = (_, _, _) => false;

        (_world.Read(_nodes[2]), _world.Rounds().Prepares).ShouldBe(("1", 1));
    }

    [Fact]
    public void After_the_loss_of_the_primary_puts_take_no_time_and_one_prepare()
    {
        _world.Split(Primary);

        PutAtOnce(_nodes[1..]);

        _world.Rounds().Prepares.ShouldBe(2);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_cut_link_delays_no_node(int rank)
    {
        NodeId other = _world.Nodes[_nodes[rank]];
        _world.Loses = (from, to, _) => (from.Node, to.Node) == (Primary, other) || (from.Node, to.Node) == (other, Primary);
        _world.Disconnect(Primary, other);

        for (int put = 0; put < 20; put++)
        {
            TimeSpan began = _world.Now;
            _world.Execute(put % 4, Put("1")).Value.Succeeded.ShouldBeTrue();
            (_world.Now - began).ShouldBeLessThan(TimeSpan.FromMilliseconds(100));
        }
    }

    [Fact]
    public void A_hung_primary_fails_no_put_and_delays_only_the_first()
    {
        _world.Loses = (from, to, _) => (from.Node == Primary) != (to.Node == Primary);

        _world.Execute(_nodes[2], Put("1")).Value.Succeeded.ShouldBeTrue();

        PutAtOnce(_nodes[2]);
    }

    [Fact]
    public void A_command_stays_with_a_primary_that_pauses_briefly()
    {
        _world.Loses = (_, _, message) => message is GatewayOfferRequest;
        _world.Trace.Clear();
        ulong call = Command(_nodes[1], "incr key");
        _world.Advance(TimeSpan.FromMilliseconds(200));

        _world.Trace.ShouldNotContain(sent => sent.Message is RegisterRequest);
        _world.Await(call).Text().ShouldBe(":1\r\n");
    }

    [Fact]
    public void A_primary_that_accepts_offers_and_finishes_nothing_is_avoided()
    {
        _world.Loses = (_, to, message) => to.Node == Primary && message is RegisterVoteResponse;

        _world.Execute(_nodes[2], Put("1")).IsSuccess.ShouldBeFalse();

        PutAtOnce(_nodes[2]);
    }

    [Fact]
    public void A_primary_that_stops_soon_gets_no_more_puts()
    {
        int partition = _world.Ring.PartitionOf(StoreKey.Of(Bucket, "key"u8));
        _world.Ask(new Address(Primary, ActorRole.Order, (ulong)partition), caller => new GatewayDrainRequest(caller));
        _world.Trace.Clear();

        PutAtOnce(_nodes[1], _nodes[2]);

        _world.Trace.ShouldNotContain(sent => sent.Message is RegisterRequest && sent.To.Node == Primary);
    }

    [Theory]
    [InlineData(null, KvOutcome.Indeterminate)]
    [InlineData("id", null)]
    public void A_write_that_was_at_a_dying_primary_is_repeated_only_with_an_id(string? id, KvOutcome? failure)
    {
        _world.Loses = (from, _, message) => from.Node == Primary && message is RegisterResponse;
        ulong call = _world.Start(_nodes[1], [Put("1")], id);
        _world.Split(Primary);
        _world.Execute(_nodes[2], Put("2"));

        _world.Advance(TimeSpan.FromMilliseconds(100));

        (_world.TakeReply<RegisterResponse>(call).Result.Error?.Outcome, _world.Read(_nodes[1])).ShouldBe((failure, "2"));
    }

    [Fact]
    public void A_primary_that_wakes_from_a_pause_does_not_run_the_write_that_has_waited_for_it()
    {
        List<(Address To, Message Message)> delayed = [];
        _world.Loses = (_, to, message) =>
        {
            delayed.AddRange(message is RegisterRequest ? [(to, message)] : []);
            return message is RegisterRequest;
        };
        _world.Execute(_nodes[1], Put("old")).IsSuccess.ShouldBeFalse();
        _world.Loses = (_, _, _) => false;
        _world.Execute(_nodes[2], Put("new"));

        _world.Post(delayed.Single().To, delayed[0].Message);
        _world.Advance(TimeSpan.FromSeconds(1));

        _world.Read(_nodes[2]).ShouldBe("new");
    }

    [Fact]
    public void A_command_that_changes_nothing_writes_nothing()
    {
        _world.Await(Command(0, "set key 1 nx")).Text().ShouldBe("$-1\r\n");
        _world.Await(Command(1, "lpush key a")).Text().ShouldStartWith("-WRONGTYPE");

        _world.Rounds().ShouldBe((1, 1));
    }

    [Fact]
    public void A_command_that_another_proposer_has_adopted_counts_once()
    {
        _world.Loses = (from, to, message) => to.Node == Primary && from != to && message is RegisterVoteResponse or GatewayOfferRequest;
        ulong first = Command(_nodes[0], "incr key"), third = Command(_nodes[0], "incr key");
        _world.Await(Command(_nodes[1], "incr key")).Text().ShouldBe(":2\r\n");
        _world.Loses = (_, _, _) => false;

        (_world.Await(first).Text(), _world.Await(third).Text()).ShouldBe((":1\r\n", ":3\r\n"));
    }

    private ulong Command(int node, string line) => _world.Start(node, Step(StepKind.Put), OrderWorld.CommandOf(line));

    private void PutAtOnce(params int[] nodes)
    {
        TimeSpan began = _world.Now;
        for (int put = 0; put < 12; put++)
            _world.Execute(nodes[put % nodes.Length], Put("9")).Value.Succeeded.ShouldBeTrue();
        _world.Now.ShouldBe(began);
    }
}
