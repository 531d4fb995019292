using AkkaKv.Storage.Compaction;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>Decides which files are compacted next, and how urgently (ADR 58). Only the compaction's thread uses it.</summary>
internal sealed class RunPlanner(OpenedLog log, StoreOptions options, DiskSpace space, DamagedFiles damaged)
{
    // A run frees nothing before its end, and clients write meanwhile.
    private const double UrgentRunSegments = 1.5;

    private readonly RemovalSweep _sweep = new(options.SegmentBytes);
    private readonly DyingFiles _dying = new(options.Time);
    private long _urgentAfterBytes = long.MaxValue;

    /// <summary>The disk is nearly full, or the log is near its bound. Writes during a run can make it urgent.</summary>
    public bool IsUrgent => log.Engine.BytesWritten >= _urgentAfterBytes;

    /// <summary>The value of <see cref="IsUrgent"/> at the last choice.</summary>
    public bool WasChoiceUrgent { get; private set; }

    /// <summary>The last copy did not fit on the disk, so the next run is a single file that fits.</summary>
    public bool IsCramped { get; set; }

    /// <summary>Nothing is urgent until the next choice.</summary>
    public void ClearUrgency() => _urgentAfterBytes = long.MaxValue;

    /// <param name="use">For each loop, the live bytes by file id.</param>
    /// <param name="inBacklog">For each loop, the records in a backlog by file id.</param>
    /// <param name="last">The last segment that may be compacted.</param>
    /// <returns>No files when nothing is worth the work.</returns>
    public IReadOnlyList<LogFile> Choose(
        IReadOnlyDictionary<uint, long>[] use, IReadOnlyDictionary<uint, long>[] inBacklog, uint last, bool isIdle, bool isRotating)
    {
        // A full disk needs all of its garbage back. A cache fills every file with tombstones, so none would be compacted before reaping.
        bool isFull = space.Status.Shortage is not null;
        _dying.Observe(isFull || IsCramped || Array.Exists(log.Indexes, static loop => loop.Eviction.IsTracking) ? [] : inBacklog);
        FileNeed[] files = Array.ConvertAll(NeedsOf(use, last), need => need with { LiveBytes = _dying.WeightOf(need) });
        long headroom = UrgentLogBytes(files.Sum(static file => file.LiveBytes)) - log.Engine.LogBytes;
        _urgentAfterBytes = isFull ? 0 : log.Engine.BytesWritten + headroom;
        WasChoiceUrgent = IsUrgent;
        if (!WasChoiceUrgent)
            files = Array.ConvertAll(files, need => _dying.IsEmptying(need.File.Name.Id) ? new(need.File, TooMuch(need.File)) : need);
        double gainMin = isFull ? RunChoice.GainWhileFull : isIdle ? RunChoice.GainWhileIdle : RunChoice.GainWhileBusy;
        // A sweep and a key rotation rewrite a file between any two runs. Short runs would give them most of the time.
        bool isRunShort = IsUrgent && !isRotating && !_sweep.IsRunning(files);
        long runBytesMax = IsCramped ? 0 : isRunShort ? (long)(UrgentRunSegments * options.SegmentBytes) : long.MaxValue;
        long copyBytesMax = IsCramped ? space.ForCompaction : long.MaxValue;
        IsCramped = false;
        ChosenRun best = RunChoice.Of(files, options.SegmentBytes, gainMin, runBytesMax, copyBytesMax);
        return _sweep.Choose(files, best, space.ForCompaction, isFull);
    }

    // Urgency starts one segment below twice the live data. A small log may have two segments of garbage, or it would always be urgent.
    private long UrgentLogBytes(long liveBytes) => Math.Max((2 * liveBytes) - options.SegmentBytes, liveBytes + (2 * options.SegmentBytes));

    private FileNeed[] NeedsOf(IReadOnlyDictionary<uint, long>[] use, uint last)
    {
        var live = new Dictionary<uint, long>();
        log.Facts.AddTo(live);
        foreach ((uint file, long bytes) in use.SelectMany(loop => loop))
            live[file] = live.GetValueOrDefault(file) + bytes;
        // The copy of a file that a checkpoint holds would take space and free none.
        HashSet<LogFile> staying = [.. damaged.Files, .. space.KeptFiles, .. log.Engine.Segments.Files.Where(static file => file.IsHeld)];
        return
        [
            .. log.Engine.Segments.Files.TakeWhile(file => file.Name.Last <= last)
                .Select(file => new FileNeed(file, staying.Contains(file) ? TooMuch(file) : live.GetValueOrDefault(file.Name.Id))),
        ];
    }

    // So much live data keeps a file out of every run, while the files before and after it are compacted.
    private long TooMuch(LogFile file) => Math.Max(file.Bytes, options.SegmentBytes) + 1;
}
