using System.Text;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Changes;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using AkkaKv.Cluster.Tests.Security;
using AkkaKv.Cluster.Tests.Strong;
using AkkaKv.Core.Ring;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>The steps of docs/operating/upgrades.md, beside nodes of the <see cref="PreviousRelease"/>.</summary>
public sealed class RollingUpgradeTests(ITestOutputHelper output)
{
    private const string HoldFlag = "--Cluster:FormatLevelMax=";
    private const int HeldLevel = 4;

    private static readonly string[] WeakDatabases = ["--Buckets:db1:W=1", "--Buckets:db2:N=2", "--Buckets:db2:WithoutMajority=accept"];

    // The rollback makes the previous release open files of this one, with worker numbers that are reserved for clients.
    private static readonly Step[] Steps =
    [
        new(0, Programs.Server), new(1, Programs.Server), new(2, Programs.Server),
        new(0, PreviousRelease.Server), new(0, Programs.Server),
    ];

    [UpgradeFact]
    public Task An_upgrade_with_TLS_logins_weak_buckets_and_a_rollback_loses_no_data() =>
        ProcessCluster.RunAsync(output, PreviousRelease.Shape(WeakDatabases).Secured(), async cluster =>
        {
            using AkkaKvClient client = cluster.ConnectAsAdmin(cluster.Nodes);
            (var data, var ids) = (new UpgradeData(cluster), new UpgradeIds(cluster, client));
            await WaitUntilSafeAsync(cluster);
            await data.WriteAndCheckAsync();
            await ids.TakeFromMembersAsync();
            await using PacedClients load = await PacedClients.StartAsync(
                [.. cluster.Nodes.Select(node => node.Url)], 20, TimeSpan.FromMilliseconds(200), new(Timeout: TimeSpan.FromSeconds(9)), cluster.Login());
            await using UpgradeRedisLoad redis = new(cluster, 0), oneAcknowledgement = new(cluster, 1), ownN = new(cluster, 2);
            await using var payments = new UpgradePayments(cluster);
            await Task.WhenAll(oneAcknowledgement.WaitForRoundAsync(), ownN.WaitForRoundAsync());

            foreach (Step step in Steps)
            {
                await ReplaceAsync(cluster.Nodes[step.Node], step);
                await WaitUntilSafeAsync(cluster);
                await data.WriteAndCheckAsync();
                await UpgradeCalls.CheckAsync(cluster);
                await ids.LeaseAndRenewAsync();
                await ids.TakeFromMembersAsync();
            }

            await Task.WhenAll(oneAcknowledgement.WaitForRoundAsync(), ownN.WaitForRoundAsync());
            output.WriteLine($"W = 1: {await oneAcknowledgement.EndAndCheckAsync(servedPercent: 50)}");
            output.WriteLine($"N = 2: {await ownN.EndAndCheckAsync(servedPercent: 50)}");
            output.WriteLine($"Redis: {await redis.EndAndCheckAsync(servedPercent: 90)}");
            output.WriteLine($"Payments: {await payments.EndAndCheckAsync()}");
            await load.EndAndCheckAsync();
            output.WriteLine($"{load.Done.Count} calls, {load.Retries} retries");
            load.Wrong.Take(20).ShouldBeEmpty();
            load.Done.Where(call => call.Error is not null).Take(20).ShouldBeEmpty();
            foreach (NodeProcess node in cluster.Nodes)
                node.Text.ShouldNotMatch(@"(warning|error) (1002|1003|1008|1105|1107) ", "no file or message was refused");
            await CheckPreviousToolAsync(cluster);
        });

