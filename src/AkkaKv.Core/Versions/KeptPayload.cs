using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>A set without the large payload that its receiver has in an earlier version, as after a change of the expiry.</summary>
/// <remarks>
/// It has the layout of an <see cref="ObjectHead"/>: the set as a summary of that one payload, the payload's hash, and its length.
/// </remarks>
public static class KeptPayload
{
    public const byte Format = 7;

    /// <summary>The only payload above the size, if both sets share its very memory; else empty.</summary>
    public static ReadOnlyMemory<byte> Between(SiblingSet from, SiblingSet set, int aboveBytes)
    {
        ReadOnlyMemory<byte> kept = default;
        foreach (VersionedValue value in set.StoredPlain)
        {
            if (value.Content.Payload.Length <= aboveBytes)
                continue;
            if (!kept.IsEmpty && !kept.Equals(value.Content.Payload))
                return default;
            kept = value.Content.Payload;
        }

        foreach (VersionedValue value in from.IsPaged || set.IsPaged ? [] : from.StoredPlain)
        {
            if (kept.Equals(value.Content.Payload))
                return kept;
        }

        return default;
    }

    public static ReadOnlyMemory<byte> Encode(SiblingSet set, ReadOnlyMemory<byte> kept)
    {
        SiblingSet rest = Convert(set, one => one.Payload.Equals(kept) ? one with { Payload = default, OmittedBytes = kept.Length } : one);
        var output = new ByteWriter(128);
        output.Byte(Format);
        output.Block(SiblingSetCodec.Encode(rest).Span);
        output.UInt64(StableHash.Of(kept.Span));
        output.VarInt((ulong)kept.Length);
        return output.Written;
    }

    /// <returns>Null when the held set lacks the payload.</returns>
    public static SiblingSet? Restore(ObjectHead head, SiblingSet held)
    {
        foreach (ReadOnlyMemory<byte> kept in held.StoredPlain.Select(static value => value.Content.Payload))
        {
            if (kept.Length == head.PagedEntries && StableHash.Of(kept.Span) == head.Digest)
                return Convert(head.Set, one => one.OmittedBytes > 0 ? one with { Payload = kept, OmittedBytes = 0 } : one);
        }

        return null;
    }

    /// <summary>A stored object with its <see cref="StoreWriteRequest.Patch"/>. A crash may have left an outdated patch.</summary>
    public static ReadOnlyMemory<byte> Patched(ReadOnlyMemory<byte> stored, ReadOnlyMemory<byte> patch) =>
        SiblingSetCodec.TryDecode(stored, out SiblingSet held) && ObjectHead.TryDecode(patch, out ObjectHead head)
            && Follows(head.Set, held) && Restore(head, held) is { } set
            ? SiblingSetCodec.Encode(set)
            : stored;

    /// <summary>True when a set is a later version of the held one.</summary>
    public static bool Follows(SiblingSet set, SiblingSet held) => set.Seen.Covers(held.Seen) && !held.Includes(set);

    private static SiblingSet Convert(SiblingSet set, Func<ValueContent, ValueContent> convert) =>
        new(set.Seen, Array.ConvertAll(set.StoredPlain, one => one with { Content = convert(one.Content) }), set.StoredEntries, set.Intent);
}
