namespace AkkaKv.Simulation.Checkers;

/// <summary>Whole numbers as sorted ranges that do not touch.</summary>
internal sealed class IdRanges
{
    private static readonly Comparer<(long First, long Last)> ByLast =
        Comparer<(long First, long Last)>.Create(static (left, right) => left.Last.CompareTo(right.Last));

    private readonly List<(long First, long Last)> _ranges = [];

    /// <summary>Adds numbers.</summary>
    /// <returns>One of them that was added before; null when none was.</returns>
    public long? Add(long first, long last)
    {
        int at = FirstEndingAtOrAfter(first);
        if (at < _ranges.Count && _ranges[at].First <= last)
            return Math.Max(first, _ranges[at].First);
        if (at < _ranges.Count && _ranges[at].First == last + 1)
        {
            last = _ranges[at].Last;
            _ranges.RemoveAt(at);
        }

        if (at > 0 && _ranges[at - 1].Last == first - 1)
            _ranges[at - 1] = (_ranges[at - 1].First, last);
        else
            _ranges.Insert(at, (first, last));
        return null;
    }

    /// <summary>Whether all of the numbers were added.</summary>
    public bool Holds(long first, long last)
    {
        int at = FirstEndingAtOrAfter(first);
        return at < _ranges.Count && _ranges[at].First <= first && _ranges[at].Last >= last;
    }

    private int FirstEndingAtOrAfter(long number) =>
        _ranges.BinarySearch((number, number), ByLast) is var at && at < 0 ? ~at : at;
}
