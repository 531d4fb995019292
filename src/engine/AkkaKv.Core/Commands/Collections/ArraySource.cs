using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Collections;

/// <summary>A collection that was read whole, from JSON. Each order is sorted at its first use.</summary>
/// <param name="members">With different names, or the elements of a list.</param>
internal sealed class ArraySource(Member[] members) : ICollectionSource
{
    private readonly Sorted?[] _orders = new Sorted?[(int)MemberOrder.Stored + 1];

    public static ArraySource Empty { get; } = new([]);

    public int Count => members.Length;

    public long Bytes { get; } = members.Sum(static member => Member.BytesOf(member.Name, member.Item));

    public long ReadBytes => Bytes;

    public Item? Find(byte[] name) =>
        Search(MemberOrder.Name, BinaryText.EncodeToUtf8(name)) is >= 0 and var at ? In(MemberOrder.Name).Members[at].Item : null;

    public int RankOf(MemberOrder order, byte[] key) => Search(order, key) is var at && at < 0 ? ~at : at;

    public IEnumerable<Member> From(MemberOrder order, int rank) => In(order).Members.Skip(rank);

    private int Search(MemberOrder order, byte[] key) => Array.BinarySearch(In(order).Keys, key, BytesComparer.Instance);

    private Sorted In(MemberOrder order) => _orders[(int)order] ??= Sort(order);

    // The sort is stable, so a list keeps its order.
    private Sorted Sort(MemberOrder order)
    {
        Member[] sorted = [.. members.OrderBy(member => SortKey.Of(order, member), BytesComparer.Instance)];
        return new Sorted(sorted, Array.ConvertAll(sorted, member => SortKey.Of(order, member)));
    }

    private sealed record Sorted(Member[] Members, byte[][] Keys);
}
