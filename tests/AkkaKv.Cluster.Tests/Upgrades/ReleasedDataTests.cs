using System.Text.RegularExpressions;
using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using AkkaKv.Cluster.Tests.Strong;
using AkkaKv.Core.Ring;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>Files that released programs have written open with all their data, and need no command.</summary>
public sealed class ReleasedDataTests(ITestOutputHelper output)
{
    [Theory]
    [Trait(Tier.Name, Tier.Full)]
    [InlineData("directory-2")]
    [InlineData("directory-3")]
    [InlineData("format-level-2")]
    [InlineData("format-level-3")]
    [InlineData("format-level-4")]
    [InlineData("continuous-backup")]
    [InlineData("level-5-followed")]
    [InlineData("level-5-locked")]
    public Task A_cluster_continues_on_the_directories_of_a_release_in_between(string name) =>
        A_cluster_continues_on_the_directories_of_a_release(name);

    [Theory]
    [InlineData("directory-1")]
    [InlineData("users-and-backups")]
    [InlineData("level-4-encrypted")]
    [InlineData("format-level-5")]
    [InlineData("level-5-sizes")]
    [InlineData("level-5-history")]
    public Task A_cluster_continues_on_the_directories_of_a_release(string name)
    {
        var fixture = Fixture.Of(name);
        return RunAsync(fixture.Shape, async cluster =>
        {
            await ReleasedDirectories.CheckAndChangeAsync(cluster, fixture);
            await WaitForNewestLevelAsync(cluster);
            if (fixture.Has("users"))
                await CheckUsersAsync(cluster.Nodes[0]);
        });
    }

    [Theory]
    [InlineData("level-1-dead", 1)]
    [InlineData("level-3-staged", 3)]
    public Task A_cluster_whose_level_cannot_rise_serves_ordered_commands(string name, int level)
    {
        var fixture = Fixture.Of(name);
        return RunAsync(fixture.Shape, async cluster =>
        {
            await ReleasedDirectories.CheckAndChangeAsync(cluster, fixture);
            CheckOrderedCommands(cluster);
            CheckFormatsOfLevel5(cluster);

            using var client = AkkaKvClient.Connect(cluster.Nodes[0].Url);
            ClusterStatus status = (await client.Admin.StatusAsync()).Value;
            status.Formats.ShouldNotBeNull().Level.ShouldBe(level);
            status.Staged.Select(change => change.Kind).ShouldBe(fixture.Has("staged") ? [ChangeKind.Weight] : []);
        });
    }

    [Fact]
    public Task A_cluster_that_ran_with_two_of_three_founders_keeps_its_data_and_is_founded_with_the_third()
    {
        var fixture = Fixture.Of("two-founders");
        return RunAsync(fixture.Shape with { Start = StartTwoAsync }, async cluster =>
        {
            await ReleasedData.CheckPlainValuesAsync(cluster);
            await ReleasedData.CheckDocumentAsync(cluster);

            cluster.Nodes[2].Start();
            await cluster.WaitWholeAsync();

            await ReleasedDirectories.CheckAndChangeAsync(cluster, fixture);
            CheckOrderedCommands(cluster);
            await WaitForNewestLevelAsync(cluster);
        });
    }

    [Fact]
    public Task A_cluster_that_ran_with_two_of_three_founders_keeps_its_data_when_it_is_founded_without_the_third() =>
        RunAsync(Fixture.Of("two-founders").Shape with { Start = StartTwoAsync }, async cluster =>
    {
        string plan = await cluster.RunToolAsync(0, "cluster", "refound");
        await cluster.RunToolAsync(0, "cluster", "refound", "--confirm", Regex.Match(plan, "(?<=--confirm )[0-9a-f]{16}").Value);
        await Task.WhenAll(cluster.Nodes.Take(2).Select(node => node.WaitReadyAsync()));

        await ReleasedData.CheckPlainValuesAsync(cluster);
        await ReleasedData.CheckDocumentAsync(cluster);
        CheckCounters(cluster);
        await WaitForNewestLevelAsync(cluster);
    });

    [Fact]
    public Task Directories_from_before_strong_keys_vote_although_a_member_is_dead() =>
        RunAsync(Fixture.Of("directory-1").Shape with { Start = StartTwoAsync }, async cluster =>
    {
        await Task.WhenAll(cluster.Nodes.Take(2).Select(node => node.WaitReadyAsync()));
        CheckCounters(cluster);
    });

    [Theory]
    [Trait(Tier.Name, Tier.Full)]
    [InlineData("format-level-2", "restore", "backups")]
    [InlineData("format-level-2", "import", "export.jsonl")]
    [InlineData("format-level-3", "restore", "backups")]
    [InlineData("format-level-3", "import", "export.jsonl")]
    [InlineData("format-level-4", "restore", "backups")]
    [InlineData("format-level-4", "import", "export.jsonl")]
    public Task A_new_cluster_takes_the_backup_and_the_export_of_a_release_in_between(string name, string command, string source) =>
        A_new_cluster_takes_the_backup_and_the_export_of_a_release(name, command, source);

