using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Gateway;

public sealed class OwnerChoiceTests
{
    private static readonly EntryKey Key = EntryKey.FromText("carts", "alice");

    [Fact]
    public void An_owner_that_stops_soon_gets_no_forwarded_write()
    {
        var world = new TestWorld(nodes: 5);
        NodeId[] owners = world.OwnersOf(Key);
        world.Reply<GatewayDrainResponse>(world.Ask(owners[0], caller => new GatewayDrainRequest(caller)))!.UnderWay.ShouldBe(0);

        ulong call = world.StartPut(world.Nodes.First(node => !owners.Contains(node)), Key, "v");
        world.Advance(TimeSpan.FromSeconds(1));

        world.Reply<PutResponse>(call)!.Result.Value.Quorum!.Coordinator.ShouldBe(owners[1].Name);
    }

    [Fact]
    public void An_update_waits_for_a_silent_first_owner_longer_than_a_short_pause()
    {
        var world = new TestWorld(nodes: 5);
        NodeId[] owners = world.OwnersOf(Key);
        world.Loses = (_, to, message) => to.Node == owners[0] && message is GatewayOfferRequest;
        PutRequest update = new Update().Increment("").ToPut();

        ulong call = world.Ask(owners[1], caller => new GatewayPutRequest(Key, update, RequestOptions.Default, caller));
        world.Advance(TimeSpan.FromMilliseconds(150));
        world.Reply<PutResponse>(call).ShouldBeNull();
        world.Advance(TimeSpan.FromMilliseconds(100));

        world.Reply<PutResponse>(call)!.Result.Value.Quorum!.Coordinator.ShouldBe(owners[1].Name);
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(1, 0)]
    public void An_owner_that_stops_soon_runs_an_update_only_if_no_other_owner_does(int owners, int rank)
    {
        var world = new TestWorld(nodes: 5);
        NodeId first = world.OwnersOf(Key)[0];
        world.Ask(first, caller => new GatewayDrainRequest(caller));
        PutRequest update = new Update().Increment("").ToPut();

        ulong call = world.Ask(first, caller => new GatewayPutRequest(Key, update, new RequestOptions(owners, 1, 1), caller));
        world.Advance(TimeSpan.FromSeconds(1));

        world.Reply<PutResponse>(call)!.Result.Value.Quorum!.Coordinator.ShouldBe(world.OwnersOf(Key)[rank].Name);
    }
}
