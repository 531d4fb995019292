using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Storage.Compaction;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Identity;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>
/// Turns batches into log records, decides when to sync and allocates dots. Runs on one thread, without locks. After
/// the first disk failure it writes nothing more: a failed sync means that an unknown part of the written data is lost,
/// and a second sync would report success without writing it (Rebello et al. 2020, "Can Applications Recover from fsync
/// Failures?").
/// </summary>
internal sealed class Committer(LogEngine engine, StoreOptions options, ulong dotsInUse, DiskSpace space, RecordEncryptor? encryptor)
{
    // Those with writes since the last sync.
    private readonly List<PortSequence> _unsyncedSequences = [];
    private ulong _nextDot = dotsInUse + 1;
    private ulong _dotsReserved = dotsInUse;
    private bool _mustSync;
    private bool _hasRefused;
    private bool _markWanted;
    private long _unsyncedSince;
    private bool _unsyncedWrites;
    private long _lastCommit = options.Time.GetTimestamp();
    private long _floorSaved = options.Time.GetTimestamp();
    private long _writing;
    private long _began;
    private bool _hasWaitedForIdleWork;
    private TimeSpan _pausedBefore;
    private int _fullCollectionsBefore;
    private long _commitTicks;
    private volatile string? _fault;

    /// <summary>Why the store stopped writing; null while it writes.</summary>
    public string? Fault => _fault;

    public required TimeMarkWriter Marks { get; init; }

    public required ManifestFile Manifest { get; init; }

    /// <summary>An unsynced write must be synced within the interval, at every durability level.</summary>
    public bool HasPromisedSync { get; private set; }

    public int DotsPerBlock => options.DotsPerBlock;

    /// <summary>The largest counter that may be in use. Safe to read from any thread.</summary>
    public ulong DotsReserved => Volatile.Read(ref _dotsReserved);

    public long Records { get; private set; }

    public long Batches { get; private set; }

    public long Commits { get; private set; }

    public long SlowCommits { get; private set; }

    /// <summary>The oldest comes first. Safe to read from any thread, because the list is replaced and never changed.</summary>
    public IReadOnlyList<SlowCommit> LastSlowCommits { get; private set; } = [];

    /// <summary>Times are in timestamps of <see cref="StoreOptions.Time"/>. Safe to read from any thread.</summary>
    public WriterFigures Figures => new(engine.BytesWritten, Commits, Volatile.Read(ref _commitTicks));

    /// <summary>The time until <see cref="RunIdle"/> has work; null when it has none.</summary>
    public TimeSpan? IdleDelay
    {
        get
        {
            if (_fault is not null)
                return null;
            if (engine.CanPrepare)
                return TimeSpan.Zero;
            return LogDelay is { } log && space.IdleDelay is { } disk ? (log < disk ? log : disk) : LogDelay ?? space.IdleDelay;
        }
    }

    private bool WaitsForInterval => _unsyncedWrites && (options.Durability == Durability.Interval || HasPromisedSync);

    private TimeSpan? LogDelay
    {
        get
        {
            if (WaitsForInterval)
                return Remaining(_unsyncedSince, options.SyncInterval);
            return _markWanted && !_unsyncedWrites ? Remaining(_lastCommit, options.MarkDelay) : null;
        }
    }

    /// <summary>First half of a commit: writes the records of all batches without waiting for the disk.</summary>
    public void Write(List<StoreCompletion> batches) =>
        Guard("writing", (Self: this, batches), static call => call.Self.AppendAll(call.batches));

    /// <summary>
    /// Second half of a commit: syncs as the durability level requires and sets the outcome of every batch.
    /// </summary>
    public void Finish(List<StoreCompletion> batches)
    {
        long syncing = options.Time.GetTimestamp();
        bool syncs = _fault is null && (_mustSync || SyncIsDue());
        if (syncs)
            Guard("syncing", this, static self => self.Sync());
        Batches += batches.Count;
        CountCommit();
        foreach (StoreCompletion batch in batches)
        {
            batch.Outcome = _fault is null ? StoreOutcome.Done : StoreOutcome.Failed;
            batch.Sync = syncs ? (syncing, _lastCommit) : null;
        }

        Guard("preparing", this, static self => self.Prepare());
        if (_fault is null && Remaining(_floorSaved, options.MarkDelay) == TimeSpan.Zero)
            SaveFloor();
        NoteIfSlow(syncing);
    }

    /// <summary>Finds out whether the disk has space before the first write.</summary>
    public void Start() => Guard("opening", space.Measure);

