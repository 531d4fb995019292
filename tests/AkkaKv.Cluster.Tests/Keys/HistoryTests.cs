using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Client;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Moving;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Keys;

/// <summary>Watches of buckets with a history, on real nodes.</summary>
public sealed class HistoryTests(ITestOutputHelper output)
{
    private const string Database = "db0";
    private const string Strong = "strong:orders";

    private static readonly ClusterShape FiveNodes = RedisCluster.Shape with
    {
        Nodes = 5,
        Settings =
        [
            "--Store:SegmentBytes=1048576", "--Limits:ValueBytesMax=262144", "--Cluster:Partitions=16",
            "--Tombstones:AllowShortGrace=true", "--Tombstones:GraceSeconds=1", "--Tombstones:SweepIntervalSeconds=1",
        ],
    };

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_stopped_consumer_resumes_after_restarts_a_lost_disk_new_owners_compaction_and_reaping() =>
        ProcessCluster.RunAsync(output, FiveNodes, async cluster =>
        {
            List<NodeProcess> members = [.. cluster.Nodes];
            Copy[] copies = [new(Database), new(Strong)];
            await members[0].WaitFoundedAsync();
            using (AkkaKvClient client = ClientOf(members))
            {
                await ConfigureAsync(client, Database, TimeSpan.FromHours(1));
                await ConfigureAsync(client, Strong, TimeSpan.FromHours(1));
                await WriteFirstAsync(client, members[1]);
                await Task.WhenAll(copies.Select(copy => copy.MatchAsync(client)));
                copies.Select(static copy => copy.Count).ShouldBe([206, 5]);
                await WriteLaterAsync(client, members[2]);
                await RestartAllAsync(members, wiped: members[3]);
                await ReplaceOwnersAsync(cluster, client, members, EntryKey.FromText(Database, "key-0"));
            }

            using AkkaKvClient later = ClientOf(members);
            await ReapAndCompactAsync(later, members);
            await Task.WhenAll(copies.Select(copy => copy.MatchAsync(later)));

            copies.Select(static copy => copy.Count).ShouldBe([104, 2]);
            output.WriteLine($"events: {string.Join(", ", copies.Select(static copy => copy.Events))}");
        });

    // The large catch-up has more keys than the 32,768 that a session remembers, and the logs have several files.
    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_catch_up_sends_each_change_once_and_no_unchanged_key() =>
        ProcessCluster.RunAsync(output, new ClusterShape(), async cluster =>
        {
            const int Unchanged = 20_000;
            using AkkaKvClient client = ClientOf(cluster.Nodes);
            await cluster.Nodes[0].WaitFoundedAsync();
            await ConfigureAsync(client, "b", TimeSpan.FromHours(1));
            await PutAsync(client, "b", first: 0, count: Unchanged, valueBytes: 50);
            var copy = new Copy("b", fromStart: false);
            await copy.CatchUpAsync(client);

            foreach (int changes in new[] { 1000, 50_000, 1000 })
            {
                int before = copy.Events;
                await PutAsync(client, "b", first: Unchanged + before, changes, valueBytes: 50);
                await copy.CatchUpAsync(client);

                (copy.Events - before).ShouldBe(changes);
            }
        });

    [Fact]
    public Task A_cursor_is_lost_when_it_is_too_old_and_when_all_disks_have_gone_back() =>
        ProcessCluster.RunAsync(output, new ClusterShape(), async cluster =>
        {
            using AkkaKvClient client = ClientOf(cluster.Nodes);
            await cluster.Nodes[0].WaitFoundedAsync();
            await ConfigureAsync(client, "brief", TimeSpan.FromSeconds(1));
            await ConfigureAsync(client, "b", TimeSpan.FromHours(1));
            string brief = await BeginAsync(client, "brief");
            await Task.WhenAll(cluster.Nodes.Select(static node => node.KillAsync()));
            Dictionary<string, byte[]> files = cluster.Nodes.SelectMany(static node => Directory.GetFiles(node.DataDirectory))
                .ToDictionary(static path => path, File.ReadAllBytes);
            await StartAllAsync(cluster);
            string before = await BeginAsync(client, "b");
            await PutAsync(client, "b", first: 0, count: 1, valueBytes: 0);
            (await cluster.ExpectAsync(0, "watch", "--bucket", "b", "--values", "--cursor", before, "--limit", "1")).ShouldContain("put key-0 0");
            string after = await BeginAsync(client, "b");

            await Task.WhenAll(cluster.Nodes.Select(static node => node.KillAsync()));
            foreach ((string path, byte[] bytes) in files)
                await File.WriteAllBytesAsync(path, bytes);
            await StartAllAsync(cluster);

            foreach ((string bucket, string cursor) in new[] { ("brief", brief), ("b", after) })
            {
                KeyEventPage page = (await client.PollEventsAsync(new WatchQuery(bucket) { Cursor = cursor })).Value;
                page.Events.ShouldHaveSingleItem().Kind.ShouldBe(KeyEventKind.Lost);
            }
        });

