using System.Diagnostics;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.Cluster.Tests.Akka;

/// <summary>The shards of three servers, one of which is killed and comes back.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class ShardSpecs(ITestOutputHelper output)
{
    private const int Keys = 40;

    [Fact]
    public Task Shards_follow_the_ring_and_return_to_a_killed_server() => ProcessCluster.RunAsync(
        output, AkkaShape.Of(nodes: 3, AkkaShape.QuickDowning), async cluster =>
        {
            await using AkkaObserver observer = await AkkaObserver.JoinAsync(cluster, AkkaShape.QuickDowning);
            Print("three servers", await observer.UntilShardsFollowTheRingAsync(cluster.Nodes));
            await WriteAndReadByKeyAsync(observer, cluster.Nodes, "whole");

            await DownedAndBackAsync(cluster, observer, observer.Oldest[^1]);
            await DownedAndBackAsync(cluster, observer, observer.Oldest[0]);
            await KilledAndBackAtOnceAsync(cluster, observer, observer.Oldest[0]);
        });

    // Dead for so long that the Akka cluster downs the member.
    private async Task DownedAndBackAsync(ProcessCluster cluster, AkkaObserver observer, NodeProcess killed)
    {
        bool isCoordinator = killed == observer.Oldest[0];
        NodeProcess[] others = [.. cluster.Nodes.Except([killed])];
        var watch = Stopwatch.StartNew();
        await killed.KillAsync();
        await observer.UntilMembersAsync(others);
        TimeSpan downed = watch.Elapsed;
        string placed = await observer.UntilShardsFollowTheRingAsync(others);
        Print($"{killed.Name} killed{(isCoordinator ? ", with the shard coordinator" : "")}",
            $"downed after {downed.TotalSeconds:0.0} s; its shards moved after {watch.Elapsed.TotalSeconds:0.0} s: {placed}");
        await WriteAndReadByKeyAsync(observer, others, $"without {killed.Name}");
        await TopologyView.UntilAsync(others[0], "no leave is staged", topology => topology.IsSettledAs(cluster.Nodes));

        await BackAsync(cluster, observer, killed);
        await TopologyView.UntilAsync(others[0], "nothing is staged", topology => topology.IsSettledAs(cluster.Nodes));
        await WriteAndReadByKeyAsync(observer, cluster.Nodes, $"{killed.Name} is back");
    }

    // Back before the Akka cluster has noticed: its new incarnation replaces the old one.
    private async Task KilledAndBackAtOnceAsync(ProcessCluster cluster, AkkaObserver observer, NodeProcess killed)
    {
        await killed.KillAsync();
        Print($"{killed.Name} killed, with the shard coordinator", "started again at once");
        await BackAsync(cluster, observer, killed);
        await WriteAndReadByKeyAsync(observer, cluster.Nodes, $"{killed.Name} is back again");
    }

    private async Task BackAsync(ProcessCluster cluster, AkkaObserver observer, NodeProcess killed)
    {
        int? former = observer.IncarnationOf(killed);
        var watch = Stopwatch.StartNew();
        await killed.RestartAsync();
        TimeSpan ready = watch.Elapsed;
        await Wait.UntilAsync($"{killed.Name} has a new member", () => observer.IncarnationOf(killed) is { } present && present != former);
        await observer.UntilMembersAsync(cluster.Nodes);
        TimeSpan member = watch.Elapsed;
        string placed = await observer.UntilShardsFollowTheRingAsync(cluster.Nodes);
        Print($"{killed.Name} back",
            $"ready {ready.TotalSeconds:0.0} s after its start, a member after {member.TotalSeconds:0.0} s, "
            + $"its shards back after {watch.Elapsed.TotalSeconds:0.0} s: {placed}");
    }

    private static async Task WriteAndReadByKeyAsync(AkkaObserver observer, IReadOnlyList<NodeProcess> nodes, string prefix)
    {
        for (int number = 0; number < Keys; number++)
        {
            string name = $"{prefix} {number}";
            byte[] value = Encoding.UTF8.GetBytes(name);
            (await observer.AskAsync<KvWriteResponse>(new KvPut("specs", name, value))).Error.ShouldBeNull();
            KvAnswer overHttp = await nodes[number % nodes.Count].Http.GetAsync(KvHttp.PathOf("specs", name));
            overHttp.Text.ShouldBe(name);
            KvGetResponse got = await observer.AskAsync<KvGetResponse>(new KvGet("specs", name));
            got.Error.ShouldBeNull();
            got.Siblings.ShouldHaveSingleItem().Value.ToArray().ShouldBe(value);
        }
    }

    private void Print(string when, string what) => output.WriteLine($"{when}: {what}");
}
