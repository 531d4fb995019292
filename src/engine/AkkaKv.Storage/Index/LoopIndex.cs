using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Index;

/// <summary>The keys of one loop, with a separate index for each space.</summary>
internal sealed class LoopIndex
{
    // The hint actors hold about as many keys once more, with their places in the queues.
    private const int HintOverheadBytes = 256;

    // A filter takes a byte for each key. This covers the keys that a busy loop deletes within the grace.
    private const int FilterBytesMax = 4 << 20;

    // A cache makes a dead key for each new one. With this bound they take a small share of its size, however large the memory is.
    private const int CacheBytesPerWaitingByte = 128;
    private const int WaitingBytesMin = 128 << 10;

    private readonly KeyIndex _objects;
    private readonly KeyIndex _hints;
    private readonly KeyIndex _pages;
    private readonly KeyIndex _entries;

    // The memory of the empty index of entries. A store without replicated logs does not count it.
    private readonly long _unusedBytes;
    private Spiller[] _spillers = [];

    /// <param name="partitions">Q of the ring.</param>
    /// <param name="isOrdered">False leaves the objects without an order, until <see cref="KeyIndex.Order"/>.</param>
    public LoopIndex(int partitions = 1, bool isOrdered = false, long cacheBytesMax = 0)
    {
        Cache = new ObjectCache(cacheBytesMax);
        Counts = new KeyCounts(Math.Max(1, partitions));
        _objects = new KeyIndex(Files, partitions: isOrdered ? partitions : 0) { Clock = Clock, Counts = Counts };
        _hints = new KeyIndex(Files) { Clock = Clock, AllWait = true };
        _pages = new KeyIndex(Files) { Clock = Clock };
        _entries = new KeyIndex(Files) { Clock = Clock };
        _unusedBytes = _entries.Bytes;
        Patches = new ObjectPatches(_objects, _pages);
        Eviction = _objects.TrackUses(Math.Max(1, partitions));
    }

    /// <summary>How much of each file of the log the indexes refer to.</summary>
    public FileUse Files { get; } = new();

    public ObjectCache Cache { get; }

    /// <summary>For the records above <see cref="ObjectCache.SmallBytesMax"/>. A write drops its key from this one.</summary>
    public ObjectCache LargeCache { get; init; } = new(bytesMax: 0, isForLarge: true);

    public ObjectPatches Patches { get; }

    public EvictionIndex Eviction { get; }

    public IndexClock Clock { get; } = new();

    public KeyCounts Counts { get; }

    /// <summary>Safe to read from any thread.</summary>
    public bool HasBacklogFile => Backlogs.Any(static backlog => backlog.File.Length > 0);

    public IEnumerable<BacklogTable> Backlogs => _spillers.Select(static spiller => spiller.Backlog);

    /// <summary>The dead keys and hints on the disk, without pages. Safe to read from any thread.</summary>
    public long BacklogKeys => (_objects.Backlog?.Count ?? 0) + (_hints.Backlog?.Count ?? 0);

    public long Bytes => _objects.Bytes + _hints.Bytes + _pages.Bytes + _entries.Bytes - _unusedBytes;

    /// <summary>The bytes of the newest records of objects and their pages.</summary>
    public long LiveBytes => _objects.LiveBytes + _pages.LiveBytes;

    /// <summary>The bytes of the newest records of all spaces.</summary>
    public long AllLiveBytes => LiveBytes + _hints.LiveBytes + _entries.LiveBytes;

    /// <summary>What the keys count against the limit of the memory.</summary>
    public long ChargedBytes => Bytes + _hints.Bytes - _hints.IdleBytes + (_hints.CountInMemory * HintOverheadBytes);

    private long SpilledBytes => (_objects.Backlog?.RecordBytes ?? 0) + (_pages.Backlog?.RecordBytes ?? 0);

    /// <inheritdoc cref="KeyIndex.IdleBytes"/>
    public long IdleBytes => _objects.IdleBytes + _hints.IdleBytes + _pages.IdleBytes + _entries.IdleBytes;

