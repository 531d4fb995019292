using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Client;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Keys;

/// <summary>Structured values on real nodes.</summary>
public sealed class StructuredValueTests(ITestOutputHelper output)
{
    /// <summary>Repeats the partition and the kill for at least this many seconds.</summary>
    private const string SecondsVariable = "AKKAKV_STRUCTURE_SECONDS";

    private const int Clients = 8;
    private const int UpdatesPerKey = 500;
    private const int UpdatesPerFault = 200;

    private static readonly RequestOptions AllOwners = new(R: 3, Mode: QuorumMode.Strict);
    private static readonly RequestOptions OwnReplica = new(R: 1, Mode: QuorumMode.Strict);

    private readonly ConcurrentDictionary<int, bool> _isAcknowledged = new();
    private readonly ConcurrentDictionary<int, int> _removedBy = new();
    private readonly ConcurrentDictionary<int, int> _runsAfter = new();
    private int _lastNumber;
    private int _acknowledged;

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task Concurrent_updates_take_effect_once_through_partitions_and_kills()
    {
        int seed = Random.Shared.Next(), seconds = int.Parse(Environment.GetEnvironmentVariable(SecondsVariable) ?? "0");
        output.WriteLine($"seed {seed}");
        await using var mesh = new PeerMesh();
        await ProcessCluster.RunAsync(output, new ClusterShape { MemberFor = mesh.MemberFor }, async cluster =>
        {
            AkkaKvClient[] nodes = [.. cluster.Nodes.Select(node => new AkkaKvClient(
                new AkkaKvClientOptions { Endpoints = [node.Url], AttemptsMax = 1 }, TimeProvider.System, new Random(seed)))];
            using var stop = new CancellationTokenSource();
            Task load = Task.WhenAll(Enumerable.Range(0, Clients).Select(client => UpdateAsync(nodes, new Random(seed + client), stop.Token)));
            var clock = Stopwatch.StartNew();
            for (int round = seed % 3; clock.Elapsed.TotalSeconds < seconds || round == seed % 3; round++)
                await CauseFaultsAsync(cluster, mesh, cluster.Nodes[round % 3], cluster.Nodes[(round + 1) % 3]);
            await stop.CancelAsync();
            await load;

            output.WriteLine($"{_acknowledged} of {_lastNumber} updates acknowledged in {clock.Elapsed.TotalSeconds:0} s");
            foreach (int[] numbers in _isAcknowledged.Keys.GroupBy(number => number / UpdatesPerKey).Select(same => same.ToArray()))
                await CheckAsync(nodes, numbers);
            _removedBy.Values.ShouldContain(number => _isAcknowledged[number] && _runsAfter.ContainsKey(number));
            await UseCommandLineAsync(cluster, nodes[0]);
            Array.ForEach(nodes, node => node.Dispose());
        });
    }

    private static EntryKey KeyOf(int number) => EntryKey.FromText("carts", $"{number / UpdatesPerKey}");

    private static async Task<string> ReadAsync(AkkaKvClient node, EntryKey key) => Encoding.UTF8.GetString(
        (await Wait.ForAsync($"all owners answer for {key}", async () => (await node.GetAsync(key, AllOwners)).ValueOrDefault))
        .Siblings.ShouldHaveSingleItem().Value.Span);

    private static async Task UseCommandLineAsync(ProcessCluster cluster, AkkaKvClient client)
    {
        (await RunAsync("update cart decrement 5 --path /n -b cli")).ShouldContain("result: -5");
        await RunAsync("update cart include red green --path /tags -b cli");
        (await RunAsync("update cart push text --path /log -b cli", expected: 2)).ShouldContain("must be JSON");
        await RunAsync("export cli.jsonl -b cli");
        await RunAsync("backup create --to backups");

        foreach (string undo in (string[])["import cli.jsonl", "restore backups"])
        {
            await RunAsync("update cart reset --path /n -b cli");
            await RunAsync(undo);
            (await ReadAsync(client, EntryKey.FromText("cli", "cart"))).ShouldBe("""{"n":{"$counter":-5},"tags":{"$set":["green","red"]}}""");
        }

        async Task<string> RunAsync(string arguments, int expected = 0)
        {
            (int code, string text) = await ChildProcess.RunAsync(
                [Programs.Dotnet, "exec", Programs.CommandLineTool, .. arguments.Split(' '), "--endpoint", $"{cluster.Nodes[0].Url}"],
                cluster.Work.Path);
            code.ShouldBe(expected, text);
            return text;
        }
    }

