using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Index;

namespace AkkaKv.Storage;

/// <summary>
/// The durable store: an append-only log, an index in memory, one writer for all loops.
/// <see cref="Open(string, StoreOptions, int, Func{ulong, int})"/> starts a writer thread; with
/// <see cref="OpenInline"/> the caller runs the writer's steps, as a deterministic host needs.
/// </summary>
/// <remarks>The format, the recovery rules and their reasons are in <c>docs/internals/storage-format.md</c>.</remarks>
public sealed class LogStore : INodeStore
{
    private readonly OpenedLog _log;
    private readonly StoreOptions _options;
    private readonly Func<ulong, int> _loopOfHash;
    private readonly BacklogTable[] _backlogs;
    private readonly BacklogGrowth _growth;
    private readonly DiskSpace _space;
    private readonly MemorySpace _memory;
    private readonly Committer _committer;
    private readonly CommitQueue _queue;
    private readonly StoreReader?[] _loopReaders;
    private readonly Compactor _compactor;
    private readonly ReaderThreads _readers = new();
    private readonly ChangeRequests _changes;
    private readonly Thread? _writer;
    private List<StoreCompletion> _committing = [];
    private bool _written;
    private bool _disposed;

    private LogStore(OpenedLog log, StoreOptions options, Func<ulong, int> loopOfHash, bool ownThread)
    {
        _log = log;
        _options = options;
        _loopOfHash = loopOfHash;
        _queue = new CommitQueue(options.PendingBytesMax);
        _backlogs = [.. log.Indexes.SelectMany(static index => index.Backlogs)];
        _growth = new BacklogGrowth(options.Time, _backlogs.Sum(static one => one.DiskBytes));
        _space = new DiskSpace(log.Disk, log.Engine, options, _queue) { BacklogBytes = () => _backlogs.Sum(static one => one.File.Length) };
        _memory = new MemorySpace(options, new StoreContents(log.Indexes, areValuesInMemory: false));
        _committer = new Committer(log.Engine, options, log.DotsInUse, _space, log.Encryption?.NewEncryptor())
        {
            Marks = new TimeMarkWriter(log, options.Time),
            Manifest = log.Manifest,
        };
        _loopReaders = new StoreReader?[log.Indexes.Length];
        _compactor = new Compactor(log, options, loopOfHash, _queue, _committer, _space);
        _space.TemporaryBytes = () => _compactor.TemporaryBytes;
        log.Engine.SpaceForNextSegment = () => _space.ForNextSegment;
        _changes = new ChangeRequests(log, options, options.ScheduleRead ?? _readers.Run);
        _committer.Start();
        if (!ownThread)
            return;
        _writer = new Thread(RunWriter) { Name = "akkakv-store-writer", IsBackground = true };
        _writer.Start();
    }

    /// <inheritdoc/>
    public StoreIdentity Identity => _log.Identity;

    /// <inheritdoc/>
    public StoreStatus Status => new(
        Kind: "log",
        ReadOnlyBecause: _committer.Fault,
        Durability: _options.Durability,
        Keys: _log.Indexes.Sum(index => index.Of(StoreSpace.Objects).Count),
        LiveBytes: _log.Indexes.Sum(index => index.LiveBytes),
        HintKeys: _log.Indexes.Sum(index => index.Of(StoreSpace.Hints).Count),
        HintLiveBytes: _log.Indexes.Sum(index => index.Of(StoreSpace.Hints).LiveBytes),
        IndexBytes: _log.Indexes.Sum(index => index.Bytes),
        PendingBytes: _queue.PendingBytes,
        Segments: _log.Engine.Segments.Files.Count,
        LogBytes: _log.Engine.LogBytes,
        BytesWritten: _log.Engine.BytesWritten,
        Records: _committer.Records,
        Batches: _committer.Batches,
        Commits: _committer.Commits,
        Syncs: _log.Engine.Syncs,
        CutBytes: _log.CutBytes,
        PrepareFault: _log.Engine.PrepareFault)
    {
        SlowCommits = _committer.SlowCommits,
        LastSlowCommits = _committer.LastSlowCommits,
        Compaction = _compactor.Status,
        Scrub = _compactor.Scrubber.Status,
        PurgedAtMillis = _compactor.Purge.FinishedAtMillis,
        PurgeHasRemains = _compactor.Purge.HasRemains,
        Disk = _space.Status,
        DeadKeys = _log.Indexes.Sum(static index => index.Counts.Dead),
        SystemKeys = _log.Indexes.Sum(static index => index.Counts.System),
        EvictableBytes = _log.Indexes.Sum(static index => index.Eviction.Lists.Bytes),
        Backlog = DescribeBacklog(),
        PageKeys = _log.Indexes.Sum(index => index.Of(StoreSpace.Pages).Count),
        Memory = _memory.Status,
        Encryption = _compactor.Rotation?.Status,
    };

