namespace AkkaKv.Redis.Clients;

/// <summary>Finds the patterns that may match a channel, without trying the others.</summary>
/// <remarks>
/// The anchor of a pattern is the longer one of its literal start and its literal end. A matching channel begins or ends with that anchor,
/// so a search takes one lookup for each length that an anchor has. A pattern with wildcards at both ends has the empty anchor.
/// </remarks>
internal sealed class PatternIndex
{
    private readonly SortedSet<(long Anchor, byte[] Pattern)> _patterns = new(Comparer<(long Anchor, byte[] Pattern)>.Create(
        static (left, right) => left.Anchor != right.Anchor
            ? left.Anchor.CompareTo(right.Anchor)
            : left.Pattern.AsSpan().SequenceCompareTo(right.Pattern)));

    // The number of anchors of each length. That of an end is negative.
    private readonly Dictionary<int, int> _lengths = [];

    public void Add(byte[] pattern)
    {
        int length = AnchorLengthOf(pattern);
        if (_patterns.Add((AnchorOf(pattern, length), pattern)))
            _lengths[length] = _lengths.GetValueOrDefault(length) + 1;
    }

    public void Remove(byte[] pattern)
    {
        int length = AnchorLengthOf(pattern);
        if (_patterns.Remove((AnchorOf(pattern, length), pattern)) && --_lengths[length] == 0)
            _lengths.Remove(length);
    }

    /// <summary>Includes all patterns that match.</summary>
    public IEnumerable<byte[]> CandidatesFor(byte[] channel) => _lengths.Keys
        .Where(length => Math.Abs(length) <= channel.Length)
        .Select(length => AnchorOf(channel, length))
        .SelectMany(anchor => _patterns.GetViewBetween((anchor, []), (anchor + 1, [])).Where(one => one.Anchor == anchor))
        .Select(static one => one.Pattern);

    private static int AnchorLengthOf(ReadOnlySpan<byte> pattern)
    {
        if (pattern.IndexOfAny(@"*?[\"u8) is not (>= 0 and var start))
            return pattern.Length;

        // The end of a pattern with a class may lie inside that class.
        int end = pattern.Contains((byte)'[') ? 0 : pattern.Length - 1 - pattern.LastIndexOfAny(@"*?\"u8);
        return end > start ? -end : start;
    }

    private static long AnchorOf(ReadOnlySpan<byte> text, int length)
    {
        var hash = new HashCode();
        hash.AddBytes(length < 0 ? text[^-length..] : text[..length]);
        return ((long)length << 32) | (uint)hash.ToHashCode();
    }
}
