using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Pbm;

/// <summary>The commands against three server processes.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class PbmServerTests(ITestOutputHelper output)
{
    private const int Partitions = 64;

    private static readonly string NoDowning = Path.Combine(AppContext.BaseDirectory, "Pbm", "no-downing.conf");

    private readonly Dictionary<NodeProcess, PbmTool> _tools = [];

    [Fact]
    public Task An_operator_inspects_and_changes_the_Akka_cluster_of_servers() => ProcessCluster.RunAsync(
        output,
        new ClusterShape
        {
            Settings = ["--Store:SegmentBytes=33554432", $"--Cluster:Partitions={Partitions}", "--Akka:Hocon", NoDowning],
            Prepare = AddCommandPort,
        },
        async cluster =>
        {
            PbmTool pbm = _tools[cluster.Nodes[0]];
            await pbm.WaitUpAsync(3);
            using RawConnection tail = await RawConnection.TailAsync(pbm.Port);
            await InspectAkkaAsync(pbm, cluster);
            await InspectStoreAsync(pbm, cluster.Nodes[0]);
            await LeaveAndReturnAsync(pbm, cluster.Nodes[2]);
            await tail.ExpectAsync($"| MemberRemoved | {AddressOf(cluster.Nodes[2])}");
            await ReturnByAddressAsync(cluster.Nodes[0], cluster.Nodes[2]);
            await LoseMajorityAsync(pbm, cluster);
            await tail.ExpectAsync($"| UnreachableMember | {AddressOf(cluster.Nodes[2])}");
            await pbm.ExpectAsync("cluster leave --yes", "has left");
            await tail.ExpectAsync("\"end\":\"unavailable\"");
            (await cluster.Nodes[0].TerminateAsync()).ShouldBe(0);
        });

    private static string AddressOf(NodeProcess node) => $"akka.tcp://akkakv@{node.Seed}";

    private static async Task InspectAkkaAsync(PbmTool pbm, ProcessCluster cluster)
    {
        string own = AddressOf(cluster.Nodes[0]);
        await pbm.ExpectAsync("cluster status", $@"^{own} \| \[akkakv,akkakv.node-1\] \| up \|  \| \d\S+$");
        await pbm.ExpectAsync("cluster status -a node-2", $"^{AddressOf(cluster.Nodes[1])} ");
        await pbm.WaitForAsync("cluster leader", $"^{AddressOf(cluster.Nodes.MinBy(node => node.AkkaPort)!)}$");
        await pbm.ExpectAsync("actor system", $@"^{own} \| Akka.NET 1\.\d+\.\d+ \| up 0\.00:\d\d:\d\d$");
        await pbm.ExpectAsync("actor hierarchy", @"(?s)\n/user/akkakv-gateway\n.*\nReplicaActor \| 64 running");
        await pbm.WaitForAsync("cluster-sharding shards", $@"^(\d+ \| akka\S+ \| 1 entities\n)+Count: {Partitions} shards$");
        await pbm.WaitForAsync("cluster-sharding regions", @"^(akkakv-replica \| \S+ \| (\d+) shards \| \2 entities\n)+Count: 3 regions$");
        await pbm.WaitForAsync("cluster-sharding entities", @"^((\d+) \| shard \2\n)+Count: \d+ entities$");
    }

    private static async Task InspectStoreAsync(PbmTool pbm, NodeProcess node)
    {
        await pbm.WaitForAsync("akkakv status", @"^node-1 is ready.\n(.*\n)*(node-.* \| reachable\n){3}Count: 3 nodes$");
        await pbm.ExpectAsync("akkakv ring", @"64 partitions, N = 3\n(node-\d \| weight 1 \| 64 partitions\n){3}");
        int partition = (await node.Http.GetAsync("/kv/carts/42/placement")).Json.GetProperty("partition").GetInt32();
        await pbm.ExpectAsync("akkakv where -b carts -k 42", $@"^carts/42 is in partition {partition}.(\nnode-.* \| owner){{3}}$");
        await pbm.ExpectAsync("akkakv where -b ? -k 42", "bucket", code: 2);
        await pbm.ExpectAsync("akkakv repair", @"64 of 64 partitions .* \| done$");
        await pbm.ExpectAsync("akkakv compaction", @"^The compaction of node-1 .+\n\d+ bytes in the log");
        await pbm.ExpectAsync("akkakv backup", "^Count: 0 backups$");
        await node.Http.PostAsync("/cluster/checkpoints");
        await pbm.ExpectAsync("akkakv backup", @"\| running \| 0 of \d+ bytes\nCount: 1 backups$");
    }

    private static async Task LoseMajorityAsync(PbmTool pbm, ProcessCluster cluster)
    {
        await cluster.Nodes[1].KillAsync();
        await cluster.Nodes[2].KillAsync();
        await pbm.WaitForAsync("cluster show", @"(?s)(\| up \| unreachable \| .*){2}");
        await Wait.UntilAsync(
            "the last node takes a write", async () => (await cluster.Nodes[0].Http.PutAsync("/kv/carts/42?w=1", "[]")).Status == 204);
        await pbm.WaitForAsync("akkakv hints", @"node-[23] \| \d+ keys");
        await pbm.ExpectAsync("cluster down-unreachable", "only 1 of 3 members.*--yes", code: 4);
        (await pbm.RunAsync("cluster down -a node-2", "no\n", isTerminal: true)).Code.ShouldBe(4);
        await pbm.ExpectAsync("cluster status -a node-2", @"\| up \|");
        await pbm.ExpectAsync("cluster leave -a node-2 -y -t 1ms", $"waits for the unreachable.*{AddressOf(cluster.Nodes[2])}", code: 6);
        CliRun confirmed = await pbm.RunAsync("cluster down-unreachable", "yes\n", isTerminal: true);
        confirmed.Error.ShouldContain("Type yes");
        confirmed.Out.ShouldContain("The store has no reachable majority.");
        confirmed.Out.ShouldEndWith("is down.\nCount: 2 nodes\n");
        await pbm.WaitUpAsync(1);
    }

    private async Task LeaveAndReturnAsync(PbmTool other, NodeProcess node)
    {
        await _tools[node].WaitUpAsync(3);
        await _tools[node].ExpectAsync("cluster leave --yes", $"{AddressOf(node)} has left");
        await node.Life.WaitForTextAsync(" 1411 ");
        await TopologyView.UntilAsync(node, "its leave is staged", topology => topology.Staged is [_] && !topology.StagesDeathOf(node));
        await other.WaitUpAsync(2);
        await _tools[node].ExpectAsync("cluster leave", "is not in an Akka cluster");
        await _tools[node].ExpectAsync("cluster show", "cluster join", code: 5);
        await _tools[node].WaitForAsync("akkakv status", "is ready");
        await _tools[node].ExpectAsync("cluster join", "is up");
        await other.WaitUpAsync(3);
        await TopologyView.UntilAsync(node, "its leave is unstaged", topology => topology.Staged is []);
    }

    private async Task ReturnByAddressAsync(NodeProcess other, NodeProcess node)
    {
        await ReturnAsync("akka.tcp://akkakv@127.0.0.1:1 -t 200ms", "its own seeds instead", code: 5);
        await ReturnAsync(AddressOf(other), "is up", code: 0);

        async Task ReturnAsync(string address, string pattern, int code)
        {
            await _tools[node].ExpectAsync("cluster leave --yes", "has left");
            await _tools[other].WaitUpAsync(2);
            await _tools[node].ExpectAsync($"cluster join -a {address}", pattern, code);
            await Task.WhenAll(_tools[other].WaitUpAsync(3), _tools[node].WaitUpAsync(3));
        }
    }

    private void AddCommandPort(NodeProcess node)
    {
        _tools[node] = new PbmTool(FreePorts.TakeRow(1));
        node.Arguments = [.. node.Arguments, $"--Akka:CommandPort={_tools[node].Port}"];
    }
}
