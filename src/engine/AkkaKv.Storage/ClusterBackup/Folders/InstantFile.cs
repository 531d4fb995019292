using System.Globalization;
using System.Text;
using System.Text.Json;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Inspection;

namespace AkkaKv.Backup.Folders;

/// <summary>One cut of a continuous backup.</summary>
/// <param name="Time">The coordinator's time while all nodes were paused.</param>
/// <param name="IntervalMillis">The time after which the next instant was due.</param>
/// <param name="Ends">By node, the end of its log: the segment times 2^32, plus the offset. No other node's copy may be read.</param>
/// <param name="Without">The members that were left out.</param>
internal sealed record BackupInstant(
    DateTimeOffset Time, long IntervalMillis, IReadOnlyDictionary<string, ulong> Ends, IReadOnlyList<string> Without);

/// <summary>The file "instants". Each line has the CRC-32C of an instant's JSON in eight hexadecimal digits, and that JSON.</summary>
/// <remarks>A line is written when its records are durable. Invalid lines at the end are left from a crash, and are overwritten.</remarks>
internal sealed class InstantFile
{
    private const string FileName = "instants";
    private const int ChecksumBytes = 8;

    private static readonly JsonSerializerOptions Json =
        new(JsonSerializerOptions.Strict) { PropertyNamingPolicy = JsonNamingPolicy.CamelCase };

    private readonly string _folder;
    private readonly List<BackupInstant> _instants = [];
    private int _end;

    /// <summary>Reads the file of a backup, also while a follower appends to it.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public InstantFile(string folder)
    {
        _folder = folder;
        ReadOnlySpan<byte> content = ReadAll(new ReadOnlyDisk(folder));
        for (int start = 0, length; (length = content[start..].IndexOf((byte)'\n')) >= 0; start += length + 1)
        {
            if (Decode(content.Slice(start, length)) is not { } instant)
                continue;
            if (start > _end)
                Damage ??= new StoreDamage(Path.Combine(folder, FileName), _end, "the line is damaged, so its instant is lost");
            _instants.Add(instant);
            _end = start + length + 1;
        }
    }

    /// <summary>Oldest first.</summary>
    public IReadOnlyList<BackupInstant> Instants => _instants;

    /// <summary>The first invalid line before a valid one; null for none.</summary>
    public StoreDamage? Damage { get; }

    /// <summary>By node, the end of its log in the last instant that has the node.</summary>
    public Dictionary<string, ulong> LastEnds() => _instants.SelectMany(static instant => instant.Ends).Reverse()
        .DistinctBy(static end => end.Key).ToDictionary();

    /// <summary>Durable on return.</summary>
    public void Append(BackupInstant instant)
    {
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(instant, Json);
        byte[] line = [.. ChecksumOf(json), .. json, (byte)'\n'];
        var disk = new LocalDisk(_folder);
        using (IStoreFile file = disk.Exists(FileName) ? disk.Open(FileName) : disk.Create(FileName))
        {
            file.WriteAt(_end, line);
            file.Sync();
        }

        if (_end == 0)
            disk.SyncDirectory();
        _instants.Add(instant);
        _end += line.Length;
    }

    private static byte[] ChecksumOf(ReadOnlySpan<byte> json) =>
        Encoding.ASCII.GetBytes(Crc32C.Of(json).ToString("x8", CultureInfo.InvariantCulture));

    private static BackupInstant? Decode(ReadOnlySpan<byte> line) =>
        line.Length > ChecksumBytes && line.StartsWith(ChecksumOf(line[ChecksumBytes..]))
            ? JsonSerializer.Deserialize<BackupInstant>(line[ChecksumBytes..], Json)
            : null;

    private static ReadOnlySpan<byte> ReadAll(ReadOnlyDisk disk)
    {
        if (!File.Exists(Path.Combine(disk.Directory, FileName)))
            return [];
        using IStoreFile file = disk.Open(FileName);
        var content = new byte[file.Length];
        return content.AsSpan(0, file.ReadAt(0, content));
    }
}
