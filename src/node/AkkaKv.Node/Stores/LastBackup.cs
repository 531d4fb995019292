using System.Buffers.Binary;
using AkkaKv.Storage;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Node.Stores;

/// <summary>When the last verified backup or instant with this node began, by the node's clock. A file keeps it across restarts.</summary>
/// <param name="disk">The <see cref="NodePlan.Disk"/>.</param>
internal sealed class LastBackup(INodeStore store, string fileName, TimeProvider clock, IStoreDisk? disk)
{
    public const string FileName = "last-backup";
    public const string InstantFileName = "last-instant";

    private readonly Lock _writing = new();

    // Unix milliseconds; 0 for none.
    private long _millis = HasFiles(store) ? Read(store, disk, fileName) : 0;

    /// <summary>Null before the first backup.</summary>
    public long? AgeSeconds => Volatile.Read(ref _millis) is > 0 and var began ? Math.Max(0, NowMillis - began) / 1000 : null;

    private long NowMillis => clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <exception cref="IOException">The file cannot be written. The time still counts until the next start.</exception>
    public void Note(long ageMillis)
    {
        if (!HasFiles(store))
            return;
        lock (_writing)
        {
            Span<byte> bytes = stackalloc byte[sizeof(long)];
            Volatile.Write(ref _millis, NowMillis - ageMillis);
            BinaryPrimitives.WriteInt64LittleEndian(bytes, _millis);
            WholeFile.Replace(DiskOf(store, disk), fileName, bytes);
        }
    }

    private static bool HasFiles(INodeStore store) => store.Status.Durability is not null;

    private static IStoreDisk DiskOf(INodeStore store, IStoreDisk? disk) => disk ?? new LocalDisk(store.Identity.Directory);

    private static long Read(INodeStore store, IStoreDisk? disk, string fileName)
    {
        try
        {
            IStoreDisk files = DiskOf(store, disk);
            using IStoreFile? file = files.Exists(fileName) ? files.Open(fileName) : null;
            Span<byte> bytes = stackalloc byte[sizeof(long) + 1];
            return file?.ReadAt(0, bytes) == sizeof(long) ? BinaryPrimitives.ReadInt64LittleEndian(bytes) : 0;
        }
        catch (Exception unread) when (unread is IOException or UnauthorizedAccessException)
        {
            // A figure of the status must not keep the node from starting.
            return 0;
        }
    }
}
