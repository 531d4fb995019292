using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>A client such as netcat closes its sending half after its last command, and still reads.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class HalfCloseTests(ITestOutputHelper output, SharedCluster shared)
{
    [Theory]
    [InlineData("keys *", "*1 $a")]
    [InlineData("dbsize", ":1")]
    [InlineData("randomkey", "$a")]
    [InlineData("lmpop 1 a left", "*2 $a *1 $x")]
    [InlineData("flushdb", "+OK")]
    [InlineData("eval \"return redis.call('flushdb')\" 0", "+OK")]
    public Task It_gets_every_reply(string command, string reply) => shared.RunAsync(output, cluster =>
    {
        using var client = new RawClient(cluster.Nodes[0].ClientPort());

        client.Send("rpush a x", command, "incr b");
        client.EndSending();

        (client.Read(), client.Read(), client.Read()).ShouldBe((":1", reply, ":1"));
        return Task.CompletedTask;
    });
}
