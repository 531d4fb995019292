using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using AkkaKv.Cluster.Tests.Strong;
using Xunit.Abstractions;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>Files that released programs have written open with all their data.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class ReleasedDataTests(ITestOutputHelper output)
{
    private const string WithUsers = "users-and-backups";
    private const string Ordered = "format-level-2";
    private const string WithDatacenters = "format-level-3";

    [Theory]
    [InlineData("directory-1", 1, false)]
    [InlineData("directory-2", 2, false)]
    [InlineData("directory-3", 3, true)]
    [InlineData(WithUsers, 2, true)]
    [InlineData(Ordered, 2, true)]
    [InlineData(WithDatacenters, 2, true)]
    public Task A_cluster_continues_on_the_directories_of_a_release(string fixture, int format, bool hasStructures) =>
        ProcessCluster.RunAsync(output, ShapeOf(fixture, format), async cluster =>
        {
            using AkkaKvClient client = await cluster.ConnectVotersAsync();

            // Before the first write, so that only a stored hint can count.
            await Wait.UntilAsync("the stored hint is delivered", async () =>
                (await client.Diagnostics.ReportAsync()).Value.Counters.GetValueOrDefault("hints_delivered") > 0);
            (await ReleasedData.ReadAsync(cluster, "plain/hinted")).Texts.ShouldBe(["for node-3"]);
            await ReleasedData.CheckPlainValuesAsync(cluster);
            await cluster.Nodes[0].Http.PutAsync("/kv/plain/siblings", "both", File.ReadAllText(cluster.Work.Of("context")));
            (await ReleasedData.ReadAsync(cluster, "plain/siblings")).Texts.ShouldBe(["both"], "a context of the release is valid");
            await CheckIdsAsync(cluster);
            if (hasStructures)
            {
                await ReleasedData.CheckAndChangeStructuresAsync(cluster);
                long version = Recorded(cluster, "strong").GetProperty("steps")[0].GetProperty("version").GetInt64();
                (await client.StrongBucket("strong:names").DeleteAsync("ada", version)).Value.Succeeded.ShouldBeTrue();
            }

            if (fixture is Ordered or WithDatacenters)
            {
                ReleasedData.CheckUnsettledPayments(cluster);
                await ReleasedData.CheckAndChangeOrderedValuesAsync(cluster);
                (await client.Buckets.GetAsync("emptied")).Value.LastWriteWins.ShouldBeTrue();
            }

            if (fixture == WithDatacenters)
            {
                ReleasedData.CheckUnsettledDraft(cluster);
                await ReleasedData.CheckAndChangeLargeValuesAsync(cluster);
                (await client.Admin.StatusAsync()).Value.Datacenters.ShouldBe("east=2,west=1");
                (await client.Buckets.GetAsync("nearby")).Value.W.ShouldBe(Quorums.Each);
            }

            if (fixture == WithUsers)
                await CheckUsersAsync(cluster.Nodes[0]);
        });

    [Theory]
    [InlineData(WithUsers, "restore", "backups")]
    [InlineData(WithUsers, "import", "export.jsonl")]
    [InlineData(Ordered, "restore", "backups")]
    [InlineData(Ordered, "import", "export.jsonl")]
    [InlineData(WithDatacenters, "restore", "backups")]
    [InlineData(WithDatacenters, "import", "export.jsonl")]
    public Task A_new_cluster_takes_the_backup_and_the_export_of_a_release(string fixture, string command, string source)
    {
        ClusterShape shape = RedisCluster.Shape;
        shape = shape with { Nodes = 1, Settings = [.. shape.Settings, "--Cluster:N=1", "--Cluster:R=1", "--Cluster:W=1"] };
        return ProcessCluster.RunAsync(output, shape, async cluster =>
        {
            using AkkaKvClient client = await cluster.ConnectVotersAsync();
            using var files = new TempDirectory();
            ReleasedData.Extract(fixture, files.Path);
            await cluster.RunToolAsync(0, command, files.Of(source));
            await ReleasedData.CheckPlainValuesAsync(cluster);
            await ReleasedData.CheckAndChangeStructuresAsync(cluster);
            if (fixture is Ordered or WithDatacenters)
                await ReleasedData.CheckAndChangeOrderedValuesAsync(cluster);
            if (fixture == WithDatacenters)
                await ReleasedData.CheckAndChangeLargeValuesAsync(cluster);
        });
    }

    private static ClusterShape ShapeOf(string fixture, int format)
    {
        var shape = new ClusterShape { Prepare = node => Prepare(node, fixture, format) };
        return fixture != WithDatacenters ? shape : shape with
        {
            Settings = [.. shape.Settings, "--Cluster:Datacenters=east=2,west=1"],
            MemberFor = static (_, member) => $"{member.Member},datacenter={(member.Name == "node-3" ? "west" : "east")}",
        };
    }

    private static void Prepare(NodeProcess node, string fixture, int format)
    {
        if (!Directory.Exists(node.DataDirectory))
            ReleasedData.Extract(fixture, Path.GetDirectoryName(node.DataDirectory)!);
        BitConverter.ToInt32(File.ReadAllBytes(Path.Combine(node.DataDirectory, "manifest")), 8).ShouldBe(format);
        node.Arguments =
        [
            .. node.Arguments, "--Cluster:Partitions=8", "--Limits:RequestTimeoutMillis=20000", "--Hints:SpreadMillis=1000",
            "--Ids:TicketPrimary=node-1", "--Ids:IncrementNodes=3", $"--Ids:IncrementIndex={node.Name[^1] - '1'}",
            .. format == 3 ? ["--Store:EncryptionKeyFile=keys"] : Array.Empty<string>(),
        ];
        RedisCluster.Shape.Prepare(node);
    }

    private static async Task CheckIdsAsync(ProcessCluster cluster)
    {
        foreach (string scheme in new[] { "snowflake", "ticket", "increment" })
        {
            KvAnswer next = await Wait.ForAsync($"node-1 issues a {scheme}", async () =>
                await cluster.Nodes[0].Http.GetAsync($"/ids/{scheme}") is { Status: 200 } answer ? answer : null);
            LargestId(next.Json).ShouldBeGreaterThan(LargestId(Recorded(cluster, scheme)), scheme);
        }

        static long LargestId(JsonElement batch) => batch.GetProperty("ids").EnumerateArray().Max(id => long.Parse(id.GetString()!));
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

    private static JsonElement Recorded(ProcessCluster cluster, string name) =>
        JsonElement.Parse(File.ReadAllText(cluster.Work.Of(name + ".json")));
}
