using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>LCS: the longest common subsequence of two strings (Wagner, Fischer 1974). Of several it finds the same as Redis.</summary>
internal static class CommonSubsequence
{
    private const int CellsMax = 1 << 22;

    public static Reply Of(ReadOnlyMemory<byte> left, ReadOnlyMemory<byte> right, Request request, RespVersion resp)
    {
        var flags = new HashSet<string>(StringComparer.Ordinal);
        long lengthMin = 0;
        for (int at = 3; at < request.Count; at++)
        {
            if (request.Keyword(at) == "minmatchlen")
                lengthMin = request.Integer(++at);
            else
                flags.Add(request.Keyword(at) is ("len" or "idx" or "withmatchlen") and var flag ? flag : throw RedisException.Syntax);
        }

        if (flags.Contains("len") && flags.Contains("idx"))
            throw new RedisException("ERR If you want both the length and indexes, please just use IDX.");
        List<Match> matches = MatchesOf(left.Span, right.Span);
        byte[] common = [.. Enumerable.Reverse(matches).SelectMany(match => left.Slice(match.Left, match.Length).ToArray())];
        if (!flags.Contains("idx"))
            return flags.Contains("len") ? common.Length : Reply.Bulk(common);
        Reply[] ranges = [.. matches.Where(match => match.Length >= lengthMin).Select(match => match.Show(flags.Contains("withmatchlen")))];
        return resp.Map("matches", Reply.Array(ranges), "len", common.Length);
    }

    // The last one first.
    private static List<Match> MatchesOf(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        // The product does not bound the table of an empty string.
        if (left.IsEmpty || right.IsEmpty)
            return [];
        ushort[,] lengths = LengthsOf(left, right);
        var matches = new List<Match>();
        for (int row = left.Length, column = right.Length; row > 0 && column > 0;)
        {
            int length = 0;
            for (; row > 0 && column > 0 && left[row - 1] == right[column - 1]; row--, column--)
                length++;
            if (length > 0)
                matches.Add(new Match(row, column, length));
            else if (lengths[row - 1, column] > lengths[row, column - 1])
                row--;
            else
                column--;
        }

        return matches;
    }

    private static ushort[,] LengthsOf(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        long cells = (long)left.Length * right.Length;
        if (cells > CellsMax)
            throw RedisException.Refused($"the product of the lengths must be at most {CellsMax} for LCS; found {cells}");
        var lengths = new ushort[left.Length + 1, right.Length + 1];
        for (int row = 0; row < left.Length; row++)
        {
            for (int column = 0; column < right.Length; column++)
            {
                lengths[row + 1, column + 1] = left[row] == right[column]
                    ? (ushort)(lengths[row, column] + 1)
                    : Math.Max(lengths[row, column + 1], lengths[row + 1, column]);
            }
        }

        return lengths;
    }

    private readonly record struct Match(int Left, int Right, int Length)
    {
        public Reply Show(bool withLength) =>
            withLength ? Reply.Array(RangeFrom(Left), RangeFrom(Right), Length) : Reply.Array(RangeFrom(Left), RangeFrom(Right));

        private Reply RangeFrom(int start) => Reply.Array(start, start + Length - 1);
    }
}
