using System.Diagnostics;
using AkkaKv.Storage.Log;

namespace AkkaKv.Benchmarks;

/// <summary>The resident memory of a process that has opened a store: <c>-- store-memory</c>.</summary>
internal static class StoreMemory
{
    public const string Command = "store-memory";

    public static void Run()
    {
        Console.WriteLine($"Keys of {Samples.Key(0).Bytes.Length} bytes with their bucket");
        Console.WriteLine("| keys | index, MB | RSS after the opening, MB | RSS after a garbage collection, MB |\n|---:|---:|---:|---:|");
        foreach (int keys in (int[])[0, 1_000_000, 5_000_000])
        {
            BenchDirectory.Use(directory =>
            {
                StoreOpening.Fill(directory, keys, objectBytes: 100);
                using Process fresh = Process.Start(Environment.ProcessPath!, [Command, directory]);
                fresh.WaitForExit();
            });
        }
    }

    /// <summary>Runs in a process of its own, which has no garbage of the filling.</summary>
    public static void PrintRow(string directory)
    {
        using var store = new RunningStore(directory, Durability.None);
        long opened = Environment.WorkingSet;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        Console.WriteLine(
            $"| {store.Status.Keys:N0} | {store.Status.IndexBytes / 1e6:0.0} | {opened / 1e6:0.0} | {Environment.WorkingSet / 1e6:0.0} |");
    }
}
