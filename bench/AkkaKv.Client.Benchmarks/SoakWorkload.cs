using System.Diagnostics;
using AkkaKv.Api;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Clients;

namespace AkkaKv.Client.Benchmarks;

/// <summary>One long-lived client with eight steady workers, and the storms that the script orders.</summary>
internal sealed class SoakWorkload : IWorkload
{
    private const int Workers = 8;

    private readonly ClientStress _stress;
    private readonly Dictionary<string, int> _tally = [];
    private Task _steady = Task.CompletedTask;
    private volatile bool _isStopping;

    public SoakWorkload(AkkaKvClientOptions options)
    {
        _stress = new ClientStress(options with { ConnectionLifetime = TimeSpan.FromSeconds(5) }, $"soak-{Environment.ProcessId}");
        TaskScheduler.UnobservedTaskException += static (_, lost) => Environment.FailFast("A task failed unobserved.", lost.Exception);
    }

    public void Dispose() => _stress.Dispose();

    public async Task<object> RunAsync(string command, int number) => command switch
    {
        "pace" => await PaceAsync(number),
        "burst" => (await _stress.BurstAsync(number)).CountBy(static error => $"{error.Slug} {error.Outcome}").ToDictionary(),
        "cancel" => await _stress.CancelAsync(number),
        "dispose" => await _stress.DisposeOthersAsync(number),
        "names" => await MoveNamesAsync(),
        "verify" => await _stress.VerifyAsync(),
        "usage" => new
        {
            // Before the collection, whose finalizers would close a leaked socket.
            descriptors = Directory.GetFileSystemEntries("/proc/self/fd").Length,
            timers = Timer.ActiveCount,
            heap = GC.GetTotalMemory(forceFullCollection: true),
            resident = Environment.WorkingSet,
        },
        _ => throw new ArgumentException($"{command} is not a command of the soak.", nameof(command)),
    };

    private async Task<bool> MoveNamesAsync()
    {
        await _stress.MoveNamesAsync();
        return true;
    }

    /// <summary>Ends the workers and returns their tally. Starts them again with this rate, unless it is 0.</summary>
    private async Task<Dictionary<string, int>> PaceAsync(int callsPerSecond)
    {
        _isStopping = true;
        await _steady;
        Dictionary<string, int> tally = _tally.ToDictionary();
        _tally.Clear();
        _isStopping = false;
        if (callsPerSecond > 0)
            _steady = Task.WhenAll(Enumerable.Range(0, Workers).Select(_ => WorkAsync(TimeSpan.FromSeconds(Workers) / callsPerSecond)));
        return tally;
    }

    private async Task WorkAsync(TimeSpan pause)
    {
        for (bool writes = true; !_isStopping; writes = !writes)
        {
            long began = Stopwatch.GetTimestamp();
            KvError? error = await _stress.CallAsync(writes);
            Count(error is null ? "ok" : error.Outcome == KvOutcome.Indeterminate ? "indeterminate" : "refused");
            if (Stopwatch.GetElapsedTime(began) > TimeSpan.FromSeconds(1))
                Count("over 1 s");
            await Task.Delay(pause);
        }
    }

    private void Count(string name)
    {
        lock (_tally)
            _tally[name] = _tally.GetValueOrDefault(name) + 1;
    }
}
