using System.Diagnostics;
using AkkaKv.Core.Kernel;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Benchmarks;

/// <summary>This store beside RocksDB and LMDB on the same work, in turns: <c>-- store-engines [keys] [bytes] [rounds]</c>.</summary>
internal sealed class StoreComparison(int keys, int valueBytes)
{
    private const int BatchKeys = 256;
    private const int OverwritesPerKey = 2;

    private static readonly string[] Figures = ["load, keys/s", "overwrite, keys/s", "read, keys/s", "space when idle, MB", "open, ms"];

    private static readonly Func<string, IStoreEngine>[] Engines =
        [static path => new AkkaKvEngine(path), static path => new RocksDbEngine(path), static path => new LightningEngine(path)];

    private readonly byte[] _value = Samples.Bytes(valueBytes);

    public void Run(int rounds)
    {
        Console.WriteLine($"{keys:N0} keys of {valueBytes} bytes, durable batches of {BatchKeys}; medians of {rounds} rounds");
        var results = new List<double[][]>();
        var disk = new List<double>();
        for (int round = 1; round <= rounds; round++)
        {
            Console.Error.WriteLine($"round {round}");
            disk.Add(BenchDirectory.Use(MeasureDisk));
            results.Add([.. Engines.Select(open => BenchDirectory.Use(directory => Measure(open, directory)))]);
        }

        Console.WriteLine("| | AkkaKv | RocksDB | LMDB | AkkaKv ÷ RocksDB | AkkaKv ÷ LMDB |\n|---|---:|---:|---:|---:|---:|");
        foreach ((int figure, string name) in Figures.Index())
        {
            double[] of = [.. Engines.Select((_, engine) => results.Select(round => round[engine][figure]).Order().ElementAt(rounds / 2))];
            Console.WriteLine($"| {name} | {of[0]:N0} | {of[1]:N0} | {of[2]:N0} | {of[0] / of[1]:0.00} | {of[0] / of[2]:0.00} |");
        }

        Console.WriteLine($"\nThe disk alone takes {disk.Order().ElementAt(rounds / 2):N0} values/s in such batches.");
    }

    // The most that any engine can reach with one batch at a time: one write and one sync, without an index or a compaction.
    private double MeasureDisk(string directory)
    {
        byte[] bytes = Samples.Bytes(BatchKeys * valueBytes);
        using SafeFileHandle file = File.OpenHandle(Path.Combine(directory, "values"), FileMode.CreateNew, FileAccess.Write);
        RandomAccess.SetLength(file, (long)(keys + BatchKeys) * valueBytes);
        return Rate(Enumerable.Range(0, keys), batch =>
        {
            RandomAccess.Write(file, bytes, (long)batch[0] * valueBytes);
            RandomAccess.FlushToDisk(file);
        });
    }

    private double[] Measure(Func<string, IStoreEngine> open, string directory)
    {
        var random = new Random(1);
        var figures = new List<double>();
        using (IStoreEngine engine = open(directory))
        {
            figures.Add(Rate(Enumerable.Range(0, keys), batch => engine.Write(batch, _value)));
            figures.Add(Rate(Draw(OverwritesPerKey * keys), batch => engine.Write(batch, _value)));
            engine.Settle();
            figures.Add(Rate(Draw(keys), batch => Array.ForEach(batch, key => Read(engine, key))));
        }

        figures.Add(new DirectoryInfo(directory).EnumerateFiles().Sum(static file => file.Length) / 1e6);
        long began = Stopwatch.GetTimestamp();
        using IStoreEngine reopened = open(directory);
        Read(reopened, 0);
        return [.. figures, Stopwatch.GetElapsedTime(began).TotalMilliseconds];

        IEnumerable<int> Draw(int count) => Enumerable.Range(0, count).Select(_ => random.Next(keys));
    }

    private void Read(IStoreEngine engine, int key) => Invariant.Require(engine.Read(key) == valueBytes, "every key has its value", key);

    private static double Rate(IEnumerable<int> keys, Action<int[]> work)
    {
        int[][] batches = [.. keys.Chunk(BatchKeys)];
        long began = Stopwatch.GetTimestamp();
        Array.ForEach(batches, work);
        return batches.Sum(static batch => batch.Length) / Stopwatch.GetElapsedTime(began).TotalSeconds;
    }
}
