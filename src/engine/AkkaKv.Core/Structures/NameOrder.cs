using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>The children of a map or a set by name, or the elements of a list by position.</summary>
/// <remarks>
/// A path has the length of a name before its bytes, so the entries form one sorted run for each length. This merges the runs. The moved
/// elements of a list are a further run, and do not count at their first positions.
/// </remarks>
internal sealed class NameOrder : IChildOrder
{
    private static readonly Comparer<ReadOnlyMemory<byte>> ByBytes =
        Comparer<ReadOnlyMemory<byte>>.Create(static (left, right) => left.Span.SequenceCompareTo(right.Span));

    private readonly List<IChildOrder> _runs;
    private readonly IndexOrder? _movedAway;

    public NameOrder(DotView container, StoredOrder? stored = null)
    {
        stored ??= new StoredOrder(container);
        (Count, _runs) = (stored.Count, stored.Runs());
        if (Count == 0 || !container.Tree.Summary.Has(EntryKinds.Position)
            || new IndexOrder(IndexKind.MovedTo, container, static (_, name) => name) is not { Count: > 0 } moved)
            return;
        _runs.Add(moved);
        _movedAway = new IndexOrder(IndexKind.MovedFrom, container, static (name, _) => name);
    }

    public int Count { get; }

    /// <summary>The default past both ends.</summary>
    public Element this[int rank] => rank < 0 ? default : From(rank).FirstOrDefault();

    public int RankOf(ReadOnlySpan<byte> key)
    {
        int rank = -_movedAway?.RankOf(key) ?? 0;
        foreach (IChildOrder run in _runs)
            rank += run.RankOf(key);
        return rank;
    }

    public IEnumerable<Element> From(int rank) => rank >= Count ? [] : _runs is [var only] ? only.From(rank) : Merge(Split(rank));

    /// <summary>The entries of the children between two ranks, without reading them; null for a list with moved elements.</summary>
    public IEnumerable<DotView>? Slices(int start, int end) => _movedAway is null
        ? _runs.Cast<StoredOrder.Run>().Zip(Split(start), Split(end)).Select(static one => one.First.Slice(one.Second, one.Third))
        : null;

    /// <summary>For a container that is <see cref="StoredOrder.IsFlat"/>; null for a list with moved elements.</summary>
    public FlatChildren? FlatFrom(int rank) => _movedAway is null
        ? new([.. _runs.Cast<StoredOrder.Run>().Zip(Split(rank), static (run, start) => (run.Slice(start, run.Count), run.Name))])
        : null;

    private IEnumerable<Element> Merge(int[] starts)
    {
        var heads = new PriorityQueue<(IChildOrder, IEnumerator<Element>), ReadOnlyMemory<byte>>(_runs.Count, ByBytes);
        for (int at = 0; at < _runs.Count; at++)
            Advance(_runs[at], _runs[at].From(starts[at]).GetEnumerator());
        while (heads.TryDequeue(out (IChildOrder Run, IEnumerator<Element> Elements) head, out _))
        {
            if (!HasMovedAway(head.Run, head.Elements.Current))
                yield return head.Elements.Current;
            Advance(head.Run, head.Elements);
        }

        void Advance(IChildOrder run, IEnumerator<Element> elements)
        {
            if (elements.MoveNext())
                heads.Enqueue((run, elements), elements.Current.Key);
        }
    }

    // For each run, the number of its elements before a rank. A pivot in the widest undecided range narrows all ranges.
    // The runs of a list hardly overlap. So every second pivot is a guess: the last one, moved by its distance from the rank.
    private int[] Split(int rank)
    {
        int moved = _movedAway?.Count ?? 0;
        (int[] low, int[] high, int[] below) = (new int[_runs.Count], new int[_runs.Count], new int[_runs.Count]);
        for (int at = 0; at < _runs.Count; at++)
            (low[at], high[at]) = (Math.Max(0, _runs[at].Count - (Count + moved - rank)), Math.Min(_runs[at].Count, rank + moved));
        for ((int Run, int At) guess = (-1, 0); WidestOf(low, high) is >= 0 and var widest;)
        {
            bool guesses = guess.Run >= 0 && low[guess.Run] <= guess.At && guess.At < high[guess.Run];
            (int run, int place) = guesses ? guess : (widest, (low[widest] + high[widest]) / 2);
            Element pivot = _runs[run].From(place).First();
            for (int at = 0; at < _runs.Count; at++)
                below[at] = at == run ? place : _runs[at].RankOf(pivot.Key.Span);
            (int missing, bool isAway) = (rank - below.Sum() + (_movedAway?.RankOf(pivot.Key.Span) ?? 0), HasMovedAway(_runs[run], pivot));
            if (missing == 0 && !isAway)
                return below;
            bool isBefore = missing >= 0;
            guess = (guesses ? -1 : run, place + missing);
            below[run] += isBefore ? 1 : 0;
            for (int at = 0; at < _runs.Count; at++)
                (isBefore ? low : high)[at] = Math.Clamp(below[at], low[at], high[at]);
        }

        return low;
    }

    /// <returns>−1 when all ranges are empty.</returns>
    private static int WidestOf(int[] low, int[] high)
    {
        (int widest, int width) = (-1, 0);
        for (int at = 0; at < low.Length; at++)
            (widest, width) = high[at] - low[at] > width ? (at, high[at] - low[at]) : (widest, width);
        return widest;
    }

    private bool HasMovedAway(IChildOrder run, Element element) =>
        _movedAway is not null && run is not IndexOrder && element.Slot.Count > 1 && element.Slot[Part.Position].Own.Count > 0;
}
