using System.Text;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;

namespace AkkaKv.Cli.Tests.Store;

/// <summary>A data directory with segments of 4 KiB, written by a real store on the test's thread.</summary>
internal sealed class StoreDirectory : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("akkakv-cli-");
    private readonly Queue<StoreCompletion> _completions = new();
    private readonly LogStore _store;
    private readonly IStorePort _port;

    public StoreDirectory(string? keyFile = null)
    {
        ulong id = 0;
        var options = new StoreOptions
        {
            Node = "node-1", Cluster = "test", Time = TimeProvider.System, DrawId = () => ++id, SegmentBytes = 4096,
            Encryption = keyFile is null ? null : new EncryptionOptions(new KeyFile(keyFile).Read),
        };
        _store = LogStore.OpenInline(new LocalDisk(Path), options, 1, static _ => 0);
        _port = _store.OpenPort(0, _completions.Enqueue);
    }

    public string Path => _directory.FullName;

    /// <summary>
    /// A directory whose node was stopped: 30 keys of 200 bytes in several segments, the first one written twice, the last one removed.
    /// </summary>
    public static StoreDirectory Stopped()
    {
        var directory = new StoreDirectory();
        for (int i = 0; i < 30; i++)
            directory.Write("key-" + i, new byte[200]);
        directory.Write("key-0", [1, 2, 3]);
        directory.Submit(new StoreRemoveRequest(Key("key-29"), 0, default));
        directory.Stop();
        return directory;
    }

    public void Write(string key, byte[] value) => Submit(new StoreWriteRequest(Key(key), value, 0, default));

    public void RunCompaction(int steps)
    {
        for (int step = 0; step < steps; step++)
        {
            _store.RunCompaction();
            Commit();
        }
    }

    public void Stop() => _store.Dispose();

    public string FileOf(string name) => System.IO.Path.Combine(Path, name);

    public void Flip(string name, int offset)
    {
        byte[] bytes = File.ReadAllBytes(FileOf(name));
        bytes[offset] ^= 1;
        File.WriteAllBytes(FileOf(name), bytes);
    }

    /// <summary>The names, lengths, times and contents of all files; without the content of the lock, which a running store holds.</summary>
    public string[] Snapshot() =>
    [
        .. _directory.EnumerateFiles().OrderBy(static file => file.Name, StringComparer.Ordinal).Select(static file =>
        {
            byte[] content = file.Name == "lock" ? [] : ReadBesideWriter(file);
            return $"{file.Name} {file.Length} {file.LastWriteTimeUtc:O} {Convert.ToHexString(content)}";
        }),
    ];

    public void Dispose()
    {
        Stop();
        _directory.Delete(recursive: true);
    }

    private static byte[] ReadBesideWriter(FileInfo file)
    {
        using FileStream stream = file.Open(FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var bytes = new MemoryStream();
        stream.CopyTo(bytes);
        return bytes.ToArray();
    }

    private static StoreKey Key(string name) => StoreKey.Of("bucket", Encoding.ASCII.GetBytes(name));

    private void Submit(Message operation)
    {
        _port.Submit(operation, static (_, _) => { });
        _port.EndTurn();
        Commit();
    }

    private void Commit()
    {
        while (_store.WriteQueued())
            _store.FinishWritten();
        while (_completions.TryDequeue(out StoreCompletion? completion))
            _port.Complete(completion, static (_, _) => { });
    }
}