    [UpgradeFact]
    public Task Contexts_are_valid_at_both_releases() =>
        ProcessCluster.RunAsync(output, PreviousRelease.Shape(), async cluster =>
        {
            (NodeProcess first, NodeProcess last) = (cluster.Nodes[0], cluster.Nodes[2]);
            (await last.Http.PutAsync("/kv/b/held?w=3", "old")).Status.ShouldBe(204);
            string? held = (await last.Http.GetAsync("/kv/b/held")).Context;
            foreach (NodeProcess node in cluster.Nodes)
            {
                await ReplaceAsync(first, last, $"before {node.Name}");
                await ReplaceAsync(last, first, $"just before {node.Name}");
                await node.KillAsync();
                node.Server = Programs.Server;
                await node.RestartAsync();
                await cluster.WaitWholeAsync();
            }

            await ReplaceAsync(last, first, "after all");
            (await first.Http.PutAsync("/kv/b/held", "new", held)).Status.ShouldBe(204);
            (await last.Http.GetAsync("/kv/b/held")).Texts.ShouldBe(["new"]);

            static async Task ReplaceAsync(NodeProcess reader, NodeProcess writer, string value)
            {
                (await writer.Http.PutAsync("/kv/b/k", value, (await reader.Http.GetAsync("/kv/b/k")).Context)).Status.ShouldBe(204);
                (await reader.Http.GetAsync("/kv/b/k")).Texts.ShouldBe([value]);
            }
        });

    [UpgradeFact]
    public Task An_empty_directory_joins_members_of_the_previous_release() =>
        ProcessCluster.RunAsync(output, PreviousRelease.Shape(), async cluster =>
        {
            (await cluster.ConnectVotersAsync()).Dispose();
            using (var redis = new RawClient(cluster.Nodes[0].ClientPort()))
                redis.Pipeline("INCR plain", "SELECT 16", "INCR strong").ShouldBe([":1", "+OK", ":1"]);

            NodeProcess joiner = cluster.Join(cluster.Nodes[0]);
            using var client = AkkaKvClient.Connect(cluster.Nodes[0].Url);
            await Wait.UntilAsync("the join is staged", async () => (await client.Admin.StatusAsync()).Value.Staged.Count == 1);
            await cluster.RunToolAsync(0, "cluster", "commit", "--wait");
            await cluster.WaitWholeAsync();
            CheckCounters(joiner, 2);

            // A founder that has lost its disk begins as if there were no cluster.
            NodeProcess founder = cluster.Nodes[2];
            await founder.KillAsync();
            Directory.Delete(founder.DataDirectory, recursive: true);
            founder.Server = Programs.Server;
            await founder.RestartAsync();
            await cluster.WaitWholeAsync();
            CheckCounters(founder, 3);
            (await client.Admin.StatusAsync()).Value.Formats.ShouldNotBeNull().Level.ShouldBe((int)FormatLevels.Previous);

            static void CheckCounters(NodeProcess node, int next)
            {
                using var redis = new RawClient(node.ClientPort());
                redis.Pipeline("INCR plain", "SELECT 16", "INCR strong").ShouldBe([$":{next}", "+OK", $":{next}"], node.Name);
            }
        });

    [UpgradeFact]
    public Task Beside_members_that_are_held_at_a_lower_level_a_node_stops_and_changes_nothing() =>
        ProcessCluster.RunAsync(output, PreviousRelease.Shape(HoldFlag + HeldLevel), async cluster =>
        {
            NodeProcess node = cluster.Nodes[2];
            await node.WaitFoundedAsync();
            using var client = AkkaKvClient.Connect(node.Url);
            await WaitForLevelAsync(client, HeldLevel);
            (await node.Http.PutAsync("/kv/plain/k?w=3&quorum=strict", "kept")).Status.ShouldBe(204);
            (await node.TerminateAsync()).ShouldBe(0);
            string[] files = DirectoryDigest.Of(node);

            Configure(node, Programs.Server);
            await Should.ThrowAsync<NodeEndedException>(node.RestartAsync);

            DirectoryDigest.Of(node).ShouldBe(files);
            node.Life.Text.ShouldMatch("(?is)node-[12].*stop all members.*level 5");

            // The first of the two ways that the message names.
            await Task.WhenAll(cluster.Nodes.Take(2).Select(other => other.TerminateAsync()));
            foreach (NodeProcess member in cluster.Nodes)
            {
                Configure(member, Programs.Server);
                member.Start();
            }

            await cluster.WaitWholeAsync();
            (await node.Http.GetAsync("/kv/plain/k?r=3&quorum=strict")).Texts.ShouldBe(["kept"]);
            await WaitForLevelAsync(client, (int)FormatLevels.Newest);
        });

