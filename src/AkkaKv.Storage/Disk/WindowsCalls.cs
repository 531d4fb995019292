using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Storage.Disk;

/// <summary>The calls of Windows. They follow its documentation and have not been run there.</summary>
internal sealed partial class WindowsCalls : SystemCalls
{
    private const int SharingViolation = unchecked((int)0x80070020);

    // FILE_FLAG_BACKUP_SEMANTICS: without it a directory cannot be opened.
    private const FileOptions OpensDirectory = (FileOptions)0x02000000;

    public override void SyncData(SafeFileHandle file, string path)
    {
        if (FlushFileBuffers(file))
            return;
        int code = Marshal.GetHRForLastWin32Error();
        throw Failure($"FlushFileBuffers of {path} failed: {Marshal.GetLastPInvokeErrorMessage()}", code);
    }

    public override void SyncDirectory(string path)
    {
        using SafeFileHandle directory =
            File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, OpensDirectory);
        SyncData(directory, path);
    }

    // DriveInfo knows only drive letters: it refuses a UNC path, and measures the wrong volume for a mounted folder.
    public override long FreeBytesOf(string directory) => GetDiskFreeSpaceExW(directory.TrimEnd('\\') + '\\', out long free, 0, 0)
        ? free
        : throw new IOException($"GetDiskFreeSpaceEx of {directory} failed: {Marshal.GetLastPInvokeErrorMessage()}");

    public override SafeFileHandle OpenToRead(string path) => File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);

    // No holder shares the right to write, so a writer excludes all other holders.
    public override SafeFileHandle? TryLock(string path, FileAccess access)
    {
        try
        {
            return File.OpenHandle(path, access == FileAccess.Read ? FileMode.Open : FileMode.OpenOrCreate, access, FileShare.Read);
        }
        catch (IOException held) when (held.HResult == SharingViolation)
        {
            return null;
        }
    }

    public override bool TryLink(string existing, string path) => CreateHardLinkW(path, existing, 0);

    [LibraryImport("kernel32", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool FlushFileBuffers(SafeFileHandle file);

    [LibraryImport("kernel32", StringMarshalling = StringMarshalling.Utf16)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool CreateHardLinkW(string path, string existing, nint security);

    [LibraryImport("kernel32", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GetDiskFreeSpaceExW(string directory, out long available, nint total, nint totalFree);
}
