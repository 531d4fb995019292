using System.Diagnostics;
using System.Globalization;
using AkkaKv.AkkaNet.Benchmarks;

// Three nodes in this process, 64 requests in flight, values of 100 bytes, majorities of three:
//   dotnet run -c Release --project bench/AkkaKv.AkkaNet.Benchmarks -- [--keys K] [--rounds N] [--seconds S] [--log DIR]
// With --log both stores sync each write, DistributedData with LMDB. Without it they are in memory.
const int InFlight = 64;
const int WarmUpRounds = 2;
(int keys, int rounds, double seconds) = ((int)Number("--keys", 1000), (int)Number("--rounds", 3), Number("--seconds", 1));
string? directory = Option("--log");
var value = new byte[100];

Console.WriteLine($"| embedded, {(directory is null ? "in memory" : "durable")} | writes/s | reads/s |\n|---|---:|---:|");

// One after the other, because the gossip of an idle DistributedData would take the other's processor time.
foreach (Func<IContender> make in (Func<IContender>[])[() => new NodeContender(directory), () => new DistributedDataContender(directory)])
{
    await using IContender contender = make();
    await contender.StartAsync();
    await RateAsync((node, key) => contender.WriteAsync(node, key, value), least: keys);
    List<double> writes = [], reads = [];
    for (int round = 0; round < WarmUpRounds + rounds; round++)
    {
        writes.Add(await RateAsync((node, key) => contender.WriteAsync(node, key, value)));
        reads.Add(await RateAsync(contender.ReadAsync));
    }

    Console.WriteLine($"| {contender.Name} | {Median(writes):N0} | {Median(reads):N0} |");
}

double Median(List<double> rates) => rates.Skip(WarmUpRounds).Order().ElementAt(rounds / 2);

async Task<double> RateAsync(Func<int, int, Task> operation, int least = 0)
{
    (int count, Stopwatch watch) = (0, Stopwatch.StartNew());
    await Task.WhenAll(Enumerable.Range(0, InFlight).Select(caller => Task.Run(async () =>
    {
        while (count < least || watch.Elapsed.TotalSeconds < seconds)
            await operation(caller % 3, Interlocked.Increment(ref count) % keys);
    })));
    return count / watch.Elapsed.TotalSeconds;
}

string? Option(string name) => args.SkipWhile(argument => argument != name).Skip(1).FirstOrDefault();

double Number(string name, double otherwise) => Option(name) is { } text ? double.Parse(text, CultureInfo.InvariantCulture) : otherwise;
