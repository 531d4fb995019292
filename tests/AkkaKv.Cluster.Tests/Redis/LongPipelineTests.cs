using System.Diagnostics;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Security;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Clients that send all their commands before they read a reply.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class LongPipelineTests(ITestOutputHelper output)
{
    private static readonly string Kilobyte = new('v', 1000);

    private static ClusterShape Shape => RedisCluster.Listening(RedisCluster.MemcachedListen, RedisCluster.RedisListen) with { Settings = [] };

    // It queues 16 MiB of replies, and 16 MiB of commands behind them.
    private static ClusterShape Small => Shape with { Wrapper = static (_, _) => ["env", "DOTNET_GCHeapHardLimit=0x20000000"] };

    [Fact]
    public Task Every_command_of_a_long_pipeline_gets_its_reply() => ProcessCluster.RunAsync(output, Shape, cluster =>
    {
        using var client = new RawClient(cluster.Nodes[0].ClientPort());
        (string large, string small) = (new('v', 100_000), new('v', 200));
        client.Pipeline(RawClient.Resp("set", "k", large), $"set small {small}").ShouldBe(["+OK", "+OK"]);

        client.Pipeline([.. Enumerable.Range(0, 1200).Select(at => at % 2 == 0 ? RawClient.Resp("set", "k", large, "get") : "incr n")])
            .Where((reply, at) => reply != (at % 2 == 0 ? $"${large}" : $":{(at + 1) / 2}")).ShouldBeEmpty();
        client.Pipeline([.. Enumerable.Repeat(RawClient.Resp("get", "small"), 300_000)]).Count(reply => reply == $"${small}").ShouldBe(300_000);
        return Task.CompletedTask;
    });

    [Fact]
    public Task A_small_node_continues_within_its_budget_and_disconnects_a_client_beyond_it() => ProcessCluster.RunAsync(output, Small, async cluster =>
    {
        NodeProcess node = cluster.Nodes[0];
        using RawClient redis = new(node.ClientPort()), memcached = new(node.ClientPort(RedisCluster.MemcachedListen));
        string key = new('k', 240);
        GetsAllReplies(redis, key);
        memcached.Send([$"set {key} 0 0 1000", Kilobyte, .. Enumerable.Repeat($"mg {key} v", 60_000)]);
        memcached.ReadLine().ShouldBe("STORED");
        Enumerable.Range(0, 60_000).Count(_ => (memcached.ReadLine(), memcached.ReadLine()) == ("VA 1000", Kilobyte)).ShouldBe(60_000);

        SendUntilDisconnected(redis, $"get {key}");
        await node.Life.WaitForTextAsync("bytes of replies that it does not read. The node keeps up to 16777216 bytes");
        SendUntilDisconnected(memcached, $"get {key}");
        using RawClient blocked = new(node.ClientPort()), other = new(node.ClientPort());
        blocked.Send("blpop queue 0");
        SendUntilDisconnected(blocked, $"get {key}");
        await node.Life.WaitForTextAsync("behind a blocked one. The node keeps up to 8388608 bytes");

        // One key more than a line may have.
        using var wide = new RawClient(node.ClientPort(RedisCluster.MemcachedListen));
        var time = Stopwatch.StartNew();
        wide.Send("get" + string.Concat(Enumerable.Repeat(" k", 462_607)));
        wide.ReadLine().ShouldStartWith("CLIENT_ERROR a line may have 15728640 bytes");
        output.WriteLine($"The line was refused after {time.ElapsedMilliseconds} ms.");
        GetsAllReplies(other, key);
    });

    [Fact]
    public Task A_pipeline_may_follow_a_blocked_command_and_has_no_limit_while_its_client_reads() => ProcessCluster.RunAsync(output, Small, async cluster =>
    {
        using RawClient client = new(cluster.Nodes[0].ClientPort()), other = new(cluster.Nodes[1].ClientPort());
        client.Send(["blpop queue 0", .. Enumerable.Repeat($"echo {Kilobyte}", 8000)]);
        other.Ask("rpush queue x").ShouldBe(":1");
        client.Read().ShouldBe("*2 $queue $x");

        Task sending = Task.Run(() => client.Send(Enumerable.Repeat($"echo {Kilobyte}", 100_000)));
        Enumerable.Range(0, 108_000).Count(_ => client.Read() == $"${Kilobyte}").ShouldBe(108_000);
        await sending;
    });

    [Fact]
    public Task A_long_pipeline_passes_through_TLS() => ProcessCluster.RunAsync(output, Small.Secured(), async cluster =>
    {
        const string password = "the-password-of-shop";
        await cluster.ChangeAccessAsync(new { action = "set-role", name = "all", grants = new[] { "read,write@db0" } });
        await cluster.ChangeAccessAsync(new { action = "set-user", name = "shop", password, roles = new[] { "all" } });
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPemFile(cluster.Certificates().AuthorityPath);
        using var client = new RawClient(cluster.Nodes[0].ClientPort(), plain =>
        {
            var secure = new SslStream(plain);
            secure.AuthenticateAsClient(new SslClientAuthenticationOptions { TargetHost = "127.0.0.1", CertificateChainPolicy = trust });
            return secure;
        });

        client.Pipeline($"auth shop {password}", "blpop queue 0.2").ShouldBe(["+OK", "*-1"]);
        GetsAllReplies(client, new string('k', 240));
        client.Ask("ping").ShouldBe("+PONG");
    });

    // 15 MB of commands, and 60 MB of replies.
    private static void GetsAllReplies(RawClient client, string key) =>
        client.Pipeline([$"set {key} {Kilobyte}", .. Enumerable.Repeat($"get {key}", 60_000)]).Count(reply => reply == $"${Kilobyte}").ShouldBe(60_000);

    private void SendUntilDisconnected(RawClient client, string command)
    {
        (string[] some, var sinceLast) = ([.. Enumerable.Repeat(command, 1000)], new Stopwatch());
        TimeSpan longest = default;
        Should.Throw<IOException>(() =>
        {
            for (int sent = 0; sent < 1000; sent++)
            {
                sinceLast.Restart();
                client.Send(some);
                longest = sinceLast.Elapsed > longest ? sinceLast.Elapsed : longest;
            }
        });
        output.WriteLine($"The last send took {sinceLast.ElapsedMilliseconds} ms, and the longest before it {longest.TotalMilliseconds:F0} ms.");
        sinceLast.Elapsed.ShouldBeLessThan(TimeSpan.FromSeconds(10), "it must not take the 30 s of a silent client");
    }
}
