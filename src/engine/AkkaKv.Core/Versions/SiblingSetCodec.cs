using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>
/// The canonical encoding of a sibling set, used on disk, between nodes, and for comparison. Equal sets have equal bytes, so
/// replicas compare bytes without decoding.
/// </summary>
/// <remarks>
/// Layout (varints are LEB128): format byte 1; number of writers; for each writer its id (8 bytes, little-endian) and its
/// newest counter; number of values; for each value the index of its writer, its counter, a flags byte (1 tombstone,
/// 2 expiry, 4 content type), written-at, [expires-at], [content type as length and UTF-8], length and payload.
/// Times are Unix milliseconds as 8 bytes. A set with paths has format byte 2, and flag 16 adds a length and a path after the flags.
/// A summary is a set without payloads, for readers that need none: flag 8 marks a payload of which only the length is there. It is
/// refused wherever a set is stored or merged. An intent follows the values, as a length and its bytes.
/// Flag 64 marks a value whose expiry was changed. From format level 5 on, flag 128 adds the writer id and the counter of the value's
/// first write after the flags.
/// </remarks>
public static class SiblingSetCodec
{
    /// <summary>The format of a set without paths, which all releases read.</summary>
    public const byte Format = 1;

    /// <summary>The format of a set with paths.</summary>
    public const byte FormatWithPaths = 2;

    /// <summary>The format of a set with <see cref="Layers"/>, or with a value that yields to them (flag 32).</summary>
    public const byte FormatWithOrder = 3;

    /// <summary>The maximum length of a path in bytes: the longest name in Base64, and the names above it.</summary>
    public const int PathBytesMax = 3 << 23;

    /// <summary>The same without its longest name.</summary>
    public const int ShortPathBytesMax = 8 << 10;

    /// <summary>The maximum length of a content type in bytes.</summary>
    public const int ContentTypeBytesMax = 255;

    // Writer index, counter, flags, written-at, length of an empty payload.
    private const int ValueBytesMin = 12;

    private const byte TombstoneFlag = 1;
    private const byte ExpiryFlag = 2;
    private const byte ContentTypeFlag = 4;
    private const byte OmittedFlag = 8;
    private const byte PathFlag = 16;
    private const byte YieldsFlag = 32;

    private const byte RenewedFlag = 64;
    private const byte OriginFlag = 128;
    private const byte StoredFlags = TombstoneFlag | ExpiryFlag | ContentTypeFlag | PathFlag | YieldsFlag | RenewedFlag | OriginFlag;

    private static readonly string[] FrequentTypes =
        ["application/octet-stream", "application/json", "text/plain", "text/plain; charset=utf-8", "application/json; charset=utf-8"];

    /// <summary>The canonical bytes of a set. For a paged one that is its <see cref="ObjectHead"/>.</summary>
    public static ReadOnlyMemory<byte> Encode(SiblingSet set) =>
        set.IsPaged ? ObjectHead.Of(set).Begin(ObjectHead.HeadFormat, restBytes: 0).Written : EncodeWhole(set);

    /// <summary>A set with all its entries, paged or not.</summary>
    public static ReadOnlyMemory<byte> EncodeWhole(SiblingSet set)
    {
        ReadOnlySpan<VersionedValue> values = set.Stored;
        int payload = set.Intent.Length;
        foreach (VersionedValue value in values)
            payload += value.Content.Payload.Length + value.Path.Length + (value.Content.ContentType?.Length ?? 0) + 20;
        var writer = new ByteWriter(16 + (set.Seen.Newest.Length * 18) + payload);
        writer.Byte(FormatOf(set.Seen, values));
        WriteVector(ref writer, set.Seen);
        writer.VarInt((ulong)values.Length);
        foreach (VersionedValue value in values)
        {
            writer.VarInt((ulong)WriterIndex(set.Seen, value.Dot.Writer));
            WriteValue(ref writer, value);
        }

        if (!set.Intent.IsEmpty)
            writer.Block(set.Intent.Span);
        return writer.Written;
    }

