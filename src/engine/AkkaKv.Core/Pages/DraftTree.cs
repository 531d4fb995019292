using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>The stages of a <see cref="DraftTree"/>.</summary>
internal enum DraftStage
{
    /// <summary>A fetch brings it from another node. It has no entries yet.</summary>
    Copying,

    /// <summary>Its pages are saved, and its anchor is being written.</summary>
    Anchoring,

    /// <summary>It is durable, so this node may store an intent that names it.</summary>
    Sealed,

    /// <summary>It could not be copied or stored.</summary>
    Failed,

    /// <summary>Sweeps no longer keep its pages.</summary>
    Ended,
}

/// <summary>This node must apply an intent, and does not have its draft open.</summary>
internal sealed record DraftWanted(StoreKey Key, ulong Digest) : Message, IDraftNews;

/// <summary>A message about drafts for the replica of their key.</summary>
internal interface IDraftNews;

/// <summary>The entries that a key gets if a transaction of an earlier release has committed.</summary>
/// <remarks>
/// An intent names them by their digest. The places of their pages differ from node to node, so each keeps the two roots in an *anchor*:
/// a page whose number follows from the digest. Invariant: an anchor is read only while the key's record has such an intent, because
/// only then have all sweeps kept its pages.
/// </remarks>
internal sealed class DraftTree(StoreKey key, ulong digest) : UnfinishedTree(StoreKey.OfStored(key.Bytes.ToArray()))
{
    private const byte AnchorFormat = 3;

    public ulong Digest => digest;

    public ulong Anchor { get; } = PageKeys.NumberOf(PageKeys.AnchorOf(key, digest));

    public DraftStage Stage { get; set; }

    /// <summary>The replica's ticks since it was last needed.</summary>
    public int IdleTicks { get; set; }

    /// <summary>It only removes, so a full store takes its pages.</summary>
    public bool UsesReserve { get; set; }

    /// <summary>It has failed at a full store.</summary>
    public bool LacksSpace { get; set; }

    /// <summary>The sealed draft from which a set's entries were made; null for none.</summary>
    public static DraftTree? Under(SiblingSet set) =>
        set.StoredEntries.Origin is DraftTree { Stage: DraftStage.Sealed } draft ? draft : null;

    /// <param name="saved">All its nodes are saved, and those of its index.</param>
    public void Take(EntryTree saved) => Entries = new EntryTree(saved.Root, saved.Source, saved.Index) { Origin = this };

    /// <summary>Its entries as an object, for a fetch.</summary>
    public SiblingSet ToSet() => new(Entries.NewestDots, [], Entries);

    public ReadOnlyMemory<byte> EncodeAnchor()
    {
        var output = new ByteWriter(320);
        output.Byte(AnchorFormat);
        ChangeList.WriteRoots(ref output, Entries);
        return output.Written;
    }

    /// <returns>False when the anchor is missing or damaged.</returns>
    public bool TryOpen(PageSource source)
    {
        var input = new ByteReader(source.Read(Anchor));
        if (input.Byte() != AnchorFormat || (ChangeList.ReadRoots(ref input, source) is var saved && !input.IsComplete)
            || saved.Digest != digest)
            return false;
        Take(saved);
        return true;
    }
}
