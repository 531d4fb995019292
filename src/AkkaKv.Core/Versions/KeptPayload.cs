using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>A set without the large payload that its receiver has in an earlier version, as after a change of the expiry.</summary>
/// <remarks>
/// It has the layout of an <see cref="ObjectHead"/>: the set as a summary of that one payload, the payload's hash, and its length.
/// If the set has changed some of its bytes, a <see cref="PayloadEdit"/> follows.
/// </remarks>
public static class KeptPayload
{
    public const byte Format = 7;

    /// <summary>Encodes a set whose only payload above a size is one of an earlier set, or nearly so.</summary>
    /// <param name="editBytesMax">0 unless all members read edits.</param>
    /// <returns>Empty for other sets.</returns>
    public static ReadOnlyMemory<byte> Between(SiblingSet from, SiblingSet set, int aboveBytes, int editBytesMax)
    {
        if (from.IsPaged || set.IsPaged || OnlyOf(set, aboveBytes) is not { IsEmpty: false } payload)
            return default;
        if (Shares(from, payload))
            return Encode(set, payload);
        ReadOnlySpan<byte> before = OnlyOf(from, aboveBytes).Span;
        return PayloadEdit.Between(before, payload.Span, editBytesMax) is { } edit ? Encode(set, payload, before, edit.Span) : default;
    }

    /// <summary>The only payload above the size; else empty.</summary>
    public static ReadOnlyMemory<byte> OnlyOf(SiblingSet set, int aboveBytes)
    {
        ReadOnlyMemory<byte> only = default;
        foreach (VersionedValue value in set.StoredPlain)
        {
            if (value.Content.Payload.Length <= aboveBytes)
                continue;
            if (!only.IsEmpty && !only.Equals(value.Content.Payload))
                return default;
            only = value.Content.Payload;
        }

        return only;
    }

    /// <summary>True when a set has this very memory.</summary>
    public static bool Shares(SiblingSet set, ReadOnlyMemory<byte> payload) =>
        Array.Exists(set.StoredPlain, value => payload.Equals(value.Content.Payload));

    public static bool HasEdit(ReadOnlyMemory<byte> patch) => ObjectHead.TryDecode(patch, out ObjectHead head) && !head.Rest.IsEmpty;

    public static ReadOnlyMemory<byte> Encode(SiblingSet set, ReadOnlyMemory<byte> kept) => Encode(set, kept, kept.Span, edit: []);

    /// <returns>Null when the held set lacks the payload.</returns>
    public static SiblingSet? Restore(ObjectHead head, SiblingSet held)
    {
        foreach (ReadOnlyMemory<byte> kept in held.StoredPlain.Select(static value => value.Content.Payload))
        {
            if (kept.Length != head.PagedEntries || StableHash.Of(kept.Span) != head.Digest)
                continue;
            int length = head.Set.StoredPlain.Aggregate(0, static (max, value) => Math.Max(max, value.Content.OmittedBytes));
            if ((head.Rest.IsEmpty ? kept : PayloadEdit.Apply(kept.Span, head.Rest, length)) is { IsEmpty: false } payload)
                return Convert(head.Set, one => one.OmittedBytes > 0 ? one with { Payload = payload, OmittedBytes = 0 } : one);
        }

        return null;
    }

    /// <summary>A stored object with its patch. A crash may have left an outdated patch.</summary>
    /// <param name="buffer">The memory around the stored object, if it may be overwritten. That saves a copy of the payload.</param>
    public static ReadOnlyMemory<byte> Patched(ReadOnlyMemory<byte> stored, ReadOnlyMemory<byte> patch, Memory<byte> buffer = default)
    {
        if (!SiblingSetCodec.TryDecode(stored, out SiblingSet held) || !ObjectHead.TryDecode(patch, out ObjectHead head)
            || !Follows(head.Set, held) || Restore(head, held) is not { } set)
            return stored;
        if (set is not { StoredPlain: [{ Content.Payload: var kept }], StoredEntries.Count: 0, Intent.IsEmpty: true }
            || !buffer.Span.Overlaps(kept.Span, out int at))
            return SiblingSetCodec.Encode(set);

        // The encoding of a lone value ends with its length and its payload.
        var start = new ByteWriter(128);
        start.Bytes(SiblingSetCodec.Encode(Convert(set, static one => one with { Payload = default })).Span[..^1]);
        start.VarInt((ulong)kept.Length);
        if (start.Written.Length > at)
            return SiblingSetCodec.Encode(set);
        Memory<byte> patched = buffer[(at - start.Written.Length)..(at + kept.Length)];
        start.Written.CopyTo(patched);
        return patched;
    }

    /// <summary>True when a set is a later version of the held one.</summary>
    public static bool Follows(SiblingSet set, SiblingSet held) => set.Seen.Covers(held.Seen) && !held.Includes(set);

    private static ReadOnlyMemory<byte> Encode(SiblingSet set, ReadOnlyMemory<byte> own, ReadOnlySpan<byte> kept, ReadOnlySpan<byte> edit)
    {
        SiblingSet rest = Convert(set, one => one.Payload.Equals(own) ? one with { Payload = default, OmittedBytes = own.Length } : one);
        var output = new ByteWriter(128 + edit.Length);
        output.Byte(Format);
        output.Block(SiblingSetCodec.Encode(rest).Span);
        output.UInt64(StableHash.Of(kept));
        output.VarInt((ulong)kept.Length);
        output.Bytes(edit);
        return output.Written;
    }

    private static SiblingSet Convert(SiblingSet set, Func<ValueContent, ValueContent> convert) =>
        new(set.Seen, Array.ConvertAll(set.StoredPlain, one => one with { Content = convert(one.Content) }), set.StoredEntries, set.Intent);
}