    /// <summary>Encodes the set of <see cref="Layers.Overwritten"/> for a value without a content type, without making that set.</summary>
    public static ReadOnlyMemory<byte> EncodeLone(ulong ballot, ReadOnlySpan<byte> payload, long writtenAtMillis, long expiresAtMillis)
    {
        var writer = new ByteWriter(
            (expiresAtMillis == 0 ? 21 : 29) + (2 * ByteWriter.SizeOf(ballot)) + ByteWriter.SizeOf((ulong)payload.Length) + payload.Length);
        writer.Bytes([FormatWithOrder, 1]);
        writer.UInt64(OrderBallot.Writer);
        writer.VarInt(ballot);
        writer.Bytes([1, 0]);
        writer.VarInt(ballot);
        writer.Byte(expiresAtMillis == 0 ? (byte)0 : ExpiryFlag);
        writer.UInt64((ulong)writtenAtMillis);
        if (expiresAtMillis != 0)
            writer.UInt64((ulong)expiresAtMillis);
        writer.Block(payload);
        return writer.Written;
    }

    /// <summary>Decodes a set. Payloads are views into the memory, which must not change. Empty bytes give the empty set.</summary>
    /// <returns>False when the bytes are not a canonical set of a known format.</returns>
    public static bool TryDecode(ReadOnlyMemory<byte> bytes, out SiblingSet set) =>
        TryDecode(bytes, StoredFlags, out set);

    /// <summary>As <see cref="TryDecode(ReadOnlyMemory{byte}, out SiblingSet)"/>, for a summary or a whole set.</summary>
    public static bool TryDecodeSummary(ReadOnlyMemory<byte> bytes, out SiblingSet set) =>
        TryDecode(bytes, StoredFlags | OmittedFlag, out set);

    /// <summary>Reads the usual object without allocations: one writer, and one plain value without a content type.</summary>
    /// <returns>False for any other.</returns>
    /// <param name="ballot">Of the ordered write that has made the value and the object; else 0.</param>
    public static bool TryReadLone(ReadOnlyMemory<byte> bytes, out ReadOnlyMemory<byte> payload, out long expiresAtMillis, out ulong ballot)
    {
        var reader = new ByteReader(bytes);
        bool isLone = TryReadLone(ref reader, out payload, out expiresAtMillis, out ballot, out ulong counter);
        ballot = ballot == counter ? ballot : 0;
        return isLone && reader.IsComplete;
    }

    /// <summary>The same for a reader.</summary>
    public static bool TryReadLone(ReadOnlyMemory<byte> bytes, out ReadOnlyMemory<byte> payload, out long expiresAtMillis) =>
        TryReadLone(bytes, out payload, out expiresAtMillis, out _);

    /// <summary>The summary of an encoded set; a summary and bytes that are no set are returned as they are.</summary>
    public static ReadOnlyMemory<byte> Summarize(ReadOnlyMemory<byte> bytes) =>
        !bytes.IsEmpty && TryDecode(bytes, out SiblingSet set) ? Encode(set.WithoutPayloads()) : bytes;

    private static bool TryReadLone(
        ref ByteReader reader, out ReadOnlyMemory<byte> payload, out long expiresAtMillis, out ulong ballot, out ulong counter)
    {
        (payload, expiresAtMillis, ballot, counter) = (default, 0, 0, 0);
        if (reader.Byte() is not ((Format or FormatWithOrder) and var format) || reader.Byte() != 1)
            return false;
        var newest = new Dot(reader.UInt64(), reader.VarInt());
        if (reader.Byte() != 1 || reader.Byte() != 0)
            return false;
        (counter, byte flags, ulong writtenAt) = (reader.VarInt(), reader.Byte(), reader.UInt64());
        expiresAtMillis = flags == ExpiryFlag ? (long)reader.UInt64() : 0;
        payload = reader.Block(int.MaxValue);
        ballot = format == FormatWithOrder && newest.Writer == OrderBallot.Writer ? newest.Counter : 0;
        return counter <= newest.Counter && writtenAt <= ValueContent.LastMillis
            && (flags == 0 || expiresAtMillis is > 0 and <= ValueContent.LastMillis);
    }

