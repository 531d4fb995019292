using System.Text;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using AkkaKv.Cluster.Tests.Security;
using AkkaKv.Cluster.Tests.Strong;
using AkkaKv.Core.Ring;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>The steps of docs/operating/upgrades.md, on a cluster of the <see cref="PreviousRelease"/>.</summary>
public sealed class PlannedFullStopTests(ITestOutputHelper output)
{
    private const string HoldFlag = "--Cluster:FormatLevelMax=";
    private const int HeldLevel = 4;

    private static readonly string[] WeakDatabases = ["--Buckets:db1:W=1", "--Buckets:db2:N=2", "--Buckets:db2:WithoutMajority=accept"];

    [UpgradeFact]
    public Task An_upgrade_with_TLS_logins_and_weak_buckets_loses_no_data() =>
        ProcessCluster.RunAsync(output, PreviousRelease.Shape(WeakDatabases).Secured(), async cluster =>
        {
            using AkkaKvClient client = cluster.ConnectAsAdmin(cluster.Nodes);
            (var data, var ids) = (new UpgradeData(cluster), new UpgradeIds(cluster, client));
            await RunPreviousToolAsync(cluster, ["cluster", "upgrade-check", "--wait", .. cluster.ToolLogin()]);
            await using UpgradeRedisLoad redis = new(cluster, 0), oneAcknowledgement = new(cluster, 1), ownN = new(cluster, 2);
            await using var payments = new UpgradePayments(cluster);
            await UseAsync();

            await StopAsync(cluster.Nodes);
            await StartUpgradedAsync(cluster);

            await UseAsync();
            await UpgradeCalls.CheckAsync(cluster);
            output.WriteLine($"W = 1: {await oneAcknowledgement.EndAndCheckAsync(servedPercent: 50)}");
            output.WriteLine($"N = 2: {await ownN.EndAndCheckAsync(servedPercent: 50)}");
            output.WriteLine($"Redis: {await redis.EndAndCheckAsync(servedPercent: 90)}");
            output.WriteLine($"Payments: {await payments.EndAndCheckAsync()}");
            foreach (NodeProcess node in cluster.Nodes)
                node.Text.ShouldNotMatch(@"(warning|error) (1002|1003|1008|1105|1107) ", "no file or message was refused");
            await RunPreviousToolAsync(cluster, ["cluster", "status", .. cluster.ToolLogin()]);

            async Task UseAsync()
            {
                await data.WriteAndCheckAsync();
                await ids.LeaseAndRenewAsync();
                await ids.TakeFromMembersAsync();
                await Task.WhenAll(redis.WaitForRoundAsync(), oneAcknowledgement.WaitForRoundAsync(), ownN.WaitForRoundAsync());
            }
        });

    [UpgradeFact]
    public Task A_member_that_has_lost_its_disk_during_the_stop_gets_the_data_and_so_does_a_new_one() =>
        ProcessCluster.RunAsync(output, PreviousRelease.Shape(), async cluster =>
        {
            (await cluster.ConnectVotersAsync()).Dispose();
            (NodeProcess first, NodeProcess lost) = (cluster.Nodes[0], cluster.Nodes[2]);
            CheckCounters(first, 1);
            (await lost.Http.PutAsync("/kv/b/held?w=3", "old")).Status.ShouldBe(204);
            string? held = (await lost.Http.GetAsync("/kv/b/held")).Context;

            await StopAsync(cluster.Nodes);
            Directory.Delete(lost.DataDirectory, recursive: true);
            await StartUpgradedAsync(cluster);

            CheckCounters(lost, 2);
            (await first.Http.PutAsync("/kv/b/held", "new", held)).Status.ShouldBe(204);
            (await lost.Http.GetAsync("/kv/b/held")).Texts.ShouldBe(["new"], "a context of the previous release is valid");

            NodeProcess joiner = cluster.Join(first);
            using var client = AkkaKvClient.Connect(first.Url);
            await Wait.UntilAsync("the join is staged", async () => (await client.Admin.StatusAsync()).Value.Staged.Count == 1);
            await cluster.RunToolAsync(0, "cluster", "commit", "--wait");
            await cluster.WaitWholeAsync();
            CheckCounters(joiner, 3);

            static void CheckCounters(NodeProcess node, int next)
            {
                using var redis = new RawClient(node.ClientPort());
                redis.Pipeline("INCR plain", "SELECT 16", "INCR strong").ShouldBe([$":{next}", "+OK", $":{next}"], node.Name);
            }
        });

