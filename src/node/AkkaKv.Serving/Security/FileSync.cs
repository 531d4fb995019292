using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Security;

/// <summary>Makes files durable, or throws an <see cref="IOException"/>. On Unix the framework ignores a failed sync.</summary>
/// <remarks>Unlike the store, it accepts a file system that has no syncs, because users choose any place for these files.</remarks>
internal static partial class FileSync
{
    private const int Interrupted = 4; // EINTR
    private const int AccessDenied = 13; // EACCES
    private const int InvalidArgument = 22; // EINVAL

    private static readonly int NotSupported = OperatingSystem.IsMacOS() ? 45 : 95; // ENOTSUP
    private static readonly int OpenCloseOnExec = OperatingSystem.IsMacOS() ? 0x1000000 : 0x80000;

    public static void SyncData(FileStream file)
    {
        file.Flush();
        if (!OperatingSystem.IsWindows())
            Sync(file.SafeFileHandle, file.Name);

        // On macOS, fsync leaves the data in the cache of the drive.
        if (!OperatingSystem.IsLinux())
            file.Flush(flushToDisk: true);
    }

    /// <summary>Syncs the parent directory. Does nothing on Windows, or without the permission to read that directory.</summary>
    public static void SyncName(string path)
    {
        if (OperatingSystem.IsWindows())
            return;
        string parent = Path.GetDirectoryName(Path.GetFullPath(path))!;
        int descriptor = open(parent, OpenCloseOnExec);
        if (descriptor >= 0)
        {
            using var directory = new SafeFileHandle(descriptor, ownsHandle: true);
            Sync(directory, parent);
        }
        else if (Marshal.GetLastPInvokeError() is var error and not AccessDenied)
        {
            throw Failure(parent, error);
        }
    }

    private static void Sync(SafeFileHandle file, string path)
    {
        while (fsync(file) == -1)
        {
            int error = Marshal.GetLastPInvokeError();
            if (error == InvalidArgument || error == NotSupported)
                return;
            if (error != Interrupted)
                throw Failure(path, error);
        }
    }

    private static IOException Failure(string path, int error) =>
        new($"{path} cannot be synced: {Marshal.GetPInvokeErrorMessage(error)}. Check the disk.", error);

    [LibraryImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int fsync(SafeFileHandle file);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int open(string path, int flags);
}
