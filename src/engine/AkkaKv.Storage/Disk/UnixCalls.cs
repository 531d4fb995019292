using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

[assembly: DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]

namespace AkkaKv.Storage.Disk;

/// <summary>
/// The calls of Linux and macOS. Those of macOS follow its documentation and have not been run there. FileStream.Flush(true) and
/// RandomAccess.FlushToDisk return normally when fsync fails (measured with injected EIO and ENOSPC on .NET 10), so a
/// store that relied on them would acknowledge lost writes.
/// </summary>
internal sealed partial class UnixCalls : SystemCalls
{
    // These numbers are equal on all systems. O_DIRECTORY is not, and is not needed to open a directory for reading.
    private const int LockShared = 1;
    private const int LockExclusive = 2;
    private const int LockNoWait = 4;
    private const int OpenReadOnly = 0;
    private const int OpenReadWrite = 2;
    private const int ModeOwnerOnly = 0x180; // rw-------
    private const int Interrupted = 4;

    // F_FULLFSYNC. On macOS, fsync leaves the data in the cache of the drive.
    private const int FullSync = 51;

    // ENOTSUP, ENOTTY and EINVAL of macOS: the file system, such as SMB, has no F_FULLFSYNC.
    private static readonly int[] FullSyncUnknown = [45, 25, 22];

