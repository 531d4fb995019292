using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using AkkaKv.Cluster.Tests.Strong;
using AkkaKv.Fakes;

namespace AkkaKv.Cluster.Tests.Backups;

/// <summary>With default options, a backup or an export of real processes is whole and of one instant, or the command fails.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class WholeCopyTests(ITestOutputHelper output) : IDisposable
{
    private const int Runs = 5;
    private const int Balance = 1000;

    private static readonly string[] Accounts = [.. Enumerable.Range(0, 100).Select(number => $"account{number}")];
    private static readonly string[] Twins = [.. Enumerable.Range(0, 300).Select(number => $"twin{number}")];

    private static readonly ClusterShape OneNode = RedisCluster.Shape with
    {
        Nodes = 1, Settings = ["--Cluster:N=1", "--Cluster:R=1", "--Cluster:W=1", "--Cluster:Partitions=8"],
    };

    private readonly TempDirectory _work = new();

    private string Backups => _work.Of("backups");

    public void Dispose() => _work.Dispose();

    [Fact]
    public async Task Exports_in_each_format_beside_transfers_have_the_right_total_and_no_cut_one_imports()
    {
        string[] files = [.. Enumerable.Range(0, Runs).SelectMany(run => new[] { _work.Of($"{run}.jsonl"), _work.Of($"{run}.rdb") })];
        await ProcessCluster.RunAsync(output, RedisCluster.Shape, cluster => ExportUnderLoadAsync(cluster, files));
        await ProcessCluster.RunAsync(output, OneNode, async target =>
        {
            using var client = new RawClient(target.Nodes[0].ClientPort());
            var states = new List<(int Total, int TwinValues, string Balances)>();
            foreach (string file in files)
            {
                client.Ask("flushall").ShouldBe("+OK");
                (await ImportAsync(target, file)).ShouldBe(0);
                int[] balances = NumbersOf(client, Accounts);
                states.Add((balances.Sum(), NumbersOf(client, Twins).Distinct().Count(), string.Join(' ', balances)));
            }

            states.Select(state => (state.Total, state.TwinValues)).ShouldBe(files.Select(_ => (Accounts.Length * Balance, 1)));
            states.DistinctBy(state => state.Balances).Count().ShouldBe(files.Length, "the transfers ran beside each export");
            string[] lines = await File.ReadAllLinesAsync(files[0]);
            for (int count = 0; count < lines.Length; count++)
            {
                await File.WriteAllLinesAsync(_work.Of("cut"), lines[..count]);
                (await ImportAsync(target, _work.Of("cut"))).ShouldBe(2, $"{count} lines");
            }

            byte[] bytes = await File.ReadAllBytesAsync(files[1]);
            for (int count = bytes.Length - 1; count >= 0; count -= 37)
            {
                await File.WriteAllBytesAsync(_work.Of("cut"), bytes[..count]);
                (await ImportAsync(target, _work.Of("cut"))).ShouldBe(2, $"{count} bytes");
            }
        });
    }

    [Fact]
    public Task A_backup_fails_after_three_failed_cuts_and_a_lesser_one_silences_no_alert_and_hides_no_whole_one() =>
        ProcessCluster.RunAsync(output, OneNode, async cluster =>
    {
        (NodeProcess node, string lesser, int cuts) = (cluster.Nodes[0], _work.Of("lesser"), 0);
        using var proxy = new NodeProxy(node.Url);
        proxy.Before = request => request.Body.AsSpan().IndexOf("\"cut\""u8) >= 0 && ++cuts > 0
            ? FakeAnswer.Problem(409, "change-refused", "not-attempted", retryable: false)
            : null;
        string[] stalled = ["backup", "create", "-e", $"{proxy.Server.Url}", "--to"];

        (await cluster.RunToolAsync(5, [.. stalled, lesser])).ShouldContain("--best-effort");
        (cuts, Directory.Exists(lesser)).ShouldBe((3, false));

        (await cluster.RunToolAsync(0, [.. stalled, lesser, "--best-effort"])).ShouldContain("warning: the backup is not of one instant");
        (await cluster.RunToolAsync(0, "status")).ShouldNotContain("good backup");
        await cluster.RunToolAsync(0, "backup", "create", "--to", Backups);
        await cluster.RunToolAsync(0, [.. stalled, Backups, "--best-effort"]);
        (await cluster.RunToolAsync(2, "restore", Backups)).ShouldContain("Name one of them");
        (await cluster.RunToolAsync(0, "restore", Directory.GetDirectories(Backups).Max()!)).ShouldContain("not of one instant");
    });

    [Fact]
    public Task A_backup_fails_while_one_member_is_down_and_another_is_being_refilled() => ProcessCluster.RunAsync(output, new ClusterShape(), async cluster =>
    {
        (NodeProcess sound, NodeProcess emptied) = (cluster.Nodes[0], cluster.Nodes[1]);
        string[] timer = ["backup", "create", "--to", Backups, "--without-unreachable", "-e", $"{sound.Url}"];
        await Task.WhenAll(cluster.Nodes[2].KillAsync(), emptied.KillAsync());
        Directory.Delete(emptied.DataDirectory, recursive: true);
        emptied.Start();
        await ProcessCluster.WaitReachableAsync(sound, 2);
        await ProcessCluster.WaitReachableAsync(emptied, 2);

        (await cluster.RunToolAsync(5, timer)).ShouldContain("only on node-3, because node-2 must still catch up");
        (await cluster.RunToolAsync(5, "export", "all.jsonl", "-e", $"{sound.Url}")).ShouldContain("node-2 must still catch up");

        Directory.GetFileSystemEntries(Backups).ShouldBeEmpty();
        Directory.GetFileSystemEntries(cluster.Work.Path, "all.*").ShouldBeEmpty();
        (await cluster.RunToolAsync(0, [.. timer, "--best-effort"])).ShouldContain("it is not of one instant");
    });

    private static int[] NumbersOf(RawClient client, string[] keys) =>
        [.. client.Ask($"mget {string.Join(' ', keys)}").Split(" $")[1..].Select(int.Parse)];

    private static async Task<int> ImportAsync(ProcessCluster target, string file) =>
        (await CliRun.RunAsync(["import", file, "-e", $"{target.Nodes[0].Url}"], time: TimeProvider.System)).Code;

    private static string MsetOf(string[] keys, int value) => $"mset {string.Join(' ', keys.Select(key => $"{key} {value}"))}";

    private async Task ExportUnderLoadAsync(ProcessCluster cluster, string[] files)
    {
        (int seed, int rounds) = (Random.Shared.Next(), 0);
        output.WriteLine($"seed {seed}");
        using (var client = new RawClient(cluster.Nodes[0].ClientPort()))
            client.Pipeline(MsetOf(Accounts, Balance), MsetOf(Twins, 0)).ShouldBe(["+OK", "+OK"]);
        using var stop = new CancellationTokenSource();
        Task load = Task.WhenAll(cluster.Nodes.Select((node, at) =>
            Task.Factory.StartNew(() => Write(node, at), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        try
        {
            foreach (string file in files)
                await cluster.RunToolAsync(0, "export", file);
        }
        finally
        {
            await stop.CancelAsync();
            await load;
        }

        output.WriteLine($"{rounds} transactions ran beside {files.Length} exports");

        void Write(NodeProcess node, int at)
        {
            using var client = new RawClient(node.ClientPort());
            for (var random = new Random(seed ^ at); !stop.IsCancellationRequested;)
            {
                (int round, string[] pair) = (Interlocked.Increment(ref rounds), random.GetItems(Accounts, 2));
                client.Pipeline(at == 0 ? [MsetOf(Twins, round)] : ["multi", $"decr {pair[0]}", $"incr {pair[1]}", "exec"])
                    .ShouldAllBe(reply => !reply.StartsWith('-'));
            }
        }
    }
}
