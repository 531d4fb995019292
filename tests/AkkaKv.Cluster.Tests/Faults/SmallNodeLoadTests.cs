using System.Collections.Concurrent;
using System.Net.Sockets;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Faults;

/// <summary>Hundreds of clients that overload one of three small nodes. It must survive, and serve operators and other clients.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class SmallNodeLoadTests(ITestOutputHelper output)
{
    private const int ValueBytes = 1 << 20;
    private const int SmallWrites = 50;

    private static readonly string Large = KvHttp.PathOf("small-load", "large");

    // A client that was connected before the overload.
    private KvHttp _other = null!;

    // With 256 files the connections run out first, with 1,024 the memory.
    [Fact]
    public Task Stalled_clients_reports_and_large_writes_keep_no_other_client_out_with_256_files() => StallAndWriteAsync(openFiles: 256);

    [Fact]
    public Task Stalled_clients_reports_and_large_writes_keep_no_other_client_out_with_1024_files() => StallAndWriteAsync(openFiles: 1024);

    private Task StallAndWriteAsync(int openFiles) =>
        ProcessCluster.RunAsync(output, SmallNodeTests.ShapeOf(openFiles), async cluster =>
        {
            NodeProcess node = cluster.Nodes[0];
            using HttpClient connected = KvHttp.NewClient();
            _other = new KvHttp(connected, node.Url);
            (await _other.PutAsync(Large + "?w=3&timeout=20s", new string('v', ValueBytes))).Status.ShouldBe(204);

            string begunWrite = $"PUT {Large} HTTP/1.1\r\nHost: h\r\nContent-Length: {ValueBytes}\r\n\r\n{new string('s', 8192)}";
            await SendAndStallAsync(cluster, "unsent", clients: 64, begunWrite);
            await SendAndStallAsync(cluster, "unread", clients: 300, string.Concat(Enumerable.Repeat($"GET {Large} HTTP/1.1\r\nHost: h\r\n\r\n", 8)));
            await RequestReportsAsync(cluster, clients: 200);
            await WriteLargeValuesAsync(cluster, clients: 100, valuesOfEach: 3);

            SmallNodeTests.AllFitTheContainer(cluster, output);
            await Wait.UntilAsync("the large value is read", async () => (await _other.GetAsync(Large)).Body.Length == ValueBytes);
        });

    [Fact]
    public Task Large_writes_of_one_key_without_a_context_and_its_readers_keep_no_other_client_out_with_256_files() =>
        CrowdOneKeyAsync(openFiles: 256);

    [Fact]
    public Task Large_writes_of_one_key_without_a_context_and_its_readers_keep_no_other_client_out_with_1024_files() =>
        CrowdOneKeyAsync(openFiles: 1024);

    private Task CrowdOneKeyAsync(int openFiles) =>
        ProcessCluster.RunAsync(output, SmallNodeTests.ShapeOf(openFiles), async cluster =>
        {
            NodeProcess node = cluster.Nodes[0];
            using HttpClient connected = KvHttp.NewClient();
            _other = new KvHttp(connected, node.Url);
            string value = new('w', ValueBytes);

            int[] writes = await CrowdAsync(cluster, "one-key", () => node.Http.PutAsync(Large, value));
            int[] reads = await CrowdAsync(cluster, "readers", () => node.Http.GetAsync(Large));

            writes.ShouldContain(409, "the key reaches its limit");
            writes.Concat(reads).ShouldNotContain(500);
            await SmallNodeTests.ResolveAsync(node, Large);
            SmallNodeTests.AllFitTheContainer(cluster, output);
        });

    /// <summary>Returns the statuses that 100 clients get for five requests each.</summary>
    private async Task<int[]> CrowdAsync(ProcessCluster cluster, string name, Func<Task<KvAnswer>> send)
    {
        var statuses = new ConcurrentQueue<int>();
        Task crowd = Task.WhenAll(Enumerable.Range(0, 100).Select(_ => Task.Run(async () =>
        {
            for (int number = 0; number < 5; number++)
                statuses.Enqueue((await TryAsync(send()))?.Status ?? 0);
        })));
        await ServesOthersAsync(cluster, name);
        await crowd;
        output.WriteLine($"{name}: {string.Join(", ", statuses.CountBy(status => status))}");
        return [.. statuses];
    }

    private async Task SendAndStallAsync(ProcessCluster cluster, string name, int clients, string requests)
    {
        var sockets = new List<Socket>();
        try
        {
            while (sockets.Count < clients)
                sockets.Add(await SmallNodeTests.ConnectAsync(cluster.Nodes[0], requests));
            await ServesOthersAsync(cluster, name);
        }
        finally
        {
            sockets.ForEach(socket => socket.Dispose());
        }
    }

    private async Task RequestReportsAsync(ProcessCluster cluster, int clients)
    {
        using var stop = new CancellationTokenSource();
        Task reports = Task.WhenAll(Enumerable.Range(0, clients).Select(client => Task.Run(async () =>
        {
            while (!stop.IsCancellationRequested)
                await TryAsync(cluster.Nodes[0].Http.GetAsync(client % 2 == 0 ? "/metrics" : "/cluster/report"));
        })));
        try
        {
            await ServesOthersAsync(cluster, "reports");
        }
        finally
        {
            await stop.CancelAsync();
            await reports;
        }
    }

    // What the node admits must succeed, or it would do the work in vain. What it refuses is not attempted.
    private async Task WriteLargeValuesAsync(ProcessCluster cluster, int clients, int valuesOfEach)
    {
        var answers = new ConcurrentQueue<KvAnswer>();
        string value = new('w', ValueBytes);
        Task writes = Task.WhenAll(Enumerable.Range(0, clients).Select(client => Task.Run(async () =>
        {
            for (int number = 0; number < valuesOfEach; number++)
            {
                if (await TryAsync(cluster.Nodes[0].Http.PutAsync(KvHttp.PathOf("small-load", $"{client}-{number}"), value)) is { } put)
                    answers.Enqueue(put);
            }
        })));
        await ServesOthersAsync(cluster, "large-writes");
        await writes;

        int made = answers.Count(answer => answer.Status == 204);
        KvAnswer[] refused = [.. answers.Where(answer => answer.Status == 429)];
        int admitted = answers.Count - refused.Length;
        output.WriteLine($"{clients * valuesOfEach} writes of 1 MiB: {admitted} admitted, {made} made, {refused.Length} refused");
        refused.ShouldAllBe(answer => answer.Outcome == "not-attempted");
        made.ShouldBeGreaterThan(admitted / 2);
    }

    // The node closes the connection when it refuses a value before all of it was sent.
    private static async Task<KvAnswer?> TryAsync(Task<KvAnswer> request)
    {
        try
        {
            return await request;
        }
        catch (Exception broken) when (broken is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    // A busy node may refuse a write, but no write may be left with an unknown outcome.
    private async Task ServesOthersAsync(ProcessCluster cluster, string during)
    {
        Task operators = Task.WhenAll(cluster.Nodes.Select(SmallNodeTests.ServesOperatorsAsync));
        int made = 0;
        await Wait.UntilAsync($"{SmallWrites} small writes succeed: {during}", async () =>
        {
            KvAnswer put = await _other.PutAsync(KvHttp.PathOf("small-load", $"{during}-{made}"), "small");
            if (put.Status != 204)
                put.Outcome.ShouldBe("not-attempted", put.ToString());
            return (made += put.Status == 204 ? 1 : 0) >= SmallWrites && operators.IsCompleted;
        });
        await operators;
    }
}
