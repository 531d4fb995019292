using System.Buffers.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Structures;

/// <summary>The place after the last item of a page: the kind of its collection, and its key in that order.</summary>
/// <remarks>
/// A long key would not fit a URL. Its cursor has its start, its place among the keys with that start, and its hash. If another key
/// has that place by then, all keys with that start are read again, so none is skipped.
/// </remarks>
internal static class PartCursor
{
    private const int KeyBytesMax = 4096;
    private const byte CutFlag = 0x80;

    public static string Of(PartKind kind, IChildOrder order, ReadOnlySpan<byte> key)
    {
        if (key.Length <= KeyBytesMax)
            return Base64Url.EncodeToString([(byte)kind, .. key]);
        var output = new ByteWriter(KeyBytesMax + 32);
        output.Byte((byte)((byte)kind | CutFlag));
        output.Block(key[..KeyBytesMax]);
        output.VarInt((ulong)(order.RankOf(key) - order.RankOf(key[..KeyBytesMax])));
        output.UInt64(StableHash.Of(key));
        return Base64Url.EncodeToString(output.Written.Span);
    }

    /// <returns>The first unread rank, or in reverse the one after it; null for the cursor of something else.</returns>
    public static int? RankOf(string cursor, PartKind kind, IChildOrder order, bool reverse)
    {
        var bytes = new byte[cursor.Length];
        if (Base64Url.DecodeFromChars(cursor, bytes, out _, out int length) != default || length == 0 || (bytes[0] & ~CutFlag) != (int)kind)
            return null;

        // The first key after another is that key and a zero.
        if (bytes[0] < CutFlag)
            return order.RankOf(reverse ? bytes.AsSpan(1..length) : [.. bytes.AsSpan(1..length), 0]);
        var input = new ByteReader(bytes.AsMemory(1..length));
        ReadOnlySpan<byte> start = input.Block(KeyBytesMax).Span;
        (int first, int place, ulong hash) = (order.RankOf(start), input.Count(int.MaxValue), input.UInt64());
        if (!input.IsComplete)
            return null;
        if (place < order.Count - first && StableHash.Of(order.From(first + place).First().Key.Span) == hash)
            return first + place + (reverse ? 0 : 1);
        return !reverse ? first
            : start.TrimEnd(byte.MaxValue) is [.. var stem, var last] ? order.RankOf([.. stem, (byte)(last + 1)])
            : order.Count;
    }
}
