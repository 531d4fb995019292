using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Structures;

/// <summary>Pages in memory, which count the leaves that are read.</summary>
internal sealed class CountedPages(PageShape shape) : IPageSource
{
    public static PageShape Tiny { get; } = new(InlineBytesMax: 0, LeafBytesMax: 80, ChildrenMax: 4);

    public PageShape Shape => shape;

    public int Loads { get; private set; }

    public static SiblingSet InTinyPages(SiblingSet set) => set.With(set.StoredEntries.CopyTo(new CountedPages(Tiny)));

    public void Load(EntryNode node)
    {
        Loads++;
        node.Decode(node.Packed).ShouldBeTrue();
    }

    /// <summary>Drops the leaves of a tree and its index from memory, and begins to count.</summary>
    public void Unload(EntryTree tree)
    {
        Unload(tree.Index.Root);
        Unload(tree.Root);
        Loads = 0;
    }

    private void Unload(EntryNode node)
    {
        if (node.Height > 0)
            Array.ForEach(node.Children, Unload);
        else if (node.Count > 0)
            node.Pack(this);
    }
}
