using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>A set without the large payload that its receiver has in an earlier version, as after a change of the expiry.</summary>
/// <remarks>
/// It has the layout of an <see cref="ObjectHead"/>: the set as a summary of that one payload, the payload's hash, and its length.
/// An edit may follow: a byte that says what was hashed, and the runs of an <see cref="EditedString"/>.
/// </remarks>
public static class KeptPayload
{
    public const byte Format = 7;

    // The hash is of the payload's bytes, as without an edit; or of the dot and the time of its value, which takes no reading.
    private const byte NamedByBytes = 2;
    private const byte NamedByDot = 3;

    /// <summary>Encodes a set whose only payload above a size is one of an earlier set, or nearly so.</summary>
    /// <returns>Empty for other sets.</returns>
    public static ReadOnlyMemory<byte> Between(SiblingSet from, SiblingSet set, int aboveBytes, int editBytesMax)
    {
        if (from.IsPaged || set.IsPaged || OnlyOf(set, aboveBytes) is not { IsEmpty: false } payload)
            return default;

        // The hash of the bytes also serves a receiver that has missed a change of the expiry.
        if (Shares(from, payload) && EditedString.Of(payload) is null)
            return Encode(set, payload);
        ReadOnlyMemory<byte> before = Shares(from, payload) ? payload : OnlyOf(from, aboveBytes);
        return PayloadEdit.TryFind(before, payload, editBytesMax, out ReadOnlySpan<byte> runs)
            ? Encode(set, payload, DotHashOf(HolderOf(from, before)!), before.Length, [NamedByDot, .. runs])
            : default;
    }

