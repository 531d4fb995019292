using System.IO.Enumeration;

namespace AkkaKv.Storage.Disk;

/// <summary>Files and directories that only their owner can use. On Windows they inherit the permissions of their parent.</summary>
public static class PrivateFiles
{
    private const UnixFileMode OwnerReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OwnerAll = OwnerReadWrite | UnixFileMode.UserExecute;
    private const UnixFileMode GroupAndOthers = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <summary>Creates a directory with mode 0700, unless it exists. Missing parents get the usual mode. Durable on return.</summary>
    public static void CreateDirectory(string path)
    {
        var changed = new List<string>();
        for (var missing = new DirectoryInfo(path); !missing.Exists && missing.Parent is { } parent; missing = parent)
            changed.Add(parent.FullName);
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(path);
        else
            Directory.CreateDirectory(path, OwnerAll);
        // Without these syncs, a power failure could remove a new directory together with its synced files.
        changed.ForEach(SystemCalls.Current.SyncDirectory);
    }

    /// <summary>Opens a file. A new one has mode 0600 from its first moment; an existing one keeps its mode.</summary>
    public static FileStream Open(string path, FileMode mode, FileAccess access, FileShare share, int bufferBytes = 0)
    {
        var options = new FileStreamOptions { Mode = mode, Access = access, Share = share, BufferSize = bufferBytes };
        if (!OperatingSystem.IsWindows() && mode != FileMode.Open)
            options.UnixCreateMode = OwnerReadWrite;
        return new FileStream(path, options);
    }

    /// <summary>Whether the group or other users have any permission.</summary>
    public static bool IsShared(string path) =>
        !OperatingSystem.IsWindows() && (File.GetUnixFileMode(path) & GroupAndOthers) != UnixFileMode.None;

    /// <summary>Takes all permissions on a directory from the group and other users.</summary>
    /// <param name="knownNames">The expected files and folders; '*' matches any text.</param>
    /// <returns>False when that fails, or the directory seems to have other uses: it is sticky, or has unknown entries.</returns>
    public static bool TryRestrict(string directory, IReadOnlyList<string> knownNames)
    {
        if (OperatingSystem.IsWindows())
            return false;
        try
        {
            UnixFileMode mode = File.GetUnixFileMode(directory);
            if (mode.HasFlag(UnixFileMode.StickyBit) || !Directory.EnumerateFileSystemEntries(directory).All(IsKnown))
                return false;
            File.SetUnixFileMode(directory, mode & ~GroupAndOthers);
            return !IsShared(directory);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            return false;
        }

        bool IsKnown(string path) =>
            knownNames.Any(known => FileSystemName.MatchesSimpleExpression(known, Path.GetFileName(path), ignoreCase: false));
    }
}
