using System.Text;
using AkkaKv.Backup.Clusters;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Backup.Following;

/// <summary>The file "running", which names the follower of a directory. It takes effect where locks do not. See ADR 172.</summary>
/// <param name="lockId">Two followers with the same id cannot hold the directory's lock at the same time.</param>
internal sealed class FollowerClaim(string directory, string lockId)
{
    private const string FileName = "running";

    private readonly string _path = Path.Combine(directory, FileName);
    private readonly string _text = $"{lockId}\n{Guid.NewGuid():n}\n";
    private bool _wasTaken;

    /// <exception cref="BackupException">Another follower has taken it.</exception>
    public bool IsHeld() => _wasTaken && Read() is { } found && (found == _text ? true : throw new BackupException(
        $"another follower has taken over {directory}, so this one stops. Give each follower its own directory"));

    /// <returns>True when the last follower has certainly ended.</returns>
    public bool Take()
    {
        (string? last, var disk) = (Read(), new LocalDisk(directory));

        // Of two followers that start at the same moment, only one can create the file.
        if (last is null)
            disk.Create(FileName).Dispose();
        WholeFile.Replace(disk, FileName, Encoding.UTF8.GetBytes(_text));
        _wasTaken = true;
        return last is null || last.StartsWith($"{lockId}\n", StringComparison.Ordinal);
    }

    /// <returns>False when the file stays, which at worst costs the next follower a new base.</returns>
    public bool TryRelease()
    {
        try
        {
            if (Read() == _text)
                File.Delete(_path);
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private string? Read()
    {
        try
        {
            return File.ReadAllText(_path);
        }
        catch (IOException missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }
}