    private async Task CauseFaultsAsync(ProcessCluster cluster, PeerMesh mesh, NodeProcess isolated, NodeProcess killed)
    {
        await WaitForUpdatesAsync();
        mesh.Partition([isolated], [.. cluster.Nodes.Except([isolated])]);
        await ProcessCluster.WaitReachableAsync(isolated, 1);
        await WaitForUpdatesAsync();
        mesh.Heal();
        await killed.KillAsync();
        await WaitForUpdatesAsync();
        killed.Start();
        await killed.WaitReadyAsync();
        await cluster.WaitWholeAsync();
    }

    private Task WaitForUpdatesAsync()
    {
        int wanted = Volatile.Read(ref _acknowledged) + UpdatesPerFault;
        return Wait.UntilAsync("further updates are acknowledged", () => Volatile.Read(ref _acknowledged) >= wanted);
    }

    // Half of the updates need one copy, so that both sides of a partition accept some. Others are repeated on the other side.
    private async Task UpdateAsync(AkkaKvClient[] nodes, Random random, CancellationToken stop)
    {
        await Task.Yield();
        CausalContext? ofPrevious = null;
        for (int previous = 0; !stop.IsCancellationRequested;)
        {
            int number = Interlocked.Increment(ref _lastNumber);
            bool isSameKey = previous > 0 && KeyOf(previous) == KeyOf(number);
            CausalContext? context = isSameKey && random.Next(2) == 0 ? ofPrevious : null;
            if (context is not null)
                _runsAfter[number] = previous;
            Update update = new Update { Id = $"{number}", Context = context }
                .Increment("/sum", number).Include("/set", $"{number}").Push("/list", number);
            if (isSameKey && random.Next(3) == 0 && _removedBy.TryAdd(previous, number))
                update.Exclude("/set", $"{previous}");
            var options = new RequestOptions(W: random.Next(1, 3), Timeout: TimeSpan.FromMilliseconds(500));
            _isAcknowledged[number] = false;
            for (int tries = 0; tries < 5 && !_isAcknowledged[number]; tries++)
            {
                KvResult<WriteReceipt> result = await nodes[random.Next(3)].UpdateAsync(KeyOf(number), update, options, default);
                _isAcknowledged[number] = result.IsSuccess;

                // The context of a later attempt need not cover what an earlier one has written.
                ofPrevious = tries == 0 ? result.ValueOrDefault?.Context : null;
            }

            Interlocked.Add(ref _acknowledged, _isAcknowledged[number] ? 1 : 0);
            previous = number;
        }
    }

    private async Task CheckAsync(AkkaKvClient[] nodes, int[] numbers)
    {
        // A read of all owners would merge their values, so it comes second.
        EntryKey key = KeyOf(numbers[0]);
        await Wait.UntilAsync($"all replicas of {key} have one value", async () =>
            (await Task.WhenAll(nodes.Select(node => node.GetAsync(key, OwnReplica).AsTask())))
            .Select(read => read.ValueOrDefault?.Siblings is [var only] ? Encoding.UTF8.GetString(only.Value.Span) : null)
            .Distinct().ToArray() is [not null]);
        JsonNode value = JsonNode.Parse(await ReadAsync(nodes[0], key))!;
        int[] list = [.. value["list"]!.AsArray().Select(number => (int)number!)];
        int[] members = [.. value["set"]!["$set"]!.AsArray().Select(number => int.Parse((string)number!))];
        int[] ordered = [.. list.Where(_runsAfter.ContainsKey)];

        list.ShouldBeUnique();
        numbers.Where(number => _isAcknowledged[number]).Except(list).ShouldBeEmpty();
        ((long)value["sum"]!["$counter"]!).ShouldBe(list.Sum(number => (long)number));
        list.Except(members).Where(missing => !list.Contains(_removedBy.GetValueOrDefault(missing, -1))).ShouldBeEmpty("lost additions");
        members.Where(member => ordered.Contains(_removedBy.GetValueOrDefault(member, -1))).ShouldBeEmpty("removed members");
        members.Except(list).ShouldBeEmpty();
        ordered.Where(later => Array.IndexOf(list, _runsAfter[later]) > Array.IndexOf(list, later)).ShouldBeEmpty("pushes out of order");
    }
}
