using System.Text;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Storage.Disk;

/// <summary>A directory of real files. The constructor creates it and its parents when they do not exist.</summary>
/// <exception cref="IOException">The directory cannot be created.</exception>
public sealed class LocalDisk : IStoreDisk
{
    internal const string LockName = "lock";
    private const int HolderBytes = 16;

    // No disk fills this much in that time.
    private const long AmpleBytes = 2L << 30;
    private const long AmpleMillis = 20;

    private readonly SpareDescriptors _spares = new();
    private long _freeBytes;
    private long _measuredAtMillis;

    public LocalDisk(string directory)
    {
        Directory = Path.GetFullPath(directory);
        Guard(() => PrivateFiles.CreateDirectory(Directory));
    }

    /// <inheritdoc/>
    public string Directory { get; }

    /// <summary>Opens or creates a file; replaced by tests. Windows renames and deletes an open file only with FileShare.Delete.</summary>
    /// <remarks>Only a stream can create a file with a mode. It has no resource except its handle, which outlives it.</remarks>
    internal Func<string, FileMode, SafeFileHandle> OpenHandle { get; init; } =
        static (path, mode) => PrivateFiles.Open(path, mode, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete).SafeFileHandle;

    /// <inheritdoc/>
    /// <remarks>Asked after each commit. It needs no descriptor, so no spare one.</remarks>
    public long FreeBytes
    {
        get
        {
            long now = Environment.TickCount64;
            if (_freeBytes < AmpleBytes || now - _measuredAtMillis >= AmpleMillis)
                (_freeBytes, _measuredAtMillis) = (Translated(() => SystemCalls.Current.FreeBytesOf(Directory)), now);
            return _freeBytes;
        }
    }

