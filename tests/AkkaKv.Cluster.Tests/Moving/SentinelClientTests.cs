using System.Diagnostics;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Moving;

/// <summary>
/// Real clients with the settings of docs/using/redis.md, in the versions that libraries bring and in the newest. The output has their times.
/// AKKAKV_SENTINEL_CLIENTS adds programs, separated by semicolons. Each gets the Redis ports, and prints "akkakv_node:" after each write.
/// </summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class SentinelClientTests(ITestOutputHelper output, SentinelClientTests.DotnetClients dotnet)
    : IClassFixture<SentinelClientTests.DotnetClients>
{
    private const string SentinelListen = "Node:SentinelListen";
    private const string Probe = "node -e \"require('ioredis'); require('ioredis5')\" && /usr/bin/python3 -c 'import redis'";

    private static readonly TimeSpan OutageMax = TimeSpan.FromSeconds(10);

    // StackExchange.Redis leaves an open connection only after about four of its commands have timed out.
    private static readonly TimeSpan PatienceOfDotnet = TimeSpan.FromSeconds(24);

    [ToolFact(Probe)]
    public Task Clients_leave_a_killed_master_and_keep_their_order_after_its_return() =>
        RunAsync((_, master) => master.KillAsync(), (_, master) => master.RestartAsync());

    [ToolFact(Probe)]
    public Task Clients_leave_a_master_that_is_cut_off_from_its_peers() => RunAsync(
        (cut, _) => Task.Run(() => cut(true)),
        (cut, master) =>
        {
            using var client = new RawClient(master.ClientPort());
            client.Pipeline("sentinel get-master-addr-by-name mymaster", "sentinel masters").ShouldBe(["*-1", "*0"]);
            client.Ask("info replication").ShouldContain("role:slave");
            cut(false);
            return Task.CompletedTask;
        });

    // As after a loss of power, its connections stay open and get no reply.
    [ToolFact(Probe)]
    public Task Clients_leave_a_master_that_falls_silent() => RunAsync(
        (_, master) => Task.Run(() => master.Life.Signal(Signals.Stop)),
        (_, master) => Task.Run(() => master.Life.Signal(Signals.Continue)),
        PatienceOfDotnet);

    [ToolFact(Probe)]
    public Task Clients_leave_a_master_that_stops() => RunAsync((_, master) => master.TerminateAsync(), (_, master) => master.RestartAsync());

    [Fact]
    public Task The_only_node_with_a_port_for_Redis_names_itself()
    {
        ClusterShape all = RedisCluster.Listening(SentinelListen, RedisCluster.RedisListen);
        NodeProcess? only = null;
        void Prepare(NodeProcess node)
        {
            if (only is null)
                all.Prepare(only = node);
        }

        return ProcessCluster.RunAsync(output, all with { Prepare = Prepare }, _ =>
        {
            using var client = new RawClient(only!.ClientPort());
            client.Ask("sentinel get-master-addr-by-name mymaster").ShouldBe($"*2 $127.0.0.1 ${only!.ClientPort()}");
            client.Pipeline("set k v", "info replication")[1].ShouldContain("role:master");
            return Task.CompletedTask;
        });
    }

    private static int WritesOf(ChildProcess client) => client.Text.AsSpan().Count("akkakv_node:");

    private static Task WaitForWritesAsync(string name, ChildProcess client, int count)
    {
        int before = WritesOf(client);
        return Wait.UntilAsync($"{name} writes", () => client.HasExited ? throw new IOException(client.Text) : WritesOf(client) >= before + count);
    }

    private async Task RunAsync(
        Func<Action<bool>, NodeProcess, Task> fail, Func<Action<bool>, NodeProcess, Task> recover, TimeSpan moreForDotnet = default)
    {
        await using var mesh = new PeerMesh();
        ClusterShape shape = RedisCluster.Listening(SentinelListen, RedisCluster.RedisListen) with { Settings = [], MemberFor = mesh.MemberFor };
        await ProcessCluster.RunAsync(output, shape, async cluster =>
        {
            using var asked = new RawClient(cluster.Nodes[0].ClientPort());
            string address = asked.Ask("sentinel get-master-addr-by-name mymaster");
            NodeProcess master = cluster.Nodes.Single(node => address == $"*2 $127.0.0.1 ${node.ClientPort()}");
            NodeProcess[] others = [.. cluster.Nodes.Except([master])];

            // The master is each client's first Sentinel too, which is the worst case.
            Dictionary<string, ChildProcess> clients = Start([master, .. others]);
            try
            {
                await Task.WhenAll(clients.Select(client => WaitForWritesAsync(client.Key, client.Value, 5)));
                await fail(Cut, master);
                var clock = Stopwatch.StartNew();
                TimeSpan[] outages = await Task.WhenAll(clients.Select(async client =>
                {
                    // A reply from before the fault may still be on its way.
                    await WaitForWritesAsync(client.Key, client.Value, 3);
                    output.WriteLine($"{client.Key} writes again after {clock.Elapsed.TotalSeconds:F1} s");
                    return client.Key.StartsWith("StackExchange", StringComparison.Ordinal) ? clock.Elapsed - moreForDotnet : clock.Elapsed;
                }));
                KeyValuePair<string, ChildProcess>[] ofDotnet =
                    [.. clients.Where(one => one.Key.StartsWith("StackExchange", StringComparison.Ordinal))];
                await Task.WhenAll(ofDotnet.Select(client => MakePatientAsync(client.Value)));
                await recover(Cut, master);
                await cluster.WaitWholeAsync();
                await RequireOrderAsync(master, ofDotnet);
                outages.ShouldAllBe(outage => outage < OutageMax);
            }
            finally
            {
                foreach ((string name, ChildProcess client) in clients)
                {
                    output.WriteLine($"{name}: {string.Join(" | ", client.Text.Split('\n').Where(line => !line.Contains("akkakv_node:")).Take(8))}");
                    await client.DisposeAsync();
                }
            }

            void Cut(bool isCut) => (isCut ? () => mesh.Partition([master], others) : (Action)mesh.Heal)();
        });
    }

    // The short connectTimeout serves the failover, which is over. On a busy machine it would break the order:
    // 1. Version 2 reconnects to the former master, and checks all servers to choose one.
    // 2. A server that takes longer than the timeout is left out, so it is not marked as a redundant master.
    // 3. The next heartbeat makes that server usable again. The client uses it and the chosen one in turn, until its next check.
    private static Task<string> MakePatientAsync(ChildProcess client)
    {
        client.WriteLine("");
        return client.WaitForTextAsync("It is patient.");
    }

    // The clients reconnect to the former master by themselves. Version 2 then used to send its commands to two nodes in turn.
    private static async Task RequireOrderAsync(NodeProcess returned, KeyValuePair<string, ChildProcess>[] clients)
    {
        using var observer = new RawClient(returned.ClientPort());
        await Wait.UntilAsync("version 2 has reconnected", () => observer.Ask("client list").Split('\n').Any(line =>
            line.Contains($"laddr=127.0.0.1:{returned.ClientPort()}") && line.Contains("SE.Redis-v2")));

        // The node lists a connection before its handshake has ended, and the client chooses a server only after that.
        ChildProcess second = clients.Single(client => client.Key.EndsWith(DotnetClients.Versions[0], StringComparison.Ordinal)).Value;
        await Wait.UntilAsync("version 2 has ended its handshakes", () => second.Text.EndsWith(", 3 connected", StringComparison.Ordinal));
        await Task.WhenAll(clients.Select(async client =>
        {
            await WaitForWritesAsync(client.Key, client.Value, 40);
            client.Value.EndInput();
            await client.Value.WaitForExitAsync();
            client.Value.Text.ShouldContain("Result: 0 out of order, 0 without an expiry", Case.Sensitive, client.Key);
        }));
    }

    private Dictionary<string, ChildProcess> Start(NodeProcess[] nodes)
    {
        string[] ports = [.. nodes.Select(node => $"{node.ClientPort()}")], sentinels = [.. nodes.Select(node => $"{node.ClientPort(SentinelListen)}")];
        var commands = new Dictionary<string, string[]>(StringComparer.Ordinal)
        {
            ["redis-py of Debian"] = ["/usr/bin/python3", "Redis/Scripts/sentinel.py", .. ports],
            ["ioredis 5"] = ["env", "IOREDIS=ioredis5", "node", "Redis/Scripts/sentinel.js", .. ports],
            ["ioredis 6"] = ["node", "Redis/Scripts/sentinel.js", .. ports],
        };
        foreach (string version in DotnetClients.Versions)
            commands[$"StackExchange.Redis {version}"] = [Programs.Dotnet, dotnet.Build(version), .. sentinels];
        foreach (string more in Environment.GetEnvironmentVariable("AKKAKV_SENTINEL_CLIENTS")?.Split(';') ?? [])
            commands[more] = [.. more.Split(' '), .. ports];
        return commands.ToDictionary(one => one.Key, one => ChildProcess.Start(one.Value, AppContext.BaseDirectory), StringComparer.Ordinal);
    }

    /// <summary>One process can have only one version of StackExchange.Redis, so each gets a program of its own.</summary>
    public sealed class DotnetClients : IDisposable
    {
        private readonly TempDirectory _work = new();

        /// <summary>The first is the one that Microsoft's Redis cache brings.</summary>
        public static IReadOnlyList<string> Versions { get; } = ["2.7.27", "3.4.35"];

        public string Build(string version)
        {
            string folder = _work.Of(version), source = Path.Combine(folder, "writer.cs"), program = Path.Combine(folder, "bin", "writer.dll");
            if (File.Exists(program))
                return program;
            Directory.CreateDirectory(folder);
            string text = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Redis/Scripts/sentinel.cs.txt"));
            File.WriteAllText(source, $"#:package StackExchange.Redis@{version}\n{text}");

            // Unlike a ChildProcess, it keeps the machine's way to its packages.
            using var build = Process.Start(new ProcessStartInfo(Programs.Dotnet, ["build", source, "-o", Path.GetDirectoryName(program)!])
            {
                WorkingDirectory = folder,
                RedirectStandardOutput = true,
                UseShellExecute = false,
            })!;
            string log = build.StandardOutput.ReadToEnd();
            build.WaitForExit();
            build.ExitCode.ShouldBe(0, log);
            return program;
        }

        public void Dispose() => _work.Dispose();
    }
}
