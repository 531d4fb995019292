using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>A path as a <see cref="RangeSummary"/> has it: a long name keeps its length, and a hash takes the place of its bytes.</summary>
/// <remarks>A summary only asks whether two names are equal. See ADR 105.</remarks>
internal static class SummaryPath
{
    private const int WholeNameBytesMax = SiblingSetCodec.ShortPathBytesMax / 2;
    private const int HashBytes = 2 * sizeof(ulong);

    public static ReadOnlyMemory<byte> Of(ReadOnlyMemory<byte> path) => path.Length <= WholeNameBytesMax ? path : Shorten(path.Span);

    /// <summary>The length that the whole names with which both begin have in their entries.</summary>
    public static int SharedBytes(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        (int equal, int at, int shared) = (left.CommonPrefixLength(right), 0, 0);
        while (EntryPath.NameAt(left, at) is (var start, not int.MaxValue and var end)
            && (end - start > WholeNameBytesMax ? start + HashBytes : end) is var next && next <= equal)
            (at, shared) = (next, shared + end - at);
        return shared;
    }

    private static ReadOnlyMemory<byte> Shorten(ReadOnlySpan<byte> path)
    {
        var output = new ByteWriter(64);
        for (int at = 0; EntryPath.NameAt(path, at) is var (start, end) && end <= path.Length; at = end)
        {
            bool isLong = end - start > WholeNameBytesMax;
            output.Bytes(path[at..(isLong ? start : end)]);
            if (!isLong)
                continue;
            ulong first = StableHash.Of(path[start..end]);
            output.UInt64(first);
            output.UInt64(StableHash.Of(path[start..end], seed: first));
        }

        return output.Written;
    }
}