    [UpgradeFact]
    public Task A_cluster_of_both_releases_is_backed_up_and_restored() =>
        ProcessCluster.RunAsync(output, PreviousRelease.Shape(), async cluster =>
        {
            using AkkaKvClient client = await cluster.ConnectVotersAsync();
            string list = JsonSerializer.Serialize(Enumerable.Repeat(new string('v', 1000), 600));
            EntryKey[] keys = [EntryKey.FromText("b", "list"), EntryKey.FromText("strong:b", "list")];
            var patient = new RequestOptions(Timeout: TimeSpan.FromSeconds(9));
            foreach (EntryKey key in keys)
                (await client.PutAsync(key, new PutRequest(Encoding.ASCII.GetBytes(list), ContentTypes.Structured), patient)).Error.ShouldBeNull();
            await ReplaceAsync(cluster.Nodes[2], new(2, Programs.Server));
            await cluster.WaitWholeAsync();

            (await cluster.RunToolAsync(0, "backup", "create", "--to", "backups")).ShouldContain("it is of one instant");
            await cluster.RunToolAsync(0, "export", "all.jsonl", "--key-file", PreviousRelease.KeyFileOf(cluster.Nodes[1]));

            string[][] loads = [["restore", "backups", "--key-file", PreviousRelease.KeyFileOf(cluster.Nodes[1])], ["import", "all.jsonl"]];
            foreach (string[] load in loads)
            {
                foreach (EntryKey key in keys)
                    (await client.DeleteAsync(key, null, patient)).Error.ShouldBeNull();
                await cluster.RunToolAsync(0, load);
                foreach (EntryKey key in keys)
                    Assert.Equal(list, Encoding.ASCII.GetString((await client.GetAsync(key, patient)).Value.Siblings.ShouldHaveSingleItem().Value.Span));
            }
        });

    private static void Configure(NodeProcess node, string server)
    {
        node.Server = server;
        node.Arguments = [.. node.Arguments.Where(flag => !flag.StartsWith(HoldFlag, StringComparison.Ordinal))];
    }

    private static Task WaitForLevelAsync(AkkaKvClient client, int level) => Wait.UntilAsync(
        $"the format level is {level}", async () => (await client.Admin.StatusAsync()).ValueOrDefault?.Formats?.Level == level);

    // Waits as an operator does before the next node.
    private static async Task WaitUntilSafeAsync(ProcessCluster cluster)
    {
        foreach (NodeProcess node in cluster.Nodes)
        {
            using AkkaKvClient client = cluster.ConnectAsAdmin(node);
            await WaitForLevelAsync(client, (int)FormatLevels.Previous);
        }

        string report = await cluster.RunToolAsync(0, ["cluster", "upgrade-check", "--wait", .. cluster.ToolLogin()]);

        report.ShouldContain("a rollback is still possible");
        foreach (NodeProcess node in cluster.Nodes)
        {
            JsonElement version = (await node.Http.GetAsync("/")).Json.GetProperty("version");
            report.ShouldMatch($@"{node.Name} +{version}\s");
        }
    }

    private static async Task CheckPreviousToolAsync(ProcessCluster cluster)
    {
        NodeProcess node = cluster.Nodes[0];
        (int exitCode, string text) = await ChildProcess.RunAsync(
            [Programs.Dotnet, PreviousRelease.Tool, "cluster", "status", "-e", $"{node.Url}", .. cluster.ToolLogin()], cluster.Work.Path);
        exitCode.ShouldBe(0, text);
    }

    private async Task ReplaceAsync(NodeProcess node, Step step)
    {
        output.WriteLine($"{DateTimeOffset.UtcNow:T} {step}");
        (await node.TerminateAsync()).ShouldBe(0);
        Configure(node, step.Server);
        node.Arguments = [HoldFlag + (int)FormatLevels.Previous, .. node.Arguments];
        await node.RestartAsync();
    }

    private sealed record Step(int Node, string Server);
}
