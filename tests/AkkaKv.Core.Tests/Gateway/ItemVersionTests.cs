using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Gateway;

public sealed class ItemVersionTests
{
    private const string Item = "application/vnd.akkakv.memcached.v1;f=7;c=42;x=0;z=0";

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void Only_the_put_of_a_restore_chooses_the_version_of_an_item(bool isRestore, bool keepsVersion)
    {
        var world = OrderWorld.Of(nodes: 3);
        EntryKey key = EntryKey.FromText("memcached", "k");
        var put = new PutRequest("changed"u8.ToArray(), Item) { WrittenAt = isRestore ? world.WallNow : null };

        world.Ask(world.Nodes[0], to => new GatewayPutRequest(key, put, RequestOptions.Default, to));

        string stored = world.Get(world.Nodes[1], key).Value.Siblings.ShouldHaveSingleItem().ContentType!;
        stored.ShouldMatch(@";f=7;c=\d+;x=0;z=0$");
        (stored == Item).ShouldBe(keepsVersion);
    }
}