    /// <inheritdoc/>
    public IDisposable Lock()
    {
        SafeFileHandle file = Translated(() => SystemCalls.Current.TryLock(PathOf(LockName), FileAccess.ReadWrite))
            ?? throw InUse(Directory);
        try
        {
            WriteHolder(file);
            return file;
        }
        catch
        {
            // The lock must not outlive the failure.
            file.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> List() => Guard(() => NamesIn(Directory));

    /// <inheritdoc/>
    public IStoreFile Create(string name) => OpenFile(name, FileMode.CreateNew);

    /// <inheritdoc/>
    public IStoreFile Open(string name) => OpenFile(name, FileMode.Open);

    /// <inheritdoc/>
    public string? FileIdOf(string name) => Translated(() => SystemCalls.Current.FileIdOf(PathOf(name)));

    /// <inheritdoc/>
    public void Delete(string name) => Guard(() => HeldFiles.Change(() => File.Delete(PathOf(name))));

    /// <inheritdoc/>
    public bool TryShrink(string name, long length)
    {
        try
        {
            string path = PathOf(name);
            // The file is closed inside the guard, which can then take its spare descriptor back.
            return Guard(() =>
            {
                using SafeFileHandle file = OpenHandle(path, FileMode.Open);
                return new FileInfo(path).LinkTarget is null && SystemCalls.Current.TryShrink(file, length, links: 1);
            });
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <inheritdoc/>
    public void Rename(string from, string to) => Guard(() => HeldFiles.Change(() => File.Move(PathOf(from), PathOf(to), overwrite: true)));

    /// <inheritdoc/>
    public void SyncDirectory() => Guard(() => SystemCalls.Current.SyncDirectory(Directory));

    // The process id only explains the lock to others. A node must be able to start on a full disk.
    private static void WriteHolder(SafeFileHandle file)
    {
        try
        {
            RandomAccess.Write(file, Encoding.ASCII.GetBytes(Environment.ProcessId.ToString().PadRight(HolderBytes - 1) + "\n"), 0);
        }
        catch (IOException full) when (DiskFullException.IsMeantBy(full.HResult))
        {
        }
    }

    /// <summary>The error for a directory whose lock another process holds.</summary>
    internal static StoreOpenException InUse(string directory)
    {
        using SafeFileHandle file = SystemCalls.Current.OpenToRead(Path.Combine(directory, LockName));
        var holder = new byte[HolderBytes];
        int read = RandomAccess.Read(file, holder, 0);
        string process = Encoding.ASCII.GetString(holder, 0, read).Trim();
        return new StoreOpenException(
            $"Data directory {directory} is in use by process {process}; only one process can use it at a time. " +
            "Stop that process, or give this node its own directory.");
    }

    internal static IReadOnlyList<string> NamesIn(string directory) =>
    [
        .. System.IO.Directory.EnumerateFiles(directory).Select(static path => Path.GetFileName(path))
            .Where(static name => name != LockName).Order(StringComparer.Ordinal),
    ];

    private LocalFile OpenFile(string name, FileMode mode)
    {
        string path = PathOf(name);
        return new LocalFile(path, Guard(() => HeldFiles.Open(() => OpenHandle(path, mode))));
    }

    private string PathOf(string name) => Path.Combine(Directory, name);

    private void Guard(Action call) => Guard(() =>
    {
        call();
        return true;
    });

    private T Guard<T>(Func<T> call) => Translated(() => _spares.Run(call));

    // EACCES, EPERM and EROFS throw UnauthorizedAccessException; to the store they are disk failures.
    private static T Translated<T>(Func<T> call)
    {
        try
        {
            return call();
        }
        catch (UnauthorizedAccessException denied)
        {
            throw new IOException(denied.Message, denied);
        }
        catch (IOException full) when (DiskFullException.IsMeantBy(full.HResult))
        {
            throw new DiskFullException(full.Message, full);
        }
    }
}

/// <summary>A real file. Each read and write names its offset, so threads share no position.</summary>
internal sealed class LocalFile(string path, SafeFileHandle handle) : IStoreFile
{
    private readonly SafeFileHandle? _reader = SystemCalls.Current.TryOpenReader(handle);
    private bool _alwaysWaits;

    /// <inheritdoc/>
    public long Length => RandomAccess.GetLength(_reader ?? handle);

    /// <inheritdoc/>
    public void WriteAt(long offset, ReadOnlySpan<byte> bytes)
    {
        try
        {
            RandomAccess.Write(handle, bytes, offset);
        }
        catch (Exception refused) when (IsOfTheDisk(refused))
        {
            throw new IOException(refused.Message, refused);
        }
        catch (IOException full) when (DiskFullException.IsMeantBy(full.HResult))
        {
            throw new DiskFullException(full.Message, full);
        }
    }

    /// <inheritdoc/>
    public int ReadAt(long offset, Span<byte> buffer)
    {
        int total = 0;
        while (total < buffer.Length)
        {
            int read = ReadOnce(offset + total, buffer[total..]);
            if (read == 0)
                break;
            total += read;
        }

        return total;
    }

    /// <inheritdoc/>
    public int? ReadCached(long offset, Span<byte> buffer)
    {
        if (!_alwaysWaits && SystemCalls.Current.TryReadCached(handle, offset, buffer) is { } isRead)
            return isRead ? buffer.Length : null;
        _alwaysWaits = true;
        return ReadAt(offset, buffer);
    }

    /// <inheritdoc/>
    public void Sync() => SystemCalls.Current.SyncData(handle, path);

    /// <inheritdoc/>
    public void DropCache() => SystemCalls.Current.DropCache(handle);

    /// <inheritdoc/>
    public bool TryAllocate(long offset, long bytes) => SystemCalls.Current.TryAllocate(handle, offset, bytes);

    /// <inheritdoc/>
    public bool TryShrinkDeleted(long length)
    {
        try
        {
            return SystemCalls.Current.TryShrink(handle, length, links: 0);
        }
        catch (ObjectDisposedException)
        {
            // A checkpoint may outlive its store.
            return false;
        }
    }

    public void Dispose()
    {
        _reader?.Dispose();
        handle.Dispose();
    }

    private int ReadOnce(long offset, Span<byte> buffer)
    {
        try
        {
            return RandomAccess.Read(_reader ?? handle, buffer, offset);
        }
        catch (Exception refused) when (IsOfTheDisk(refused))
        {
            throw new IOException(refused.Message, refused);
        }
    }

    // EACCES and EPERM throw UnauthorizedAccessException; a file larger than the system allows (EFBIG) throws
    // ArgumentOutOfRangeException.
    private static bool IsOfTheDisk(Exception cause) => cause is UnauthorizedAccessException or ArgumentOutOfRangeException;
}