    /// <summary>As <see cref="Between"/>, from the record of which the earlier set is a patch. That record is not needed.</summary>
    /// <returns>Also empty when the patch is not that of the earlier set.</returns>
    public static ReadOnlyMemory<byte> Extend(ReadOnlyMemory<byte> patch, SiblingSet from, SiblingSet set, int aboveBytes, int editBytesMax)
    {
        if (set.IsPaged || OnlyOf(set, aboveBytes) is not { IsEmpty: false } payload
            || !ObjectHead.TryDecode(patch, out ObjectHead head) || OmittedIn(head) is not { } omitted
            || from.PlainWith(omitted.Dot) is not { Content.Payload: var before } || before.Length != omitted.Content.OmittedBytes)
            return default;
        if (before.Equals(payload) && head.Rest.IsEmpty)
            return Encode(set, payload, head.Digest, head.PagedEntries, edit: []);
        ReadOnlySpan<byte> earlier = head.Rest.IsEmpty ? [NamedByBytes] : head.Rest.Span;
        int bytesLeft = Math.Min(editBytesMax, EditedString.RunBytesMaxOf(head.PagedEntries)) - earlier.Length;
        return PayloadEdit.Fits(head.PagedEntries, payload.Length) && PayloadEdit.TryFind(before, payload, bytesLeft, out var runs)
            ? Encode(set, payload, head.Digest, head.PagedEntries, [.. earlier, .. runs])
            : default;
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
    public static bool Shares(SiblingSet set, ReadOnlyMemory<byte> payload) => HolderOf(set, payload) is not null;

    public static ReadOnlyMemory<byte> Encode(SiblingSet set, ReadOnlyMemory<byte> kept) =>
        Encode(set, kept, StableHash.Of(kept.Span), kept.Length, edit: []);

    /// <returns>Null when the held set lacks the payload, or the edit is malformed.</returns>
    public static SiblingSet? Restore(ObjectHead head, SiblingSet held) => PayloadOf(head, held) is { IsEmpty: false } payload
        ? Convert(head.Set, one => one.OmittedBytes > 0 ? one with { Payload = payload, OmittedBytes = 0 } : one)
        : null;

    /// <summary>A stored object with its patch. A crash may have left an outdated patch.</summary>
    public static ReadOnlyMemory<byte> Patched(ReadOnlyMemory<byte> stored, ReadOnlyMemory<byte> patch) =>
        TryPatch(stored, patch, buffer: default, out ReadOnlyMemory<byte> patched) ? patched : stored;

    /// <summary>As <see cref="Patched"/>; false for an outdated patch.</summary>
    /// <param name="buffer">The memory around the stored object, if it may be overwritten. That saves the copies of the payload.</param>
    public static bool TryPatch(
        ReadOnlyMemory<byte> stored, ReadOnlyMemory<byte> patch, Memory<byte> buffer, out ReadOnlyMemory<byte> patched)
    {
        patched = stored;
        if (!SiblingSetCodec.TryDecode(stored, out SiblingSet held) || !ObjectHead.TryDecode(patch, out ObjectHead head)
            || !Follows(head.Set, held) || Restore(head, held) is not { } set)
            return false;
        patched = EncodeWithin(set, buffer);
        return true;
    }

    /// <summary>True when an expiry, or a write that an edit has not seen, may have taken the payload that the edit needs.</summary>
    public static bool MayHaveLostBase(ObjectHead edit, SiblingSet held) => edit.KeepsPayload
        && (!edit.Seen.Covers(held.Seen)
            || Array.Exists(held.StoredPlain, static one => one.Content is { IsTombstone: true, ExpiresAtMillis: > 0 }));

    /// <summary>True when a set is a later version of the held one.</summary>
    public static bool Follows(SiblingSet set, SiblingSet held) => set.Seen.Covers(held.Seen) && !held.Includes(set);

    private static ReadOnlyMemory<byte> PayloadOf(ObjectHead head, SiblingSet held)
    {
        if (OmittedIn(head) is not { Content.OmittedBytes: var length } omitted)
            return default;

        // A repeated edit finds its result.
        if (!head.Rest.IsEmpty && PayloadNamed(held, length, DotHashOf(omitted), NamedByDot) is { IsEmpty: false } same)
            return same;
        ReadOnlyMemory<byte> kept = PayloadNamed(held, head.PagedEntries, head.Digest, head.Rest.Span is [var by, ..] ? by : NamedByBytes);
        if (kept.IsEmpty || head.Rest.Span is not [_, .. var runs])
            return kept;
        return PayloadEdit.Fits(kept.Length, length) && EditedString.AreValid(runs, length)
            ? EditedString.With(kept, runs, length)
            : default;
    }

    private static ReadOnlyMemory<byte> PayloadNamed(SiblingSet held, int length, ulong hash, byte namedBy) =>
        Array.Find(held.StoredPlain, one => one.Content.Payload.Length == length && namedBy switch
        {
            NamedByBytes => StableHash.Of(one.Content.Payload.Span) == hash,
            NamedByDot => DotHashOf(one) == hash,
            _ => false,
        })?.Content.Payload ?? default;

    private static VersionedValue? OmittedIn(ObjectHead head) =>
        Array.Find(head.Set.StoredPlain, static one => one.Content.OmittedBytes > 0);

    private static VersionedValue? HolderOf(SiblingSet set, ReadOnlyMemory<byte> payload) =>
        Array.Find(set.StoredPlain, value => payload.Equals(value.Content.Payload));

    private static ulong DotHashOf(VersionedValue value)
    {
        var name = new ByteWriter(3 * sizeof(ulong));
        name.UInt64(value.Dot.Writer);
        name.UInt64(value.Dot.Counter);
        name.UInt64((ulong)value.Content.WrittenAtMillis);
        return StableHash.Of(name.Written.Span);
    }

    private static ReadOnlyMemory<byte> EncodeWithin(SiblingSet set, Memory<byte> buffer)
    {
        if (set is not { StoredPlain: [{ Content.Payload: var kept }], StoredEntries.Count: 0, Intent.IsEmpty: true }
            || !buffer.Span.Overlaps(EditedString.BuildWithin(kept, buffer.Span).Span, out int at))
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

    private static ReadOnlyMemory<byte> Encode(SiblingSet set, ReadOnlyMemory<byte> own, ulong hash, int keptBytes, ReadOnlySpan<byte> edit)
    {
        SiblingSet rest = Convert(set, one => one.Payload.Equals(own) ? one with { Payload = default, OmittedBytes = own.Length } : one);
        var output = new ByteWriter(128 + edit.Length);
        output.Byte(Format);
        output.Block(SiblingSetCodec.Encode(rest).Span);
        output.UInt64(hash);
        output.VarInt((ulong)keptBytes);
        output.Bytes(edit);
        return output.Written;
    }

    private static SiblingSet Convert(SiblingSet set, Func<ValueContent, ValueContent> convert) =>
        new(set.Seen, Array.ConvertAll(set.StoredPlain, one => one with { Content = convert(one.Content) }), set.StoredEntries, set.Intent);
}
