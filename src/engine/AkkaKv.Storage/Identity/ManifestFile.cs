using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Identity;

/// <summary>The manifest of an open store. The writer and the compaction both change it.</summary>
internal sealed class ManifestFile
{
    private readonly Lock _gate = new();
    private readonly IStoreDisk _disk;
    private volatile Manifest _saved;

    private ManifestFile(IStoreDisk disk, Manifest saved) => (_disk, _saved) = (disk, saved);

    /// <summary>The last one whose save has succeeded. Safe to read from any thread.</summary>
    public Manifest Saved => _saved;

    public static ManifestFile Open(IStoreDisk disk, Manifest saved)
    {
        // The last process may have ended before this version was durable.
        if (saved.FormatVersion >= Manifest.EntriesVersion)
            disk.SyncDirectory();
        return new ManifestFile(disk, saved);
    }

    /// <exception cref="IOException">The directory has the old manifest or the new one.</exception>
    public Manifest Change(Func<Manifest, Manifest> change)
    {
        lock (_gate)
        {
            Manifest changed = change(_saved);
            changed.Save(_disk);
            return _saved = changed;
        }
    }

    /// <summary>Call it before the directory gets a content that needs this version.</summary>
    public void RaiseTo(uint version)
    {
        if (_saved.FormatVersion < version)
            Raise(version);
    }

    // Apart, so that the check of each entry allocates no closure.
    private void Raise(uint version) => Change(saved => saved with { FormatVersion = Math.Max(saved.FormatVersion, version) });
}
