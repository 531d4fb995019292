using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Collections;

/// <summary>A collection that was read whole. Each order is sorted at its first use.</summary>
/// <param name="members">With different names, or the elements of a list.</param>
internal sealed class ArraySource(Member[] members) : ICollectionSource
{
    private readonly Sorted?[] _orders = new Sorted?[(int)MemberOrder.Stored + 1];
    private Dictionary<byte[], Item>? _byName;

    public static ArraySource Empty { get; } = new([]);

    public int Count => members.Length;

    public long Bytes { get; } = BytesOf(members);

    public long ReadBytes => Bytes;

    public Item? Find(byte[] name) => (_byName ??= Index()).GetValueOrDefault(name);

    public bool Contains(ReadOnlySpan<byte> name) => (_byName ??= Index()).GetAlternateLookup<ReadOnlySpan<byte>>().ContainsKey(name);

    public int RankOf(MemberOrder order, byte[] key) =>
        Array.BinarySearch(In(order).Keys, key, BytesComparer.Instance) is var at && at < 0 ? ~at : at;

    public IEnumerable<Member> From(MemberOrder order, int rank) => new ArraySegment<Member>(In(order).Members)[Math.Min(rank, Count)..];

    private static long BytesOf(Member[] members)
    {
        long bytes = 0;
        foreach ((byte[] name, Item item) in members)
            bytes += Member.BytesOf(name, item);
        return bytes;
    }

    private Dictionary<byte[], Item> Index()
    {
        var byName = new Dictionary<byte[], Item>(members.Length, BytesComparer.Instance);
        foreach ((byte[] name, Item item) in members)
            byName[name] = item;
        return byName;
    }

    private Sorted In(MemberOrder order) => _orders[(int)order] ??= Sort(order);

    // Members mostly arrive sorted. The elements of a list have equal keys, so they count as sorted and keep their order.
    private Sorted Sort(MemberOrder order)
    {
        var all = new Sorted([.. members], Array.ConvertAll(members, member => SortKey.Of(order, member)));
        int ascending = 1;
        while (ascending < members.Length && all.Keys[ascending - 1].SequenceCompareTo(all.Keys[ascending]) <= 0)
            ascending++;
        if (ascending < members.Length)
            Array.Sort(all.Keys, all.Members, BytesComparer.Instance);
        return all;
    }

    private sealed record Sorted(Member[] Members, byte[][] Keys);
}
