using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Registers;

namespace AkkaKv.Core.Tests.Gateway;

public sealed class LoweredLimitTests
{
    [Fact]
    public void A_lowered_limit_on_keys_refuses_only_writes_of_values()
    {
        var options = new GatewayOptions { ContextSecret = "test"u8.ToArray(), Places = [], Limits = new(KeyBytesMax: 2) };
        var world = new TestWorld(gateway: options, votes: true, isFounded: true);
        EntryKey key = EntryKey.FromText("b", "long");

        world.Get(world.Nodes[0], key).Error.ShouldBeNull();
        world.Execute(0, RegisterWorld.Step(StepKind.Get, "long")).Error.ShouldBeNull();
        world.Execute(0, RegisterWorld.Step(StepKind.Delete, "long")).Error.ShouldBeNull();
        world.Put(world.Nodes[0], key, "v").Error!.Code.ShouldBe(KvErrorCode.InvalidKey);
        world.Execute(0, RegisterWorld.Put("v", "long")).Error!.Code.ShouldBe(KvErrorCode.InvalidKey);
        world.Get(world.Nodes[0], new EntryKey("b", new byte[16_385])).Error!.Code.ShouldBe(KvErrorCode.InvalidKey);
    }
}
