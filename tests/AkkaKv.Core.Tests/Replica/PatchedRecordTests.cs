using AkkaKv.Core.Kernel;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Replica;

public sealed class PatchedRecordTests
{
    [Fact]
    public void A_record_that_is_found_damaged_during_a_patch_is_written_whole()
    {
        TestWorld world = OrderWorld.Of(nodes: 3);
        NodeId[] owners = world.CandidatesOf(OrderWorld.Key);
        world.Run(owners[0], $"set k {new string('v', 100_000)}").ShouldBe("OK");
        world.Loses = (_, to, message) => to.Node == owners[2] && to.Role == ActorRole.Replica && message is StoreWriteResponse;
        world.Trace.Clear();
        world.Run(owners[0], "append k x").ShouldBe("100001");

        world.Post(new Address(owners[2], ActorRole.Gateway, 0), new StoreRecordDamaged(StoreKey.Of("db0", "k"u8), StoreSpace.Objects));
        world.Run();

        world.Trace.Where(sent => sent.To.Node == owners[2]).Select(sent => sent.Message).OfType<StoreWriteRequest>()
            .Where(write => write.Space == StoreSpace.Objects).Select(write => write.Object.Length > 100_000).ShouldBe([false, true]);
    }
}
