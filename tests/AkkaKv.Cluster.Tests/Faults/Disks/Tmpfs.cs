using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Faults.Disks;

/// <summary>A file system of a given size in memory, until it is disposed.</summary>
internal sealed class Tmpfs : IDisposable
{
    private const int ChunkBytes = 4096;

    private readonly TempDirectory _parent = new();

    public Tmpfs(long bytes)
    {
        Path = Directory.CreateDirectory(_parent.Of("disk")).FullName;
        try
        {
            SystemTools.Run("mount", "-t", "tmpfs", "-o", $"size={bytes}", "akkakv-test", Path);
        }
        catch
        {
            _parent.Dispose();
            throw;
        }
    }

    public string Path { get; }

    private string Ballast => System.IO.Path.Combine(Path, "ballast");

    /// <summary>Fills the remaining space.</summary>
    public void Fill()
    {
        byte[] chunk = new byte[ChunkBytes];
        try
        {
            using var file = new FileStream(Ballast, FileMode.Append, FileAccess.Write, FileShare.None, bufferSize: 0);
            while (true)
                file.Write(chunk);
        }
        catch (IOException)
        {
            // The file system is full, as intended.
        }
    }

    /// <summary>Frees the space taken by <see cref="Fill"/>.</summary>
    public void Free() => File.Delete(Ballast);

    public void Dispose()
    {
        // Lazily, because an ending process may still hold it.
        SystemTools.Run("umount", "--lazy", Path);
        _parent.Dispose();
    }
}
