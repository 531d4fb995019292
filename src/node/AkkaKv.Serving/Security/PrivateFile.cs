using System.Text;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Security;

/// <summary>Writes files that only their owner can read. On Windows they inherit the permissions of their directory.</summary>
public static class PrivateFile
{
    /// <summary>0600.</summary>
    public const UnixFileMode Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Writes text as UTF-8.</summary>
    public static void Write(string path, string text, bool overwrite = true, UnixFileMode mode = Mode) =>
        Write(path, Encoding.UTF8.GetBytes(text), overwrite, mode);

    /// <summary>A reader sees the complete old or the complete new file. A missing directory is created with mode 0700.</summary>
    /// <exception cref="IOException">The file cannot be written, or it exists and <paramref name="overwrite"/> is false.</exception>
    public static void Write(string path, ReadOnlySpan<byte> bytes, bool overwrite = true, UnixFileMode mode = Mode)
    {
        CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = mode;

        string unfinished = $"{path}.{Guid.NewGuid():N}.new";
        try
        {
            using (var file = new FileStream(unfinished, options))
            {
                file.Write(bytes);
                FileSync.SyncData(file);
            }

            HeldFiles.Change(() => File.Move(unfinished, path, overwrite));
        }
        finally
        {
            File.Delete(unfinished);
        }

        FileSync.SyncName(path);
    }

    private static void CreateDirectory(string path)
    {
        var created = new List<string>();
        for (var missing = new DirectoryInfo(path); missing is { Exists: false }; missing = missing.Parent)
            created.Add(missing.FullName);
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(path);
        else
            Directory.CreateDirectory(path, Mode | UnixFileMode.UserExecute);
        created.ForEach(FileSync.SyncName);
    }
}
