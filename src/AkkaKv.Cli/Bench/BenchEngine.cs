using System.Diagnostics;
using System.Net;
using AkkaKv.Cli.Bench.Targets;

namespace AkkaKv.Cli.Bench;

/// <summary>Writes the keys, warms up, measures, and sums the results of the workers.</summary>
internal sealed class BenchEngine(BenchOptions options)
{
    private readonly IBenchTarget _target = options.Target switch
    {
        "etcd" when options.UsesGrpc => new EtcdGrpcTarget(options),
        "etcd" => new EtcdTarget(options),
        "redis" => new RedisTarget(options),
        "memcached" => new MemcachedTarget(options),
        _ => new AkkaKvTarget(options),
    };

    public async Task<BenchReport> RunAsync(CancellationToken interrupt)
    {
        var endpoints = options.Endpoints.Select(url => (url, Resolve(url))).ToList();
        int missing = options.Preload ? await PreloadAsync(endpoints, interrupt) : 0;
        return missing > 0 || interrupt.IsCancellationRequested
            ? BenchReport.Of(options, new BenchTally(), missing, TimeSpan.Zero, null)
            : await MeasureAsync(endpoints, interrupt);
    }

    /// <returns>The number of keys without an acknowledgement when the preload ended.</returns>
    private async Task<int> PreloadAsync(List<(Uri Url, IPEndPoint Address)> endpoints, CancellationToken interrupt)
    {
        var phase = new BenchPhase();
        var source = new PreloadSource(options.Keys);
        var (_, ended) = Start(endpoints, source, phase);
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(interrupt);
        int before;
        do
            before = source.Acknowledged;
        while (await Task.WhenAny(ended, Task.Delay(options.PreloadPatience, patience.Token)) != ended
            && !interrupt.IsCancellationRequested && source.Acknowledged > before);
        phase.BecomeStopped();
        await patience.CancelAsync();
        await ended;
        return options.Keys - source.Acknowledged;
    }

    private async Task<BenchReport> MeasureAsync(List<(Uri Url, IPEndPoint Address)> endpoints, CancellationToken interrupt)
    {
        var phase = new BenchPhase(options.Operations);
        var (workers, ended) = Start(endpoints, new MixSource(KeyChooser.Of(options), options.ReadShare), phase);
        await Task.WhenAny(Task.WhenAll(workers.Select(static worker => worker.Connected)), phase.Stopped.WaitAsync(interrupt));
        await WaitAsync(phase, options.Warmup, interrupt);
        var before = CpuTimes.Read();
        long started = Stopwatch.GetTimestamp();
        phase.BecomeRecording();
        await WaitAsync(phase, options.Duration, interrupt);
        phase.BecomeStopped();
        var elapsed = Stopwatch.GetElapsedTime(started);
        var after = CpuTimes.Read();
        await ended;
        var sum = new BenchTally();
        workers.ForEach(worker => sum.Add(worker.Tally));
        return BenchReport.Of(options, sum, 0, elapsed, CpuTimes.StealShare(before, after));
    }

    private (
        List<BenchWorker> Workers,
        Task Ended) Start(List<(Uri Url, IPEndPoint Address)> endpoints, OperationSource source, BenchPhase phase)
    {
        var workers = new List<BenchWorker>();
        var ends = new List<Task>();
        int threads = Math.Min(options.Threads, options.Connections);
        Random[] randoms = RandomsOf(options.Seed, options.Connections);
        for (int thread = 0; thread < threads; thread++)
        {
            var connections = new List<BenchConnection>();
            for (int number = thread; number < options.Connections; number += threads)
                connections.Add(new BenchConnection(_target, endpoints, number, randoms[number]) { Schedule = ScheduleOf(number, source) });
            var worker = new BenchWorker(connections, source, phase, options);
            workers.Add(worker);
            ends.Add(Task.Factory.StartNew(worker.Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
        }
        return (workers, Task.WhenAll(ends));
    }

    // The connections take turns. The preload runs at full speed.
    private SendSchedule? ScheduleOf(int connection, OperationSource source)
    {
        if (options.Rate is not { } rate || source is PreloadSource)
            return null;
        long interval = Stopwatch.Frequency * options.Pipeline * options.Connections / rate;
        return new SendSchedule(Stopwatch.GetTimestamp() + (interval / options.Connections * connection), interval);
    }

    /// <summary>
    /// A random sequence for each connection, fixed by the seed. The seeds of the sequences are random too, because sequences of
    /// neighbouring seeds are similar.
    /// </summary>
    internal static Random[] RandomsOf(ulong seed, int count)
    {
        var seeds = new Random(seed.GetHashCode());
        return [.. Enumerable.Range(0, count).Select(_ => new Random(seeds.Next()))];
    }

    private static async Task WaitAsync(BenchPhase phase, TimeSpan span, CancellationToken interrupt) =>
        await phase.Stopped.WaitAsync(span, interrupt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private static IPEndPoint Resolve(Uri url) => new(Dns.GetHostAddresses(url.Host)[0], url.Port);
}
