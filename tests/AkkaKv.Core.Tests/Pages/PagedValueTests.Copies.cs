using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Pages;

public sealed partial class PagedValueTests
{
    private NodeId[] RingOwners => [.. _world.Ring.OwnersOf(_world.Ring.PartitionOf(Stored))];

    [Fact]
    public void A_copy_that_a_stalled_owner_applies_late_loses_to_the_next_copy()
    {
        _world = OrderWorld.Of(3);
        (Address To, Message Put)? late = null;
        _world.Loses = (_, to, message) => message is GatewayForwardedPutRequest && (late = (to, message)) is not null;
        Send(RingOwners[1], CopyOf("[1]")).Error.ShouldNotBeNull();
        _world.Split(late.ShouldNotBeNull().To.Node);
        _world.WallNow += TimeSpan.FromSeconds(1);
        Put(RingOwners[1], CopyOf("[2]"));
        _world.WallNow += TimeSpan.FromSeconds(1);

        _world.Post(late.Value.To, (GatewayForwardedPutRequest)late.Value.Put with { W = 1, Named = null });
        _world.Run();

        Get(late.Value.To.Node, new(R: 1)).Value.Siblings.ShouldHaveSingleItem().Value.ToArray().ShouldBe("[1]"u8.ToArray());
        _world.Heal().ShouldBe(["[2]"]);
    }

    [Fact]
    public void Uploaded_plain_siblings_survive_a_structured_copy_that_has_not_seen_them()
    {
        _world.Split(Owners[2]);
        UploadStep[] steps =
            [UploadSteps()[0], PieceOf(1, "a", "text/plain"), PieceOf(2, "b", "text/plain"), UploadCommit with { Number = 3 }];
        Array.ForEach(steps, step => Put(Owners[0], step.ToPut()));
        _world.WallNow += TimeSpan.FromSeconds(1);

        Put(Owners[2], CopyOf("[1]") with { LastWriteWins = false }, w: 1);

        _world.Heal().ShouldBe(["a", "b", "[1]"], ignoreOrder: true);
    }

    private KvResult<WriteReceipt> Send(NodeId node, PutRequest put, int w = 2) =>
        _world.Wait<PutResponse>(_world.Ask(node, caller => new GatewayPutRequest(OrderWorld.Key, put, new(W: w), caller))).Result;
}