    [UpgradeFact]
    public Task A_cluster_that_was_held_at_a_lower_level_is_upgraded_once_all_members_have_stopped() =>
        ProcessCluster.RunAsync(output, PreviousRelease.Shape(HoldFlag + HeldLevel), async cluster =>
        {
            NodeProcess node = cluster.Nodes[2];
            await node.WaitFoundedAsync();
            using var client = AkkaKvClient.Connect(node.Url);
            await WaitForLevelAsync(client, HeldLevel);
            (await node.Http.PutAsync("/kv/plain/k?w=3&quorum=strict", "kept")).Status.ShouldBe(204);
            await StopAsync([node]);
            string[] files = DirectoryDigest.Of(node);
            foreach (NodeProcess member in cluster.Nodes)
                member.Arguments = [.. member.Arguments.Where(flag => !flag.StartsWith(HoldFlag, StringComparison.Ordinal))];

            node.Server = Programs.Server;
            await Should.ThrowAsync<NodeEndedException>(node.RestartAsync);
            DirectoryDigest.Of(node).ShouldBe(files);
            node.Life.Text.ShouldMatch("(?is)node-[12].*stop all members");

            await StopAsync(cluster.Nodes.Take(2));
            await StartUpgradedAsync(cluster);
            (await node.Http.GetAsync("/kv/plain/k?r=3&quorum=strict")).Texts.ShouldBe(["kept"]);
            await WaitForLevelAsync(client, (int)FormatLevels.Newest);
        });

    [UpgradeFact]
    public Task The_backup_and_the_export_from_before_the_stop_are_restored_after_it() =>
        ProcessCluster.RunAsync(output, PreviousRelease.Shape(), async cluster =>
        {
            using AkkaKvClient client = await cluster.ConnectVotersAsync();
            string list = JsonSerializer.Serialize(Enumerable.Repeat(new string('v', 1000), 600));
            string keyFile = PreviousRelease.KeyFileOf(cluster.Nodes[1]);
            EntryKey[] keys = [EntryKey.FromText("b", "list"), EntryKey.FromText("strong:b", "list")];
            var patient = new RequestOptions(Timeout: TimeSpan.FromSeconds(9));
            var put = new PutRequest(Encoding.ASCII.GetBytes(list), ContentTypes.Structured);
            foreach (EntryKey key in keys)
                (await client.PutAsync(key, put, patient)).Error.ShouldBeNull();
            await RunPreviousToolAsync(cluster, "backup", "create", "--to", "backups");
            await RunPreviousToolAsync(cluster, "export", "all.jsonl", "--key-file", keyFile);

            await StopAsync(cluster.Nodes);
            await StartUpgradedAsync(cluster);

            string[][] loads = [["restore", "backups", "--key-file", keyFile], ["import", "all.jsonl"]];
            foreach (string[] load in loads)
            {
                await CheckAsync();
                foreach (EntryKey key in keys)
                    (await client.DeleteAsync(key, null, patient)).Error.ShouldBeNull();
                await cluster.RunToolAsync(0, load);
            }

            await CheckAsync();

            async Task CheckAsync()
            {
                foreach (EntryKey key in keys)
                {
                    EntrySnapshot entry = (await client.GetAsync(key, patient)).Value;
                    Assert.Equal(list, Encoding.ASCII.GetString(entry.Siblings.ShouldHaveSingleItem().Value.Span));
                }
            }
        });

    private static async Task StopAsync(IEnumerable<NodeProcess> nodes) =>
        (await Task.WhenAll(nodes.Select(node => node.TerminateAsync()))).ShouldAllBe(exitCode => exitCode == 0);

    private static Task StartUpgradedAsync(ProcessCluster cluster)
    {
        foreach (NodeProcess node in cluster.Nodes)
            PreviousRelease.StartUpgraded(node);
        return cluster.WaitWholeAsync();
    }

    private static Task WaitForLevelAsync(AkkaKvClient client, int level) => Wait.UntilAsync(
        $"the format level is {level}", async () => (await client.Admin.StatusAsync()).ValueOrDefault?.Formats?.Level == level);

    private static async Task RunPreviousToolAsync(ProcessCluster cluster, params string[] arguments)
    {
        (int exitCode, string text) = await ChildProcess.RunAsync(
            [Programs.Dotnet, PreviousRelease.Tool, .. arguments, "-e", $"{cluster.Nodes[0].Url}"], cluster.Work.Path);
        exitCode.ShouldBe(0, text);
    }
}
