using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>The sizes of pages. They are small, because a random change rewrites a leaf and most of its ancestors.</summary>
/// <param name="InlineBytesMax">Entries up to this size stay in the record of their key. Equal on all members.</param>
/// <param name="LeafBytesMax">A larger leaf is split, unless it has one entry.</param>
/// <param name="ChildrenMax">At least 4.</param>
public sealed record PageShape(int InlineBytesMax = 4096, int LeafBytesMax = 4096, int ChildrenMax = 20)
{
    public static PageShape Default { get; } = new();
}

/// <summary>Loads the pages of one key.</summary>
internal interface IPageSource
{
    PageShape Shape { get; }

    /// <summary>Makes <see cref="EntryNode.Decode"/> of the node's page. It may unload other nodes.</summary>
    /// <exception cref="PageUnavailableException">The page cannot be read.</exception>
    void Load(EntryNode node);
}

/// <summary>A page of a value is damaged, or belongs to an old version and was freed. Any use of a paged tree may throw it.</summary>
public sealed class PageUnavailableException(StoreKey page) : Exception
{
    public StoreKey Page => page;
}
