namespace AkkaKv.Storage.Disk;

/// <summary>
/// The directory of a store. Implementations: real files, and a simulated disk that loses unsynced data. Every call
/// either does all that it says or throws <see cref="IOException"/>: a <see cref="DiskFullException"/> when only space is missing.
/// </summary>
public interface IStoreDisk
{
    /// <summary>The directory's path, for status and error texts.</summary>
    string Directory { get; }

    /// <summary>The bytes by which the files can grow now. Others may use the same disk.</summary>
    long FreeBytes { get; }

    /// <summary>Locks the directory for this process until the result is disposed.</summary>
    /// <exception cref="StoreOpenException">
    /// Another process, or another store of this process, holds the lock.
    /// </exception>
    IDisposable Lock();

    /// <summary>The names of all files in ordinal order, without the lock file.</summary>
    IReadOnlyList<string> List();

    /// <summary>Creates an empty file. The name is durable only after <see cref="SyncDirectory"/>.</summary>
    IStoreFile Create(string name);

    /// <summary>Opens an existing file for reading and writing.</summary>
    IStoreFile Open(string name);

    /// <summary>An id of a file that stays when it is renamed, and that no copy has; null without the file or such ids.</summary>
    string? FileIdOf(string name) => null;

    /// <summary>Removes a file.</summary>
    void Delete(string name);

    /// <summary>Frees the end of a file that is about to be deleted.</summary>
    /// <returns>False when that fails, or when the file may have another name. It is not changed then.</returns>
    bool TryShrink(string name, long length) => false;

    /// <summary>
    /// Renames a file and replaces a file of that name. Atomic; durable after <see cref="SyncDirectory"/>.
    /// </summary>
    void Rename(string from, string to);

    /// <summary>Makes creations, renames and deletions durable.</summary>
    void SyncDirectory();
}

/// <summary>A file. Any thread may read; only one thread writes and syncs.</summary>
public interface IStoreFile : IDisposable
{
    /// <summary>The current length in bytes.</summary>
    long Length { get; }

    /// <summary>Writes all bytes at the offset and extends the file where needed.</summary>
    void WriteAt(long offset, ReadOnlySpan<byte> bytes);

    /// <summary>Reads until the buffer is full or the file ends.</summary>
    /// <returns>The number of bytes read.</returns>
    int ReadAt(long offset, Span<byte> buffer);

    /// <summary>As <see cref="ReadAt"/>, without waiting for the disk where the system can avoid that.</summary>
    /// <returns>Null when the bytes are not in the page cache.</returns>
    int? ReadCached(long offset, Span<byte> buffer) => ReadAt(offset, buffer);

    /// <summary>Returns only when the length and all earlier writes will survive a power failure.</summary>
    void Sync();

    /// <summary>Lets the system free its cache of the synced bytes, because they will not be read soon.</summary>
    void DropCache()
    {
    }

    /// <summary>Extends the file by space that reads as zeros, without writing them.</summary>
    /// <returns>False when that is not possible; write the zeros then.</returns>
    bool TryAllocate(long offset, long bytes) => false;

    /// <summary>Frees the end of a file that was deleted and is still open.</summary>
    /// <returns>False when the file may have another name, such as a hard link in an operator's copy. It is not changed then.</returns>
    bool TryShrinkDeleted(long length) => false;
}
