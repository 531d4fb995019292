using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>The bytes in which a plain value differs from an earlier one, as after APPEND or SETBIT. See ADR 114.</summary>
/// <remarks>
/// Layout: format byte 1; then for each run the number of unchanged bytes before it, and its bytes with their length. The earlier value
/// counts as followed by zeros. From format level 3.
/// </remarks>
internal static class PayloadEdit
{
    private const byte Format = 1;
    private const int RunOverheadBytes = 4;

    // A run ends before so many unchanged bytes.
    private const int GapBytes = 8;

    /// <summary>Bounds an edit, and the growth by it. A reader reserves its memory by the size of the earlier value.</summary>
    public static int BytesMaxOf(int valueBytes) => valueBytes / 4;

    /// <returns>Null when the edit would be larger than the limit.</returns>
    public static ReadOnlyMemory<byte>? Between(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after, int bytesMax)
    {
        if (!Fits(before.Length, after.Length) || bytesMax == 0)
            return null;
        (var output, bytesMax) = (new ByteWriter(64), Math.Min(bytesMax, BytesMaxOf(before.Length)));
        output.Byte(Format);
        for (int end = 0, start; (start = end + UnchangedAt(before, after, end)) < after.Length;)
        {
            output.VarInt((ulong)(start - end));
            int endMax = start + bytesMax - output.Written.Length - RunOverheadBytes;
            for (end = start + 1; end < after.Length && end <= endMax && !IsGap(before, after, end);)
                end = Math.Min(after.Length, end + GapBytes + ((end - start) / GapBytes));
            if (end > endMax)
                return null;
            output.Block(after[start..end]);
        }

        return output.Written;
    }

    /// <returns>Null for a malformed edit.</returns>
    public static byte[]? Apply(ReadOnlySpan<byte> before, ReadOnlyMemory<byte> edit, int length)
    {
        if (!Fits(before.Length, length))
            return null;
        byte[] after = GC.AllocateUninitializedArray<byte>(length);
        before.CopyTo(after);
        after.AsSpan(before.Length).Clear();
        var input = new ByteReader(edit);
        bool isKnown = input.Byte() == Format;
        for (int at = 0; isKnown && input is { Left: > 0, Failed: false };)
        {
            at += input.Count(length - at);
            ReadOnlySpan<byte> run = input.Block(length - at).Span;
            run.CopyTo(after.AsSpan(at));
            at += run.Length;
        }

        return isKnown && input.IsComplete ? after : null;
    }

    private static bool Fits(int before, int after) => after >= before && after - before <= BytesMaxOf(before);

    private static bool IsGap(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after, int at) =>
        UnchangedAt(before, after[..Math.Min(after.Length, at + GapBytes)], at) == GapBytes;

    private static int UnchangedAt(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after, int at)
    {
        int end = at + (at < before.Length ? before[at..].CommonPrefixLength(after[at..]) : 0);
        return (end < before.Length ? end : after[end..].IndexOfAnyExcept((byte)0) is >= 0 and var zeros ? end + zeros : after.Length) - at;
    }
}
