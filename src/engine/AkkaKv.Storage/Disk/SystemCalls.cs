using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Storage.Disk;

/// <summary>The calls for files that differ between operating systems. Each failure is an <see cref="IOException"/>.</summary>
internal abstract class SystemCalls
{
    public static SystemCalls Current { get; } = OperatingSystem.IsWindows() ? new WindowsCalls() : new UnixCalls();

    /// <summary>Makes a file's content and length durable. After a failure, data written since the last sync may be lost.</summary>
    public abstract void SyncData(SafeFileHandle file, string path);

    /// <summary>Makes the names in a directory durable.</summary>
    public abstract void SyncDirectory(string path);

    /// <summary>The bytes that this user may still write on the volume of a directory.</summary>
    public abstract long FreeBytesOf(string directory);

    /// <summary>Opens a file to read it, although another process may have locked it.</summary>
    public abstract SafeFileHandle OpenToRead(string path);

    /// <summary>Locks a file without waiting, until the result is disposed.</summary>
    /// <param name="access">Readers share the lock. A writer holds it alone, and creates the file if it is missing.</param>
    /// <returns>Null when another holder prevents it.</returns>
    public abstract SafeFileHandle? TryLock(string path, FileAccess access);

    /// <summary>Gives a file a second name.</summary>
    /// <returns>False when that is not possible, for example on a file system without hard links.</returns>
    public abstract bool TryLink(string existing, string path);

    /// <inheritdoc cref="IStoreDisk.FileIdOf"/>
    public abstract string? FileIdOf(string path);

    /// <summary>A second handle for reads, on a system where those of the first would wait for its syncs; otherwise null.</summary>
    public virtual SafeFileHandle? TryOpenReader(SafeFileHandle file) => null;

    /// <inheritdoc cref="IStoreFile.TryAllocate"/>
    public virtual bool TryAllocate(SafeFileHandle file, long offset, long bytes) => false;

    /// <inheritdoc cref="IStoreFile.DropCache"/>
    public virtual void DropCache(SafeFileHandle file)
    {
    }

    /// <summary>Fills the buffer if all its bytes are in the page cache.</summary>
    /// <returns>Null when the system or the file system has no such read.</returns>
    public virtual bool? TryReadCached(SafeFileHandle file, long offset, Span<byte> buffer) => null;

    /// <summary>Shortens a file, if it is known to have exactly so many hard links.</summary>
    public virtual bool TryShrink(SafeFileHandle file, long length, int links) => false;

    /// <param name="code">The error as <see cref="Exception.HResult"/> has it on this system.</param>
    protected static IOException Failure(string text, int code) =>
        DiskFullException.IsMeantBy(code) ? new DiskFullException(text) : new IOException(text, code);
}
