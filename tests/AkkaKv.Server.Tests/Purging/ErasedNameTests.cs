using System.Text;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Core.Eviction;
using AkkaKv.Core.Reaping;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Stores;
using AkkaKv.Server.Tests.Backups;
using AkkaKv.Storage;
using AkkaKv.Storage.Backlog;
using static AkkaKv.Server.Tests.Purging.MarkedValues;

namespace AkkaKv.Server.Tests.Purging;

[Trait(Tier.Name, Tier.Full)]
public sealed class ErasedNameTests
{
    private const string InHistory = "historyname";

    private static readonly string[] Names =
        ["plainname", "strongname", "taggedname", "commandname", "transactionname", "expiredname", "evictedname", "hintedname", InHistory];

    private static readonly string[] Values = [.. Removed, .. Aged, "named"];

    private readonly MovedClock _wall = new();
    private readonly MovedClock _ofStores = new() { MovesTimestamps = true };

    [Fact]
    public async Task No_file_has_a_deleted_name_or_value_beside_a_history_a_cache_hints_and_weekly_restarts()
    {
        await using var cluster = await LocalCluster.StartAsync(nodes: 3, _wall, change: WithShortGrace);
        await DeleteMarkedKeysAsync(cluster);
        FoundIn(cluster.DataDirectory, [.. Names, .. Removed]).ShouldBe([.. Names, .. Removed]);
        CheckKindsOfFiles(cluster);
        await cluster.RestartAsync(nodes: 3);
        await RunAndRestartAsync(cluster, TimeSpan.FromMinutes(1));

        // A history of a week keeps its names for two.
        await RunAndRestartAsync(cluster, TimeSpan.FromDays(7));
        (await PurgeUntilAsync(cluster, left: 1)).ShouldBe([InHistory]);
        await RunAndRestartAsync(cluster, TimeSpan.FromDays(7) + TimeSpan.FromMinutes(1));
        (await PurgeUntilAsync(cluster, left: 0)).ShouldBeEmpty();

        CheckKindsOfFiles(cluster);
        FoundIn(cluster.DataDirectory, ["longhistory"], "backlog-*").ShouldBe(["longhistory"]);
        await CheckKeptAsync(cluster);
        await CheckAgedAsync(cluster);
    }

    private static async Task DeleteMarkedKeysAsync(LocalCluster cluster)
    {
        await cluster.RunAsync("bucket", "set", "followed", "--history", "7d");
        await cluster.RunAsync("bucket", "set", "strong:followed", "--history", "7d");
        await cluster.RunAsync("bucket", "set", "archive", "--history", "30d");
        await cluster.RunAsync("bucket", "set", "db1", "--evict-above", "100KB");
        await RemoveAsync(cluster);
        await LetAgeAsync(cluster);

        // These tombstones outlive the test, and so do the files of the backlogs.
        await PutAndDeleteAsync(cluster, "archive", Of("longhistory"));
        await PutAndDeleteAsync(cluster, "followed", Of(InHistory));
        await cluster.RunAsync("put", "{tag}kept", Kept, "-b", "strong:followed");
        await PutAndDeleteAsync(cluster, "strong:followed", "{tag}" + Of(InHistory));
        await PutAndDeleteAsync(cluster, "people", Of("plainname"));
        await PutAndDeleteAsync(cluster, "strong:people", Of("strongname"));
        await PutAndDeleteAsync(cluster, "strong:people", "{tag}" + Of("taggedname"));
        (string command, string both) = (Of("commandname"), Of("transactionname"));
        await RedisAsync(cluster, $"hset {command} a 1", $"mset {both}1 a {both}2 b", $"set {Of("expiredname")} {Of("named")} ex 60");
        await RedisAsync(cluster, $"del {command}", $"del {both}1 {both}2");
        await FillCacheAsync(cluster, Of("evictedname"), Of("named"), keys: 20);
        await FillCacheAsync(cluster, "later", "", keys: 400);

        await cluster.StopLastAsync();
        await Wait.UntilAsync("n2 is unreachable", async () => !(await cluster.Api.MembersAsync()).Value[^1].Reachable);
        await PutAndDeleteAsync(cluster, "people", Of("hintedname"));
        await Wait.UntilAsync("the hints are on the disk", () => FoundIn(cluster.DataDirectory, ["hintedname"], "backlog-hints-*").Length > 0);
    }

    private static Task FillCacheAsync(LocalCluster cluster, string prefix, string value, int keys) =>
        RedisAsync(cluster, ["select 1", .. Enumerable.Range(0, keys).Select(key => $"set {prefix}{key} {value.PadRight(1000, 'x')}")]);

    private static Task PutAndDeleteAsync(LocalCluster cluster, string bucket, string prefix) => Task.WhenAll(
        Enumerable.Range(0, 30).Select(async number =>
        {
            var key = EntryKey.FromText(bucket, $"{prefix}{number}");
            WriteReceipt written = (await cluster.Api.PutAsync(key, new PutRequest(Encoding.ASCII.GetBytes(Of("named"))))).Value;
            (await cluster.Api.DeleteAsync(key, written.Context)).Error.ShouldBeNull();
        }));

    // A purge does not wait for the grace.
    private static async Task<string[]> PurgeUntilAsync(LocalCluster cluster, int left)
    {
        string[] found = [];
        for (int purges = 0; purges == 0 || (purges < 6 && found.Length > left); purges++)
        {
            await cluster.Api.PurgeAsync();
            found = FoundIn(cluster.DataDirectory, [.. Names, .. Values]);
        }

        return found;
    }

    private static void CheckKindsOfFiles(LocalCluster cluster)
    {
        IEnumerable<string> files = Directory.EnumerateDirectories(cluster.DataDirectory).SelectMany(Directory.EnumerateFileSystemEntries);
        files.Where(static file => DataFiles.KindOf(file) is null).ShouldBeEmpty("declare these files in DataFiles");
        foreach (FileKind kind in DataFiles.Kinds.Where(static kind => kind.Holds != FileContent.Values))
            FoundIn(cluster.DataDirectory, kind.Holds == FileContent.Names ? Values : [.. Names, .. Values], kind.Pattern).ShouldBeEmpty(kind.Pattern);
    }

    private Task RunAndRestartAsync(LocalCluster cluster, TimeSpan time)
    {
        _ofStores.Advance(time);
        return cluster.RestartAsync(meanwhile: () => _wall.Advance(time));
    }

    // Each dead key and each hint moves to the file of a backlog at once.
    private KvNodePlan WithShortGrace(KvNodePlan plan) => plan with
    {
        Node = plan.Node with
        {
            Store = plan.Node.Store with { Time = _ofStores, Backlog = new BacklogOptions { Delay = TimeSpan.Zero, BufferKeys = 4 } },
            Actors = plan.Node.Actors with
            {
                Reaping = new ReapOptions(Grace: TimeSpan.FromSeconds(0.5), SweepInterval: TimeSpan.FromSeconds(0.2))
                {
                    AnswerTimeout = TimeSpan.FromSeconds(1),
                    IdLifetimeMax = ReapOptions.Default.IdLifetimeMax,
                },
                ExpiryInterval = TimeSpan.FromSeconds(0.2),
                Eviction = EvictionScope.Caches,
            },
        },
    };
}
