using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Pages;

/// <summary>The records of paged values, in a dictionary.</summary>
internal sealed class StoredPages : IRecordReader
{
    private ulong _lastPage;

    public Dictionary<StoreKey, byte[]> ByKey { get; } = [];

    public int Reads { get; private set; }

    public bool IsOfOtherLoop { get; init; }

    public bool Owns(StoreKey key) => !IsOfOtherLoop;

    public StoreOutcome Read(StoreKey key, StoreSpace space, out ReadOnlyMemory<byte> stored)
    {
        Reads++;
        stored = ByKey[key];
        return StoreOutcome.Done;
    }

    /// <summary>Gives a node and all below it new pages.</summary>
    public void Save(EntryNode node, PageSource source)
    {
        foreach (EntryNode child in node.Height == 0 ? [] : node.Children)
            Save(child, source);
        node.Page = ++_lastPage;
        ByKey.Add(PageKeys.Of(source.Key, node.Page), node.Encode().ToArray());
        node.BecomeSaved(source);
    }
}
