using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Index;

/// <summary>The keys of one loop, with a separate index for each space.</summary>
internal sealed class LoopIndex
{
    // The hint actors hold each key once more, with its place in their queues.
    private const int HintOverheadBytes = 256;

    private readonly KeyIndex _objects;
    private readonly KeyIndex _hints;
    private readonly KeyIndex _pages;

    /// <param name="partitions">Q of the ring; 0 leaves the objects without an order, until <see cref="KeyIndex.Order"/>.</param>
    public LoopIndex(int partitions = 0, long cacheBytesMax = 0)
    {
        Cache = new ObjectCache(cacheBytesMax);
        _objects = new KeyIndex(Files, partitions: partitions);
        _hints = new KeyIndex(Files);
        _pages = new KeyIndex(Files);
        Patches = new ObjectPatches(_objects, _pages);
    }

    /// <summary>How much of each file of the log the indexes refer to.</summary>
    public FileUse Files { get; } = new();

    public ObjectCache Cache { get; }

    public ObjectPatches Patches { get; }

    public long Bytes => _objects.Bytes + _hints.Bytes + _pages.Bytes;

    /// <summary>The bytes of the newest records of objects and their pages.</summary>
    public long LiveBytes => _objects.LiveBytes + _pages.LiveBytes;

    /// <summary>What the keys count against the limit of the memory.</summary>
    public long ChargedBytes => Bytes + _hints.Bytes - _hints.IdleBytes + (_hints.Count * HintOverheadBytes);

    /// <inheritdoc cref="KeyIndex.IdleBytes"/>
    public long IdleBytes => _objects.IdleBytes + _hints.IdleBytes + _pages.IdleBytes;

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
