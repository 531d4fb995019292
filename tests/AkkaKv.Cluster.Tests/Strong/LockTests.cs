using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Locks;
using Medallion.Threading;
using Microsoft.Extensions.Logging.Abstractions;

namespace AkkaKv.Cluster.Tests.Strong;

public sealed class LockTests(ITestOutputHelper output)
{
    private const int Usage = 2;
    private const int Conflict = 3;
    private const int LockLost = 11;

    // The holder stops the tool and itself. When it wakes, it writes as if it still had the lock.
    private const string PausedHolder = """
        echo "$$ $AKKAKV_FENCING_TOKEN holds"; kill -STOP $PPID $$
        body='{"bucket":"strong:locks","steps":[{"op":"put","key":"file","value":"old","fencingToken":'$AKKAKV_FENCING_TOKEN'}]}'
        exec 3<>/dev/tcp/127.0.0.1/$0
        printf 'POST /strong HTTP/1.0\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s' ${#body} "$body" >&3
        head -1 <&3; read
        """;

    [Fact]
    public Task A_paused_holder_is_refused_by_its_fencing_token_and_a_leader_has_one_successor() =>
        ProcessCluster.RunAsync(output, new ClusterShape { HasLongTimeout = true }, async cluster =>
        {
            using AkkaKvClient client = await cluster.ConnectVotersAsync();
            IStrongBucket locks = client.StrongBucket(StrongBuckets.Locks);
            await RunProgramsAsync(cluster);
            await PauseHolderAsync(cluster, locks);

            // The first leader reaches only the node that is killed.
            using var fragile = AkkaKvClient.Connect(cluster.Nodes[2].Url);
            using Leader first = new(fragile.StrongBucket(StrongBuckets.Locks)) { Lease = TimeSpan.FromSeconds(4) }, second = new(locks);
            await first.StartAsync(default);
            long firstToken = await first.Began.Task.WaitAsync(Wait.Long);
            await second.StartAsync(default);
            await cluster.Nodes[2].KillAsync();

            (await second.Began.Task.WaitAsync(Wait.Long)).ShouldBeGreaterThan(firstToken);
            (first.IsLeader, second.IsLeader).ShouldBe((false, true));
            await first.Ended.Task.WaitAsync(Wait.Long);
            await Task.WhenAll(first.StopAsync(default), second.StopAsync(default));
            (await locks.ExecuteAsync([new(StepKind.Inspect, "leader"u8.ToArray())])).Value.Steps[0].Holder.ShouldBeNull();
        });

    private static async Task RunProgramsAsync(ProcessCluster cluster)
    {
        // The loop ends only by SIGPIPE, and the file in the current directory must not run.
        File.Copy("/bin/false", cluster.Work.Of("sh"));
        await cluster.RunToolAsync(42, "lock", "job", "--", "sh", "-c", "while :; do echo 2>&-; done | head -1; exit 42");
        await cluster.RunToolAsync(Usage, "lock", "--", "nice", "true");

        await using ChildProcess tool = cluster.StartTool("lock", "job", "--", "sh", "-c", "(sh -c 'echo $$ runs; exec tail -f /dev/null' &); read end");
        int orphan = int.Parse((await tool.WaitForTextAsync(" runs")).Split('\n', ' ')[^2], CultureInfo.InvariantCulture);
        tool.Signal(Signals.Terminate);
        await tool.WaitForExitAsync();
        await Wait.UntilAsync("the program's own child has ended", () => !Signals.IsRunning(orphan));
    }

    private static async Task PauseHolderAsync(ProcessCluster cluster, IStrongBucket locks)
    {
        await using ChildProcess tool =
            cluster.StartTool("lock", "job", "--lease", "4s", "--", "bash", "-c", PausedHolder, $"{cluster.Nodes[0].HttpPort}");
        string[] words = (await tool.WaitForTextAsync(" holds")).Split('\n').Single(line => line.EndsWith(" holds", StringComparison.Ordinal)).Split(' ');
        int holder = int.Parse(words[0], CultureInfo.InvariantCulture);

        IDistributedLock job = new AkkaKvLockProvider(locks).CreateLock("job");
        await using var next = (AkkaKvLockHandle)await job.AcquireAsync(Wait.Long);
        next.FencingToken.ShouldBeGreaterThan(long.Parse(words[1], CultureInfo.InvariantCulture));
        var write = new StrongStep(StepKind.Put, "file"u8.ToArray()) { Value = "new"u8.ToArray(), FencingToken = next.FencingToken };
        (await locks.ExecuteAsync([write])).Value.Succeeded.ShouldBeTrue();

        Signals.Send(holder, Signals.Continue);
        (await tool.WaitForTextAsync("HTTP/1.1")).ShouldContain("412");
        tool.Signal(Signals.Continue);
        (await tool.WaitForExitAsync(), Signals.IsRunning(holder)).ShouldBe((LockLost, false));
        (await locks.GetAsync("file")).Value.Value.ToArray().ShouldBe("new"u8.ToArray());
        (await job.TryAcquireAsync()).ShouldBeNull();
        await cluster.RunToolAsync(Conflict, "lock", "job", "--wait", "1ms", "--", "true");
    }

    private sealed class Leader(IStrongBucket locks) : LeaderService(locks, "leader", NullLogger.Instance)
    {
        public TaskCompletionSource<long> Began { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override Task LeadAsync(long fencingToken, CancellationToken cancellationToken)
        {
            Began.TrySetResult(fencingToken);
            cancellationToken.Register(() => Ended.TrySetResult());
            return Ended.Task;
        }
    }
}
