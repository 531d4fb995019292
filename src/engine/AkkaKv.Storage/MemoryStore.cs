using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Index;

namespace AkkaKv.Storage;

/// <summary>
/// A store without durability, behind the same ports. Every instance has a new writer id, as a node that returns empty
/// must.
/// </summary>
public sealed class MemoryStore : INodeStore
{
    private readonly LoopIndex[] _indexes;
    private readonly MemoryBackend?[] _backends;
    private readonly StoreReader?[] _readers;
    private readonly Action<StoreCompletion>[] _loops;
    private readonly StoreOptions _options;
    private readonly Func<ulong, int> _loopOfHash;
    private readonly CommitQueue _pending;
    private readonly FactTable _facts = new();
    private readonly MemorySpace _memory;
    private long _lastDot;

    public MemoryStore(StoreOptions options, int loops, Func<ulong, int> loopOfHash)
    {
        options.Validate();
        _options = options;
        _loopOfHash = loopOfHash;
        _pending = new CommitQueue(options.PendingBytesMax);
        _indexes = Enumerable.Range(0, loops).Select(_ => new LoopIndex(options.Partitions, isOrdered: true)).ToArray();
        _memory = new MemorySpace(options, new StoreContents(_indexes, areValuesInMemory: true));
        _readers = new StoreReader?[loops];
        _backends = new MemoryBackend?[loops];
        _loops = new Action<StoreCompletion>[loops];
        long share = options.MemoryBytesMax == 0 ? long.MaxValue : options.MemoryBytesMax / loops;
        foreach ((int loop, LoopIndex index) in _indexes.Index())
            index.UseBacklogs(new TemporaryDisk(), loop, options.Backlog, share, (space, number) => _backends[loop]!.Spill(space, number));
        ulong actor = options.DrawId();
        actor = actor == 0 ? 1 : actor;
        Identity = new StoreIdentity(actor, 0, "memory", options.Node, options.Cluster, options.Time.GetUtcNow(), null) { VoterId = actor };
    }

    /// <inheritdoc/>
    public StoreIdentity Identity { get; }

    /// <inheritdoc/>
    public StoreStatus Status => new(
        Kind: "memory",
        ReadOnlyBecause: null,
        Durability: null,
        Keys: _indexes.Sum(index => index.Of(StoreSpace.Objects).Count),
        LiveBytes: _indexes.Sum(index => index.LiveBytes),
        HintKeys: _indexes.Sum(index => index.Of(StoreSpace.Hints).Count),
        HintLiveBytes: _indexes.Sum(index => index.Of(StoreSpace.Hints).LiveBytes),
        IndexBytes: _indexes.Sum(index => index.Bytes),
        PendingBytes: _pending.PendingBytes,
        Segments: 0,
        LogBytes: 0,
        BytesWritten: 0,
        Records: 0,
        Batches: _backends.Sum(backend => backend?.Batches ?? 0),
        Commits: 0,
        Syncs: 0,
        CutBytes: 0,
        PrepareFault: null)
    {
        DeadKeys = _indexes.Sum(static index => index.Counts.Dead),
        SystemKeys = _indexes.Sum(static index => index.Counts.System),
        PageKeys = _indexes.Sum(index => index.Of(StoreSpace.Pages).Count),
        EvictableBytes = _indexes.Sum(static index => index.Eviction.Lists.Bytes),
        Backlog = DescribeBacklog(),
        Memory = _memory.Status,
    };

    /// <inheritdoc/>
    public IStorePort OpenPort(int loop, Action<StoreCompletion> completed)
    {
        Invariant.Require(loop >= 0 && loop < _backends.Length, "the loop is one of the store's", loop);
        Invariant.Require(_backends[loop] is null, "each loop opens its port once", loop);
        var backend = new MemoryBackend(_indexes[loop], _pending, TakeDots, Identity.WriterId, _options.DotsPerBlock);
        (_indexes[loop].Eviction.Loops, _indexes[loop].Eviction.MeasureExcess) = (_indexes, () => _memory.ExcessShare);
        (_backends[loop], _loops[loop]) = (backend, completed);
        _indexes[loop].Clock.Open(_options.Time);
        return new StorePort(loop, completed, _indexes[loop], _pending, _loopOfHash, backend, _facts, _memory, _readers).Open();
    }

    /// <inheritdoc/>
    public bool TryReadFact(string name, out ReadOnlyMemory<byte> value) => _facts.TryRead(name, out value);

    /// <summary>Does nothing: there is no disk.</summary>
    public void StartScrub()
    {
    }

    /// <inheritdoc/>
    public StorePurge BeginPurge(bool hasRemains = false) => new BacklogPurge(_loops).Begin();

    /// <inheritdoc/>
    public bool TryBeginCheckpoint(Action<Backup.StoreCheckpoint> made) => false;

    public void Dispose() => Array.ForEach(_indexes, static index => index.CloseBacklogs());

    private BacklogStatus? DescribeBacklog()
    {
        BacklogTable[] backlogs = [.. _indexes.SelectMany(static index => index.Backlogs)];
        string? fault = Array.Find(backlogs, static one => one.Fault is not null)?.Fault;
        return _indexes.Sum(static index => index.BacklogKeys) is > 0 and var keys
            ? new BacklogStatus(keys, backlogs.Sum(static one => one.File.Length), fault)
            : null;
    }

    private ulong TakeDots() => (ulong)(Interlocked.Add(ref _lastDot, _options.DotsPerBlock) - _options.DotsPerBlock + 1);
}