    /// <inheritdoc/>
    public KeptSegments Kept => _space.Kept;

    /// <summary>The part of <see cref="Status"/> that a host without a writer thread reads after each step.</summary>
    public (long BytesWritten, long PendingBytes, long Compactions) Progress =>
        (_log.Engine.BytesWritten, _queue.PendingBytes, _compactor.Status.Runs);

    /// <summary>
    /// For a host without a writer thread: the time until <see cref="RunIdle"/> has work; null when it has none.
    /// </summary>
    public TimeSpan? IdleDelay => _committer.IdleDelay;

    /// <summary>Opens or creates the store of a directory and starts its writer thread.</summary>
    /// <param name="loopOfHash">
    /// Maps a hash to the loop that owns it, 0 to <paramref name="loops"/> − 1. May differ between opens.
    /// </param>
    /// <exception cref="StoreOpenException">The directory cannot be opened; see that type.</exception>
    public static LogStore Open(string directory, StoreOptions options, int loops, Func<ulong, int> loopOfHash)
    {
        LocalDisk disk;
        try
        {
            disk = new LocalDisk(directory);
        }
        catch (IOException failure)
        {
            throw new StoreOpenException(
                $"Data directory {directory} cannot be created: {failure.Message}. Create it, or configure another.", failure);
        }

        return Open(disk, options, loops, loopOfHash);
    }

    /// <inheritdoc cref="Open(string, StoreOptions, int, Func{ulong, int})"/>
    public static LogStore Open(IStoreDisk disk, StoreOptions options, int loops, Func<ulong, int> loopOfHash) =>
        new(LogOpening.Run(disk, options, loops, loopOfHash), options, loopOfHash, ownThread: true);

    /// <summary>
    /// Opens the store without a writer thread: the caller runs <see cref="WriteQueued"/>, <see cref="FinishWritten"/>
    /// and <see cref="RunIdle"/>, and decides what happens between them.
    /// </summary>
    public static LogStore OpenInline(IStoreDisk disk, StoreOptions options, int loops, Func<ulong, int> loopOfHash) =>
        new(LogOpening.Run(disk, options, loops, loopOfHash), options, loopOfHash, ownThread: false);

    /// <inheritdoc/>
    public IStorePort OpenPort(int loop, Action<StoreCompletion> completed)
    {
        Invariant.Require(loop >= 0 && loop < _loopReaders.Length, "the loop is one of the store's", loop);
        Invariant.Require(_loopReaders[loop] is null, "each loop opens its port once", loop);
        LoopIndex index = _log.Indexes[loop];
        index.Patches.Load();
        index.Clock.Open(_options.Time);
        var backend = new LogBackend(index, _log, _queue, _committer, _space, _compactor.Damaged)
        {
            ScheduleRead = _options.ScheduleRead ?? _readers.Run,
            Changes = _changes,
        };
        index.Eviction.Loops = _log.Indexes;
        index.Eviction.MeasureExcess = () => Math.Max(_memory.ExcessShare, backend.ExcessShare);
        StorePort port = new StorePort(loop, completed, index, _queue, _loopOfHash, backend, _log.Facts, _memory, _loopReaders).Open();
        port.ReportMemory();
        _compactor.AddLoop(loop, completed);
        _changes.AddLoop(loop, completed);
        if (_writer is not null && _compactor.HasAllLoops)
            _compactor.StartThread();
        return port;
    }

    /// <inheritdoc/>
    public bool TryReadFact(string name, out ReadOnlyMemory<byte> value) => _log.Facts.TryRead(name, out value);

    /// <inheritdoc/>
    public void StartScrub() => _compactor.Scrubber.Request();

    /// <inheritdoc/>
    public StorePurge BeginPurge(bool hasRemains = false) => _compactor.Purge.Begin(hasRemains);