    private static bool TryDecode(ReadOnlyMemory<byte> bytes, byte knownFlags, out SiblingSet set)
    {
        set = SiblingSet.Empty;
        if (bytes.IsEmpty)
            return true;
        var reader = new ByteReader(bytes);
        byte format = reader.Byte();
        if (format is not (Format or FormatWithPaths or FormatWithOrder) || !TryReadVector(ref reader, out VersionVector seen))
            return false;

        // The number of values is limited only by the bytes present: merges are never refused, so any number of values that
        // they produce must be readable.
        var values = new VersionedValue[reader.Count(reader.Left / ValueBytesMin)];
        for (int i = 0; i < values.Length; i++)
        {
            if (!TryReadValue(ref reader, seen, knownFlags, out values[i])
                || (i > 0 && VersionedValue.Compare(values[i - 1], values[i]) >= 0))
                return false;
        }

        bool hasIntent = reader.Left > 1 && seen.CounterOf(OrderBallot.Writer) > 0;
        ReadOnlyMemory<byte> intent = hasIntent ? reader.Block(int.MaxValue) : default;
        if (!reader.IsComplete || format != FormatOf(seen, values))
            return false;
        set = new SiblingSet(seen, values, intent);
        return true;
    }

    /// <summary>Writes the number of writers, then each writer id and counter.</summary>
    public static void WriteVector(ref ByteWriter writer, VersionVector vector)
    {
        Invariant.Require(vector.IsReadable, "a vector that could not be decoded again is refused, not written", vector.Newest.Length);
        writer.VarInt((ulong)vector.Newest.Length);
        foreach (Dot dot in vector.Newest)
        {
            writer.UInt64(dot.Writer);
            writer.VarInt(dot.Counter);
        }
    }

    /// <returns>False when the writer ids do not strictly increase, a counter is 0, or the bytes end early.</returns>
    public static bool TryReadVector(ref ByteReader reader, out VersionVector vector)
    {
        vector = VersionVector.Empty;
        int count = reader.Count(VersionVector.WritersMax);
        if (reader.Failed || count > reader.Left / 9)
            return false;
        Span<Dot> newest = stackalloc Dot[count];
        for (int i = 0; i < count; i++)
        {
            newest[i] = new Dot(reader.UInt64(), reader.VarInt());
            if (reader.Failed || newest[i].Counter == 0 || (i > 0 && newest[i - 1].Writer >= newest[i].Writer))
                return false;
        }

        vector = VersionVector.Of(newest);
        return true;
    }

    private static byte FormatOf(VersionVector seen, ReadOnlySpan<VersionedValue> values)
    {
        bool hasOrder = OrderBallot.LatestOf(seen) > 0;
        foreach (VersionedValue value in values)
            hasOrder |= value.Content.Yields;
        return hasOrder ? FormatWithOrder : values is [.., { Path.IsEmpty: false }] ? FormatWithPaths : Format;
    }