    private static readonly int WouldBlock = OperatingSystem.IsLinux() ? 11 : 35;
    private static readonly int OpenCloseOnExec = OperatingSystem.IsMacOS() ? 0x1000000 : 0x80000;
    private static readonly bool HasStatx = NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), nameof(statx), out _);

    private static readonly bool HasPreadv2 = NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), nameof(preadv2), out _);

    // Elsewhere an offset may have 32 bits.
    private static readonly bool IsLinux64 = OperatingSystem.IsLinux() && Environment.Is64BitProcess;

    /// <summary>Null where fsync is enough; replaced by tests.</summary>
    internal Func<SafeFileHandle, int>? FullSyncCall { get; init; } =
        OperatingSystem.IsMacOS() ? static file => fcntl(file, FullSync) : null;

    /// <summary>Replaced by tests.</summary>
    internal Func<SafeFileHandle, int, int> LockCall { get; init; } = flock;

    public override long FreeBytesOf(string directory) => new DriveInfo(directory).AvailableFreeSpace;

    public override void SyncData(SafeFileHandle file, string path) => Sync(file, path, nameof(fdatasync), fdatasync);

    public override void SyncDirectory(string path)
    {
        using SafeFileHandle directory = Open(path, OpenReadOnly);
        Sync(directory, path, nameof(fsync), fsync);
    }

    // The framework's open takes a shared lock of its own, and fails while another process holds the lock.
    public override SafeFileHandle OpenToRead(string path) => Open(path, OpenReadOnly);

    public override SafeFileHandle? TryLock(string path, FileAccess access)
    {
        bool isReader = access == FileAccess.Read;
        // The mode is a variadic argument of open, which .NET cannot pass on Apple's processors.
        if (!isReader && !File.Exists(path))
            HandleOf(creat(path, ModeOwnerOnly), path).Dispose();
        SafeFileHandle file = Open(path, isReader ? OpenReadOnly : OpenReadWrite);
        int error = ErrorOf(handle => LockCall(handle, (isReader ? LockShared : LockExclusive) | LockNoWait), file);
        if (error == 0)
            return file;
        file.Dispose();
        return error == WouldBlock ? null : throw Failure(nameof(flock), path, error);
    }

    public override bool TryLink(string existing, string path) => link(existing, path) == 0;

    // The number of an inode is used again after a deletion, so the id has its time of birth too, where the file system keeps it.
    public override string? FileIdOf(string path)
    {
        const int WorkingDirectory = -100;
        const uint Inode = 0x100;
        const uint Birth = 0x800;
        // struct statx has the same layout on all processors: the mask at 0, the inode at 32, the time of birth at 80.
        Span<byte> status = stackalloc byte[256];
        if (!HasStatx || statx(WorkingDirectory, path, 0, Inode | Birth, status) != 0)
            return FileIdByStat(path);
        bool hasBirth = (BitConverter.ToUInt32(status) & Birth) != 0;
        return Convert.ToHexString(status.Slice(32, 8)) + (hasBirth ? Convert.ToHexString(status.Slice(80, 12)) : "");
    }

    public override bool TryAllocate(SafeFileHandle file, long offset, long bytes) =>
        IsLinux64 && fallocate(file, mode: 0, offset, bytes) == 0;

    // It is only advice, so a failure does not matter.
    public override void DropCache(SafeFileHandle file)
    {
        const int DontNeed = 4;
        if (IsLinux64)
            _ = posix_fadvise(file, offset: 0, bytes: 0, DontNeed);
    }

    public override unsafe bool? TryReadCached(SafeFileHandle file, long offset, Span<byte> buffer)
    {
        const int NoWait = 8;
        const int DiskError = 5;
        if (!IsLinux64 || !HasPreadv2)
            return null;
        fixed (byte* start = buffer)
        {
            // struct iovec is an address and a length.
            nint read = preadv2(file, [(nint)start, buffer.Length], count: 1, offset, NoWait);
            int error = read < 0 ? Marshal.GetLastPInvokeError() : 0;
            return error is 0 or Interrupted or DiskError || error == WouldBlock ? read == buffer.Length : null;
        }
    }

    public override bool TryShrink(SafeFileHandle file, long length, int links)
    {
        const int EmptyPath = 0x1000;
        const uint Links = 0x4;
        // The number of links is at 16.
        Span<byte> status = stackalloc byte[256];
        bool isKnown = IsLinux64 && HasStatx && statx(file, "", EmptyPath, Links, status) == 0;
        bool isUnshared = isKnown && (BitConverter.ToUInt32(status) & Links) != 0 && BitConverter.ToUInt32(status[16..]) == links;
        return isUnshared && ftruncate(file, length) == 0;
    }

    /// <summary>For macOS, and for a Linux without statx, as with musl before 1.2.5.</summary>
    internal static unsafe string? FileIdByStat(string path)
    {
        // On Intel's Macs the plain name has an older layout.
        string name = OperatingSystem.IsMacOS() && RuntimeInformation.ProcessArchitecture == Architecture.X64 ? "stat$INODE64" : "stat";
        if (!Environment.Is64BitProcess || !NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), name, out nint stat))
            return null;
        // With 64 bits, struct stat has the inode at 8. macOS has the time of birth at 80.
        Span<byte> status = stackalloc byte[256];
        fixed (byte* text = Encoding.UTF8.GetBytes(path + '\0'), result = status)
        {
            if (((delegate* unmanaged<byte*, byte*, int>)stat)(text, result) != 0)
                return null;
        }

        return Convert.ToHexString(status.Slice(8, 8)) + (OperatingSystem.IsMacOS() ? Convert.ToHexString(status.Slice(80, 12)) : "");
    }

    // No other error may fall back: an fsync after a failed one can succeed although the data is lost.
    private void Sync(SafeFileHandle file, string path, string linuxName, Func<SafeFileHandle, int> linuxCall)
    {
        (string name, int error) = (FullSyncCall is null ? linuxName : "F_FULLFSYNC", ErrorOf(FullSyncCall ?? linuxCall, file));
        if (FullSyncCall is not null && FullSyncUnknown.Contains(error))
            (name, error) = (nameof(fsync), ErrorOf(fsync, file));
        if (error != 0)
            throw Failure(name, path, error);
    }

    /// <returns>0 for success.</returns>
    private static int ErrorOf(Func<SafeFileHandle, int> call, SafeFileHandle file)
    {
        while (call(file) == -1)
        {
            if (Marshal.GetLastPInvokeError() is not Interrupted and var error)
                return error;
        }

        return 0;
    }

    private static SafeFileHandle Open(string path, int flags) => HandleOf(open(path, flags | OpenCloseOnExec), path);

    private static SafeFileHandle HandleOf(int descriptor, string path) =>
        descriptor >= 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : throw Failure("open", path, Marshal.GetLastPInvokeError());

    private static IOException Failure(string call, string path, int error) =>
        Failure($"{call} of {path} failed: {Marshal.GetPInvokeErrorMessage(error)} (errno {error})", error);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(SafeFileHandle file, int command);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fdatasync(SafeFileHandle file);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fsync(SafeFileHandle file);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint preadv2(SafeFileHandle file, ReadOnlySpan<nint> vectors, int count, long offset, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int flock(SafeFileHandle file, int operation);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int creat(string path, int mode);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int link(string existing, string path);

    [LibraryImport("libc")]
    private static partial int fallocate(SafeFileHandle file, int mode, long offset, long bytes);

    [LibraryImport("libc")]
    private static partial int ftruncate(SafeFileHandle file, long length);

    [LibraryImport("libc")]
    private static partial int posix_fadvise(SafeFileHandle file, long offset, long bytes, int advice);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statx(SafeFileHandle file, string path, int flags, uint mask, Span<byte> status);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statx(int directory, string path, int flags, uint mask, Span<byte> status);
}
