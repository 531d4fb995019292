using System.Globalization;
using System.Text;
using AkkaKv.Api.Spelling;
using AkkaKv.Storage;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Node.Stores;

/// <summary>
/// A file in a node's directory that says that its hints are not in its log. It is written before the first such hint, so that no
/// later start can miss them.
/// </summary>
/// <param name="Kind">The store of the hints, as the setting <c>Akka:Hints</c> names it.</param>
/// <param name="Owner">The node's name in that store: letters, digits and dashes.</param>
/// <param name="Partitions">Q of the ring, because hints are stored by partition.</param>
internal sealed record HintLocation(string Kind, string Owner, int Partitions)
{
    /// <summary>The name of the file. It has one line for each value.</summary>
    public const string FileName = "hints-home";

    /// <returns>Null when the hints are in the log.</returns>
    /// <exception cref="StoreOpenException">The file has another format than this release writes.</exception>
    public static HintLocation? ReadFrom(string directory)
    {
        string path = Path.Combine(directory, FileName);
        if (!File.Exists(path))
            return null;
        string[] lines = LinesOf(path);
        return lines is [{ Length: > 0 } kind, { Length: > 0 } owner, { } partitions]
            && int.TryParse(partitions, NumberStyles.None, CultureInfo.InvariantCulture, out int q)
            ? new HintLocation(kind, owner, q)
            : throw new StoreOpenException($"{path} must say in three lines where the node's hints are; found {lines.Length} lines "
                + "that do not. Bring it back from a backup, or replace the node with an empty directory.");
    }

    /// <summary>Writes the file. It is durable when this returns.</summary>
    public void WriteTo(string directory) =>
        WholeFile.Replace(
            new LocalDisk(directory),
            FileName,
            Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Kind}\n{Owner}\n{Partitions}\n")));

    /// <summary>Deletes the file: from now on the hints are in the log.</summary>
    public static void RemoveFrom(string directory)
    {
        var disk = new LocalDisk(directory);
        disk.Delete(FileName);
        disk.SyncDirectory();
    }

    private static string[] LinesOf(string path)
    {
        try
        {
            string[] lines = SmallFile.Read(path, SmallFile.Text).Split(["\r\n", "\n"], StringSplitOptions.None);
            return lines is [.., ""] ? lines[..^1] : lines;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new StoreOpenException($"{path} says where the node's hints are and must be readable: {unreadable.Message} Give "
                + "this process the right to read it, or restore it from a backup.", unreadable);
        }
    }
}
