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

    public LoopIndex()
    {
        _objects = new KeyIndex(Files);
        _hints = new KeyIndex(Files);
        _pages = new KeyIndex(Files);
    }

    /// <summary>How much of each file of the log the indexes refer to.</summary>
    public FileUse Files { get; } = new();

    public long Bytes => _objects.Bytes + _hints.Bytes + _pages.Bytes;

    /// <summary>The bytes of the newest records of objects and their pages.</summary>
    public long LiveBytes => _objects.LiveBytes + _pages.LiveBytes;

    /// <summary>What the keys count against the limit of the memory.</summary>
    public long ChargedBytes => Bytes + _hints.Bytes - _hints.IdleBytes + (_hints.Count * HintOverheadBytes);

    /// <inheritdoc cref="KeyIndex.IdleBytes"/>
    public long IdleBytes => _objects.IdleBytes + _hints.IdleBytes + _pages.IdleBytes;

    public KeyIndex Of(StoreSpace space) => space switch
    {
        StoreSpace.Objects => _objects,
        StoreSpace.Hints => _hints,
        StoreSpace.Pages => _pages,
        _ => throw new InvariantException($"the space must be objects, hints or pages; found {(byte)space}"),
    };
}
