using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>All that an encoded object shows without pages. For an object that is not paged, that is the whole set.</summary>
/// <remarks>
/// Layout of a paged one: the format byte, the length and the encoding of the set without its entries, the digest of the entries (8 bytes),
/// and their number. A change continues with the vector and the digest of its base, and a <see cref="TreeEdit"/>. In a store, a head
/// continues with the places of its pages, which differ from node to node.
/// </remarks>
public sealed class ObjectHead
{
    public const byte HeadFormat = 4;
    public const byte ChangeFormat = 5;

    private ObjectHead(SiblingSet set) => Set = set;

    public static ObjectHead Empty { get; } = new(SiblingSet.Empty);

    /// <summary>Without entries if they are paged.</summary>
    public SiblingSet Set { get; }

    public VersionVector Seen => Set.Seen;

    public bool IsPaged => PagedEntries > 0;

    /// <summary>It names a <see cref="KeptPayload"/> in the place of pages, by its length and its hash.</summary>
    public bool KeepsPayload => Bytes.Span is [KeptPayload.Format, ..];

    public int PagedEntries { get; private init; }

    public ulong Digest { get; private init; }

    /// <summary>The object as other nodes get it; empty unless it was decoded.</summary>
    public ReadOnlyMemory<byte> Bytes { get; private init; }

    /// <summary>The version from which a change was made; null for other objects.</summary>
    public (VersionVector Seen, ulong Digest)? Base { get; private init; }

    /// <summary>The edit of a change or of a payload, or the places of the pages of a stored head.</summary>
    internal ReadOnlyMemory<byte> Rest { get; private init; }

    public static ObjectHead Of(SiblingSet set) => set.IsPaged
        ? new ObjectHead(set.With(EntryTree.Empty)) { PagedEntries = set.StoredEntries.Count, Digest = set.StoredEntries.Digest }
        : new ObjectHead(set);

    /// <summary>True for a head, a change, and an <see cref="ObjectBundle"/> with one of them.</summary>
    public static bool NeedsPages(ReadOnlyMemory<byte> bytes) =>
        bytes.Span is [HeadFormat or ChangeFormat or KeptPayload.Format or ObjectBundle.Format, ..];

    /// <summary>A stored object as all replicas with its version have it.</summary>
    public static ReadOnlyMemory<byte> Shared(ReadOnlyMemory<byte> stored) =>
        NeedsPages(stored) && TryDecode(stored, out ObjectHead head) ? head.Bytes : stored;

    /// <summary>The head of the version to which a change leads; other objects as they are.</summary>
    public static ReadOnlyMemory<byte> WithoutEdit(ReadOnlyMemory<byte> bytes) =>
        bytes.Span is [ChangeFormat, ..] && TryDecode(bytes, out ObjectHead head) ? head.Begin(HeadFormat, restBytes: 0).Written : bytes;

    /// <summary>A set for replicas that probably have an earlier version: the change if both are paged, and else all of it.</summary>
    public static ReadOnlyMemory<byte> EncodeChange(SiblingSet from, SiblingSet set)
    {
        // An edit would not remove an earlier copy that only its receiver has.
        bool isCopy = set.Ballot == from.Ballot && set.Seen.CounterOf(CopyDots.Writer) != from.Seen.CounterOf(CopyDots.Writer);
        if (!from.IsPaged || !set.IsPaged || isCopy || (TreeEdit.Between(from.StoredEntries, set.StoredEntries) is var edit
            && edit.Added.Length == set.StoredEntries.Count))
            return SiblingSetCodec.EncodeWhole(set);
        ByteWriter output = Of(set).Begin(ChangeFormat, restBytes: 256);
        SiblingSetCodec.WriteVector(ref output, from.Seen);
        output.UInt64(from.StoredEntries.Digest);
        edit.Write(ref output);
        return output.Written;
    }

    /// <returns>False when the bytes are no object of a known format.</returns>
    public static bool TryDecode(ReadOnlyMemory<byte> bytes, out ObjectHead head)
    {
        var input = new ByteReader(bytes);
        byte format = input.Byte();
        bool isPaged = format is HeadFormat or ChangeFormat or KeptPayload.Format;
        ReadOnlyMemory<byte> inner = isPaged ? input.Block(int.MaxValue) : bytes;
        bool isValid = format == KeptPayload.Format
            ? SiblingSetCodec.TryDecodeSummary(inner, out SiblingSet set)
                && set.StoredEntries.In(set.StoredEntries.All).All(static entry => entry.Content.OmittedBytes == 0)
            : SiblingSetCodec.TryDecode(inner, out set) && (!isPaged || set.StoredEntries.Count == 0);
        head = !isPaged ? new ObjectHead(set) { Bytes = bytes } : new ObjectHead(set)
        {
            Digest = input.UInt64(),
            PagedEntries = input.Count(int.MaxValue),
            Base = format == ChangeFormat && SiblingSetCodec.TryReadVector(ref input, out var seen) ? (seen, input.UInt64()) : null,
            Bytes = format != HeadFormat ? bytes : bytes[..^input.Left],
            Rest = bytes[^input.Left..],
        };
        return isValid && (!isPaged || (!input.Failed && head.IsPaged && !set.Seen.IsEmpty
            && (format != ChangeFormat || (head.Base is { } from && set.Seen.Covers(from.Seen)))));
    }

    /// <summary>True when the other object has no news for this one. With pages, false may also mean that they must be compared.</summary>
    /// <remarks>Only <see cref="Layers.Committed"/> changes entries without a new dot, and it changes nothing that readers see.</remarks>
    public bool Includes(ObjectHead other) => !IsPaged && (!other.IsPaged || other.KeepsPayload)
        ? Set.Includes(other.Set)
        : Seen.Covers(other.Seen)
            && (!other.Seen.Covers(Seen) || (PagedEntries == other.PagedEntries && Digest == other.Digest && Set.Includes(other.Set)));

    internal bool Describes(EntryTree entries) => !KeepsPayload && entries.Count == PagedEntries && entries.Digest == Digest;

    internal ByteWriter Begin(byte format, int restBytes)
    {
        ReadOnlySpan<byte> plain = SiblingSetCodec.Encode(Set).Span;
        var output = new ByteWriter(plain.Length + 20 + restBytes);
        output.Byte(format);
        output.Block(plain);
        output.UInt64(Digest);
        output.VarInt((ulong)PagedEntries);
        return output;
    }
}
