using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Compaction;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Identity;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>
/// Frees the space of superseded records: chooses files, and carries out the steps of <see cref="RunRewrite"/>. Questions to the loops
/// travel as completions do, so a loop answers after it has applied all earlier ones, and no index needs a lock. Steps run on a thread of
/// the store, or on the caller's.
/// </summary>
internal sealed class Compactor
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(30);

    private readonly object _gate = new();
    private readonly OpenedLog _log;
    private readonly StoreOptions _options;
    private readonly CommitQueue _queue;
    private readonly Committer _committer;
    private readonly DiskSpace _space;
    private readonly CompactionScope _scope;
    private readonly CompactionPace _pace;
    private readonly RunPlanner _planner;
    private readonly CompactionReport _report;
    private readonly Action<StoreCompletion>?[] _loops;
    private readonly MissingIndexes _indexes;
    private IEnumerator<CompactionStep> _steps;
    private RunRewrite? _rewrite;
    private Thread? _thread;
    private volatile uint _sealed;
    private volatile int _awaited;
    private bool _isResting;
    private bool _isNoticed;
    private bool _stopping;

    public Compactor(
        OpenedLog log, StoreOptions options, Func<ulong, int> loopOfHash, CommitQueue queue, Committer committer, DiskSpace space)
    {
        (_log, _options, _queue, _committer, _space) = (log, options, queue, committer, space);
        Damaged = new DamagedFiles(log.Identity.Directory, log.Engine.Segments, options.FoundDamage);
        _planner = new RunPlanner(log, options, space, Damaged);
        _pace = new CompactionPace(options.Time, options.SegmentBytes / 64);
        _scope = new CompactionScope(
            log.Disk, log.Identity.StoreId, log.Engine.Segments, log.Facts, loopOfHash, options.SegmentBytes, options.CompactionPieceBytes)
        {
            Floor = () => log.Engine.Floor,
            LookupsMax = () => Array.Exists(log.Indexes, static index => index.HasBacklogFile) ? _pace.SlowLookupsMax : int.MaxValue,
            IsUrgent = () => _planner.IsUrgent,
            BytesWritten = () => log.Engine.BytesWritten,
            FreedSliceBytes = options.FreedSliceBytes,
            WorkBytesMax = options.WorkBytesMax,
            Time = options.Time,
        };
        _report = new CompactionReport(options);
        _loops = new Action<StoreCompletion>?[log.Indexes.Length];
        Scrubber = new Scrubber(_scope, options, log.Indexes.Length, Damaged, _report);
        Rotation = log.Encryption is { } encryption ? new KeyRotation(encryption, _scope, options, space, Damaged) : null;
        Purge = new LogPurge(_scope, space, Damaged, _report, () => new BacklogPurge(_loops!).Begin());
        _indexes = new MissingIndexes(_scope, () => space.HasSpaceForIndex, _report.BeginIndex, Damaged.Add);
        _sealed = log.Engine.ActiveSegment - 1;
        _steps = Run().GetEnumerator();
    }

    public CompactionStatus Status => _report.Status;

    public DamagedFiles Damaged { get; }

    public Scrubber Scrubber { get; }

    public LogPurge Purge { get; }

    /// <summary>Null without encryption.</summary>
    public KeyRotation? Rotation { get; }

    /// <summary>See <see cref="RunRewrite.TemporaryBytes"/>. Safe to read from any thread.</summary>
    public long TemporaryBytes => _rewrite?.TemporaryBytes ?? 0;

    /// <summary>Compaction begins when every loop can be asked.</summary>
    public bool HasAllLoops => Array.TrueForAll(_loops, static loop => loop is not null);

    public void AddLoop(int loop, Action<StoreCompletion> completed) => _loops[loop] = completed;

    public void StartThread()
    {
        _thread = new Thread(RunThread) { Name = "akkakv-store-compactor", IsBackground = true };
        _thread.Start();
    }

    public void Stop()
    {
        lock (_gate)
        {
            _stopping = true;
            Monitor.PulseAll(_gate);
        }

        _thread?.Join();
    }

    /// <summary>
    /// All completions of the segments up to this one were sent to the loops. Only such segments are compacted: the index would not refer
    /// to the records of a commit in progress, and they would be taken for superseded ones.
    /// </summary>
    public void NoteSealed(uint segment)
    {
        if (segment == _sealed)
            return;
        lock (_gate)
        {
            _sealed = segment;
            _isNoticed = true;
            Monitor.PulseAll(_gate);
        }
    }

    /// <summary>Runs the next step.</summary>
    /// <returns>The time until the one after it; null: when the loops and the writer have done what this one needs.</returns>
    public TimeSpan? Step()
    {
        if (_awaited > 0)
            return null;
        if (_report.IsStopped)
            Rotation?.CheckKeys();
        if (!HasAllLoops || _report.IsStopped)
            return _options.CompactionInterval;
        if (_committer.Fault is not null)
            return Stopped("the store takes no more writes", isFault: false);
        try
        {
            _steps.MoveNext();
            return Begin(_steps.Current);
        }
        catch (IOException failure)
        {
            return GiveUp(failure);
        }
    }

    private bool IsShort => _space.Status.Shortage is not null;

    private bool LacksSpace => IsShort || _planner.IsCramped;

    private bool WaitsForBackup => _scope.Segments.Files.Any(static file => file.IsHeld) || _space.KeptFiles.Count > 0;

    // A key rotation or a purge takes the next file without a rest.
    private bool IsGoingThroughLog => Rotation is { HasRewritten: true } || Purge.HasAdvanced;

    private IEnumerable<CompactionStep> Run()
    {
        long looked = -1;
        uint last = 0;
        while (true)
        {
            _pace.Observe(_committer.Figures, isCompacting: false);
            // Read before the loops are asked for damaged keys: only then do their answers cover these segments.
            uint complete = _sealed;
            foreach (CompactionStep step in StepsBesideRuns(complete))
            {
                looked = -1;
                yield return step;
            }

            // Without writes since a thorough look, another one finds nothing, unless the disk has become full. But a commit seals
            // its segment after its writes, and the look may have come between the two.
            if (_sealed > 0 && (IsShort || looked != _log.Engine.BytesWritten || last != _sealed))
            {
                looked = _pace.IsIdle && !WaitsForBackup ? _log.Engine.BytesWritten : -1;
                last = _sealed;
                var use = new IReadOnlyDictionary<uint, long>[_loops.Length];
                var inBacklog = new IReadOnlyDictionary<uint, long>[_loops.Length];
                yield return new CompactionStep(
                    OnLoops: (loop, index) => (use[loop], inBacklog[loop]) = (index.Files.Copy(), index.Files.CopyBacklog()));
                _planner.ClearUrgency();
                IReadOnlyList<LogFile> run = _options.Compacts || LacksSpace
                    ? _planner.Choose(use, inBacklog, last, _pace.IsIdle, isRotating: IsGoingThroughLog)
                    : [];
                foreach (CompactionStep step in _indexes.Write(FilesToIndex(run, last)))
                    yield return step;
                if (_indexes.HasFailed)
                    looked = -1;
                if (run.Count > 0)
                {
                    looked = -1;
                    foreach (CompactionStep step in Rewrite(run, salvage: null, last))
                        yield return step;
                    continue;
                }
            }

            if (Scrubber.IsScrubDue)
            {
                // If the last choice was urgent, it found no run, so hurrying would free nothing. Later urgency ends the scrub's pauses.
                if (_planner.WasChoiceUrgent)
                    _planner.ClearUrgency();
                foreach (CompactionStep step in Scrubber.VerifyNextFile())
                    yield return step;
                continue;
            }

            if (IsGoingThroughLog)
                continue;
            _report.Rest(hasDamage: Damaged.Files.Count > 0, WaitsForBackup);
            _isResting = true;
            yield return default;
            _isResting = false;
        }
    }

    private IEnumerable<CompactionStep> StepsBesideRuns(uint complete) =>
        Scrubber.RemoveDamage((file, check) => ReplaceDamaged(file, check, complete))
            .Concat(_committer.Marks.IsDue ? [new CompactionStep(SyncsLog: true)] : [])
            .Concat(Rotation?.Steps(complete, LacksSpace, (file, keys) => Rewrite([file], salvage: null, complete, keys)) ?? [])
            .Concat(Purge.Steps(complete, LacksSpace, file => Rewrite([file], salvage: null, complete)));

    // The files of the run need no index any more. When it is urgent, the list ends early: the run or the next choice comes first.
    private IEnumerable<LogFile> FilesToIndex(IReadOnlyList<LogFile> run, uint last) => _scope.Segments.Files
        .TakeWhile(file => file.Name.Last <= last)
        .Except(run)
        .TakeWhile(_ => !_planner.IsUrgent || (run.Count == 0 && _sealed == last));

    // On a full disk the reserved space is for the compactions that free more.
    private IEnumerable<CompactionStep> ReplaceDamaged(LogFile file, FileCheck check, uint complete)
    {
        if (LacksSpace)
            return [];
        if (file.Name.Last <= complete)
            return Rewrite([file], new Salvage(check, _log.Session, _committer.DotsReserved), complete);
        return file.Name.Last > _sealed ? [new CompactionStep(SealsSegment: true)] : [];
    }

    private IEnumerable<CompactionStep> Rewrite(IReadOnlyList<LogFile> run, Salvage? salvage, uint lastSealed, RunEncryption? keys = null)
    {
        _log.Manifest.RaiseTo(Manifest.CompactedVersion);
        _report.Begin(run);
        _rewrite = new RunRewrite(_scope, run, salvage, lastSealed, keys ?? Rotation?.ForCopyOf(run) ?? default);
        foreach (CompactionStep step in _rewrite.Steps())
        {
            if (salvage is not null && IsShort && _rewrite.Result is null)
                throw new DiskFullException("the disk became nearly full while a damaged file was replaced");
            yield return step;
        }

        if (_rewrite.Damage is { } damage)
            NoteDamage(damage);
        else
            _report.End(_rewrite.Replaced, _rewrite.Result!, _log.Engine.LogBytes);
        foreach (LogFile replaced in _rewrite.Replaced)
            Damaged.Remove(replaced);
        _rewrite = null;
    }

    private void NoteDamage(LogPosition at)
    {
        Damaged.Add(at, key: null);
        if (_rewrite!.IsPublishing)
            Stopped($"{Damaged.PlaceOf(at)} is damaged", isFault: true);
        else
            CompactedFile.DeleteUnfinished(_log.Disk);
    }

    private TimeSpan? Begin(in CompactionStep step)
    {
        if (step.OnLoops is { } work)
        {
            _awaited = _loops.Length;
            foreach (int loop in Enumerable.Range(0, _loops.Length))
                Ask(loop, (index, _) => work(loop, index));
            return null;
        }

        if (step.Notices is { } notices)
        {
            _awaited = 1;
            Ask(loop: 0, (_, send) => Notify(notices, send));
            return null;
        }

        if (step.SyncsLog || step.SealsSegment)
        {
            _awaited = 1;
            // A failed sync makes the store read-only, which the next step finds.
            _queue.Enqueue(new StoreCompletion(loop: -1, _ => NoteAnswer()) { MustSync = true, SealsSegment = step.SealsSegment });
            return null;
        }

        if (step.Bytes == 0)
            return _options.CompactionInterval;
        _pace.Observe(_committer.Figures, isCompacting: true);
        _report.Advance(step.Bytes, _pace.IsSlowed && !_planner.IsUrgent);
        TimeSpan pause = _planner.IsUrgent ? TimeSpan.Zero : _pace.PauseAfter(step.Bytes);
        return pause > step.PauseMin ? pause : step.PauseMin;
    }

    // The store knows no partitions. The gateway finds the actor of each key.
    private void Notify(IReadOnlyList<StoreRecordDamaged> notices, Action<Address, Message> send)
    {
        foreach (StoreRecordDamaged notice in notices)
            send(new Address(new NodeId(_options.Node), ActorRole.Gateway, 0), notice);
    }

    private void Ask(int loop, Action<LoopIndex, Action<Address, Message>> work)
    {
        Action<StoreCompletion> completed = _loops[loop]!;
        completed(new StoreCompletion(loop, completed)
        {
            Work = (index, send) =>
            {
                work(index, send);
                NoteAnswer();
            },
        });
    }

    private void NoteAnswer()
    {
        lock (_gate)
        {
            _awaited--;
            if (_awaited == 0)
                Monitor.PulseAll(_gate);
        }
    }

    // A new file that may have its name replaces the old ones at the next open: until then nothing may change which files it covers.
    private TimeSpan? GiveUp(IOException failure)
    {
        bool isPublishing = _rewrite is { IsPublishing: true };
        _rewrite = null;
        if (isPublishing)
            return Stopped(failure.Message, isFault: true);
        // The removals that must stay may make the copy of several files larger than the reserved space. So may files from a time with
        // larger segments. Next, a single file is chosen that fits.
        _planner.IsCramped = failure is DiskFullException;
        _steps = Run().GetEnumerator();
        _report.Fail(failure.Message, "It is tried again.");
        try
        {
            CompactedFile.DeleteUnfinished(_log.Disk);
        }
        catch (IOException)
        {
            // The next compaction deletes the file before it begins.
        }

        return RetryDelay;
    }

    private TimeSpan? Stopped(string reason, bool isFault)
    {
        _report.Stop(reason, isFault);
        return _options.CompactionInterval;
    }

    private void RunThread()
    {
        while (Wait(Step()))
        {
        }
    }

    /// <returns>False when the store is closing.</returns>
    private bool Wait(TimeSpan? pause)
    {
        lock (_gate)
        {
            if (pause is null)
            {
                while (_awaited > 0 && !_stopping)
                    Monitor.Wait(_gate);
            }
            else if (pause > TimeSpan.Zero && !_stopping && !(_isResting && _isNoticed))
            {
                Monitor.Wait(_gate, pause.Value);
            }

            // A notice ends only one rest. Otherwise the thread would spin whenever the next step does not look at the files.
            if (_isResting)
                _isNoticed = false;
            return !_stopping;
        }
    }
}
