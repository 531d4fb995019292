using System.Globalization;
using System.Text;
using System.Text.Json;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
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
    DateTimeOffset Time, long IntervalMillis, IReadOnlyDictionary<string, ulong> Ends, IReadOnlyList<string> Without)
{
    /// <summary>The node's time is cut to milliseconds. Rounding it up keeps every write of the instant before it.</summary>
    public static DateTimeOffset TimeOf(BackupReceipt cut) => DateTimeOffset.FromUnixTimeMilliseconds(cut.NowMillis + 1);
}

/// <summary>The file "instants". Each line has the CRC-32C of an instant's JSON in eight hexadecimal digits, and that JSON.</summary>
/// <remarks>
/// A line is written when its records are durable, and the <see cref="InstantMarker"/> when the line is. So invalid lines after the
/// marker's instant are left from a crash, and are overwritten. Any other line that is invalid or missing is damage.
/// </remarks>
internal sealed class InstantFile
{
    /// <summary>A follower begins a new base after this time.</summary>
    public static readonly TimeSpan SpanMax = TimeSpan.FromDays(1);

    private const string FileName = "instants";
    private const int ChecksumBytes = 8;

    private static readonly JsonSerializerOptions Json =
        new(JsonSerializerOptions.Strict) { PropertyNamingPolicy = JsonNamingPolicy.CamelCase };

    private readonly string _folder;
    private readonly List<BackupInstant> _instants = [];
    private readonly List<LostInstants> _lost = [];
    private int _end;

    /// <summary>Reads the file of a backup, also while a follower appends to it.</summary>
    /// <param name="startedAt">No instant is earlier.</param>
    public InstantFile(string folder, DateTimeOffset startedAt)
    {
        // The marker is read first, so that a running follower cannot make it newer than the lines.
        DateTimeOffset? promised = InstantMarker.Read(_folder = folder).Time;
        ReadOnlySpan<byte> content = ReadAll(new ReadOnlyDisk(folder), out string? failure);
        for (int start = 0, length; (length = content[start..].IndexOf((byte)'\n')) >= 0; start += length + 1)
        {
            if (Decode(content.Slice(start, length)) is not { } instant)
                continue;
            if (start > _end)
                Lose("the line is damaged, so its instant is lost", instant.Time);
            _instants.Add(instant);
            _end = start + length + 1;
        }

        if (promised is null ? _instants.Count == 0 : !_instants.Exists(one => one.Time == promised))
            Lose(failure ?? "the file ends before its last instant", promised ?? startedAt + SpanMax);

        void Lose(string finding, DateTimeOffset until) => _lost.Add(new LostInstants(
            $"{new StoreDamage(Path.Combine(folder, FileName), _end, finding)}",
            _instants is [.., var last] ? last.Time : startedAt,
            until));
    }

    /// <summary>Oldest first.</summary>
    public IReadOnlyList<BackupInstant> Instants => _instants;

    /// <summary>The damage that the reading has found.</summary>
    public IReadOnlyList<LostInstants> Lost => _lost;

    /// <summary>By node, the end of its log in the last instant that has the node.</summary>
    public Dictionary<string, ulong> LastEnds() => _instants.SelectMany(static instant => instant.Ends).Reverse()
        .DistinctBy(static end => end.Key).ToDictionary();

    /// <summary>Durable on return.</summary>
    /// <exception cref="IOException">The disk failed, or the file has lost earlier lines.</exception>
    public void Append(BackupInstant instant)
    {
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(instant, Json);
        byte[] line = [.. ChecksumOf(json), .. json, (byte)'\n'];
        var disk = new LocalDisk(_folder);
        using (IStoreFile file = disk.Exists(FileName) ? disk.Open(FileName) : disk.Create(FileName))
        {
            if (file.Length < _end)
                throw new BackupException($"{Path.Combine(_folder, FileName)} has lost its end") { IsDamage = true };
            file.WriteAt(_end, line);
            file.Sync();
        }

        if (_end == 0)
            disk.SyncDirectory();
        _instants.Add(instant);
        _end += line.Length;
        InstantMarker.Write(disk, instant.Time);
    }

    private static byte[] ChecksumOf(ReadOnlySpan<byte> json) =>
        Encoding.ASCII.GetBytes(Crc32C.Of(json).ToString("x8", CultureInfo.InvariantCulture));

    private static BackupInstant? Decode(ReadOnlySpan<byte> line)
    {
        try
        {
            return line.Length > ChecksumBytes && line.StartsWith(ChecksumOf(line[ChecksumBytes..]))
                ? JsonSerializer.Deserialize<BackupInstant>(line[ChecksumBytes..], Json)
                : null;
        }
        catch (JsonException)
        {
            // A newer release wrote the line.
            return null;
        }
    }

    private static ReadOnlySpan<byte> ReadAll(ReadOnlyDisk disk, out string? failure)
    {
        try
        {
            using IStoreFile file = disk.Open(FileName);
            var content = new byte[file.Length];
            failure = null;
            return content.AsSpan(0, file.ReadAt(0, content));
        }
        catch (IOException unread)
        {
            failure = unread is FileNotFoundException ? "the file is missing" : unread.Message.TrimEnd('.');
            return [];
        }
    }
}