    /// <inheritdoc/>
    public bool TryBeginCheckpoint(Action<StoreCheckpoint> made)
    {
        _queue.Enqueue(new StoreCompletion(loop: -1, _ => made(MakeCheckpoint())) { MustSync = true });
        return true;
    }

    /// <summary>Takes all waiting batches and writes their records.</summary>
    /// <returns>False when no batch was waiting. When true, call <see cref="FinishWritten"/> next.</returns>
    public bool WriteQueued()
    {
        RequireInline();
        return WriteWaiting();
    }

    /// <summary>Syncs the written records as the durability level requires and calls the completions.</summary>
    public void FinishWritten()
    {
        RequireInline();
        FinishCommit();
    }

    /// <summary>
    /// The writer's work between commits: the interval's sync, preparing the next segment, and the mark.
    /// </summary>
    public void RunIdle()
    {
        RequireInline();
        WorkBetweenCommits();
    }

    /// <summary>
    /// Runs the next step of the compaction. It may post work to the loops, as completions, and to the writer.
    /// </summary>
    /// <returns>The time until the next step; null: call again when the loops and the writer have done their work.</returns>
    public TimeSpan? RunCompaction()
    {
        RequireInline();
        return _compactor.Step();
    }

    /// <summary>Commits the waiting batches, records a clean close, and releases the directory.</summary>
    public void Dispose() => Shut(cleanly: true);

    /// <summary>Releases the directory as a killed process does: without committing or recording a close.</summary>
    internal void Abandon() => Shut(cleanly: false);

    private BacklogStatus DescribeBacklog()
    {
        long bytes = _backlogs.Sum(static one => one.DiskBytes);
        string? fault = Array.Find(_backlogs, static one => one.Fault is not null)?.Fault;
        long keys = _log.Indexes.Sum(static index => index.BacklogKeys);
        return new BacklogStatus(keys, bytes, fault) { BytesPerSecond = _growth.Measure(bytes) };
    }

    // The manifest lists the keys of all files: it is read before they are held, and no file gets a newer key before the next commit.
    private StoreCheckpoint MakeCheckpoint() =>
        new(_log.Disk, _log.Manifest.Saved, _log.Engine, () => _queue.Pause(_options.Time))
        {
            PurgeStamp = _compactor.Purge.FinishedAtMillis,
        };

    private void Shut(bool cleanly)
    {
        if (_disposed)
            return;
        _disposed = true;
        _compactor.Stop();
        _readers.Stop();
        _queue.Stop();
        _writer?.Join();
        if (cleanly)
        {
            if (_written || WriteWaiting())
                FinishCommit();
            _committer.Close(_queue);
        }

        Array.ForEach(_log.Indexes, static index => index.CloseBacklogs());
        _log.Engine.Dispose();
        _log.Encryption?.Dispose();
        _log.Held.Dispose();
    }

    private void RunWriter()
    {
        while (_queue.Wait(_committer.IdleDelay))
        {
            BatchScheduling.IsOn = _queue.IsSenderBatching;
            if (WriteWaiting())
                FinishCommit();
            else
                WorkBetweenCommits();
        }
    }

    // Where writes are synced, a history ends at the last sync. So it gets the writes that have not waited for one only now.
    private void WorkBetweenCommits()
    {
        bool hadPromised = _committer.HasPromisedSync;
        _committer.RunIdle(_queue);
        if (hadPromised && !_committer.HasPromisedSync && _committer.Fault is null)
            _changes.OnCommitted();
    }

    private bool WriteWaiting()
    {
        Invariant.Require(!_written, "a commit is finished before the next begins");
        _written = _queue.TakeAll(ref _committing);
        if (_written)
            _committer.Write(_committing);
        return _written;
    }

    private void FinishCommit()
    {
        Invariant.Require(_written, "a commit is written before it is finished");
        _written = false;
        _committer.Finish(_committing);
        foreach (StoreCompletion batch in _committing)
        {
            _queue.Release(batch.Bytes);
            batch.Completed(batch);
        }

        _committing.Clear();
        if (_committer.Fault is null)
            _changes.OnCommitted();
        _compactor.NoteSealed(_log.Engine.ActiveSegment - 1);
    }

    private void RequireInline() =>
        Invariant.Require(_writer is null, "only a store opened inline lets the caller run the writer's steps");
}
