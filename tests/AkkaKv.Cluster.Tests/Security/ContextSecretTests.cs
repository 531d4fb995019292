using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Versions;

namespace AkkaKv.Cluster.Tests.Security;

[Trait(Tier.Name, Tier.Full)]
public sealed class ContextSecretTests(ITestOutputHelper output)
{
    private const string Path = "/kv/b/k";

    [Fact]
    public Task A_cluster_without_settings_refuses_a_forged_context_and_keeps_its_secret() => ProcessCluster.RunAsync(output, new(), async cluster =>
    {
        (NodeProcess first, NodeProcess second) = (cluster.Nodes[0], cluster.Nodes[1]);
        (await first.Http.PutAsync($"{Path}?w=3", "one")).Status.ShouldBe(204);
        string forged = $"{new ContextSeal("context of cluster akkakv"u8).Seal(StoreKey.Of("b", "k"u8), VersionVector.Of(new Dot(1, 1_000_000)))}";

        (await second.Http.PutAsync(Path, "forged", forged)).Status.ShouldBe(412);

        KvAnswer read = await first.Http.GetAsync(Path);
        await second.KillAsync();
        await second.RestartAsync();
        await cluster.WaitWholeAsync();
        (await second.Http.PutAsync(Path, "two", read.Context)).Status.ShouldBe(204);
        (await first.Http.GetAsync(Path)).Texts.ShouldBe(["two"]);
        byte[] carried = (await first.Http.GetAsync("/cluster/refound")).Json.GetProperty("configuration").GetBytesFromBase64();
        ConfigurationCodec.TryDecode(carried, out ClusterConfiguration? shown).ShouldBeTrue();
        shown!.Secret.ShouldBe(ClusterSecret.Withheld);
    });

    [Fact]
    public Task The_event_of_a_transaction_has_a_context_that_the_cluster_accepts() => ProcessCluster.RunAsync(output, RedisCluster.Shape, async cluster =>
    {
        using var client = AkkaKvClient.Connect(cluster.Nodes[0].Url);
        using var redis = new RawClient(cluster.Nodes[0].ClientPort());
        await using IAsyncEnumerator<KeyEvent> events = client.WatchAsync(new WatchQuery("db0")).GetAsyncEnumerator();
        (await events.MoveNextAsync()).ShouldBeTrue();

        redis.Ask("mset a 1 b 2").ShouldBe("+OK");
        await Wait.UntilAsync("the event arrives", async () => await events.MoveNextAsync() && events.Current.Key?.NameText == "a");

        events.Current.Context.ShouldNotBeNull();
        (await client.PutAsync(events.Current.Key!, new PutRequest("3"u8.ToArray(), Context: events.Current.Context))).Error.ShouldBeNull();
        redis.Ask("get a").ShouldBe("$3");
    });
}