    /// <summary>Writes all of a value but its writer.</summary>
    internal static void WriteValue(ref ByteWriter writer, VersionedValue value)
    {
        ValueContent content = value.Content;
        writer.VarInt(value.Dot.Counter);
        writer.Byte((byte)((content.IsTombstone ? TombstoneFlag : 0)
            | (content.ExpiresAtMillis != 0 ? ExpiryFlag : 0)
            | (content.ContentType is not null ? ContentTypeFlag : 0)
            | (content.OmittedBytes != 0 ? OmittedFlag : 0)
            | (content.Yields ? YieldsFlag : 0)
            | (content.IsRenewed ? RenewedFlag : 0)
            | (content is RenewedContent ? OriginFlag : 0)
            | (value.Path.IsEmpty ? 0 : PathFlag)));
        if (content is RenewedContent { Origin: var origin })
        {
            writer.UInt64(origin.Writer);
            writer.VarInt(origin.Counter);
        }

        if (!value.Path.IsEmpty)
            writer.Block(value.Path.Span);
        writer.UInt64((ulong)content.WrittenAtMillis);
        if (content.ExpiresAtMillis != 0)
            writer.UInt64((ulong)content.ExpiresAtMillis);
        if (content.ContentType is not null)
            writer.Text(content.ContentType);
        if (content.OmittedBytes != 0)
            writer.VarInt((ulong)content.OmittedBytes);
        else
            writer.Block(content.Payload.Span);
    }

    internal static bool TryReadEntry(ref ByteReader reader, ulong writer, out VersionedValue entry) =>
        TryReadValue(ref reader, writer, StoredFlags, out entry) && !entry.Path.IsEmpty;

    private static bool TryReadValue(ref ByteReader reader, VersionVector seen, byte knownFlags, out VersionedValue value)
    {
        value = null!;
        int writerIndex = reader.Count(VersionVector.WritersMax);
        return writerIndex < seen.Newest.Length && TryReadValue(ref reader, seen.Newest[writerIndex].Writer, knownFlags, out value)
            && Fits(value, seen);
    }

    /// <summary>True when a set with this vector may hold the value.</summary>
    internal static bool Fits(VersionedValue value, VersionVector seen) =>
        value.Dot.Counter > 0 && seen.Covers(value.Dot) && value.Path.Length <= PathBytesMax;

    private static bool TryReadValue(ref ByteReader reader, ulong writer, byte knownFlags, out VersionedValue value)
    {
        value = null!;
        var dot = new Dot(writer, reader.VarInt());
        byte flags = reader.Byte();
        if (reader.Failed || (flags & ~knownFlags) != 0)
            return false;
        Dot? origin = (flags & OriginFlag) != 0 ? new Dot(reader.UInt64(), reader.VarInt()) : null;
        ReadOnlyMemory<byte> path = (flags & PathFlag) != 0 ? reader.Block(int.MaxValue) : default;
        long writtenAt = (long)reader.UInt64();
        long expiresAt = (flags & ExpiryFlag) != 0 ? (long)reader.UInt64() : 0;
        string? contentType = (flags & ContentTypeFlag) != 0 ? reader.Text(ContentTypeBytesMax, FrequentTypes) : null;
        bool isOmitted = (flags & OmittedFlag) != 0;
        int omittedBytes = isOmitted ? reader.Count(int.MaxValue) : 0;
        ReadOnlyMemory<byte> payload = isOmitted ? default : reader.Block(int.MaxValue);
        bool canonical = (expiresAt != 0 || (flags & ExpiryFlag) == 0) && (omittedBytes != 0 || !isOmitted)
            && path.IsEmpty == ((flags & PathFlag) == 0);
        if (reader.Failed || !canonical)
            return false;
        bool isTombstone = (flags & TombstoneFlag) != 0;
        var content = new ValueContent(payload, contentType, writtenAt, expiresAt, isTombstone)
        {
            OmittedBytes = omittedBytes,
            Yields = (flags & YieldsFlag) != 0,
            IsRenewed = (flags & RenewedFlag) != 0,
        };
        value = new VersionedValue(dot, origin is { } first ? new RenewedContent(content, first) : content) { Path = path };
        return content.HasCalendarTimes;
    }

    private static int WriterIndex(VersionVector seen, ulong writer)
    {
        for (int i = 0; i < seen.Newest.Length; i++)
        {
            if (seen.Newest[i].Writer == writer)
                return i;
        }

        throw new InvariantException($"A set has seen the dots of all its values; the writer {writer:x16} is not among {seen}");
    }
}