    private static AkkaKvClient ClientOf(IEnumerable<NodeProcess> nodes) => new(
        new AkkaKvClientOptions { Endpoints = [.. nodes.Select(static node => node.Url)], Deadline = Wait.Long }, TimeProvider.System, new Random(1));

    private static async Task<string> BeginAsync(AkkaKvClient client, string bucket) =>
        (await client.PollEventsAsync(new WatchQuery(bucket))).Value.Cursor;

    private static Task ConfigureAsync(AkkaKvClient client, string bucket, TimeSpan history) => Wait.UntilAsync(
        "all members know the history",
        async () => (await client.Buckets.ConfigureAsync(bucket, new() { History = history })).ValueOrDefault is { Unconfirmed: [] });

    private static async Task StartAllAsync(ProcessCluster cluster)
    {
        foreach (NodeProcess node in cluster.Nodes)
            node.Start();
        await cluster.WaitWholeAsync();
    }

    private static Task PutAsync(AkkaKvClient client, string bucket, int first, int count, int valueBytes) => Parallel.ForEachAsync(
        Enumerable.Range(first, count).Chunk(Batch.KeysMax),
        new ParallelOptions { MaxDegreeOfParallelism = 4 },
        async (numbers, cancellation) =>
        {
            BatchPut[] puts = Array.ConvertAll(numbers, number => new BatchPut(
                EntryKey.FromText(bucket, $"key-{number}"),
                new PutRequest(Encoding.ASCII.GetBytes($"{number}".PadRight(valueBytes))) { LastWriteWins = true }));
            var options = new RequestOptions(Timeout: Wait.Long / 2);
            (await client.PutManyAsync(puts, options, cancellation)).ShouldAllBe(static one => one.Error == null);
        });

    private static async Task WriteFirstAsync(AkkaKvClient client, NodeProcess node)
    {
        IBucket<int> orders = client.Bucket<int>(Strong);
        await Wait.UntilAsync("the owners vote", async () =>
            (await client.GetManyAsync([.. Enumerable.Range(0, 99).Select(static at => EntryKey.FromText(Strong, $"{at}"))]))
            .All(static read => read.IsSuccess));
        await PutAsync(client, Database, first: 0, count: 200, valueBytes: 10);
        Run(node, "set from 100", "set to 0", "hset hash a 1 b 2", "rpush list a b", "set brief 1", "sadd set a");
        foreach (string key in new[] { "{t}kept", "{t}deleted", "{t}expired", "deleted", "kept" })
            await orders.PutAsync(key, 1);
    }

    private static async Task WriteLaterAsync(AkkaKvClient client, NodeProcess node)
    {
        IBucket<int> orders = client.Bucket<int>(Strong);
        Run(node, [.. Enumerable.Range(0, 100).Select(static number => $"del key-{2 * number}")]);
        Run(node, "multi", "decrby from 30", "incrby to 30", "exec", "hpexpire hash 500 fields 1 a", "lpop list");
        Run(node, "pexpire brief 500", "pexpire set 500");
        await orders.DeleteManyAsync(["{t}deleted", "deleted"]);
        await client.TransactAsync(async transaction =>
        {
            await transaction.UpdateAsync(orders, "kept", static count => count + 1);
            await transaction.UpdateAsync(orders, "{t}kept", static count => count + 1);
        });
        await orders.PutAsync("{t}expired", 2, TimeSpan.FromSeconds(1));
    }

    private static void Run(NodeProcess node, params string[] commands)
    {
        using var redis = new RawClient(node.ClientPort());
        redis.Pipeline(commands).ShouldAllBe(static reply => !reply.StartsWith('-'));
    }

