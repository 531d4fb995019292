using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Collections;

/// <summary>The members of a changed collection in one order, as a piece table: ranges of its source, and added members.</summary>
/// <remarks>Invariants: no piece is empty, and the ranges of the source ascend.</remarks>
internal sealed class Sequence
{
    private const int ReversedChunkMax = 256;

    private readonly ICollectionSource _source;
    private readonly MemberOrder _order;
    private readonly List<Piece> _pieces;
    private readonly List<EditPlace> _places = [];

    public Sequence(ICollectionSource source, MemberOrder order, IEnumerable<MemberEdit> edits)
    {
        foreach (MemberEdit edit in edits)
            _places.AddRange(edit.PlacesIn(source, order));
        _places.Sort(static (left, right) => BytesComparer.Instance.Compare(left.Key, right.Key));
        (_source, _order, _pieces) = (source, order, []);
        int next = 0;
        foreach ((_, int rank, Member[]? added) in _places)
        {
            Append(new Piece(null, next, rank - next));
            Append(new Piece(added, 0, added?.Length ?? 0));
            next = Math.Max(next, added is null ? rank + 1 : rank);
        }

        Append(new Piece(null, next, source.Count - next));
    }

    private Sequence(ICollectionSource source, int pieces) => (_source, _pieces) = (source, new List<Piece>(pieces));

    public int Count { get; private set; }

    /// <summary>The number of members whose <see cref="SortKey"/> is below this one.</summary>
    public int RankOf(byte[] key)
    {
        int rank = _source.RankOf(_order, key);
        for (int at = 0; at < _places.Count && BytesComparer.Instance.Compare(_places[at].Key, key) < 0; at++)
            rank += _places[at].Added is null ? -1 : 1;
        return rank;
    }

    /// <summary>Reads members as they are enumerated. The range may reach past the end.</summary>
    /// <param name="start">The lowest rank, also of a reversed range.</param>
    public IEnumerable<Member> Range(int start, int count, bool isReversed = false) =>
        isReversed && count > 1 ? Backward(start, Math.Min(count, Count - start)) : Forward(start, count);

    /// <summary>For a list.</summary>
    /// <param name="ranges">Ascending, in the ranks of this sequence.</param>
    public Sequence Splice(ReadOnlySpan<ListRange> ranges)
    {
        var result = new Sequence(_source, _pieces.Count + 2);
        (int piece, int used, int rank) = (0, 0, 0);
        foreach ((int at, int removed, List<Item> added) in ranges)
        {
            Advance(at, keeps: true);
            Advance(at + removed, keeps: false);
            if (added.Count > 0)
                result.Append(new Piece([.. added.Select(static item => new Member([], item))], 0, added.Count));
        }

        Advance(Count, keeps: true);
        return result;

        void Advance(int end, bool keeps)
        {
            for (int taken; rank < end; rank += taken)
            {
                Piece from = _pieces[piece];
                taken = Math.Min(end - rank, from.Count - used);
                result.Append(new Piece(from.Added, from.Start + used, keeps ? taken : 0));
                (piece, used) = used + taken == from.Count ? (piece + 1, 0) : (piece, used + taken);
            }
        }
    }

    /// <summary>The splices that make this list of its source. They do not touch.</summary>
    public List<ListRange> Splices()
    {
        (List<ListRange> ranges, List<Item> added, int next) = ([], [], 0);
        foreach ((Member[]? members, int start, int count) in _pieces.Append(new Piece(null, _source.Count, 0)))
        {
            if (members is not null)
            {
                foreach (Member member in members.AsSpan(start, count))
                    added.Add(member.Item);
                continue;
            }

            if (start > next || added.Count > 0)
                ranges.Add(new ListRange(next, start - next, added));
            (added, next) = ([], start + count);
        }

        return ranges;
    }

    private IEnumerable<Member> Forward(int skipped, int wanted)
    {
        for (int at = 0; at < _pieces.Count && wanted > 0; at++)
        {
            (Member[]? added, int start, int count) = _pieces[at];
            if (skipped < count)
            {
                int taken = Math.Min(wanted, count - skipped);
                using IEnumerator<Member> members = (added?.Skip(start + skipped) ?? _source.From(_order, start + skipped)).GetEnumerator();
                for (int left = taken; left > 0 && members.MoveNext(); left--)
                    yield return members.Current;
                wanted -= taken;
            }

            skipped = Math.Max(0, skipped - count);
        }
    }

    private IEnumerable<Member> Backward(int start, int count)
    {
        for (int chunk = 8; count > 0; count -= chunk, chunk = Math.Min(2 * chunk, ReversedChunkMax))
        {
            foreach (Member member in Forward(start + Math.Max(0, count - chunk), Math.Min(chunk, count)).Reverse())
                yield return member;
        }
    }

    private void Append(Piece piece)
    {
        if (piece.Count <= 0)
            return;
        _pieces.Add(piece);
        Count += piece.Count;
    }

    /// <param name="Added">Null for a range of the source.</param>
    private readonly record struct Piece(Member[]? Added, int Start, int Count);
}
