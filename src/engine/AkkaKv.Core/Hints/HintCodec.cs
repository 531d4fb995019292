using AkkaKv.Api.Spelling;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Hints;

/// <summary>The bytes of a hint in the store. Equal records have equal bytes.</summary>
/// <remarks>
/// Layout (varints are LEB128): format byte 1; number of targets; for each, by name, the length and UTF-8 of its name and
/// the 8 bytes, little-endian, of its time in Unix milliseconds; the encoded sibling set to the end.
/// A record with a further owner has format 2, in which each target ends with the byte of its <see cref="HintTarget.LargerN"/>.
/// </remarks>
public static class HintCodec
{
    /// <summary>The format of a record without a further owner.</summary>
    public const byte Format = 1;

    /// <summary>The most targets of one record; a key has at most 15 owners, and more while the cluster's members change.</summary>
    public const int TargetsMax = 64;

    /// <summary>Longest name of a node, in bytes: 255 characters.</summary>
    public const int NameBytesMax = 255 * 3;

    private const byte MarkedFormat = 2;
    private const int TargetBytesMin = 10;

    public static ReadOnlyMemory<byte> Encode(HintRecord record)
    {
        Invariant.Require(!record.IsEmpty, "a record that is kept has a target");
        var writer = new ByteWriter(16 + (record.Targets.Length * 40) + record.Object.Length);
        bool isMarked = HasFurtherOwner(record.Targets);
        writer.Byte(isMarked ? MarkedFormat : Format);
        writer.VarInt((ulong)record.Targets.Length);
        foreach (HintTarget target in record.Targets)
        {
            writer.Text(target.Node.Name);
            writer.UInt64((ulong)target.KeptAtMillis);
            if (isMarked)
                writer.Byte(target.LargerN);
        }

        writer.Bytes(record.Object.Span);
        return writer.Written;
    }

    /// <summary>Decodes; the object is a view into the memory, which must not change. Empty bytes are the empty record.</summary>
    /// <returns>False when the bytes are not a canonical record of a known format.</returns>
    public static bool TryDecode(ReadOnlyMemory<byte> bytes, out HintRecord record)
    {
        record = HintRecord.Empty;
        if (bytes.IsEmpty)
            return true;
        var reader = new ByteReader(bytes);
        byte format = reader.Byte();
        if (format is not (Format or MarkedFormat))
            return false;
        int count = reader.Count(TargetsMax);
        if (reader.Failed || count == 0 || count > reader.Left / TargetBytesMin)
            return false;
        var targets = new HintTarget[count];
        for (int i = 0; i < count; i++)
        {
            if (!TryReadTarget(ref reader, format, out targets[i]) || (i > 0 && targets[i - 1].Node >= targets[i].Node))
                return false;
        }

        ReadOnlyMemory<byte> encoded = reader.Take(reader.Left);
        if (encoded.IsEmpty || HasFurtherOwner(targets) != (format == MarkedFormat)
            || !ObjectBundle.TryDecode(encoded, out ObjectBundle bundle))
            return false;
        record = new HintRecord(targets, bundle);
        return true;
    }

    private static bool HasFurtherOwner(ReadOnlySpan<HintTarget> targets)
    {
        foreach (HintTarget target in targets)
        {
            if (target.LargerN != 0)
                return true;
        }

        return false;
    }

    private static bool TryReadTarget(ref ByteReader reader, byte format, out HintTarget target)
    {
        ReadOnlyMemory<byte> name = reader.Block(NameBytesMax);
        long keptAtMillis = (long)reader.UInt64();
        byte largerN = format == MarkedFormat ? reader.Byte() : default;
        bool isText = StrictText.TryDecode(name.Span, out string? text);
        target = new HintTarget(new NodeId(text ?? ""), keptAtMillis) { LargerN = largerN };
        return !reader.Failed && isText && text!.Length is > 0 and <= 255;
    }
}
