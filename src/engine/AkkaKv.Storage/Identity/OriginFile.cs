using System.Text;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Identity;

/// <summary>
/// The file "origin", which holds the file system's id of this very file as ASCII. A copy of the directory has another id with the same
/// content, which shows that it may lack dots that the original has issued since.
/// </summary>
/// <remarks>
/// Each opening creates the file again, so an older copy is also noticed when it is written over the present files. A snapshot of the disk
/// keeps the ids, so only the peers notice it (ADR 126). A false alarm costs only a new writer id.
/// </remarks>
internal static class OriginFile
{
    public const string FileName = "origin";

    private const string UnfinishedName = FileName + WholeFile.UnfinishedExtension;
    private const int BytesMax = 128;

    /// <returns>False also when that is unknown: the file is missing or empty, or the system has no ids.</returns>
    public static bool IsCopied(IStoreDisk disk)
    {
        if (disk.FileIdOf(FileName) is not { } id)
            return false;
        Span<byte> content = stackalloc byte[BytesMax];
        using IStoreFile file = disk.Open(FileName);
        int read = file.ReadAt(0, content);
        return read > 0 && !Ascii.Equals(content[..read], id);
    }

    /// <summary>Declares the directory the original. Call it only once a new writer id is durable, if one was needed.</summary>
    public static void Renew(IStoreDisk disk)
    {
        if (disk.FileIdOf(Manifest.FileName) is null)
            return;
        try
        {
            // Not synced: after a power failure the file is the old one, empty or invalid, and none of these loses data.
            using IStoreFile file = disk.Create(UnfinishedName);
            file.WriteAt(0, Encoding.ASCII.GetBytes(disk.FileIdOf(UnfinishedName) ?? ""));
            disk.Rename(UnfinishedName, FileName);
        }
        catch (DiskFullException)
        {
            // A node must be able to start on a full disk. The next opening deletes the unfinished file.
        }
    }
}
