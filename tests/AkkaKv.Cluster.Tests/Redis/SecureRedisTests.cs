using System.Text.Json.Nodes;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Security;
using StackExchange.Redis;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Unchanged clients of Redis over TLS, as a user with one prefix of keys and one of channels.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class SecureRedisTests(ITestOutputHelper output)
{
    private const string Password = "the-password-of-shop";

    [ToolFact(RedisClientTests.Tools)]
    public Task Clients_work_over_TLS_until_their_user_is_removed() =>
        ProcessCluster.RunAsync(output, RedisCluster.Shape.Secured(), async cluster =>
        {
            await cluster.ChangeAccessAsync(
                new { action = "set-role", name = "carts", grants = new[] { "read,write@db0/cart:", "read,write@channels/cart:" } });
            await cluster.ChangeAccessAsync(new { action = "set-user", name = "shop", password = Password, roles = new[] { "carts" } });
            (string authority, int port) = (cluster.Certificates().AuthorityPath, cluster.Nodes[1].ClientPort());

            await using ConnectionMultiplexer first = await ConnectAsync(port, authority, "resp2");
            await using ConnectionMultiplexer second = await ConnectAsync(port, authority, "resp3");
            await UseStackExchangeAsync(first, second);
            await UseScriptsAsync(cluster.Nodes[0].ClientPort(), authority);
            await RedisClientTests.RunScriptAsync("secure.js", $"{port}", authority, Password);
            await UseCommandLineAsync(port, authority, cluster.Certificates().IssueClient("shop"));

            await cluster.ChangeAccessAsync(new { action = "remove-user", name = "shop" });
            await Wait.UntilAsync("the other node has disconnected the user", () => !first.IsConnected && !second.IsConnected);

            // Nothing that the libraries send by themselves is refused.
            await cluster.Nodes[1].TerminateAsync();
            RefusedActionsOf(cluster.Nodes[1], "shop").ShouldBe(["STRLEN"]);
            cluster.Nodes[1].Text.ShouldNotContain(Password);
        });

    private static IEnumerable<string> RefusedActionsOf(NodeProcess node, string user) =>
        File.ReadLines(Path.Combine(node.DataDirectory, "audit.log.refused")).Select(line => JsonNode.Parse(line)!)
            .Where(one => $"{one["user"]}" == user && $"{one["detail"]}".Contains("needs a grant", StringComparison.Ordinal))
            .Select(one => $"{one["action"]}").Distinct();

    private static Task<ConnectionMultiplexer> ConnectAsync(int port, string authority, string protocol)
    {
        var options = ConfigurationOptions.Parse(
            $"127.0.0.1:{port},ssl=true,user=shop,password={Password},protocol={protocol},connectTimeout=30000,syncTimeout=30000");
        options.TrustIssuer(authority);
        return ConnectionMultiplexer.ConnectAsync(options);
    }

    private static async Task UseStackExchangeAsync(ConnectionMultiplexer first, ConnectionMultiplexer second)
    {
        string large = new('x', 200_000);
        await first.GetDatabase().StringSetAsync("cart:large", large);
        (await second.GetDatabase().StringGetAsync("cart:large")).ToString().ShouldBe(large);
        (await Should.ThrowAsync<RedisServerException>(() => first.GetDatabase().StringLengthAsync("other")))
            .Message.ShouldStartWith("NOPERM");

        ChannelMessageQueue messages = await first.GetSubscriber().SubscribeAsync(RedisChannel.Literal("cart:news"));
        await second.GetSubscriber().PublishAsync(RedisChannel.Literal("cart:news"), "sale");
        (await messages.ReadAsync().AsTask().WaitAsync(Wait.Long)).Message.ToString().ShouldBe("sale");
    }

    // After its first run this node knows the primary, and the script runs there.
    private static async Task UseScriptsAsync(int port, string authority)
    {
        await using ConnectionMultiplexer redis = await ConnectAsync(port, authority, "resp2");
        for (int count = 1; count <= 3; count++)
        {
            RedisResult both = await redis.GetDatabase().ScriptEvaluateAsync(
                "return {redis.call('incr', KEYS[1]), redis.pcall('strlen', 'other').err}", ["cart:runs"]);
            ((int)both[0], $"{both[1]}"[..6]).ShouldBe((count, "NOPERM"));
        }
    }

    private static async Task UseCommandLineAsync(int port, string authority, string certificate)
    {
        (await GetAsync()).ShouldStartWith("NOAUTH");
        (await GetAsync("--no-auth-warning", "--user", "shop", "--pass", Password)).Trim().ShouldBe("2");
        (await GetAsync("--cert", certificate, "--key", certificate)).Trim().ShouldBe("2");

        Task<string> GetAsync(params string[] login) =>
            RedisClientTests.RunAsync(["redis-cli", "-p", $"{port}", "--tls", "--cacert", authority, .. login, "get", "cart:node"]);
    }
}
