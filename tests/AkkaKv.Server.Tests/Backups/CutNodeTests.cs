using System.Net;
using AkkaKv.Api;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Runtime;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>Backups while one node is cut off from its peers, but not from clients. The cut is silent: no connection closes.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class CutNodeTests(ITestOutputHelper output) : IAsyncDisposable
{
    private readonly ScratchDirectory _files = new();
    private readonly List<(string From, string To, Direction Traffic, PeerProxy Proxy)> _links = [];

    private string Backups => _files.File("backups");

    public async ValueTask DisposeAsync()
    {
        foreach (var link in _links)
            await link.Proxy.DisposeAsync();
        _files.Dispose();
    }

    [Fact]
    public async Task A_backup_and_a_follower_use_the_majority_even_if_only_the_cut_off_node_is_listed()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(nodes: 3, PortBetween);
        CutOff("n0");
        await WaitForViewsAsync(cluster, cutOff: "n0");
        (await cluster.RedisAtAsync(1, ["SET k during"])).ShouldBe("+OK +OK ");

        CliRun alone = await CliRun.RunAsync(
            ["backup", "create", "--to", _files.File("alone"), "--without-unreachable", "-e", cluster.Url], time: TimeProvider.System);
        string listed = await cluster.RunAsync("backup", "create", "--to", _files.File("listed"), "--without-unreachable");
        await using var follower = new RunningFollower(cluster, Backups);
        await follower.NextInstantAsync();
        await follower.NextInstantAsync();

        new[] { alone.Error + alone.Out, listed }.ShouldAllBe(text => text.Contains("without n0\nit is of one instant", StringComparison.Ordinal));
        listed.ShouldContain("decoded the values of 1 keys");
    }

    // The default interval is 10 s. With five nodes that would take too long, and the gap shows the time to notice a cut.
    [Theory]
    [InlineData(3, "10s")]
    [InlineData(5, "1s")]
    public async Task A_continuous_backup_adds_instants_through_a_cut_of_each_node_in_turn_with_a_gap_of_at_most_30_s(int nodes, string interval)
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(nodes, PortBetween);
        List<DateTimeOffset> duringCuts = [];
        await using (var follower = new RunningFollower(cluster, Backups, interval))
        {
            await follower.NextInstantAsync();
            for (int node = 0; node < nodes; node++)
            {
                CutOff($"n{node}");
                await WaitForViewsAsync(cluster, $"n{node}");
                await Wait.UntilAsync(
                    "the majority takes a write", async () => await cluster.RedisAtAsync((node + 1) % nodes, [$"SET k {node}"]) == "+OK +OK ");
                duringCuts.Add(await follower.NextInstantAsync());
                CutOff(node: null);
                await WaitForViewsAsync(cluster, cutOff: null);
            }
        }

        DateTimeOffset[] times = RunningFollower.InstantsIn(Backups);
        TimeSpan gap = times.Zip(times[1..], (earlier, later) => later - earlier).Max();
        output.WriteLine($"{nodes} nodes, an interval of {interval}: {times.Length} instants, and the largest gap is {gap.TotalSeconds:F1} s");
        gap.ShouldBeLessThanOrEqualTo(TimeSpan.FromSeconds(30));
        foreach ((int node, DateTimeOffset time) in duringCuts.Index())
        {
            (await cluster.RunAsync("restore", Backups, "--at", time.ToString("O"))).ShouldContain($"only n{node} had");
            (await cluster.RedisAsync("GET k")).ShouldBe($"$1 {node} +OK ");
        }
    }

    private static async Task WaitForViewsAsync(LocalCluster cluster, string? cutOff)
    {
        foreach (KvNode node in cluster.Nodes)
        {
            await Wait.UntilAsync($"{node.Self} sees the cut of {cutOff ?? "no node"}", async () =>
                (await ((IAkkaKvNode)node).RingAsync()).Value.Members.All(one => one.Reachable == ((one.Name == cutOff) == (node.Self.Name == cutOff))));
        }
    }

    private int PortBetween(KvNode from, KvNode to)
    {
        var traffic = new Direction();
        var proxy = new PeerProxy(host: null, new IPEndPoint(IPAddress.Loopback, to.Bind().Port), traffic, traffic);
        _links.Add((from.Self.Name, to.Self.Name, traffic, proxy));
        return IPEndPoint.Parse(proxy.Endpoint).Port;
    }

    private void CutOff(string? node)
    {
        foreach (var link in _links)
        {
            if (link.From == node || link.To == node)
                link.Traffic.Cut();
            else
                link.Traffic.Heal();
        }
    }
}
