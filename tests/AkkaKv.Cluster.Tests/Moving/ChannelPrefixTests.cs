using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using StackExchange.Redis;

namespace AkkaKv.Cluster.Tests.Moving;

/// <summary>StackExchange.Redis puts its channel prefix before the channels of the announcements too.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class ChannelPrefixTests(ITestOutputHelper output)
{
    private const string SentinelListen = "Node:SentinelListen";

    [Fact]
    public Task A_client_with_a_prefix_loses_no_call_in_a_rolling_restart() => ProcessCluster.RunAsync(
        output, RedisCluster.Listening(SentinelListen, RedisCluster.RedisListen) with { Settings = [] }, async cluster =>
    {
        string sentinels = string.Join(',', cluster.Nodes.Select(node => $"127.0.0.1:{node.ClientPort(SentinelListen)}"));
        await using var redis = await ConnectionMultiplexer.ConnectAsync(
            $"{sentinels},serviceName=mymaster,abortConnect=false,connectTimeout=1000,channelPrefix=shop:",
            options => options.BacklogPolicy = BacklogPolicy.FailFast);
        (int broadcasts, long writes) = (0, 0);
        redis.ConfigurationChangedBroadcast += (_, _) => Interlocked.Increment(ref broadcasts);
        foreach (NodeProcess node in cluster.Nodes)
        {
            using var sentinel = new RawClient(node.ClientPort(SentinelListen));
            sentinel.Ask("subscribe shop:+switch-master");

            await WriteDuringAsync(node.TerminateAsync());

            sentinel.Read().ShouldStartWith("*3 $message $shop:+switch-master $mymaster 127.0.0.1 ");
            await WriteDuringAsync(node.RestartAsync());
            await WriteDuringAsync(cluster.WaitWholeAsync());
        }

        output.WriteLine($"{writes} writes, {broadcasts} broadcasts");
        broadcasts.ShouldBePositive();

        // While it moves, the client may refuse a call without sending it.
        async Task WriteDuringAsync(Task step)
        {
            await Wait.UntilAsync("the step has ended", async () =>
            {
                try
                {
                    (await redis.GetDatabase().StringIncrementAsync("calls")).ShouldBe(++writes);
                    return step.IsCompleted;
                }
                catch (RedisConnectionException refusal) when (refusal.FailureType == ConnectionFailureType.UnableToResolvePhysicalConnection)
                {
                    output.WriteLine($"refused after {writes} writes");
                    return false;
                }
            });
            await step;
        }
    });
}
