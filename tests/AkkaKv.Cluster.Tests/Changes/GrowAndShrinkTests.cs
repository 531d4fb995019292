using System.Collections.Concurrent;
using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Loading;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Changes;

/// <summary>
/// A cluster grows and shrinks under a constant load: no acknowledged write is lost, and clients see no errors other than
/// retryable ones. AKKAKV_CHANGE_KEYS (default 20,000) and AKKAKV_CHANGE_CLIENTS (default 50) set the size of the larger test.
/// </summary>
public sealed class GrowAndShrinkTests(ITestOutputHelper output)
{
    private const string Records = "framework";

    // Each client writes and reads twice between two changes.
    private const int CallsOfEachClient = 4;

    private sealed record Scenario(int Nodes, string[] Leaving, int Keys, int Clients, TimeSpan Pause, string[] Settings);

    [Fact]
    public Task Growing_from_three_to_four_nodes_and_back_loses_no_acknowledged_write() => RunAsync(new Scenario(
        Nodes: 4,
        Leaving: ["node-1"],
        Keys: 500,
        Clients: 8,
        Pause: TimeSpan.FromMilliseconds(100),
        Settings: ["--Store:SegmentBytes=4194304", "--Cluster:Partitions=16", ClusterShape.LongTimeoutFlag]));

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task Growing_from_three_to_six_nodes_and_shrinking_to_four_loses_no_acknowledged_write() => RunAsync(new Scenario(
        Nodes: 6,
        Leaving: ["node-1", "node-5"],
        Keys: Setting("AKKAKV_CHANGE_KEYS", 20_000),
        Clients: Setting("AKKAKV_CHANGE_CLIENTS", 50),
        Pause: TimeSpan.FromMilliseconds(500),
        Settings: []));

    private async Task RunAsync(Scenario scenario)
    {
        await using var cluster = new ChangingCluster(output, scenario.Nodes) { Settings = scenario.Settings };
        try
        {
            await ChangeUnderLoadAsync(cluster, scenario);
        }
        catch (Exception failure)
        {
            foreach (NodeProcess node in cluster.All)
                output.WriteLine($"=== {node.Name} ===\n{node.Text}");
            throw new ClusterTestException(failure.Message, failure);
        }
    }

    private async Task ChangeUnderLoadAsync(ChangingCluster cluster, Scenario scenario)
    {
        await cluster.StartAsync(members: 3);
        Uri[] nodes = [.. cluster.All.Select(node => node.Url)];
        Dictionary<string, byte[]> records = await LoadAsync(cluster, scenario.Keys);
        var options = new RequestOptions(Mode: QuorumMode.Strict, Timeout: ClusterShape.LongTimeout);
        await using PacedClients clients = await PacedClients.StartAsync(nodes, scenario.Clients, scenario.Pause, options);
        var spans = new List<(string During, TimeSpan From, TimeSpan To)>();
        async Task During(string what, Func<Task> act)
        {
            TimeSpan from = clients.Now;
            await act();
            spans.Add((what, from, clients.Now));
        }

        int calls = CallsOfEachClient * scenario.Clients, staying = scenario.Nodes - scenario.Leaving.Length;
        await During("before", () => WaitForCallsAsync(clients, 2 * calls));
        foreach (NodeProcess joiner in cluster.All.Skip(3))
            await cluster.JoinAsync(joiner, cluster.All[0]);
        await During($"3 to {scenario.Nodes} nodes", () => cluster.CommitAsync(cluster.All[1]));
        await During($"{scenario.Nodes} nodes", () => WaitForCallsAsync(clients, calls));
        foreach ((string name, NodeProcess at) in scenario.Leaving.Zip(cluster.All.Reverse()))
            await cluster.CommandAsync(at, "cluster", "leave", name);
        await During($"{scenario.Nodes} to {staying} nodes", () => cluster.CommitAsync(cluster.All[3]));
        await During($"{staying} nodes", () => WaitForCallsAsync(clients, calls));

        await clients.EndAndCheckAsync();
        Print(scenario, clients, spans);
        clients.Wrong.Take(20).ShouldBeEmpty();
        clients.Done.Where(call => call.Error is not null && !ChangeFigures.IsToBeRetried(call)).Take(20)
            .ShouldBeEmpty("every failed request can be retried");
        await ReadAllAsync(cluster.All[3], records);
    }

