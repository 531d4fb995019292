using System.Diagnostics;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Moving;

/// <summary>AKKAKV_MOVED_KEYS sets the number of keys. The output has the times.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class RunningQueueTests(ITestOutputHelper output)
{
    private static readonly int Keys = int.Parse(Environment.GetEnvironmentVariable("AKKAKV_MOVED_KEYS") ?? "30000");
    private static readonly TimeSpan Patience = ProgramTests.Recovery + TimeSpan.FromMilliseconds(Keys);
    private static readonly ClusterShape Shape = RedisCluster.Shape with { Settings = ["--Node:Loops=1", "--Cluster:WithoutMajority=refuse"] };

    [ToolFact($"{RealRedis.IsInstalled} && node -e \"require.resolve('bullmq')\"")]
    public Task BullMQ_moves_without_a_lost_job_although_a_node_and_the_command_are_killed() => ProcessCluster.RunAsync(output, Shape, async cluster =>
    {
        await using var redis = new RealRedis();
        await redis.StartAsync();
        redis.AddAllTypes(database: 0, size: 50_000);
        redis.AddKeys(Keys);
        int port = cluster.Nodes[1].ClientPort();
        await using var queue = ChildProcess.Start(["node", "Redis/Scripts/moving-queue.js", $"{redis.Port}", $"{port}", $"{Keys}"], AppContext.BaseDirectory);
        await queue.WaitForTextAsync("running");

        var clock = Stopwatch.StartNew();
        await using (var killed = ChildProcess.Start(cluster.Akkakv("migrate", redis.Url), cluster.Work.Path))
        {
            await AfterDumpsAsync(killed, Keys * 0.9);
            await cluster.Nodes[0].KillAsync();
            await AfterDumpsAsync(killed, Keys * 0.95);
            await cluster.Nodes[0].RestartAsync();
            output.WriteLine($"{killed.Text}\nkilled after {clock.Elapsed}");
        }

        await using var migrate = ChildProcess.Start(cluster.Akkakv("migrate", redis.Url, "--replace"), cluster.Work.Path);
        await Wait.UntilAsync("it is ready", () => migrate.HasExited || migrate.Text.Contains("ready to switch", StringComparison.Ordinal), Patience);
        TimeSpan ready = clock.Elapsed;
        queue.Signal(Signals.Terminate);
        await queue.WaitForTextAsync("paused");
        await MigrateTests.FinishAsync(migrate, Patience);
        output.WriteLine($"{migrate.Text}\nready after {ready}; writers paused for {clock.Elapsed - ready}");

        redis.ShouldEqual(port);
        queue.EndInput();
        (await queue.WaitForExitAsync()).ShouldBe(0, queue.Text);
        output.WriteLine($"{queue.Text}\nboth sides were equal; done after {clock.Elapsed}");

        Task AfterDumpsAsync(ChildProcess command, double count) => Wait.UntilAsync(
            $"{count} keys are read",
            () => command.HasExited
                ? throw new InvalidOperationException(command.Text)
                : redis.Run("info commandstats").Split("cmdstat_dump:calls=") is [_, var rest] && long.Parse(rest.Split(',')[0]) >= count,
            Patience);
    });
}
