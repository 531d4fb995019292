using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Ordering;

public sealed class RecoveringPrimaryTests
{
    private readonly TestWorld _world = OrderWorld.Of(nodes: 5, WithoutMajority.Accept);
    private readonly NodeId[] _owners;

    public RecoveringPrimaryTests()
    {
        _owners = [.. _world.CandidatesOf(OrderWorld.Key)];
        _world.Run(_owners[0], "set k v").ShouldBe("OK");
        int partition = _world.Ring.PartitionOf(StoreKey.Of(OrderWorld.Key.Bucket, OrderWorld.Key.Name.Span));
        _world.Post(new Address(_owners[0], ActorRole.Replica, (ulong)partition), new VotingAllowed(LacksOrderedKeys: true));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void With_a_cut_link_it_leaves_the_partition_to_an_owner_that_can_read(int rank)
    {
        NodeId[] ends = [_owners[0], _owners[rank]];
        _world.Loses = (from, to, _) => from.Node != to.Node && ends.Contains(from.Node) && ends.Contains(to.Node);
        _world.Disconnect(ends[0], ends[1]);

        // Long enough for it to try to get the partition back.
        for (int turn = 0; turn < 100; turn++, _world.Advance(TimeSpan.FromMilliseconds(250)))
            _world.Run(_world.Nodes[turn % 5], "getex k").ShouldBe("v");
    }

    [Fact]
    public void With_another_owner_down_commands_that_read_are_refused_and_a_set_succeeds()
    {
        _world.Split(_owners[2]);

        for (int turn = 0; turn < 60; turn++, _world.Advance(TimeSpan.FromMilliseconds(250)))
        {
            TimeSpan began = _world.Now;
            _world.Run(_owners[turn % 2], "getex k").ShouldBe("NotAttempted");
            _world.Run(_owners[turn % 2], "set k v").ShouldBe("OK");
            (_world.Now - began).ShouldBeLessThan(TimeSpan.FromMilliseconds(500));
        }
    }
}
