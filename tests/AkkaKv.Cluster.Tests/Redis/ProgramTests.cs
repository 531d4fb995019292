using System.Globalization;
using System.Threading.RateLimiting;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Processes;
using Hangfire.Redis.StackExchange;
using RedisRateLimiting;
using StackExchange.Redis;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Programs that were written for Redis, on database 0. AKKAKV_JOBS sets the number of jobs during faults.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class ProgramTests(ITestOutputHelper output)
{
    /// <summary>Both queues look for abandoned jobs about once a minute, and need two looks.</summary>
    internal static readonly TimeSpan Recovery = TimeSpan.FromMinutes(5);

    private const string HasBullMq = "node -e \"require.resolve('bullmq')\"";
    private const string HasAll = $"{HasBullMq} && command -v redis-cli && /usr/bin/python3 -c 'import celery, django_redis, rq'";

    private static readonly int Jobs = int.Parse(Environment.GetEnvironmentVariable("AKKAKV_JOBS") ?? "1000", CultureInfo.InvariantCulture);

    [ToolFact(HasAll)]
    public Task Programs_work_with_their_default_settings_on_three_nodes() => RunProgramsAsync(nodes: 3);

    [ToolFact(HasAll)]
    public Task Programs_work_with_their_default_settings_on_five_nodes() => RunProgramsAsync(nodes: 5);

    [ToolFact("command -v sidekiq && /usr/bin/python3 -c 'import channels_redis'")]
    public Task Sidekiq_and_Django_Channels_carry_large_messages() => ProcessCluster.RunAsync(output, RedisCluster.Shape with { Settings = [] }, async cluster =>
    {
        string url = $"REDIS_URL=redis://127.0.0.1:{cluster.Nodes[2].ClientPort()}";
        await using var sidekiq = ChildProcess.Start(["env", url, "sidekiq", "--require", "./Redis/Scripts/sidekiq.rb"], AppContext.BaseDirectory);
        await using ChildProcess channels = Start(cluster, "/usr/bin/python3", "Redis/Scripts/channel_layers.py");

        (await channels.WaitForExitAsync()).ShouldBe(0, channels.Text);
        await sidekiq.WaitForTextAsync("3 jobs were retried whole");
    });

    [ToolFact(HasBullMq)]
    public Task BullMQ_loses_no_acknowledged_job_by_kills_and_a_cut_link() => WithMeshAsync(nodes: 3, async (cluster, mesh) =>
    {
        await using ChildProcess jobs = Start(cluster, "node", "Redis/Scripts/jobs.js", $"{Jobs}");

        await InjectFaultsAsync(cluster, mesh, percent => jobs.HasExited || jobs.Text.Contains($"ran {percent} %", StringComparison.Ordinal));

        (await jobs.WaitForExitAsync(Recovery)).ShouldBe(0, jobs.Text);
        jobs.Text.ShouldContain($"\"jobs\":{Jobs},");
        output.WriteLine(jobs.Text.TrimEnd().Split('\n')[^1]);
    });

    // BullMQ records a job that has run as failed if the command that completes it is refused, and the script then exits with 1.
    [ToolFact(HasBullMq)]
    public Task BullMQ_loses_no_acknowledged_job_by_kills_and_a_split_of_five_nodes() => WithMeshAsync(nodes: 5, async (cluster, mesh) =>
    {
        await using ChildProcess jobs = Start(cluster, "node", "Redis/Scripts/jobs.js", $"{Jobs}");

        await InjectFaultsAsync(cluster, mesh, percent => jobs.HasExited || jobs.Text.Contains($"ran {percent} %", StringComparison.Ordinal));

        await jobs.WaitForExitAsync(Recovery);
        jobs.Text.ShouldContain($"\"jobs\":{Jobs},");
        output.WriteLine(jobs.Text.TrimEnd().Split('\n')[^1]);
    });

    [Fact]
    public Task Hangfire_loses_no_acknowledged_job_by_kills_and_a_cut_link() => WithMeshAsync(nodes: 3, RunHangfireAsync);

    [Fact]
    public Task Hangfire_loses_no_acknowledged_job_by_kills_and_a_split_of_five_nodes() => WithMeshAsync(nodes: 5, RunHangfireAsync);

    private static ChildProcess Start(ProcessCluster cluster, params string[] command) =>
        ChildProcess.Start([.. command, .. cluster.Nodes.Select(node => $"{node.ClientPort()}")], AppContext.BaseDirectory);

    // The queue's keys have different owners, so it may wait on both sides. The split lasts until each side has refused a command.
    private static async Task SplitAndHealAsync(ProcessCluster cluster, PeerMesh mesh)
    {
        NodeProcess[][] sides = [[.. cluster.Nodes.Take(2)], [.. cluster.Nodes.Skip(2)]];
        mesh.Partition(sides[0], sides[1]);
        await Task.WhenAll(sides.SelectMany(side => side.Select(node => ProcessCluster.WaitReachableAsync(node, side.Length))));
        foreach (NodeProcess[] side in sides)
        {
            using var client = new RawClient(side[0].ClientPort());
            string everywhere = $"mset {string.Join(' ', Enumerable.Range(0, 100).Select(key => $"probe{key} 1"))}";
            await Wait.UntilAsync("a side refuses", () => client.Ask(everywhere).StartsWith("-TRYAGAIN", StringComparison.Ordinal));
        }

        mesh.Heal();
    }

    private async Task RunHangfireAsync(ProcessCluster cluster, PeerMesh mesh)
    {
        // By default, a job whose worker has lost its connection waits for half an hour, and an idle worker for three minutes.
        TimeSpan soon = TimeSpan.FromSeconds(10);
        using var jobs = new HangfireJobs(cluster, new RedisStorageOptions { InvisibilityTimeout = soon, FetchTimeout = soon });

        await Task.WhenAll(jobs.EnqueueAsync(Jobs), InjectFaultsAsync(cluster, mesh, percent => jobs.Ran >= Jobs * percent / 100));

        await Wait.UntilAsync("all jobs have run", () => jobs.Ran == Jobs, Recovery);
        jobs.Failed.ShouldBe(0);
        output.WriteLine($"{jobs.Ran} jobs, {jobs.Runs} runs, {jobs.Succeeded} recorded as succeeded so far");
    }

    private async Task InjectFaultsAsync(ProcessCluster cluster, PeerMesh mesh, Func<int, bool> hasRunPercent)
    {
        await AfterAsync(10);
        await KillAndRestartAsync(cluster.Nodes[1], 20);
        await AfterAsync(30);
        if (cluster.Nodes.Count > 3)
            await SplitAndHealAsync(cluster, mesh);
        else
            mesh.Partition([cluster.Nodes[0]], [cluster.Nodes[2]]);
        await AfterAsync(50);
        await KillAndRestartAsync(cluster.Nodes[0], 60);
        await AfterAsync(70);
        await KillAndRestartAsync(cluster.Nodes[2], 80);
        mesh.Heal();

        async Task AfterAsync(int percent)
        {
            await Wait.UntilAsync($"{percent} % of the jobs have run", () => hasRunPercent(percent), Recovery);
            output.WriteLine($"{TimeProvider.System.GetUtcNow():T} {percent} %");
        }

        async Task KillAndRestartAsync(NodeProcess node, int percent)
        {
            await node.KillAsync();
            await AfterAsync(percent);
            await node.RestartAsync();
        }
    }

    private static async Task LimitRatesAsync(ProcessCluster cluster)
    {
        const int Permits = 7;
        TimeSpan hour = TimeSpan.FromHours(1);
        int[][] granted = await Task.WhenAll(cluster.Nodes.Select(async node =>
        {
            await using var redis = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{node.ClientPort()}");
            RateLimiter[] limiters =
            [
                new RedisFixedWindowRateLimiter<int>(1, new() { ConnectionMultiplexerFactory = () => redis, PermitLimit = Permits, Window = hour }),
                new RedisSlidingWindowRateLimiter<int>(2, new() { ConnectionMultiplexerFactory = () => redis, PermitLimit = Permits, Window = hour }),
                new RedisConcurrencyRateLimiter<int>(3, new() { ConnectionMultiplexerFactory = () => redis, PermitLimit = Permits }),
                new RedisTokenBucketRateLimiter<int>(
                    4, new() { ConnectionMultiplexerFactory = () => redis, TokenLimit = Permits, TokensPerPeriod = 1, ReplenishmentPeriod = hour }),
            ];
            return await Task.WhenAll(limiters.Select(async limiter =>
                (await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => limiter.AcquireAsync().AsTask()))).Count(lease => lease.IsAcquired)));
        }));
        Enumerable.Range(0, 4).Select(limiter => granted.Sum(ofNode => ofNode[limiter])).ShouldBe([Permits, Permits, Permits, Permits]);
    }

    private Task RunProgramsAsync(int nodes) => ProcessCluster.RunAsync(output, RedisCluster.Shape with { Nodes = nodes }, async cluster =>
    {
        using var client = new RawClient(cluster.Nodes[0].ClientPort());
        await Wait.UntilAsync("the cluster writes", () => client.Ask("mset a 1 b 2 c 3") == "+OK");
        await using (var stat = ChildProcess.Start(["stdbuf", "-oL", "redis-cli", "--stat", "-p", $"{cluster.Nodes[0].ClientPort()}"], cluster.Work.Path))
            (await stat.WaitForTextAsync("\n3 ")).ShouldMatch(@"\n3 +[\d.]+[KM] +2 +0 +\d+ \(\+\d+\) +2");

        await LimitRatesAsync(cluster);
        foreach ((string program, string script) in new[] { ("/usr/bin/python3", "programs.py"), ("node", "programs.js") })
        {
            await using ChildProcess programs = Start(cluster, program, $"Redis/Scripts/{script}");
            (await programs.WaitForExitAsync()).ShouldBe(0, programs.Text);
        }

        using var jobs = new HangfireJobs(cluster);
        await jobs.EnqueueAsync(30);
        await Wait.UntilAsync("Hangfire has recorded all jobs", () => jobs.Succeeded == 30);
        jobs.Runs.ShouldBe(30);
    });

    private async Task WithMeshAsync(int nodes, Func<ProcessCluster, PeerMesh, Task> test)
    {
        await using var mesh = new PeerMesh();

        // The nodes share the cores, as those of a local cluster do.
        string[] settings =
            [.. RedisCluster.Shape.Settings, $"--Node:Loops={Math.Max(1, Environment.ProcessorCount / nodes)}", "--Cluster:WithoutMajority=refuse"];
        ClusterShape shape = RedisCluster.Shape with { Nodes = nodes, MemberFor = mesh.MemberFor, Settings = settings };
        await ProcessCluster.RunAsync(output, shape, cluster => test(cluster, mesh));
    }
}
