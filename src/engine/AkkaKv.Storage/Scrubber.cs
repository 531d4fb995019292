using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Compaction;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>
/// Finds damage in the log and removes it, as steps between those of the compaction. A scrub verifies every file in turn. The reasons for
/// the order of the steps are in <c>docs/adr/0031-heal-a-damaged-record-from-all-other-owners.md</c>.
/// </summary>
internal sealed class Scrubber(CompactionScope scope, StoreOptions options, int loops, DamagedFiles damaged, CompactionReport report)
{
    // Each attempt reads the damaged files, and other owners may be away for hours.
    private const int RetryIntervalsMax = 64;

    private volatile bool _isRequested;
    private long _scrubs;
    private long _scrubbedAt = options.Time.GetTimestamp();

    // The segments that the running scrub has yet to verify; none while the first is larger.
    private (uint First, uint Last) _left = (1, 0);
    private long _triedAt;
    private int _retryIntervals;
    private long _damagedKeys;

    public ScrubStatus Status => new(Volatile.Read(ref _scrubs), damaged.Files.Count);

    /// <summary>Whether <see cref="VerifyNextFile"/> has work.</summary>
    public bool IsScrubDue => _isRequested || _left.First <= _left.Last
        || options.Time.GetElapsedTime(_scrubbedAt) >= (_scrubs == 0 ? options.ScrubDelay : options.ScrubInterval);

    /// <summary>Starts a scrub as soon as none is running. Safe to call from any thread.</summary>
    public void Request() => _isRequested = true;

    /// <summary>One file at a time, so that a compaction never waits for a whole scrub.</summary>
    public IEnumerable<CompactionStep> VerifyNextFile()
    {
        if (_left.First > _left.Last)
        {
            _isRequested = false;
            _left = (1, scope.Segments.Files[^1].Name.Last);
        }

        LogFile file = scope.Segments.Files.First(candidate => candidate.Name.Last >= _left.First);
        var check = new FileCheck(scope, file);
        report.BeginCheck(file);
        foreach (CompactionStep step in check.Steps())
            yield return step;
        if (check.Damage.Count > 0)
            damaged.Add(file);
        _left.First = file.Name.Last + 1;
        if (_left.First <= _left.Last)
            yield break;
        _scrubbedAt = options.Time.GetTimestamp();
        Volatile.Write(ref _scrubs, _scrubs + 1);
    }

    /// <summary>Has the keys in damaged files healed, and then the files replaced. Does nothing while no attempt is due.</summary>
    /// <param name="replace">Replaces a file in whose damaged ranges no key has its newest record.</param>
    public IEnumerable<CompactionStep> RemoveDamage(Func<LogFile, FileCheck, IEnumerable<CompactionStep>> replace)
    {
        if (_retryIntervals > 0 && options.Time.GetElapsedTime(_triedAt) < _retryIntervals * options.CompactionInterval)
            yield break;
        long keysBefore = _damagedKeys;
        _damagedKeys = 0;
        // Only the oldest file is replaced: its replacement reads all older ones, and compactions wait meanwhile.
        IReadOnlyList<LogFile> files = damaged.Files;
        foreach (CompactionStep step in files.SelectMany(file => Examine(file, file == files[0] ? replace : static (_, _) => [])))
            yield return step;
        _triedAt = options.Time.GetTimestamp();
        if (damaged.Files.Count < Math.Max(1, files.Count))
            _retryIntervals = 0;
        else
            _retryIntervals = _damagedKeys != keysBefore ? 1 : Math.Clamp(2 * _retryIntervals, 1, RetryIntervalsMax);
    }

    private IEnumerable<CompactionStep> Examine(LogFile file, Func<LogFile, FileCheck, IEnumerable<CompactionStep>> replace)
    {
        var check = new FileCheck(scope, file);
        var keys = new DamagedKeys(check, loops);
        report.BeginCheck(file);
        foreach (CompactionStep step in check.Steps().Concat(keys.Steps()))
            yield return step;
        foreach (DamagedKey found in keys.Found)
            damaged.Add(found.At, found.Key);
        foreach (LogRange range in check.Damage)
            damaged.Add(range.Start, key: null);
        _damagedKeys += keys.Count;

        if (check.Damage.Count == 0)
        {
            damaged.Remove(file);
        }
        else if (keys.Count > 0)
        {
            // A replica heals a record only when its read fails.
            yield return new CompactionStep(OnLoops: (_, index) => keys.Found.ToList().ForEach(found => index.Uncache(found.Key)));
            yield return new CompactionStep(Notices: [.. keys.Found.Select(found => new StoreRecordDamaged(found.Key, found.Space))]);
        }
        else
        {
            foreach (CompactionStep step in replace(file, check))
                yield return step;
        }
    }
}