    /// <summary>Lets dead keys, their pages and hints leave the memory. The index must still be empty.</summary>
    /// <param name="memoryBytesMax">This loop's share of the store's memory.</param>
    /// <param name="spill">Moves an entry of a store without a log.</param>
    public void UseBacklogs(IStoreDisk disk, int loop, BacklogOptions options, long memoryBytesMax, Action<StoreSpace, int>? spill = null)
    {
        spill ??= SpillEntry;
        _spillers =
        [
            SpillerOf(StoreSpace.Objects, "keys", memoryBytesMax / 8),
            SpillerOf(StoreSpace.Hints, "hints", memoryBytesMax / 64),
            SpillerOf(StoreSpace.Pages, "pages", memoryBytesMax / 64),
        ];

        Spiller SpillerOf(StoreSpace space, string name, long bytesMax)
        {
            var file = new BacklogFile(disk, $"{BacklogFile.NamePrefix}{name}-{loop}", options, Math.Min(bytesMax / 8, FilterBytesMax));
            KeyIndex index = Of(space);
            return new Spiller(index, index.Backlog = new BacklogTable(file, options), options.Delay, bytesMax, one => spill(space, one));
        }

        void SpillEntry(StoreSpace space, int number)
        {
            if (space != StoreSpace.Objects || Release(number))
                Of(space).TrySpill(number);
        }

        bool Release(int number)
        {
            Uncache(number);
            if (_objects.StateOf(number).PageBytes > 0)
                DeadPages.LetWait(_pages, _objects.KeyOf(number));
            return !Patches.Has(number);
        }
    }

    /// <summary>Takes a record that the opening has found.</summary>
    /// <param name="waits">An object is dead, or a page must leave the memory.</param>
    public void Load(StoreSpace space, int number, bool waits)
    {
        if (waits && space == StoreSpace.Pages)
            _pages.LetWait(number);
        else if (waits)
            _objects.SetLife(number, new RecordLife(0, IsDead: true));
        if ((int)space < _spillers.Length)
            _spillers[(int)space].OnLoaded(number);
    }

    /// <inheritdoc cref="Spiller.Run"/>
    public void Spill(int steps)
    {
        long bytesWanted = Eviction.IsTracking ? WaitingBytesMin + (Eviction.Lists.Bytes / CacheBytesPerWaitingByte) : long.MaxValue;
        foreach (Spiller spiller in _spillers)
            spiller.Run(steps, bytesWanted);
    }

    /// <summary>About the memory that the eviction of all tracked keys would free.</summary>
    /// <param name="valueBytes">The memory of all live objects and pages.</param>
    public long EvictableBytes(long valueBytes) => Eviction.Lists is { Keys: > 0 } tracked
        ? (long)(((double)(_objects.Bytes - _objects.IdleBytes) * tracked.Keys / Math.Max(tracked.Keys, _objects.Count - Counts.Dead))
            + ((double)(valueBytes + _pages.Bytes - _pages.IdleBytes) * tracked.Bytes / Math.Max(tracked.Bytes, LiveBytes - SpilledBytes)))
        : 0;

    public void CloseBacklogs() => Array.ForEach(_spillers, static spiller => spiller.Backlog.File.Dispose());

    /// <summary>Lets the next read of an object reach its record.</summary>
    public void Uncache(StoreKey key)
    {
        if (_objects.NumberOf(key.Bytes.Span, key.Hash) is >= 0 and var number)
            Uncache(number);
    }

    public ObjectCache CacheFor(int recordBytes) => recordBytes > ObjectCache.SmallBytesMax ? LargeCache : Cache;

    private void Uncache(int number)
    {
        Cache.Replace(number, default);
        LargeCache.Replace(number, default);
    }

    public KeyIndex Of(StoreSpace space) => space switch
    {
        StoreSpace.Objects => _objects,
        StoreSpace.Hints => _hints,
        StoreSpace.Pages => _pages,
        StoreSpace.Entries => _entries,
        _ => throw new InvariantException($"the space must be objects, hints, pages or entries; found {(byte)space}"),
    };
}
