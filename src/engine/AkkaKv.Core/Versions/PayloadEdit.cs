using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>Finds the runs of an <see cref="EditedString"/> by which a plain value differs from an earlier one. See ADR 114.</summary>
internal static class PayloadEdit
{
    // A run ends before so many unchanged bytes.
    private const int GapBytes = EditedString.RunHeaderBytes;

    /// <summary>Compares the values only if the later one was written whole, as by SET or PFADD.</summary>
    /// <returns>False when the runs would be larger than the limit.</returns>
    public static bool TryFind(ReadOnlyMemory<byte> before, ReadOnlyMemory<byte> after, int bytesMax, out ReadOnlySpan<byte> runs)
    {
        runs = [];
        bytesMax = Math.Min(bytesMax, EditedString.RunBytesMaxOf(before.Length));
        return bytesMax > 0 && Fits(before.Length, after.Length)
            && (EditedString.TryGetRuns(before, after, out runs) || TryCompare(before.Span, after.Span, bytesMax, out runs))
            && runs.Length <= bytesMax;
    }

    /// <summary>True when a patch may change the length of a value in this way.</summary>
    public static bool Fits(int before, int after) => after >= before && after - before <= EditedString.RunBytesMaxOf(before);

    private static bool TryCompare(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after, int bytesMax, out ReadOnlySpan<byte> runs)
    {
        runs = [];
        var output = new ByteWriter(64);
        for (int end = 0, start; (start = end + UnchangedAt(before, after, end)) < after.Length;)
        {
            int endMax = start + bytesMax - output.Written.Length - EditedString.RunHeaderBytes;
            for (end = start + 1; end < after.Length && end <= endMax && !IsGap(before, after, end);)
                end = Math.Min(after.Length, end + GapBytes + ((end - start) / GapBytes));
            if (end > endMax)
                return false;
            output.Bytes(EditedString.RunOf(start, after[start..end]));
        }

        runs = output.Written.Span;
        return true;
    }

    private static bool IsGap(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after, int at) =>
        UnchangedAt(before, after[..Math.Min(after.Length, at + GapBytes)], at) == GapBytes;

    private static int UnchangedAt(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after, int at)
    {
        int end = at + (at < before.Length ? before[at..].CommonPrefixLength(after[at..]) : 0);
        return (end < before.Length ? end : after[end..].IndexOfAnyExcept((byte)0) is >= 0 and var zeros ? end + zeros : after.Length) - at;
    }
}
