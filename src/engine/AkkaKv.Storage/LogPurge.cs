using System.Buffers.Binary;
using System.Text;
using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Compaction;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>Removes every superseded record from the log, as steps between those of the compaction. See ADR 166.</summary>
/// <remarks>
/// 1. Seal the active segment. The purge concerns all files up to that one.
/// 2. Search each of them for a superseded record or a removal, and rewrite it if it has one. The oldest comes first, so that removals,
///    which have the names of keys, can go too.
/// 3. Wipe the replaced entries of the backlogs, which have names too. That needs some space, so it follows the rewrites.
/// 4. Delete what failed compactions have left, make all that durable, and note the time.
/// </remarks>
/// <param name="purgeBacklogs">Begins a <see cref="BacklogPurge"/>.</param>
internal sealed class LogPurge(
    CompactionScope scope, DiskSpace space, DamagedFiles damaged, CompactionReport report, Func<StorePurge> purgeBacklogs)
{
    /// <summary>Has <see cref="FinishedAtMillis"/> as 8 bytes, and <see cref="HasRemains"/> as one.</summary>
    public const string FileName = "last-purge";

    private const int FileBytes = sizeof(long) + 1;
    private const string NoSpace = "The disk lacks the space to rewrite the log. Free some.";

    // A running follower copies the sealed segment within its interval. Without that segment it has a gap until its next base.
    private static readonly TimeSpan FollowerPatience = TimeSpan.FromSeconds(30);

    private volatile StorePurge? _wanted;
    private StorePurge? _running;
    private StorePurge? _ofBacklogs;
    private uint _lastSegment;
    private long _bytes;
    private volatile byte[] _last = ReadLast(scope.Disk);
    private long _beganAt;

    /// <summary>When the last purge of this directory ended, in Unix milliseconds; 0 for none. Safe to read from any thread.</summary>
    public long FinishedAtMillis => BinaryPrimitives.ReadInt64LittleEndian(_last);

    /// <inheritdoc cref="StoreStatus.PurgeHasRemains"/>
    public bool HasRemains => _last[^1] != 0;

    /// <summary>Whether the last <see cref="Steps"/> made progress, so that the next may follow at once.</summary>
    public bool HasAdvanced { get; private set; }

    private LogFile[] Left => [.. scope.Segments.Files.Where(file => file.Name.First <= _lastSegment && file.CleanThrough < _lastSegment)];

    private IEnumerable<string> BacklogNames =>
        scope.Disk.List().Where(static name => name.StartsWith(BacklogFile.NamePrefix, StringComparison.Ordinal));

    /// <summary>Takes the place of a running purge. Safe to call from any thread.</summary>
    public StorePurge Begin(bool hasRemains) => _wanted = new StorePurge { HasRemains = hasRemains };

    /// <summary>Handles at most one file, so that other compactions never wait for a whole purge.</summary>
    /// <param name="lastSealed">The loops were sent all completions of the segments up to this one.</param>
    /// <param name="isFull">The remaining space is for the compactions that free more.</param>
    public IEnumerable<CompactionStep> Steps(uint lastSealed, bool isFull, Func<LogFile, IEnumerable<CompactionStep>> rewrite)
    {
        HasAdvanced = false;
        if (_wanted is not { IsOver: false } purge)
            yield break;
        if (_running != purge)
        {
            yield return new CompactionStep(SyncsLog: true);
            (_running, _lastSegment, _beganAt) = (purge, scope.Floor().Segment, scope.Time.GetTimestamp());
            (_bytes, _ofBacklogs) = (Left.Sum(static file => file.Bytes), null);
        }

        if (lastSealed < _lastSegment)
        {
            if (scope.Floor().Segment == _lastSegment)
                yield return new CompactionStep(SealsSegment: true);
            purge.Progress = new(Percent: 0, scope.Floor().Segment == _lastSegment ? NoSpace : null);
            yield break;
        }

        if (Left is not [var oldest, ..] left)
        {
            if (BacklogNames.Any() && (_ofBacklogs ??= purgeBacklogs()).Progress is { IsFinished: false } wiping)
                purge.Progress = wiping with { Percent = 99 };
            else
                Finish(purge);
            yield break;
        }

        LogFile? next = Array.Find(left, file => ObstacleOf(file, isFull) is null);
        int percent = (int)Math.Clamp(100 - (100 * left.Sum(static file => file.Bytes) / _bytes), 0, 99);
        purge.Progress = new(percent, next is null ? ObstacleOf(oldest, isFull) : null);
        foreach (CompactionStep step in next is null ? [] : Clean(next, rewrite))
            yield return step;
        HasAdvanced = next is not null;
    }

    private static byte[] ReadLast(IStoreDisk disk)
    {
        var bytes = new byte[FileBytes];
        try
        {
            using IStoreFile? file = disk.Exists(FileName) ? disk.Open(FileName) : null;
            file?.ReadAt(0, bytes);
        }
        catch (IOException)
        {
            // The next purge only comes sooner.
            Array.Clear(bytes);
        }

        return bytes;
    }

    private string? ObstacleOf(LogFile file, bool isFull) => file.IsHeld ? "A backup or an export reads the log. Wait for its end."
        : damaged.Files.Contains(file) ? $"{file.Name} is damaged, and is replaced when the other owners have healed its keys."
        : isFull || space.ForCompaction < file.Bytes ? NoSpace
        : WaitsForFollower(file) ? "A continuous backup has yet to copy the newest records."
        : null;

    private bool WaitsForFollower(LogFile file) => space.KeptFiles.Contains(file) && scope.Time.GetElapsedTime(_beganAt) < FollowerPatience;

    // A file with only newest records is read, and not written. The rewrite of a damaged one reports the damage.
    private IEnumerable<CompactionStep> Clean(LogFile file, Func<LogFile, IEnumerable<CompactionStep>> rewrite)
    {
        var piece = new RecordReader(scope, file) { RecordsMax = scope.LookupsMax };
        bool hasGarbage = false;
        report.BeginCheck(file);
        while (!hasGarbage && piece.Next())
        {
            yield return new CompactionStep(OnLoops: (loop, index) => Mark(piece, loop, index));
            hasGarbage = HasGarbage(piece);
            yield return new CompactionStep(Bytes: piece.Bytes);
        }

        if (!hasGarbage && piece.DamagedAt is null)
        {
            file.CleanThrough = _lastSegment;
            yield break;
        }

        foreach (CompactionStep step in rewrite(file))
            yield return step;
    }

    private void Mark(RecordReader piece, int loop, LoopIndex index)
    {
        foreach (ref FoundRecord record in piece.Records)
        {
            if (RecordTypes.IsPut(record.Type) && scope.LoopOfHash(record.Hash) == loop)
                record.IsNeeded = index.Of(NeededRecords.SpaceOf(record.Type)!.Value).RefersTo(record.At, piece.KeyOf(record), record.Hash);
        }
    }

    // Facts have no values of clients. But a clean file lets later ones drop their removals, also those of facts.
    private bool HasGarbage(RecordReader piece)
    {
        foreach (ref readonly FoundRecord record in piece.Records)
        {
            bool isGarbage = record.Type == RecordType.Fact
                ? !scope.Facts.TryFind(Encoding.ASCII.GetString(piece.KeyOf(record)), out LogPosition newest) || newest != record.At
                : NeededRecords.SpaceOf(record.Type) is not null && !record.IsNeeded;
            if (isGarbage)
                return true;
        }

        return false;
    }

    // The loops never sync these files, so a power failure could bring back the wiped bytes.
    private void SyncBacklog(string name)
    {
        try
        {
            using IStoreFile file = scope.Disk.Open(name);
            file.Sync();
        }
        catch (IOException) when (!scope.Disk.Exists(name))
        {
            // Its loop has deleted the empty file.
        }
    }

    private void Finish(StorePurge purge)
    {
        foreach (string name in BacklogNames)
            SyncBacklog(name);
        CompactedFile.DeleteLeftovers(scope);
        var bytes = new byte[FileBytes];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, scope.Time.GetUtcNow().ToUnixTimeMilliseconds());
        bytes[^1] = Convert.ToByte(purge.HasRemains);
        WholeFile.Replace(scope.Disk, FileName, bytes);
        _last = bytes;
        purge.Progress = PurgeProgress.Finished;
    }
}
