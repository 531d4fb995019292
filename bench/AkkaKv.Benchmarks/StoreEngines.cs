using System.Runtime.InteropServices;
using AkkaKv.Storage.Log;
using LightningDB;
using RocksDbSharp;

namespace AkkaKv.Benchmarks;

/// <summary>A storage engine in this process, used by one thread.</summary>
internal interface IStoreEngine : IDisposable
{
    /// <summary>Writes the keys as one batch, and returns when it is durable.</summary>
    void Write(int[] keys, byte[] value);

    /// <summary>Copies the value of a key into a new array, and returns its length.</summary>
    int Read(int key);

    /// <summary>Waits until the work in the background is done.</summary>
    void Settle();
}

internal sealed class AkkaKvEngine(string directory) : IStoreEngine
{
    private readonly RunningStore _store = new(directory, Durability.Always);

    public void Write(int[] keys, byte[] value) => _store.Write(keys, value);

    public int Read(int key) => _store.Read(key);

    public void Settle() => _store.WaitUntilCompacted();

    public void Dispose() => _store.Dispose();
}

/// <summary>The defaults of RocksDB with a Bloom filter, as its guide recommends, and without compression like the others.</summary>
internal sealed class RocksDbEngine(string directory) : IStoreEngine
{
    private readonly WriteOptions _durable = new WriteOptions().SetSync(true);

    private readonly RocksDb _database = RocksDb.Open(
        new DbOptions().SetCreateIfMissing().SetCompression(Compression.No)
            .SetBlockBasedTableFactory(new BlockBasedTableOptions().SetFilterPolicy(BloomFilterPolicy.Create(10, false))),
        directory);

    public void Write(int[] keys, byte[] value)
    {
        using var batch = new WriteBatch();
        foreach (int key in keys)
            batch.Put(Samples.Key(key).Bytes.Span, value);
        _database.Write(batch, _durable);
    }

    public int Read(int key) => _database.Get(Samples.Key(key).Bytes.Span).Length;

    public void Settle()
    {
        string[] work = ["rocksdb.num-running-flushes", "rocksdb.compaction-pending", "rocksdb.num-running-compactions"];
        while (Array.Exists(work, property => _database.GetProperty(property) != "0"))
            Thread.Sleep(100);
    }

    public void Dispose() => _database.Dispose();
}

internal sealed class LightningEngine : IStoreEngine
{
    private readonly LightningEnvironment _environment;
    private readonly LightningDatabase _database;

    // The package's own library needs glibc 2.38. Older systems have one in their package liblmdb0.
    static LightningEngine() => NativeLibrary.SetDllImportResolver(
        typeof(LightningEnvironment).Assembly, static (_, _, _) => NativeLibrary.TryLoad("liblmdb.so.0", out nint library) ? library : 0);

    public LightningEngine(string directory)
    {
        _environment = new LightningEnvironment(directory, new EnvironmentConfiguration { MapSize = 64L << 30 });
        _environment.Open();
        using LightningTransaction transaction = _environment.BeginTransaction();
        _database = transaction.OpenDatabase();
        transaction.Commit().ThrowOnError();
    }

    public void Write(int[] keys, byte[] value)
    {
        using LightningTransaction transaction = _environment.BeginTransaction();
        foreach (int key in keys)
            transaction.Put(_database, Samples.Key(key).Bytes.Span, value).ThrowOnError();
        transaction.Commit().ThrowOnError();
    }

    public int Read(int key)
    {
        using LightningTransaction transaction = _environment.BeginTransaction(TransactionBeginFlags.ReadOnly);
        return transaction.Get(_database, Samples.Key(key).Bytes.Span).value.CopyToNewArray().Length;
    }

    /// <summary>LMDB does nothing in the background.</summary>
    public void Settle()
    {
    }

    public void Dispose()
    {
        _database.Dispose();
        _environment.Dispose();
    }
}
