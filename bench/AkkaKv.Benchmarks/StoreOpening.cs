using System.Diagnostics;
using System.Globalization;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage;
using AkkaKv.Storage.Log;

namespace AkkaKv.Benchmarks;

/// <summary>
/// How long a store with many small objects takes to open, with and without its index files, from memory and from the disk:
/// <c>-- store-opening [keys] [bytes]</c>. The cases are measured in turns.
/// </summary>
internal static class StoreOpening
{
    private const int TurnWrites = 10_000;
    private const int Rounds = 5;
    private const string Indexes = "*.index";

    public static void Run(int keys, int objectBytes) => BenchDirectory.Use(directory =>
    {
        Fill(directory, keys, objectBytes);
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{keys:N0} keys of {objectBytes} bytes: {BytesOf(directory, "*.log") / 1e6:0} MB of log, " +
                $"{BytesOf(directory, Indexes) / 1e6:0} MB of indexes, {Environment.ProcessorCount} event loops"));
        BenchDirectory.Use(aside => Measure(directory, aside, keys));
    });

    public static void Fill(string directory, int keys, int objectBytes)
    {
        using var store = new RunningStore(directory, Durability.None);
        byte[] value = Samples.Bytes(objectBytes);
        for (int first = 0; first < keys; first += TurnWrites)
            store.Write(Enumerable.Range(first, Math.Min(TurnWrites, keys - first)), value);
        // The active segment has no index.
        do
            store.WaitUntilCompacted();
        while (Directory.GetFiles(directory, Indexes).Length < store.Status.Segments - 1);
    }

    private static void Measure(string directory, string aside, int keys)
    {
        var times = new Dictionary<(bool Indexed, bool Cold), List<Opening>>();
        for (int round = 0; round < Rounds; round++)
        {
            foreach ((bool Indexed, bool Cold) way in new[] { (true, true), (true, false), (false, true), (false, false) })
            {
                if (!way.Indexed)
                    Move(directory, aside);
                if (way.Cold)
                    ForgetPages(directory);
                times.TryAdd(way, []);
                times[way].Add(Open(directory, keys));
                Move(aside, directory);
            }
        }

        foreach (((bool indexed, bool cold), List<Opening> openings) in times)
        {
            string name = $"{(indexed ? "with" : "without")} indexes, {(cold ? "cold" : "warm")}";
            double[] seconds = [.. openings.Select(static opening => opening.Seconds).Order()];
            double[] processor = [.. openings.Select(static opening => opening.ProcessorSeconds).Order()];
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"    {name}: {seconds[0]:0.00} to {seconds[^1]:0.00} s, median {seconds[Rounds / 2]:0.00} s; " +
                    $"median of processor time {processor[Rounds / 2]:0.00} s"));
        }
    }

    private static Opening Open(string directory, int keys)
    {
        int loops = Environment.ProcessorCount;
        GC.Collect();
        TimeSpan processor = Environment.CpuUsage.TotalTime;
        long began = Stopwatch.GetTimestamp();
        using LogStore store = LogStore.Open(
            directory, RunningStore.Options(Durability.None), loops, hash => (int)Math.BigMul(hash, (ulong)loops, out _));
        var opening = new Opening(
            Stopwatch.GetElapsedTime(began).TotalSeconds, (Environment.CpuUsage.TotalTime - processor).TotalSeconds);
        Invariant.Require(store.Status.Keys == keys, "the store must hold all keys", store.Status.Keys);
        return opening;
    }

    private static void Move(string from, string to)
    {
        foreach (string index in Directory.EnumerateFiles(from, Indexes))
            File.Move(index, Path.Combine(to, Path.GetFileName(index)));
    }

    // With a count of zero, dd copies nothing and asks the system to drop the file's pages from memory.
    private static void ForgetPages(string directory)
    {
        foreach (string path in Directory.EnumerateFiles(directory))
        {
            string[] arguments = [$"of={path}", "oflag=nocache", "conv=notrunc,fdatasync", "count=0", "status=none"];
            using Process process = Process.Start("dd", arguments);
            process.WaitForExit();
            Invariant.Require(process.ExitCode == 0, "dd must drop the pages of a file", path);
        }
    }

    private static long BytesOf(string directory, string pattern) =>
        new DirectoryInfo(directory).EnumerateFiles(pattern).Sum(static file => file.Length);

    private readonly record struct Opening(double Seconds, double ProcessorSeconds);
}
