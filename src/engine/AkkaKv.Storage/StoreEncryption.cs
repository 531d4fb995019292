using System.Collections.Concurrent;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Identity;

namespace AkkaKv.Storage;

/// <summary>The keys and the manifest of an open, encrypted store. The compaction's thread changes them; any thread reads them.</summary>
/// <remarks>Invariant: the ring has every key that the manifest lists, and the manifest is durable.</remarks>
internal sealed class StoreEncryption(IStoreDisk disk, ManifestFile file, KeyRing keys, EncryptionOptions options) : IDisposable
{
    private readonly ConcurrentQueue<IDisposable> _ciphers = new();
    private volatile Snapshot _now = new(file.Saved, keys);

    // After a failed save the disk may list a key that is not in use, and the next opening would ask for it.
    private bool _isSaveUnfinished;

    public Manifest Manifest => _now.Manifest;

    public KeyUse Use => Manifest.Keys!;

    public RecordEncryptor NewEncryptor() => Owned(new RecordEncryptor(Manifest.StoreId, () => _now.Current, options));

    public RecordDecryptor NewDecryptor() => Owned(new RecordDecryptor(Manifest.StoreId, id => _now.Keys.Find(id)));

    /// <exception cref="EncryptionKeyException">The keys cannot be read, or one in use is missing.</exception>
    public KeyRing ReadKeys()
    {
        KeyRing read = options.ReadKeys();
        read.Require(Use, disk.Directory);
        return read;
    }

    /// <summary>Reads the keys again, and switches to their current one.</summary>
    /// <exception cref="IOException">They cannot be read, one in use is missing, or the disk failed. The former keys stay.</exception>
    public void Reload()
    {
        KeyRing read = ReadKeys();
        _now = new Snapshot(Manifest, read);
        if (read.Current.Id != Use.Current)
            Save(Use.SwitchTo(read.Current.Id));
        else if (_isSaveUnfinished)
            Save(Use);
    }

    public void Save(KeyUse use)
    {
        _isSaveUnfinished = true;
        Manifest changed = file.Change(saved => saved with { Keys = use });
        _isSaveUnfinished = false;
        _now = new Snapshot(changed, _now.Keys);
    }

    public void Dispose()
    {
        while (_ciphers.TryDequeue(out IDisposable? cipher))
            cipher.Dispose();
    }

    private T Owned<T>(T cipher)
        where T : IDisposable
    {
        _ciphers.Enqueue(cipher);
        return cipher;
    }

    private sealed record Snapshot(Manifest Manifest, KeyRing Keys)
    {
        public EncryptionKey Current { get; } = Keys.Find(Manifest.Keys!.Current)!;
    }
}