    [Theory]
    [InlineData("users-and-backups", "restore", "backups")]
    [InlineData("users-and-backups", "import", "export.jsonl")]
    [InlineData("level-4-encrypted", "restore", "backups")]
    [InlineData("format-level-5", "restore", "backups")]
    [InlineData("continuous-backup", "restore", "backups")]
    [InlineData("level-5-history", "restore", "backups")]
    [InlineData("level-5-history", "import", "export.jsonl")]
    [InlineData("level-5-followed", "restore", "backups")]
    public Task A_new_cluster_takes_the_backup_and_the_export_of_a_release(string name, string command, string source)
    {
        var fixture = Fixture.Of(name);
        ClusterShape shape = RedisCluster.Shape with { HasLongTimeout = true };
        shape = shape with { Nodes = 1, Settings = [.. shape.Settings, "--Cluster:N=1", "--Cluster:R=1", "--Cluster:W=1"] };
        return RunAsync(shape, async cluster =>
        {
            using AkkaKvClient client = await cluster.ConnectVotersAsync();
            using var files = new TempDirectory();
            fixture.Extract(files.Path);
            string[] keys = fixture.Has("encrypted") ? ["--key-file", files.Of("keys")] : [];

            // This cluster has no logins.
            string[] skipped = fixture.Has("users") && command == "restore" ? ["--skip", "users"] : [];
            await cluster.RunToolAsync(0, [command, files.Of(source), .. keys, .. skipped]);
            await ReleasedData.CheckAndChangeAsync(cluster, fixture);
            if (fixture.Has("history"))
                await ReleasedBuckets.CheckValuesAsync(cluster, files.Path);
            if (!fixture.Has("followed"))
                return;
            string time = (await File.ReadAllTextAsync(files.Of("before-the-delete"))).Trim();
            await cluster.RunToolAsync(0, command, files.Of(source), "--at", time);
            (await ReleasedData.ReadAsync(cluster, "plain/deleted")).Texts.ShouldBe(["gone"]);
        });
    }

    private Task RunAsync(ClusterShape shape, Func<ProcessCluster, Task> test) => ProcessCluster.RunAsync(output, shape, test);

    // Founders are not ready before the founding.
    private static async Task StartTwoAsync(ProcessCluster cluster)
    {
        cluster.Nodes[0].Start();
        cluster.Nodes[1].Start();
        await Wait.UntilAsync("both nodes serve a read", async () =>
            (await cluster.Nodes[0].Http.TryGetAsync("/kv/plain/expires?r=2&quorum=strict"))?.Status == 200);
    }

    // An ordered key and a strong one.
    private static void CheckCounters(ProcessCluster cluster)
    {
        foreach ((int at, NodeProcess node) in cluster.Nodes.Take(2).Index())
        {
            using var client = new RawClient(node.ClientPort());
            client.Pipeline("INCR visits", "SELECT 16", "INCR visits").ShouldBe([$":{at + 1}", "+OK", $":{at + 1}"]);
        }
    }

    // A transaction across slots, a stream and a condition, none of which level 1 had or ordered.
    private static void CheckOrderedCommands(ProcessCluster cluster)
    {
        using RawClient first = new(cluster.Nodes[0].ClientPort()), second = new(cluster.Nodes[1].ClientPort());
        first.Pipeline("MULTI", "DECR counter", "INCR moved", "XADD events 1-1 a b", "EXEC")[^1].ShouldBe("*3 :41 :1 $1-1");
        second.Ask("MGET counter moved").ShouldBe("*2 $41 $1");
        (first.Ask("SETNX name first"), second.Ask("SETNX name second")).ShouldBe((":1", ":0"));
    }

    // An empty name and a long one, which no lower level had.
    private static void CheckFormatsOfLevel5(ProcessCluster cluster)
    {
        using RawClient first = new(cluster.Nodes[0].ClientPort()), second = new(cluster.Nodes[1].ClientPort());
        string name = new('k', 2000);
        first.Ask($"MSET \"\" empty {name} long").ShouldBe("+OK");
        second.Ask($"MGET \"\" {name}").ShouldBe("*2 $empty $long");
    }

    private static async Task WaitForNewestLevelAsync(ProcessCluster cluster)
    {
        using var client = AkkaKvClient.Connect(cluster.Nodes[0].Url);
        await Wait.UntilAsync("the format level has risen", async () =>
            (await client.Admin.StatusAsync()).ValueOrDefault?.Formats?.Level == (int)FormatLevels.Newest);
    }

    private static async Task CheckUsersAsync(NodeProcess node)
    {
        await node.KillAsync();
        node.Arguments = ["--Security:Authentication=true", .. node.Arguments];
        await node.RestartAsync();
        using HttpClient http = KvHttp.NewClient();
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("ada:password-of-a-fixture"u8));
        var ada = new KvHttp(http, node.Url);
        await Wait.UntilAsync("ada may read", async () => (await ada.GetAsync("/kv/plain/expires")).Status == 200);
        (await ada.GetAsync("/kv/documents/cart")).Status.ShouldBe(403);
        (await node.Http.GetAsync("/kv/plain/expires")).Status.ShouldBe(401);
    }
}
