using System.Diagnostics;
using AkkaKv.Api;
using AkkaKv.Client.Options;

namespace AkkaKv.Client.Benchmarks;

/// <summary>The requests of <c>akkakv bench --connections 48 --keys 1000 --value-size 100</c>, through the client.</summary>
internal sealed class RateWorkload(AkkaKvClientOptions options) : IWorkload
{
    private const int Callers = 48;

    private readonly AkkaKvClient _client = new(options, TimeProvider.System, new Random(1));
    private readonly EntryKey[] _keys = [.. Enumerable.Range(0, 1000).Select(static each => EntryKey.FromText("bench", $"key-{each:D10}"))];
    private readonly PutRequest _put = new(new byte[100], "application/octet-stream") { LastWriteWins = true };

    public void Dispose() => _client.Dispose();

    /// <summary>Runs "get" or "put" for a number of milliseconds.</summary>
    public async Task<object> RunAsync(string command, int number)
    {
        (TimeSpan cpu, long bytes, Stopwatch watch) = (Environment.CpuUsage.TotalTime, GC.GetTotalAllocatedBytes(), Stopwatch.StartNew());
        int[] counts = await Task.WhenAll(Enumerable.Range(0, Callers).Select(seed => CallAsync(command == "get", seed, watch, number)));
        double calls = counts.Sum();
        return new
        {
            rate = calls / watch.Elapsed.TotalSeconds,
            micros = (Environment.CpuUsage.TotalTime - cpu).TotalMicroseconds / calls,
            bytes = (GC.GetTotalAllocatedBytes() - bytes) / calls,
        };
    }

    private async Task<int> CallAsync(bool reads, int seed, Stopwatch watch, int millis)
    {
        var random = new Random(seed);
        int calls = 0;
        for (; watch.ElapsedMilliseconds < millis; calls++)
        {
            EntryKey key = _keys[random.Next(_keys.Length)];
            if (!reads)
                _ = (await _client.PutAsync(key, _put)).Value;
            else if (!(await _client.GetAsync(key)).Value.Found)
                throw new InvalidOperationException($"{key} has no value, so the measurement is void. Load the keys first.");
        }

        return calls;
    }
}