    /// <summary>
    /// Loads the test data, repeated under different prefixes until there are as many keys as required.
    /// </summary>
    private async Task<Dictionary<string, byte[]>> LoadAsync(ChangingCluster cluster, int keys)
    {
        string once = cluster.Work.Of("once.jsonl");
        Dictionary<string, byte[]> real = ReferenceDocumentation.WriteJsonLines(once, Math.Min(keys, 60_000) + 1);
        real.Remove(ReferenceDocumentation.NameTooLong);
        var records = new Dictionary<string, byte[]>(keys, StringComparer.Ordinal);
        string file = cluster.Work.Of("records.jsonl");
        await using (var lines = File.Create(file))
        {
            for (int round = 0; records.Count < keys; round++)
            {
                foreach (var (name, line) in real.Take(keys - records.Count))
                    await WriteAsync(lines, records, $"{round}/{name}", line);
            }
        }

        await using ChildProcess load = ChildProcess.Start(
            [
                Programs.Dotnet, "exec", Programs.CommandLineTool, "load", file, "--key", "id", "--bucket", Records, "--failed",
                    cluster.Work.Of("failed.jsonl"),
                .. cluster.All.Take(3).SelectMany(node => new[] { "--endpoint", node.Url.ToString() }),
            ],
            cluster.Work.Path);
        int code = await load.WaitForExitAsync(TimeSpan.FromMinutes(20));
        code.ShouldBe(0, load.Text);
        output.WriteLine($"{records.Count} records, {new FileInfo(file).Length >> 20} MiB, all acknowledged");
        return records;
    }

    private static async Task WriteAsync(FileStream lines, Dictionary<string, byte[]> records, string id, byte[] line)
    {
        // The id comes first, followed by the record unchanged.
        byte[] head = System.Text.Encoding.UTF8.GetBytes($"{{\"id\":{System.Text.Json.JsonSerializer.Serialize(id)},");
        byte[] whole = [.. head, .. line.AsSpan(1)];
        records.Add(id, whole);
        await lines.WriteAsync(whole);
        lines.WriteByte((byte)'\n');
    }

    private static async Task ReadAllAsync(NodeProcess node, Dictionary<string, byte[]> records)
    {
        var wrong = new ConcurrentQueue<string>();
        await Parallel.ForEachAsync(records, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (record, _) =>
        {
            KvAnswer answer = await node.Http.GetAsync(KvHttp.PathOf(Records, record.Key, "?quorum=strict"));
            if (answer.Status is not (200 or 300) || !answer.Values.All(value => value.AsSpan().SequenceEqual(record.Value)))
                wrong.Enqueue($"{record.Key}: {(answer.Status == 200 ? "other bytes" : answer)}");
        });
        wrong.Take(20).ShouldBeEmpty($"{wrong.Count} of {records.Count} acknowledged records are missing or different");
    }

    private static Task WaitForCallsAsync(PacedClients clients, int calls)
    {
        int goal = clients.Done.Count + calls;
        return Wait.UntilAsync($"the clients make {calls} calls", () => clients.Done.Count >= goal);
    }

    private void Print(Scenario scenario, PacedClients clients, IReadOnlyList<(string During, TimeSpan From, TimeSpan To)> spans)
    {
        output.WriteLine(
            $"{scenario.Keys} keys, {scenario.Clients} clients, strict R = W = 2 of N = 3; the client retried {clients.Retries} attempts");
        output.WriteLine(ChangeFigures.Header);
        double? before = null;
        foreach (var (during, from, to) in spans)
        {
            double p99 = ChangeFigures.Print(output, clients, during, from, to, before);
            before ??= p99;
        }
    }

    private static int Setting(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;
}