    /// <summary>Work between commits: the interval's sync, preparing the next segment, and the mark.</summary>
    /// <param name="queue">If a batch arrives meanwhile, the time of this work counts for its commit.</param>
    public void RunIdle(CommitQueue queue) => Guard("syncing", () =>
    {
        StartTiming();
        if (SyncIsDue())
            Sync();
        if (engine.CanPrepare)
            engine.Prepare(idle: true);
        if (_markWanted && !_unsyncedWrites && Remaining(_lastCommit, options.MarkDelay) == TimeSpan.Zero)
            Mark();
        space.Measure();
        _hasWaitedForIdleWork = queue.HasBatches;
    });

    /// <summary>Makes everything durable, then records a clean close in the log.</summary>
    /// <remarks>A write that the log lacks may have reached other owners, so then the next opening must find a crash.</remarks>
    public void Close(CommitQueue queue) => Guard("closing", () =>
    {
        if (Marks.IsDueAtClose)
            Marks.TryAppend();

        // Two syncs, in this order: the closed record must not become durable before the records that it vouches for.
        engine.Sync();
        bool lacksWrites = options.Durability == Durability.Always && (_hasRefused || queue.HasRefused || queue.PendingBytes > 0);
        engine.TryAppend(lacksWrites ? RecordType.Mark : RecordType.Closed, default, default, out _);
        engine.Sync();
        SaveFloor();
    });

    private void AppendAll(List<StoreCompletion> batches)
    {
        if (!_hasWaitedForIdleWork)
            StartTiming();
        (_writing, _hasWaitedForIdleWork) = (options.Time.GetTimestamp(), false);

        // The compaction sends a batch when a mark is due. The mark comes first, because only earlier commits have ended.
        if (batches.Exists(static batch => batch.Loop < 0) && Marks.IsDue && Marks.TryAppend())
            NoteWritten();
        foreach (StoreCompletion batch in batches)
        {
            _mustSync |= batch.MustSync;
            Append(batch.Operations, batch.Sequence);
            if (batch.SealsSegment)
                engine.Seal();
        }

        engine.Write();
    }

    private void Prepare()
    {
        engine.Prepare(idle: false);
        space.Measure();
    }

    private void StartTiming() => (_began, _pausedBefore, _fullCollectionsBefore) =
        (options.Time.GetTimestamp(), GC.GetTotalPauseDuration(), GC.CollectionCount(GC.MaxGeneration));

    private void CountCommit()
    {
        _lastCommit = options.Time.GetTimestamp();
        Commits++;

        // A read-only store writes nothing, so its commits have no start.
        if (_fault is null)
            Volatile.Write(ref _commitTicks, _commitTicks + _lastCommit - _writing);
    }

    private void NoteIfSlow(long syncing)
    {
        TimeProvider time = options.Time;
        TimeSpan whole = time.GetElapsedTime(_began);
        if (_fault is not null || whole <= SlowCommit.Threshold)
            return;
        var slow = new SlowCommit(
            time.GetUtcNow(), time.GetElapsedTime(_writing, syncing), time.GetElapsedTime(syncing, _lastCommit),
            GC.GetTotalPauseDuration() - _pausedBefore, GC.CollectionCount(GC.MaxGeneration) > _fullCollectionsBefore)
        {
            Maintenance = whole - time.GetElapsedTime(_writing, _lastCommit),
        };
        LastSlowCommits = [.. LastSlowCommits.TakeLast(SlowCommit.RememberedMax - 1), slow];
        SlowCommits++;
    }

    [SuppressMessage("Design", "CA1517", Justification = "The loop writes the results into the span.")]
    private void Append(Span<StagedOperation> operations, PortSequence? sequence)
    {
        foreach (ref StagedOperation operation in operations)
        {
            if (operation.Kind == StagedKind.Dots)
            {
                operation.IsRefused = !TryTakeDots(out ulong first);
                operation.FirstDot = first;
                continue;
            }

            if (operation.Kind == StagedKind.Fact)
            {
                AppendFact(ref operation);
                continue;
            }

            if (operation.Number == 0 || sequence!.Admits(ref operation))
                AppendKey(ref operation, sequence);
        }
    }

    private void AppendKey(ref StagedOperation operation, PortSequence? sequence)
    {
        RecordType type = operation.Kind == StagedKind.Put ? RecordTypes.PutIn(operation.Space) : RecordTypes.RemovedIn(operation.Space);
        operation.IsRefused = operation.Space == StoreSpace.Entries && !TryRaiseManifest();
        if (!operation.IsRefused)
            Append(ref operation, type, operation.Key!.Span);
        if (operation.IsRefused)
            return;

        // A vote is a promise to other nodes, like a fact.
        _mustSync |= operation is { Sync: SyncNeed.Now } or { Sync: SyncNeed.Default, Key: { IsStrong: true } or { IsDecision: true } };
        HasPromisedSync |= operation.Sync == SyncNeed.Later || operation.Number != 0;
        if (operation.Number == 0)
            return;
        if (!sequence!.HasUnsynced)
            _unsyncedSequences.Add(sequence);
        sequence.OnWritten(operation);
    }

