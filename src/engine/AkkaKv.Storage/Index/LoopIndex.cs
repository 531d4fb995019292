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

    private readonly KeyIndex _objects;
    private readonly KeyIndex _hints;
    private readonly KeyIndex _pages;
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
        Patches = new ObjectPatches(_objects, _pages);
    }

    /// <summary>How much of each file of the log the indexes refer to.</summary>
    public FileUse Files { get; } = new();

    public ObjectCache Cache { get; }

    public ObjectPatches Patches { get; }

    public IndexClock Clock { get; } = new();

    public KeyCounts Counts { get; }

    /// <summary>Safe to read from any thread.</summary>
    public bool HasBacklogFile => Backlogs.Any(static backlog => backlog.File.Length > 0);

    public IEnumerable<BacklogTable> Backlogs => _spillers.Select(static spiller => spiller.Backlog);

    /// <summary>The dead keys and hints on the disk, without pages. Safe to read from any thread.</summary>
    public long BacklogKeys => (_objects.Backlog?.Count ?? 0) + (_hints.Backlog?.Count ?? 0);

    public long Bytes => _objects.Bytes + _hints.Bytes + _pages.Bytes;

    /// <summary>The bytes of the newest records of objects and their pages.</summary>
    public long LiveBytes => _objects.LiveBytes + _pages.LiveBytes;

    /// <summary>What the keys count against the limit of the memory.</summary>
    public long ChargedBytes => Bytes + _hints.Bytes - _hints.IdleBytes + (_hints.CountInMemory * HintOverheadBytes);

    /// <inheritdoc cref="KeyIndex.IdleBytes"/>
    public long IdleBytes => _objects.IdleBytes + _hints.IdleBytes + _pages.IdleBytes;

    /// <summary>Lets dead keys, their pages and hints leave the memory. The index must still be empty.</summary>
    /// <param name="memoryBytesMax">This loop's share of the store's memory.</param>
    public void UseBacklogs(IStoreDisk disk, int loop, BacklogOptions options, long memoryBytesMax)
    {
        _spillers =
        [
            Of(_objects, "keys", memoryBytesMax / 8, Release),
            Of(_hints, "hints", memoryBytesMax / 64, static _ => true),
            Of(_pages, "pages", memoryBytesMax / 64, static _ => true),
        ];

        Spiller Of(KeyIndex index, string name, long bytesMax, Func<int, bool> release)
        {
            var file = new BacklogFile(disk, $"{BacklogFile.NamePrefix}{name}-{loop}", options, Math.Min(bytesMax / 8, FilterBytesMax));
            return new Spiller(index, index.Backlog = new BacklogTable(file, options), options.Delay, bytesMax, release);
        }

        bool Release(int number)
        {
            Cache.Replace(number, default);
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
        foreach (Spiller spiller in _spillers)
            spiller.Run(steps);
    }

    public void CloseBacklogs() => Array.ForEach(_spillers, static spiller => spiller.Backlog.File.Dispose());

    /// <summary>Lets the next read of an object reach its record.</summary>
    public void Uncache(StoreKey key)
    {
        if (_objects.NumberOf(key.Bytes.Span, key.Hash) is >= 0 and var number)
            Cache.Replace(number, default);
    }

    public KeyIndex Of(StoreSpace space) => space switch
    {
        StoreSpace.Objects => _objects,
        StoreSpace.Hints => _hints,
        StoreSpace.Pages => _pages,
        _ => throw new InvariantException($"the space must be objects, hints or pages; found {(byte)space}"),
    };
}
