using System.Runtime.InteropServices;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Collections;

/// <summary>A set that is read in place from the reply to SMEMBERS, which has the <see cref="MemberOrder.Name"/>.</summary>
/// <remarks>A search begins where the last one has ended. So looking up the members of another set in turn merges the two.</remarks>
internal sealed class ListedSet : ICollectionSource
{
    private readonly Item _present = new([]);
    private readonly byte[] _bytes;
    private readonly (int Start, int Length)[] _names;

    // Each name is its own sort key.
    private readonly bool _hasOnlyText;
    private int _lastRank;

    /// <exception cref="RedisException">The reply is no array of names.</exception>
    public ListedSet(Reply listed)
    {
        ArraySegment<byte> all = MemoryMarshal.TryGetArray(listed.Rest.Bytes, out var array) ? array : listed.Rest.Bytes.ToArray();
        (_bytes, _names) = (all.Array!, new (int, int)[listed.Number]);
        ReadOnlySpan<byte> rest = all;
        long bytes = 0;
        foreach (ref (int Start, int Length) place in _names.AsSpan())
        {
            if (!Reply.TryTakeBulk(ref rest, out ReadOnlySpan<byte> name))
                throw RedisException.OtherRelease;
            place = (all.Offset + all.Count - rest.Length - Reply.LineEnd.Length - name.Length, name.Length);
            bytes += name.Length;
        }

        (Bytes, _hasOnlyText) = (bytes + (Count * Member.BytesOf([], _present)), BinaryText.HasOnlyText(all));
    }

    public int Count => _names.Length;

    public long Bytes { get; }

    public long ReadBytes => Bytes;

    // For the orders that no combination of sets uses.
    private ArraySource Decoded => field ??= new ArraySource([.. From(MemberOrder.Name, 0)]);

    public Item? Find(byte[] name) => Contains(name) ? _present : null;

    // Text is in the order of its bytes, and no binary name equals it.
    public bool Contains(ReadOnlySpan<byte> name) => Search(_hasOnlyText ? name : BinaryText.EncodeToUtf8(name.ToArray())) >= 0;

    public int RankOf(MemberOrder order, byte[] key) =>
        order != MemberOrder.Name ? Decoded.RankOf(order, key) : Search(key) is var at && at < 0 ? ~at : at;

    public IEnumerable<Member> From(MemberOrder order, int rank) => order == MemberOrder.Name ? NamedFrom(rank) : Decoded.From(order, rank);

    public bool TryVisit(int rank, int count, MemberVisitor visit)
    {
        for (int end = rank + Math.Min(count, Count - rank); rank < end; rank++)
            visit(NameAt(rank), default);
        return true;
    }

    private IEnumerable<Member> NamedFrom(int rank)
    {
        for (; rank < Count; rank++)
            yield return new Member(NameAt(rank).ToArray(), _present);
    }

    private ReadOnlySpan<byte> NameAt(int rank) => _bytes.AsSpan(_names[rank].Start, _names[rank].Length);

    private int Compare(int rank, ReadOnlySpan<byte> key) =>
        (_hasOnlyText ? NameAt(rank) : BinaryText.EncodeToUtf8(NameAt(rank).ToArray())).SequenceCompareTo(key);

    /// <returns>As <see cref="Array.BinarySearch(Array, object)"/>.</returns>
    private int Search(ReadOnlySpan<byte> key)
    {
        (int low, int high) = (0, Count);

        // The key is mostly at the last rank, or just before it. Steps forward double until one passes the key, and then halve the rest.
        for (int next = Math.Min(_lastRank, Count - 1), step = 1; low < high; step = Math.Min(2 * step, Count))
        {
            int at = low <= next && next < high ? next : (low + high) / 2, order = Compare(at, key);
            if (order == 0)
                return (_lastRank = at + 1) - 1;
            (low, high) = order < 0 ? (at + 1, high) : (low, at);
            next = high == Count ? at + step : step == 1 ? at - 1 : -1;
        }

        return ~(_lastRank = low);
    }
}
