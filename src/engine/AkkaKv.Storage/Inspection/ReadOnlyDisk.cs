using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Inspection;

/// <summary>The directory of a stopped node, only for reading. Nothing in it is created or changed.</summary>
internal sealed class ReadOnlyDisk(string directory) : IStoreDisk
{
    public string Directory { get; } = Path.GetFullPath(directory);

    /// <summary>Nothing can be written.</summary>
    public long FreeBytes => 0;

    /// <summary>Keeps nodes from starting in the directory. Several inspections may hold it at once.</summary>
    public IDisposable Lock()
    {
        string path = PathOf(LocalDisk.LockName);
        // A node creates the file before it does anything else. A copy of a directory may lack it.
        if (!File.Exists(path))
            return new MemoryStream();
        return SystemCalls.Current.TryLock(path, FileAccess.Read) ?? throw LocalDisk.InUse(Directory);
    }

    public IReadOnlyList<string> List() => LocalDisk.NamesIn(Directory);

    public IStoreFile Open(string name)
    {
        string path = PathOf(name);
        try
        {
            return new LocalFile(path, File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        }
        catch (UnauthorizedAccessException denied)
        {
            throw new IOException(denied.Message, denied);
        }
    }

    public IStoreFile Create(string name) => throw Refused(name);

    public void Delete(string name) => throw Refused(name);

    public void Rename(string from, string to) => throw Refused(from);

    public void SyncDirectory() => throw Refused(Directory);

    private string PathOf(string name) => Path.Combine(Directory, name);

    private static InvariantException Refused(string name) => new($"an inspection changes nothing; it tried to change {name}");
}
