using System.Net.Sockets;
using AkkaKv.Security.Certificates;

namespace AkkaKv.Server.Launch;

/// <summary>Starts a local cluster as child processes, reports the progress of the start, and stops the processes.</summary>
internal sealed class ClusterLauncher(
    IReadOnlyList<PlannedNode> plan, SelfCommand self, bool restart, string dataDirectory, TextWriter output, TimeProvider clock)
{
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ReadyPoll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan WaitingPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(20);

    private readonly LineWriter lines = new(output, clock);
    private readonly TaskCompletionSource<int> firstDeath = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The certificates with which it asks the nodes whether they are ready; null without TLS.</summary>
    public NodeCertificates? Certificates { get; init; }

    /// <summary>The N to which the cluster grows when nodes join it.</summary>
    public int Replicas { get; init; }

    /// <summary>Runs until <paramref name="stop"/> is cancelled.</summary>
    /// <returns>The exit code: that of the first node that ends before the cluster is ready.</returns>
    public async Task<int> RunAsync(CancellationToken stop)
    {
        var children = plan.Select(node => new ChildNode(node, self, lines)).ToArray();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        lines.Log(LauncherEventId.Starting, LogLevel.Information, $"Starting {Names(plan)} with data in {dataDirectory}.");
        var watches = new List<Task>();
        Start(joiners: false);
        try
        {
            if (!await GrowAsync(() => Start(joiners: true), ending.Token))
                return firstDeath.Task.IsCompleted ? await firstDeath.Task : stop.IsCancellationRequested ? ExitCodes.Ok : ExitCodes.Failed;
            var ready = WaitReadyAsync(ending.Token);
            if (await Task.WhenAny(ready, firstDeath.Task) == firstDeath.Task)
                return await firstDeath.Task;
            if (!await ready)
                return stop.IsCancellationRequested ? ExitCodes.Ok : ExitCodes.Failed;
            lines.Write(Banner.Ready(children, dataDirectory));
            await Task.WhenAny(Task.WhenAll(watches), PauseAsync(Timeout.InfiniteTimeSpan, ending.Token));
            return stop.IsCancellationRequested ? ExitCodes.Ok : ExitCodes.Failed;
        }
        finally
        {
            await ending.CancelAsync();
            await StopAsync(children, [.. watches]);
            lines.Finish();
        }

        void Start(bool joiners)
        {
            foreach (var child in children.Where(child => child.Plan.Joins == joiners))
            {
                child.Start();
                watches.Add(WatchAsync(child, ending.Token));
            }
        }
    }

    private async Task<bool> GrowAsync(Action startJoiners, CancellationToken ending)
    {
        if (!plan.Any(node => node.Joins))
            return true;
        lines.Log(LauncherEventId.Growing, LogLevel.Information, $"The cluster grows by {Names(plan.Where(node => node.Joins))}.");
        using var client = ClusterHttp.NewClient(WaitingPause, Certificates);
        var growth = new ClusterGrowth(client, plan, Replicas, startJoiners);
        long movedAt = clock.GetTimestamp();
        long reportedAt = movedAt;
        while (await growth.ContinueAsync(CancellationToken.None) is { } waiting)
        {
            movedAt = growth.IsMoving ? clock.GetTimestamp() : movedAt;
            if (clock.GetElapsedTime(movedAt) >= ReadyTimeout)
            {
                lines.Log(LauncherEventId.NotReady, LogLevel.Error, $"The cluster cannot grow. {waiting}");
                return false;
            }

            if (clock.GetElapsedTime(reportedAt) >= WaitingPause)
            {
                lines.Log(LauncherEventId.Waiting, LogLevel.Information, waiting);
                reportedAt = clock.GetTimestamp();
            }

            if (firstDeath.Task.IsCompleted || !await PauseAsync(ReadyPoll, ending))
                return false;
        }

        return true;
    }

    // Nodes whose directories are not of the first node's cluster would serve without its keys.
    private async Task<bool> IsOneClusterAsync(HttpClient client)
    {
        var status = await new JoinClient(client).ChangesOfAsync(plan[0].Url, CancellationToken.None);
        string strangers = Names(plan.Where(node => status?.Members.Concat(status.Next ?? []).All(one => one.Name != node.Name) == true));
        if (strangers.Length > 0)
        {
            lines.Log(
                LauncherEventId.NotReady,
                LogLevel.Error,
                $"{strangers}: not in the cluster of {plan[0].Name}. Move their directories away and start again, so that they join it.");
        }

        return strangers.Length == 0;
    }

    private async Task WatchAsync(ChildNode child, CancellationToken ending)
    {
        var policy = new RestartPolicy();
        while (true)
        {
            long startedAt = clock.GetTimestamp();
            var code = await child.WaitAsync();
            if (ending.IsCancellationRequested)
                return;
            TimeSpan? pause = restart ? policy.PauseAfter(clock.GetElapsedTime(startedAt)) : null;
            lines.Log(LauncherEventId.NodeEnded, LogLevel.Error, Banner.Ended(child, code, restart, pause));
            if (pause is null)
                lines.Write(Banner.HowToStart(self.Line(child.Plan.Arguments), [.. child.Plan.Secrets.Keys]));
            firstDeath.TrySetResult(code == ExitCodes.Ok ? ExitCodes.Failed : code > 128 ? ExitCodes.Failed : code);
            if (pause is null || !await PauseAsync(pause.Value, ending))
                return;
            child.Start();
        }
    }

    private async Task<bool> WaitReadyAsync(CancellationToken ending)
    {
        using var client = ClusterHttp.NewClient(TimeSpan.FromSeconds(2), Certificates);
        var waiting = plan.ToList();
        long startedAt = clock.GetTimestamp();
        long reportedAt = startedAt;
        while (true)
        {
            foreach (PlannedNode node in waiting.ToArray())
            {
                if (await IsReadyAsync(client, node))
                    OnReady(node, waiting);
            }

            if (waiting.Count == 0)
                return await IsOneClusterAsync(client);
            if (clock.GetElapsedTime(startedAt) >= ReadyTimeout)
                return NotReady(waiting);
            if (clock.GetElapsedTime(reportedAt) >= WaitingPause)
            {
                lines.Log(LauncherEventId.Waiting, LogLevel.Information, $"Waiting for {Names(waiting)}.");
                reportedAt = clock.GetTimestamp();
            }

            if (!await PauseAsync(ReadyPoll, ending))
                return false;
        }
    }

    private void OnReady(PlannedNode node, List<PlannedNode> waiting)
    {
        waiting.Remove(node);
        lines.Log(LauncherEventId.NodeReady, LogLevel.Information, $"{node.Name} is ready, {plan.Count - waiting.Count} of {plan.Count}.");
    }

    private bool NotReady(List<PlannedNode> waiting)
    {
        lines.Log(
            LauncherEventId.NotReady,
            LogLevel.Error,
            $"{Names(waiting)}: not ready after {ReadyTimeout.TotalSeconds:0} s. The lines above show the reason; "
            + $"see also {waiting[0].Url}ready.");
        return false;
    }

    private static string Names(IEnumerable<PlannedNode> nodes) => string.Join(", ", nodes.Select(node => node.Name));

    private static async Task<bool> IsReadyAsync(HttpClient client, PlannedNode node)
    {
        try
        {
            using var answer = await client.GetAsync(new Uri(node.Url, "/ready"));
            return answer.IsSuccessStatusCode;
        }
        catch (Exception notYet) when (notYet is HttpRequestException or SocketException or TaskCanceledException)
        {
            return false;
        }
    }

    private async Task StopAsync(ChildNode[] children, Task[] watches)
    {
        foreach (var child in children)
            child.AskToStop();
        var all = Task.WhenAll(watches.Concat(children.Where(child => !child.Ended).Select(child => child.WaitAsync())));
        if (await Task.WhenAny(all, Task.Delay(StopTimeout, CancellationToken.None)) != all)
        {
            foreach (var child in children.Where(child => !child.Ended))
            {
                lines.Log(
                    LauncherEventId.NodeKilled,
                    LogLevel.Warning,
                    $"{child.Plan.Name} did not stop within {StopTimeout.TotalSeconds:0} s and is killed.");
                child.Kill();
            }

            await all;
        }

        foreach (var child in children)
            child.Dispose();
    }

    private static async Task<bool> PauseAsync(TimeSpan pause, CancellationToken ending)
    {
        await Task.Delay(pause, ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !ending.IsCancellationRequested;
    }
}
