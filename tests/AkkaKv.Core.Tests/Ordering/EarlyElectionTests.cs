using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Ordering;

public sealed class EarlyElectionTests
{
    private readonly TestWorld _world = new(nodes: 5, replica: new ReplicaOptions { ElectsEarly = true }, votes: true);

    public EarlyElectionTests()
    {
        _world.Adopt(_world.Topology with { Epoch = 2 });
        _world.Advance(TimeSpan.FromSeconds(3));
    }

    private long Terms => _world.Counted[Counter.TermsWon];

    [Fact]
    public void Each_partition_has_its_term_before_the_first_request()
    {
        Terms.ShouldBe(_world.Ring.Partitions);

        for (int key = 0; key < 50; key++)
            _world.RunAll(_world.Nodes[key % 5], $"set k{key} v").ShouldBe(["OK"]);

        Terms.ShouldBe(_world.Ring.Partitions);
    }

    [Fact]
    public void A_stopping_primary_gets_a_successor_at_once_and_does_not_return_as_the_last_resort()
    {
        NodeId[] owners = _world.CandidatesOf(OrderWorld.Key);
        var stopping = new Address(owners[0], ActorRole.Order, (ulong)_world.Ring.PartitionOf(StoreKey.Of("db0", "k"u8)));

        _world.Ask(stopping, caller => new GatewayDrainRequest(caller));
        _world.Advance(TimeSpan.FromSeconds(5));
        Terms.ShouldBe(_world.Ring.Partitions + 1);
        _world.Post(stopping, new PrimaryRequest(new OrderRoute(owners[2], owners[0]), Insists: true, Ticket: 1));
        _world.Run();

        _world.Run(owners[2], "incr k").ShouldBe("1");
        Terms.ShouldBe(_world.Ring.Partitions + 1);
    }

    [Fact]
    public void After_a_read_has_given_up_on_a_living_primary_the_next_strong_request_goes_there_again()
    {
        NodeId[] owners = _world.CandidatesOf(OrderWorld.Key);
        var order = new Address(owners[1], ActorRole.Order, (ulong)_world.Ring.PartitionOf(StoreKey.Of("db0", "k"u8)));

        _world.Post(order, new ProposerFailed(owners[0], Waited: TimeSpan.Zero));
        _world.Run();

        _world.TakeReply<ProposerResponse>(_world.Ask(order, to => new ProposerRequest(to))).Primary.ShouldBe(owners[0]);
    }

    [Fact]
    public void Nodes_that_met_one_by_one_name_the_same_proposer_to_their_first_strong_request()
    {
        NodeId first = _world.CandidatesOf(OrderWorld.Key)[0];
        var order = new Address(first, ActorRole.Order, (ulong)_world.Ring.PartitionOf(StoreKey.Of("db0", "k"u8)));
        Array.ForEach(_world.Nodes, node => _world.Split(node));
        _world.Heal();

        foreach (NodeId node in _world.Nodes)
        {
            _world.Post(order with { Node = node }, new TermEnded(first, OrderBallot.TermMax));
            _world.TakeReply<ProposerResponse>(_world.Ask(order with { Node = node }, to => new ProposerRequest(to))).Primary.ShouldBe(first);
        }
    }
}
