namespace AkkaKv.Storage.Disk;

/// <summary>Files without names, for the backlog of a memory store. The system frees them when they are closed.</summary>
/// <remarks>Used by one thread.</remarks>
internal sealed class TemporaryDisk : IStoreDisk
{
    private readonly Dictionary<string, LocalFile> _files = new(StringComparer.Ordinal);

    public string Directory { get; private set; } = Path.GetTempPath();

    public long FreeBytes => SystemCalls.Current.FreeBytesOf(Directory);

    public IReadOnlyList<string> List() => [];

    // A container with a read-only root can write only to the directory of its user.
    public IStoreFile Create(string name)
    {
        try
        {
            return CreateIn(Path.GetTempPath(), name);
        }
        catch (IOException) when (Environment.GetFolderPath(Environment.SpecialFolder.UserProfile) is { Length: > 0 } profile)
        {
            return CreateIn(profile, name);
        }
    }

    public void Delete(string name) => _files.Remove(name);

    public bool TryShrink(string name, long length) => _files[name].TryShrinkDeleted(length);

    public IStoreFile Open(string name) => throw WithoutNames();

    public void Rename(string from, string to) => throw WithoutNames();

    public void SyncDirectory() => throw WithoutNames();

    public IDisposable Lock() => throw WithoutNames();

    private static NotSupportedException WithoutNames() => new("Temporary files have no names, and no directory of their own.");

    private LocalFile CreateIn(string directory, string name)
    {
        string path = Path.Combine(directory, $"akkakv-{name}-{Path.GetRandomFileName()}");
        try
        {
            FileStream stream = PrivateFiles.Open(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
            (_files[name], Directory) = (new LocalFile(path, stream.SafeFileHandle), directory);
            File.Delete(path);
            return _files[name];
        }
        catch (UnauthorizedAccessException denied)
        {
            throw new IOException($"{denied.Message} Set TMPDIR to a directory that the node may write to.", denied);
        }
    }
}
