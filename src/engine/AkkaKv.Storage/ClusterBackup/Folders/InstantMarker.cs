using System.Globalization;
using System.Text;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Backup.Folders;

/// <summary>The file that calls a backup whole, and has the time of its last instant. See ADR 172.</summary>
/// <remarks>It is no field of the manifest, because older releases refuse further fields. They do not read this file's text.</remarks>
/// <param name="Time">Null if the file is missing or damaged, or if an older release wrote it.</param>
/// <param name="IsValid">The file exists, and has all its text.</param>
internal sealed record InstantMarker(DateTimeOffset? Time, bool IsValid)
{
    public const string FileName = "one-instant.txt";

    /// <summary>A backup that is not of one instant has this file instead.</summary>
    public const string BestEffortName = "best-effort.txt";

    private const string TextWithoutTime = "This backup is of one instant.\n";
    private const string Format = "'The last instant of this backup is 'yyyy-MM-dd'T'HH:mm:ss.fff'Z.\n'";

    public static bool IsEitherIn(string folder) =>
        File.Exists(Path.Combine(folder, FileName)) || File.Exists(Path.Combine(folder, BestEffortName));

    public static InstantMarker Read(string folder)
    {
        try
        {
            string text = File.ReadAllText(Path.Combine(folder, FileName));
            return DateTimeOffset.TryParseExact(text, Format, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
                ? new(time, IsValid: true)
                : new(Time: null, IsValid: text == TextWithoutTime);
        }
        catch (Exception unread) when (unread is IOException or UnauthorizedAccessException)
        {
            return new(Time: null, IsValid: false);
        }
    }

    /// <summary>Durable on return.</summary>
    public static void Write(IStoreDisk folder, DateTimeOffset time) =>
        WholeFile.Replace(folder, FileName, Encoding.ASCII.GetBytes(time.UtcDateTime.ToString(Format, CultureInfo.InvariantCulture)));

    public static void WriteBestEffort(IStoreDisk folder) =>
        WholeFile.Replace(folder, BestEffortName, "This backup is not of one instant.\n"u8);
}
