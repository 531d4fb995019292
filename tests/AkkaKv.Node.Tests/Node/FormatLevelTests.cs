using AkkaKv.Api;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Tests.Support;
using AkkaKv.Wire.Codec;
using AkkaKv.Wire.Handshake;

namespace AkkaKv.Node.Tests.Node;

public sealed class FormatLevelTests
{
    [Fact]
    public async Task A_new_node_is_ready_at_the_newest_level_and_refuses_older_releases()
    {
        await using KvNode node = OpenNode.Of(loops: 2);
        await OpenNode.WaitReadyAsync(node);

        node.Ring!.Formats.ShouldBe(FormatLevels.Newest);
        (await node.StatusAsync(default)).Value.Formats.ShouldBe(new FormatStatus(6, 6, CanRollBack: false, "") { Newest = 6 });
        Hello older = RawPeer.HelloFrom("b", "a", MessageClass.Control) with { ProtocolMin = 9, ProtocolMax = 9 };
        (var socket, HelloAnswer answer) = await RawPeer.DialAsync(node.Bind(), older);
        socket.Dispose();
        answer.Refusal.ShouldBe(Hello.BesideEarlierRelease("b"));
    }
}