    private bool TryRaiseManifest()
    {
        try
        {
            Manifest.RaiseTo(Identity.Manifest.EntriesVersion);
            return true;
        }
        catch (DiskFullException)
        {
            return false;
        }
    }

    // The disk may have been filled by others since the operation was accepted. The log is not affected, and the operation is refused.
    private void Append(ref StagedOperation operation, RecordType type, ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> value = operation.Object.Span;
        if (encryptor is not null && RecordTypes.IsPut(type))
        {
            type = RecordTypes.EncryptedOf(type);
            value = encryptor.Encrypt(type, key, value);
        }

        operation.RecordBytes = RecordFormat.SizeOf(key.Length, value.Length);
        operation.IsRefused = !engine.TryAppend(type, key, value, out LogPosition at);
        operation.At = at;
        _hasRefused |= operation.IsRefused;
        if (operation.IsRefused)
            return;
        Records++;
        NoteWritten(operation.Sync);
    }

    // Facts are synced at every durability level: other nodes rely on what this node has promised.
    private void AppendFact(ref StagedOperation operation)
    {
        Span<byte> key = stackalloc byte[FactTable.NameCharsMax];
        int length = Encoding.ASCII.GetBytes(operation.Fact!, key);
        Append(ref operation, RecordType.Fact, key[..length]);
        _mustSync |= !operation.IsRefused;
    }

    // A reservation is synced at every durability level: a repeated dot would corrupt the objects of all replicas, not
    // only of this one.
    private bool TryTakeDots(out ulong first)
    {
        first = _nextDot;
        ulong last = _nextDot + (ulong)options.DotsPerBlock - 1;
        if (last > _dotsReserved && !TryReserveDots(Math.Max(last, _dotsReserved + (ulong)options.DotsPerReservation)))
            return false;
        _nextDot = last + 1;
        return true;
    }

    private bool TryReserveDots(ulong last)
    {
        Span<byte> number = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(number, last);
        if (!engine.TryAppend(RecordType.DotsReserved, default, number, out _))
            return false;
        Volatile.Write(ref _dotsReserved, last);
        NoteWritten();
        _mustSync = true;
        return true;
    }

    private void NoteWritten(SyncNeed sync = SyncNeed.Default)
    {
        _markWanted = true;
        _mustSync |= options.Durability == Durability.Always && sync != SyncNeed.Later;
        if (_unsyncedWrites)
            return;
        _unsyncedWrites = true;
        _unsyncedSince = options.Time.GetTimestamp();
    }

    private bool SyncIsDue() => WaitsForInterval && Remaining(_unsyncedSince, options.SyncInterval) == TimeSpan.Zero;

    private void Sync()
    {
        engine.Sync();
        _mustSync = false;
        _unsyncedWrites = false;
        ReportSync(isDone: true);
    }

    private void ReportSync(bool isDone)
    {
        foreach (PortSequence sequence in _unsyncedSequences)
            sequence.OnSyncEnded(isDone);
        _unsyncedSequences.Clear();
        HasPromisedSync = false;
    }

    // A mark is not synced: it states what is already true, and the system writes it to disk in its own time. On a full disk there may
    // be no space for it.
    private void Mark()
    {
        engine.TryAppend(RecordType.Mark, default, default, out _);
        engine.Write();
        SaveFloor();
        _markWanted = false;
    }

    private void SaveFloor()
    {
        engine.SaveFloor();
        _floorSaved = options.Time.GetTimestamp();
    }

    private TimeSpan Remaining(long since, TimeSpan delay)
    {
        TimeSpan remaining = delay - options.Time.GetElapsedTime(since);
        return remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero;
    }

    private void Guard(string what, Action work) => Guard(what, work, static run => run());

    // With its argument apart, the work of a commit needs no closure.
    private void Guard<T>(string what, T argument, Action<T> work)
    {
        if (_fault is not null)
            return;
        try
        {
            work(argument);
        }
        catch (IOException failure)
        {
            _fault = $"{what} the log failed ({failure.Message}). " +
                "Check the disk and its free space, then restart the node.";
            options.BecameReadOnly?.Invoke(_fault);
            ReportSync(isDone: false);
        }
    }
}
