using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Storage.Disk;

/// <summary>The calls of Windows. They are tested under Wine.</summary>
internal sealed partial class WindowsCalls : SystemCalls
{
    private const FileShare SharesAll = FileShare.ReadWrite | FileShare.Delete;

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
            File.OpenHandle(path, FileMode.Open, FileAccess.Write, SharesAll, OpensDirectory);
        SyncData(directory, path);
    }

    // DriveInfo knows only drive letters: it refuses a UNC path, and measures the wrong volume for a mounted folder.
    public override long FreeBytesOf(string directory) => GetDiskFreeSpaceExW(directory.TrimEnd('\\') + '\\', out long free, 0, 0)
        ? free
        : throw new IOException($"GetDiskFreeSpaceEx of {directory} failed: {Marshal.GetLastPInvokeErrorMessage()}");

    public override SafeFileHandle OpenToRead(string path) => File.OpenHandle(path, FileMode.Open, FileAccess.Read, SharesAll);

    // No holder shares the right to write, so a writer excludes all other holders.
    public override SafeFileHandle? TryLock(string path, FileAccess access)
    {
        try
        {
            return File.OpenHandle(path, access == FileAccess.Read ? FileMode.Open : FileMode.OpenOrCreate, access, FileShare.Read);
        }
        catch (IOException held) when (held.HResult == HeldFiles.SharingViolation)
        {
            return null;
        }
    }

    public override bool TryLink(string existing, string path) => CreateHardLinkW(path, existing, 0);

    // NTFS gives no id twice. The time of creation would not help: a file inherits it from the one whose name it takes.
    public override string? FileIdOf(string path)
    {
        const int FileIdInfo = 18;
        if (!File.Exists(path))
            return null;
        using SafeFileHandle file = HeldFiles.Open(() => OpenToRead(path));
        // FILE_ID_INFO has 16 bytes at 8. File systems without it have the 8 bytes at 44 of BY_HANDLE_FILE_INFORMATION.
        Span<byte> status = stackalloc byte[52];
        if (GetFileInformationByHandleEx(file, FileIdInfo, status, bytes: 24))
            return Convert.ToHexString(status.Slice(8, 16));
        return GetFileInformationByHandle(file, status) ? Convert.ToHexString(status[44..]) : null;
    }

    // Windows runs the calls of one synchronous handle in turn.
    public override SafeFileHandle? TryOpenReader(SafeFileHandle file)
    {
        const uint GenericRead = 0x80000000;
        SafeFileHandle reader = ReOpenFile(file, GenericRead, (uint)SharesAll, flags: 0);
        if (!reader.IsInvalid)
            return reader;
        reader.Dispose();
        return null;
    }

    [LibraryImport("kernel32")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial SafeFileHandle ReOpenFile(SafeFileHandle file, uint access, uint share, uint flags);

    [LibraryImport("kernel32")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GetFileInformationByHandleEx(SafeFileHandle file, int kind, Span<byte> status, int bytes);

    [LibraryImport("kernel32")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GetFileInformationByHandle(SafeFileHandle file, Span<byte> status);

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