    private static async Task RestartAllAsync(List<NodeProcess> members, NodeProcess wiped)
    {
        await Task.WhenAll(members.Select(static node => node.KillAsync()));
        Directory.Delete(wiped.DataDirectory, recursive: true);
        members.ForEach(static node => node.Start());
        foreach (NodeProcess node in members)
        {
            await node.WaitReadyAsync();
            await ProcessCluster.WaitReachableAsync(node, members.Count);
        }
    }

    private static async Task ReplaceOwnersAsync(ProcessCluster cluster, AkkaKvClient client, List<NodeProcess> members, EntryKey key)
    {
        IReadOnlyList<string> names = [.. (await client.Diagnostics.PlacementAsync(key)).Value.Owners.Select(static owner => owner.Name)];
        NodeProcess[] owners = [.. members.Where(node => names.Contains(node.Name))];
        members.RemoveAll(owners.Contains);
        using AkkaKvClient staying = ClientOf([members[0]]);
        foreach (NodeProcess owner in owners)
        {
            members.Add(cluster.Join(members[0]));
            await Wait.UntilAsync("the leave is staged", async () => (await staying.Admin.StageAsync(new(ChangeKind.Leave, owner.Name))).IsSuccess);
        }

        await Wait.UntilAsync("the change is committed", async () => (await staying.Admin.StatusAsync()).ValueOrDefault is { Staged.Count: 6 } status
            && (await staying.Admin.CommitAsync(status.Epoch)).IsSuccess);
        await Wait.UntilAsync(
            "the change has ended",
            async () => (await staying.Admin.StatusAsync()).ValueOrDefault is { Next: null, Staged: [] },
            3 * Wait.Long);
        await Task.WhenAll(owners.Select(static node => node.KillAsync()));
    }

    // The tombstone of a bucket without a history shows that the reapers have run.
    private static async Task ReapAndCompactAsync(AkkaKvClient client, List<NodeProcess> members)
    {
        await client.Bucket<int>("plain").PutAsync("key", 1);
        await client.Bucket<int>("plain").DeleteAsync("key");
        await Wait.UntilAsync("all members have compacted, and some have reaped", async () =>
        {
            await PutAsync(client, "filler", first: 0, count: 8, valueBytes: 20_000);
            return (await SumsAsync("akkakv_store_compactions")).All(static runs => runs > 0)
                && (await SumsAsync("akkakv_tombstones_reaped")).Sum() > 0;
        });

        Task<long[]> SumsAsync(string metric) => Task.WhenAll(members.Select(async node => (await node.MetricAsync(metric)).Sum()));
    }

    /// <summary>The one loop that builds and keeps a copy.</summary>
    private sealed class Copy(string bucket, bool fromStart = true)
    {
        private readonly Dictionary<EntryKey, string> _values = [];
        private WatchQuery _query = new(bucket) { WithValues = true, FromStart = fromStart, Wait = TimeSpan.Zero };

        public int Count => _values.Count;

        public int Events { get; private set; }

        public async Task CatchUpAsync(AkkaKvClient client)
        {
            for (bool isBehind = true; isBehind;)
            {
                KeyEventPage page = (await client.PollEventsAsync(_query)).Value;
                foreach (KeyEvent one in page.Events)
                    Apply(one);
                (_query, isBehind, Events) = (_query with { Cursor = page.Cursor }, page.IsBehind, Events + page.Events.Count);
            }
        }

        /// <summary>It catches up before it reads the bucket, because a read would remove expired keys and repair replicas.</summary>
        public async Task MatchAsync(AkkaKvClient client)
        {
            await CatchUpAsync(client);
            Dictionary<EntryKey, string> stored = [];
            await foreach (EntryKey key in client.AllKeysAsync(new KeyQuery(bucket)))
                stored[key] = TextOf((await client.GetAsync(key)).Value.Siblings);
            _values.ShouldBe(stored, ignoreOrder: true);
        }

        private static string TextOf(IEnumerable<Sibling> values) =>
            string.Join('|', values.Select(static one => Encoding.UTF8.GetString(one.Value.Span)));

        private void Apply(KeyEvent one)
        {
            one.Kind.ShouldNotBe(KeyEventKind.Lost);
            if (one.Kind == KeyEventKind.Put)
                _values[one.Key!] = TextOf(one.Siblings!);
            foreach (EntryKey gone in one.Listing is { } tag ? [.. _values.Keys.Where(tag.Removes)] : one.Siblings is [] ? new[] { one.Key! } : [])
                _values.Remove(gone);
        }
    }
}
