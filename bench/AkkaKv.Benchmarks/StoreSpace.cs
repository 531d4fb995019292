using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Storage;
using AkkaKv.Storage.Log;

namespace AkkaKv.Benchmarks;

/// <summary>
/// How much more space a store takes than its live data: while clients overwrite and remove, and once they stopped:
/// <c>-- store-space</c>.
/// </summary>
internal static class StoreSpace
{
    private const int LargeBytes = 1 << 20;
    private const int SmallKeys = 200_000;
    private const int TurnWrites = 500;

    public static void Run()
    {
        Measure("300 writes of 1 MiB to 8 keys", store =>
        {
            byte[] value = Samples.Bytes(LargeBytes);
            for (int write = 0; write < 300; write++)
                store.Write([write % 8], value);
        });
        Measure("250,000 keys of 1 KiB, 12 random overwrites for each", store => Overwrite(store, 250_000, 1024, TurnWrites));
        Measure("250 keys of 1 MiB, 12 random overwrites for each", store => Overwrite(store, 250, LargeBytes, turnWrites: 4));
        Measure("200,000 keys of 100 bytes, each written and removed 15 times, half of them live", store =>
        {
            byte[] value = Samples.Bytes(100);
            for (int round = 0; round < 30; round++)
            {
                for (int first = 0; first < SmallKeys / 2; first += TurnWrites)
                {
                    int half = round % 2 * (SmallKeys / 2);
                    store.Write(Enumerable.Range(half + first, TurnWrites), value);
                    store.Remove(Enumerable.Range((SmallKeys / 2) - half + first, TurnWrites));
                }
            }
        });
    }

    private static void Overwrite(RunningStore store, int keys, int valueBytes, int turnWrites)
    {
        byte[] value = Samples.Bytes(valueBytes);
        var random = new Random(1);
        foreach (int[] turn in Enumerable.Range(0, 13 * keys).Select(write => write < keys ? write : random.Next(keys)).Chunk(turnWrites))
            store.Write(turn, value);
    }

    private static void Measure(string name, Action<RunningStore> churn) => BenchDirectory.Use(path => Measure(name, path, churn));

    private static void Measure(string name, string directory, Action<RunningStore> churn)
    {
        using var store = new RunningStore(directory, Durability.Always);
        long began = Stopwatch.GetTimestamp();
        churn(store);
        TimeSpan took = Stopwatch.GetElapsedTime(began);
        long most = store.BytesMax;
        store.WaitUntilCompacted();
        TimeSpan settling = Stopwatch.GetElapsedTime(began) - took;
        StoreStatus status = store.Status;
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{name}: {status.BytesWritten / 1e6:0} MB written in {took.TotalSeconds:0.0} s, {status.LiveBytes / 1e6:0.0} MB live"));
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"    files: at most {most / 1e6:0} MB meanwhile, {store.FileBytes() / 1e6:0} MB after {settling.TotalSeconds:0} s idle, " +
                $"of which the log uses {status.LogBytes / 1e6:0.0} MB; {status.Compaction!.Runs} compactions copied " +
                $"{status.Compaction.BytesCopied / 1e6:0.0} MB; {status.SlowCommits} slow commits"));
    }
}

/// <summary>A store with its own threads; the caller is its only loop.</summary>
internal sealed class RunningStore : IDisposable
{
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(20);

    private readonly string _directory;
    private readonly BlockingCollection<StoreCompletion> _completed = [];
    private readonly LogStore _store;
    private readonly IStorePort _port;
    private long _sampledAt;
    private int _answers;

    public RunningStore(string directory, Durability durability)
    {
        _directory = directory;
        _store = LogStore.Open(directory, Options(durability), 1, static _ => 0);
        _port = _store.OpenPort(0, _completed.Add);
    }

    public StoreStatus Status => _store.Status;

    /// <summary>The most bytes that all files had together.</summary>
    public long BytesMax { get; private set; }

    public static StoreOptions Options(Durability durability) => new()
    {
        Node = "node-1",
        Cluster = "bench",
        Partitions = Token.PartitionsDefault,
        Time = TimeProvider.System,
        DrawId = static () => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))),
        Durability = durability,
    };

    public void Write(IEnumerable<int> keys, byte[] value) =>
        Commit(keys.Select(key => new StoreWriteRequest(Samples.Key(key), value, 0, default)));

    public void Remove(IEnumerable<int> keys) => Commit(keys.Select(key => new StoreRemoveRequest(Samples.Key(key), 0, default)));

    /// <summary>The length of a key's value.</summary>
    public int Read(int key)
    {
        StoreReadResponse? read = null;
        Action<Address, Message> take = (_, response) => read = (StoreReadResponse)response;
        _port.Submit(new StoreReadRequest(Samples.Key(key), 0, default), take);

        // A record that has left the page cache arrives as a completion.
        while (read is null)
            _port.Complete(_completed.Take(), take);
        return read.Object.Length;
    }

    public long FileBytes() => new DirectoryInfo(_directory).EnumerateFiles().Sum(static file => file.Exists ? file.Length : 0);

    /// <summary>Serves the compaction until it has found nothing to do for two intervals.</summary>
    public void WaitUntilCompacted()
    {
        // Silence is not enough: the compaction asks the loop nothing while it writes indexes or deletes files.
        for (CompactionStatus? before = null; before != Status.Compaction || before!.Percent is not null;)
        {
            before = Status.Compaction;
            while (_completed.TryTake(out StoreCompletion? completion, TimeSpan.FromSeconds(2.5)))
                _port.Complete(completion, Receive);
        }
    }

    public void Dispose()
    {
        _store.Dispose();
        _completed.Dispose();
    }

    private void Commit(IEnumerable<Message> operations)
    {
        int expected = 0;
        _answers = 0;
        foreach (Message operation in operations)
        {
            _port.Submit(operation, Receive);
            expected++;
        }

        _port.EndTurn();
        while (_answers < expected)
            _port.Complete(_completed.Take(), Receive);
        if (Stopwatch.GetElapsedTime(_sampledAt) < SampleInterval)
            return;
        BytesMax = Math.Max(BytesMax, FileBytes());
        _sampledAt = Stopwatch.GetTimestamp();
    }

    private void Receive(Address to, Message message)
    {
        Invariant.Require(message is StoreWriteResponse { Outcome: StoreOutcome.Done }, "every measured write succeeds", message);
        _answers++;
    }
}
