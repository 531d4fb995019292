using System.Collections.Concurrent;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>A continuous backup in this process, until it is disposed.</summary>
internal sealed class RunningFollower : IAsyncDisposable, IProgress<string>
{
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly string _directory;
    private readonly Task _running;

    /// <summary>By the command line.</summary>
    public RunningFollower(LocalCluster cluster, string directory, string interval = "100ms", params string[] flags)
    {
        (_directory, _running) = (directory, RunAsync());

        async Task RunAsync()
        {
            CliRun run = await cluster.TryAsync(["backup", "follow", "--to", directory, "--interval", interval, .. flags], _stop.Token);
            Report(run.Error);
            run.Code.ShouldBe(0, run.Error);
        }
    }

    /// <summary>By the call of a program.</summary>
    public RunningFollower(IAkkaKvNode node, string directory)
    {
        var options = new FollowOptions { Interval = TimeSpan.FromMilliseconds(100) };
        _directory = directory;
        _running = Should.ThrowAsync<OperationCanceledException>(() => node.BackupContinuouslyAsync(directory, options, this, _stop.Token));
    }

    /// <summary>The command line's output is there only after its end.</summary>
    public string Text => string.Join('\n', _lines);

    public static async Task<(DateTimeOffset From, DateTimeOffset To)[]> PeriodsAsync(string directory)
    {
        CliRun list = await CliRun.RunAsync(["backup", "list", directory, "-o", "json"]);
        return list.Code != 0 ? [] :
        [
            .. JsonElement.Parse(list.Out).EnumerateArray().SelectMany(backup => backup.GetProperty("periods").EnumerateArray())
                .Select(period => (period.GetProperty("from").GetDateTimeOffset(), period.GetProperty("to").GetDateTimeOffset())),
        ];
    }

    /// <summary>The times of the instants of all bases, in their order. The follower must have ended.</summary>
    public static DateTimeOffset[] InstantsIn(string directory) =>
    [
        .. Directory.GetFiles(directory, "instants", SearchOption.AllDirectories).SelectMany(File.ReadLines)
            .Select(line => JsonElement.Parse(line[8..]).GetProperty("time").GetDateTimeOffset()).Order(),
    ];

    public void Report(string value) => _lines.Enqueue(value);

    /// <summary>Waits for an instant with all earlier writes, and returns a time that means it.</summary>
    public async Task<DateTimeOffset> NextInstantAsync()
    {
        // The time of an instant is rounded up to milliseconds.
        (DateTimeOffset time, DateTimeOffset last) = (DateTimeOffset.UtcNow.AddMilliseconds(1), default);
        await Wait.UntilAsync("the follower adds an instant", async () =>
        {
            _running.IsCompleted.ShouldBeFalse(Text);
            last = (await PeriodsAsync(_directory)).Select(period => period.To).DefaultIfEmpty().Max();
            return last > time && DateTimeOffset.UtcNow > last;
        });
        return last;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }
}
