using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>Turns a tree into a copy of another node's, from left to right. Only ranges whose digests differ travel.</summary>
/// <remarks>
/// Digests are sums, so the two trees need not have the same shape. Source: Meyer, "Range-Based Set Reconciliation", 2023.
/// Invariant: the first <see cref="Copied"/> entries are the source's.
/// </remarks>
internal sealed class TreeCopy(EntryTree own, RangeDigest source)
{
    // Below this number of parts, a few changes may make all of them differ.
    private const int DenseParts = 12;

    private readonly Stack<(RangeDigest Range, bool IsDense)> _open = new(source.Count == 0 ? [] : [(source, false)]);

    public EntryTree Tree { get; private set; } = own;

    public int Copied { get; private set; }

    /// <summary>False when the source has contradicted itself.</summary>
    public bool IsEqual => Tree.Count == source.Count && Tree.Digest == source.Digest;

    /// <summary>The number of the next entries that differ, and whether most of them probably do; null at the end.</summary>
    public (int Count, bool IsDense)? FindDifference()
    {
        for (; _open.TryPeek(out (RangeDigest Range, bool IsDense) next); Copied += _open.Pop().Range.Count)
        {
            if (OwnRangeOf(Copied, next.Range) is var range && !Matches(range, next.Range))
                return (next.Range.Count, next.IsDense || range.Count < next.Range.Count / 2);
        }

        Replace(new RankRange(Copied, Tree.Count), []);
        return null;
    }

    /// <summary>Takes the response about the last difference.</summary>
    /// <returns>False when it does not fit.</returns>
    public bool TryTake(PageFetchResponse response)
    {
        (RangeDigest asked, bool isDense) = _open.Pop();
        if (JoinedLeaves.Decode(response.Content) is { } entries)
        {
            Replace(OwnRangeOf(Copied, asked), entries);
            Copied += entries.Length;
            return entries.Length == asked.Count && Copied <= Tree.Count;
        }

        (List<RangeDigest> parts, RankRange range, bool hasMatch) = (RangeDigest.Decode(response.Digests), new(Copied, Copied), false);
        foreach (RangeDigest part in parts)
            hasMatch = hasMatch || Matches(range = OwnRangeOf(range.End, part), part);
        for (int at = parts.Count - 1; at >= 0; at--)
            _open.Push((parts[at], !hasMatch && (isDense || parts.Count >= DenseParts)));
        return parts.Count > 1 && parts.TrueForAll(static part => part.Count > 0)
            && parts.Sum(static part => (long)part.Count) == asked.Count;
    }

    private RankRange OwnRangeOf(int start, RangeDigest theirs) => new(start, Math.Max(start, Tree.RankAfter(theirs.Last)));

    private bool Matches(RankRange range, RangeDigest theirs) => range.Count == theirs.Count && Tree.Measure(range).Digest == theirs.Digest;

    private void Replace(RankRange range, VersionedValue[] entries) => Tree = Tree.Splice(range.Count > 0 ? [range] : [], entries);
}
