using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>Bounds the memory of the decoded pages of one event loop, by the clock algorithm.</summary>
internal sealed class PageCache(long bytesMax)
{
    // The objects of a decoded entry, and of a reference to a child.
    private const int EntryBytes = 144;
    private const int ChildBytes = 440;
    private const int ScannedLeavesMax = 4;

    // The paths from the root in a source, a target and its index, and some earlier versions of these.
    private const int ScannedParentsMax = 32;

    // Requests wait meanwhile.
    private const int AgedPerStepMax = 4096;

    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private readonly Queue<(EntryNode Node, long Bytes, int Period)> _loaded = new();
    private readonly Queue<EntryNode> _scannedLeaves = new();
    private readonly Queue<EntryNode> _scannedParents = new();
    private int _period;
    private TimeSpan _periodEnd;

    public long Bytes { get; private set; }

    /// <summary>Each page is read once. If kept, they would displace others, and lengthen the pauses of the garbage collector.</summary>
    public bool IsScanning { get; set; }

    /// <summary>Counts a node that was just decoded, and unloads others.</summary>
    public void Add(EntryNode node)
    {
        if (IsScanning && node.Count > 1)
        {
            (var scanned, int max) = node.Height == 0 ? (_scannedLeaves, ScannedLeavesMax) : (_scannedParents, ScannedParentsMax);
            if (scanned.Count == max && scanned.Dequeue() is var passed && passed != node)
                passed.Unload();
            scanned.Enqueue(node);
            return;
        }

        long bytes = node.Height == 0
            ? node.Bytes + ((long)node.Count * EntryBytes)
            : node.Children.Length * (ChildBytes + (3L * node.LastBytes));
        for (Bytes += bytes; Bytes > bytesMax && _loaded.Count > 0;)
            MoveHand(added: node);
        _loaded.Enqueue((node, bytes, _period));
    }

    /// <summary>Unloads pages that were not used for a whole period, also while there is room.</summary>
    /// <remarks>The cache cannot tell that a page's value was replaced, so such pages would fill it, however little data is live.</remarks>
    public void Age(TimeSpan now)
    {
        if (now >= _periodEnd)
            (_period, _periodEnd) = (_period + 1, now + Period);
        for (int step = 0; step < AgedPerStepMax && _loaded.TryPeek(out var oldest) && oldest.Period < _period - 1; step++)
            MoveHand(added: null);
    }

    private void MoveHand(EntryNode? added)
    {
        (EntryNode oldest, long bytes, _) = _loaded.Dequeue();
        if (oldest.WasUsed)
        {
            oldest.WasUsed = false;
            _loaded.Enqueue((oldest, bytes, _period));
            return;
        }

        // A node that was unloaded when it was saved is in the queue already.
        if (oldest != added)
            oldest.Unload();
        Bytes -= bytes;
    }
}

/// <summary>The pages of one key in a store.</summary>
internal sealed class PageSource(StoreKey key, IRecordReader store, PageCache cache, PageShape shape) : IPageSource
{
    public StoreKey Key => key;

    /// <summary>The saved tree of the head that was opened with this source; null for none.</summary>
    public EntryTree? Opened { get; set; }

    public PageShape Shape => shape;

    public EntryTree EmptyTree => new(EntryTree.Empty.Root, this, EntryTree.Empty);

    /// <returns>No bytes for a page that is missing or damaged.</returns>
    public ReadOnlyMemory<byte> Read(ulong page) =>
        store.Read(PageKeys.Of(key, page), StoreSpace.Pages, out ReadOnlyMemory<byte> bytes) == StoreOutcome.Done ? bytes : default;

    public PageUnavailableException Unavailable(ulong page) => new(PageKeys.Of(key, page));

    public void Load(EntryNode node)
    {
        if (!node.Decode(node.IsSaved ? Read(node.Page) : node.Packed))
            throw Unavailable(node.Page);
        cache.Add(node);
    }
}
