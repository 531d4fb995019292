using System.Globalization;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Changes;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Strong;

namespace AkkaKv.Cluster.Tests.Losses;

/// <summary>The members remember what a lost or reset disk forgets.</summary>
public sealed class ForgottenStateTests(ITestOutputHelper output)
{
    private const string Ticket = "ticket";
    private const string Increment = "increment";

    private static readonly ClusterShape Shape = new()
    {
        Settings = ["--Store:SegmentBytes=4194304", "--Cluster:Partitions=8", "--Ids:TicketPrimary=node-1", "--Ids:IncrementNodes=5"],
        Prepare = static node => node.Arguments = [.. node.Arguments, $"--Ids:IncrementIndex={node.Name[^1] - '1'}"],
    };

    private readonly HashSet<(string Scheme, long Id)> _issued = [];

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task Tickets_and_increments_do_not_repeat_after_a_lost_directory() => ProcessCluster.RunAsync(output, Shape, async cluster =>
    {
        NodeProcess node = cluster.Nodes[0];
        (await TakeAsync(node, Ticket)).ShouldBe(1);
        (await TakeAsync(node, Ticket)).ShouldBe(10_001);
        (await TakeAsync(node, Increment)).ShouldBe(1);
        await WipeAsync(node);
        await node.RestartAsync();
        await TakeAsync(node, Ticket);
        await TakeAsync(node, Increment);

        await cluster.Nodes[1].KillAsync();
        await cluster.Nodes[2].KillAsync();
        for (int blocks = 0; blocks < 5; blocks++)
            await TakeAsync(node, Ticket);
        await node.KillAsync();
        node.Start();
        await WaitForRefusalAsync(node, Ticket, "Start or reconnect node-2, node-3");
        await Wait.UntilAsync("it takes a put", async () => (await node.Http.PutAsync("/kv/b/alone?w=1", "value")).Status == 204);
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_node_with_another_n_refuses_until_all_have_it() => ProcessCluster.RunAsync(output, Shape, async cluster =>
    {
        foreach (NodeProcess node in cluster.Nodes)
            await TakeAsync(node, Increment);
        await ChangeStepAsync(cluster.Nodes[0]);
        await ChangeStepAsync(cluster.Nodes[1]);
        await WaitForRefusalAsync(cluster.Nodes[0], Increment, "node-3 is counter 2 of 5");
        await TakeAsync(cluster.Nodes[2], Increment);

        await ChangeStepAsync(cluster.Nodes[2]);
        foreach (NodeProcess node in cluster.Nodes)
            (await TakeAsync(node, Increment)).ShouldBeInRange(500_000, 500_006);

        static async Task ChangeStepAsync(NodeProcess node)
        {
            await node.KillAsync();
            node.Arguments = [.. node.Arguments.Select(one => one.Replace("IncrementNodes=5", "IncrementNodes=6")), "--Ids:IncrementFrom=500000"];
            await node.RestartAsync();
        }
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_new_n_and_a_new_standby_need_no_first_number() => ProcessCluster.RunAsync(output, WithN(3), async cluster =>
    {
        await TakeAsync(cluster.Nodes[0], Ticket);
        foreach (NodeProcess node in cluster.Nodes.Append(cluster.Nodes[2]))
            await TakeAsync(node, Increment);
        foreach (NodeProcess node in cluster.Nodes)
        {
            await node.KillAsync();
            node.Arguments = [.. node.Arguments.Select(one => one.Replace("IncrementNodes=3", "IncrementNodes=4")), "--Ids:TicketStandby=node-2"];
            await node.RestartAsync();
        }

        foreach (NodeProcess node in cluster.Nodes)
            (await TakeAsync(node, Increment)).ShouldBeInRange(60_000, 200_000);
        await cluster.Nodes[0].KillAsync();
        (await TakeAsync(cluster.Nodes[1], Ticket)).ShouldBeInRange(10_001, 50_000);
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_disk_that_is_reset_is_set_aside_and_refilled_each_time() => ProcessCluster.RunAsync(output, WithQuickReaping(), async cluster =>
    {
        NodeProcess node = cluster.Nodes[0];
        using AkkaKvClient client = await cluster.ConnectVotersAsync();
        await PutAsync(node, "deleted", "old");
        DirectorySnapshot snapshot = await DirectorySnapshot.TakeAsync(cluster, node);
        (await node.Http.DeleteAsync("/kv/b/deleted?w=3", null)).Status.ShouldBe(204);
        await PutAsync(node, "kept", "0");
        await TakeAsync(node, Ticket);
        await Wait.UntilAsync("the key is reaped", async () =>
            (await client.Diagnostics.ReportAsync()).Value.Counters.GetValueOrDefault("tombstones_reaped") > 0, 2 * Wait.Long);

        for (int reset = 1; reset <= 2; reset++)
        {
            await snapshot.ResetAsync();
            await node.RestartAsync();
            await cluster.WaitWholeAsync();
            File.Exists(Path.Combine(node.DataDirectory, $"outdated-{reset}", "manifest")).ShouldBeTrue();
            await PutAsync(node, "kept", $"{reset}");
            await TakeAsync(node, Ticket);
            await cluster.RunToolAsync(0, "repair");
            (await node.Http.GetAsync("/kv/b/deleted?r=3")).Status.ShouldBe(404);
        }

        (await node.Http.GetAsync("/kv/b/kept?r=3")).Texts.ShouldBe(["0", "1", "2"]);
        string status = await cluster.RunToolAsync(0, "status");
        status.ShouldContain("outdated-2");
        status.ShouldNotContain("may have lost writes");
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_program_with_a_node_replaces_its_snapshot_while_it_starts() => ProcessCluster.RunAsync(
        output, new ClusterShape { ProgramArguments = (node, all) => ChangingCluster.ProgramArguments(node, [.. all]) }, async cluster =>
    {
        NodeProcess node = cluster.Nodes[2];
        using AkkaKvClient client = await cluster.ConnectVotersAsync();
        DirectorySnapshot snapshot = await DirectorySnapshot.TakeAsync(cluster, node);
        await PutAsync(node, "kept", "0");
        await snapshot.ResetAsync();
        await node.RestartAsync();
        await cluster.WaitWholeAsync();
        await PutAsync(node, "kept", "1");
        (await node.Http.GetAsync("/kv/b/kept?r=3")).Texts.ShouldBe(["0", "1"]);
        node.Life.Text.ShouldContain("outdated-1");
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task Five_snapshots_that_are_seconds_apart_make_a_cluster() => ProcessCluster.RunAsync(output, Shape with { Nodes = 5 }, async cluster =>
    {
        using AkkaKvClient client = await cluster.ConnectVotersAsync();
        for (int key = 0; key < 40; key++)
            await PutAsync(cluster.Nodes[key % 5], $"{key}", "before");
        var snapshots = new List<DirectorySnapshot>();
        long version = 0;
        foreach (NodeProcess node in cluster.Nodes)
        {
            version = await PutStrongAsync(client);
            await TakeAsync(node, Ticket);
            snapshots.Add(await DirectorySnapshot.TakeAsync(cluster, node));
        }

        await Task.WhenAll(snapshots.Select(snapshot => snapshot.ResetAsync()));
        await Task.WhenAll(cluster.Nodes.Select(node => node.RestartAsync()));
        await cluster.WaitWholeAsync();
        for (int key = 0; key < 40; key++)
        {
            await PutAsync(cluster.Nodes[key % 5], $"{key}", "later");
            (await cluster.Nodes[0].Http.GetAsync($"/kv/b/{key}?r=3")).Texts.ShouldBe(["before", "later"]);
        }

        (await PutStrongAsync(client)).ShouldBeGreaterThan(version);
        await TakeAsync(cluster.Nodes[0], Ticket);
        await TakeAsync(cluster.Nodes[0], "snowflake");
        cluster.Nodes.ShouldAllBe(node => Directory.GetDirectories(node.DataDirectory, "outdated-*").Length == 0);
    });

    [Fact]
    public Task Versions_tokens_and_leases_continue_when_only_an_older_copy_survives() => ProcessCluster.RunAsync(output, Shape, async cluster =>
    {
        using AkkaKvClient client = await cluster.ConnectVotersAsync();
        long version = await PutStrongAsync(client);
        await Wait.UntilAsync("a number is leased", async () => (await LeaseAsync(client)).IsSuccess);
        await cluster.Nodes[0].KillAsync();
        for (int writes = 0; writes < 20; writes++)
            version = await PutStrongAsync(client);
        long token = await LockAsync(client), reserved = await ReserveAsync(client);
        await Wait.UntilAsync("another number is leased", async () => (await LeaseAsync(client)).IsSuccess);

        await Task.WhenAll(cluster.Nodes.Skip(1).Select(WipeAsync));
        await Task.WhenAll(cluster.Nodes.Select(node => node.RestartAsync()));
        (await PutStrongAsync(client)).ShouldBeGreaterThan(version);
        (await LockAsync(client)).ShouldBeGreaterThan(token);
        (await ReserveAsync(client)).ShouldBeGreaterThan(reserved);
        await Wait.UntilAsync("leases wait for the lost ones", async () =>
            (await LeaseAsync(client)).Error.ShouldNotBeNull().Detail.Contains("lost", StringComparison.Ordinal));
        (await cluster.RunToolAsync(0, "status")).ShouldContain("Partitions 0-7 may have lost writes");
    });

    private static ClusterShape WithN(int n) =>
        Shape with { Settings = [.. Shape.Settings.Select(one => one.Replace("IncrementNodes=5", $"IncrementNodes={n}"))] };

    private static ClusterShape WithQuickReaping() => Shape with
    {
        Settings = [.. Shape.Settings, "--Tombstones:AllowShortGrace=true", "--Tombstones:GraceSeconds=1", "--Tombstones:SweepIntervalSeconds=1"],
    };

    private static ValueTask<KvResult<ClientLease>> LeaseAsync(AkkaKvClient client) =>
        ((IWorkerLeaseService)client.Ids).LeaseWorkerAsync(Guid.NewGuid(), DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());

    private static async Task<long> LockAsync(AkkaKvClient client)
    {
        await using HeldLock held = await Wait.ForAsync("the lock is taken", async () =>
            (await client.StrongBucket("strong:locks").LockAsync("lock")).ValueOrDefault);
        return held.FencingToken;
    }

    // As a HiLo generator does it. Returns the last number of the block.
    private static async Task<long> ReserveAsync(AkkaKvClient client)
    {
        (IStrongBucket sequences, long last) = (client.StrongBucket("strong:sequences"), 0);
        await Wait.UntilAsync("a block is reserved", async () =>
        {
            if ((await sequences.GetAsync("orders")).ValueOrDefault is not { } read)
                return false;
            last = (read.Version == 0 ? 0 : long.Parse(read.Value.Span, CultureInfo.InvariantCulture)) + 100;
            byte[] value = Encoding.ASCII.GetBytes(last.ToString(CultureInfo.InvariantCulture));
            return (await sequences.PutAsync("orders", value, read.Version)).ValueOrDefault is { Succeeded: true };
        });
        return last;
    }

    private static async Task<long> PutStrongAsync(AkkaKvClient client) => (await Wait.ForAsync("a strong put succeeds", async () =>
        (await client.StrongBucket("strong:b").PutAsync("k", "value"u8.ToArray())).ValueOrDefault)).Steps[0].Version;

    private static async Task PutAsync(NodeProcess node, string key, string value)
    {
        KvAnswer put = await node.Http.PutAsync($"/kv/b/{key}?w=3", value);
        put.Status.ShouldBe(204, $"{put}");
    }

    private static async Task WipeAsync(NodeProcess node)
    {
        await node.KillAsync();
        Directory.Delete(node.DataDirectory, recursive: true);
    }

    private static Task WaitForRefusalAsync(NodeProcess node, string scheme, string reason) => Wait.UntilAsync(reason, async () =>
    {
        KvAnswer? answer = await node.Http.TryGetAsync($"/ids/{scheme}");
        answer?.Status.ShouldNotBe(200);
        return answer?.Detail.Contains(reason, StringComparison.Ordinal) is true;
    });

    /// <returns>The first of 10,000 ids, of which none was issued before.</returns>
    private async Task<long> TakeAsync(NodeProcess node, string scheme)
    {
        KvAnswer answer = await Wait.ForAsync($"{node.Name} issues a {scheme}", async () =>
            await node.Http.GetAsync($"/ids/{scheme}?count=10000") is { Status: 200 } issued ? issued : null);
        long[] ids = [.. answer.Json.GetProperty("ids").EnumerateArray().Select(id => long.Parse(id.GetString()!))];
        ids.Count(id => _issued.Add((scheme, id))).ShouldBe(10_000, $"new ids from {ids[0]}");
        return ids[0];
    }
}
