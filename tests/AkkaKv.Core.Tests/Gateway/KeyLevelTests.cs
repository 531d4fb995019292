using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Tests.Gateway;

/// <summary>The previous release reads neither an empty name nor one above 1,024 bytes.</summary>
public sealed class KeyLevelTests
{
    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    [InlineData(1024, true)]
    [InlineData(1025, false)]
    public void A_new_kind_of_name_waits_for_level_5(int bytes, bool isOld)
    {
        byte[] name = new byte[bytes];
        var run = new GatewayRunRequest("b", [CommandOn([1]), CommandOn(name)], RequestOptions.Default, default);

        (RequestChecks.CheckLevel(bytes, FormatLevels.Previous) is null).ShouldBe(isOld);
        (StrongChecks.CheckLevel(new("strong:b", [new(StepKind.Get, name)]), FormatLevels.Previous) is null).ShouldBe(isOld);
        run.IsReadableAt(FormatLevels.Previous).ShouldBe(isOld);
        RequestChecks.CheckLevel(bytes, FormatLevel.OneProtocol).ShouldBeNull();
    }

    private static RunCommand CommandOn(byte[] name) => new(StoreKey.Of("b", name), CommandOperation.BarrierOf(name));
}
