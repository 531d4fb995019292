using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>A container as the collection of commands. It decodes only the members that they ask for.</summary>
internal sealed class EntrySource(CollectionType type, DotView container, long bytes) : ICollectionSource
{
    private const int BlockElements = 32;

    private readonly StoredOrder _stored = new(container);
    private Dictionary<byte[], Item?>? _found;
    private (byte[]? Name, Item? Item) _first;
    private (int Start, Element[]? Elements) _block = (-1, null);

    public CollectionType Type => type;

    public DotView Container => container;

    public int Count => _stored.Count;

    public long Bytes => bytes;

    public long ReadBytes { get; private set; }

    public IndexOrder ByScore => field ??=
        new IndexOrder(IndexKind.Score, container, static (key, _) => BinaryText.EncodeToUtf8(key[SortKey.ScoreBytes..].ToArray()));

    private NameOrder ByName => field ??= new NameOrder(container, _stored);

    public Item? Find(byte[] name)
    {
        // Most commands name one member.
        if (_first.Name is null)
            _first = (name, Read(name));
        if (name.AsSpan().SequenceEqual(_first.Name))
            return _first.Item;
        _found ??= new Dictionary<byte[], Item?>(BytesComparer.Instance);
        if (!_found.TryGetValue(name, out Item? item))
            _found[name] = item = Read(name);
        return item;
    }

    public int RankOf(MemberOrder order, byte[] key) => order switch
    {
        MemberOrder.Name => ByName.RankOf(key),
        MemberOrder.Score => ByScore.RankOf(key),
        _ => _stored.RankOf(key),
    };

    public IEnumerable<Member> From(MemberOrder order, int rank) => order switch
    {
        MemberOrder.Name => NamedFrom(rank),
        MemberOrder.Score => ScoredFrom(rank),
        _ => _stored.From(rank).Select(MemberOf),
    };

    // A malformed name, which only a faulty peer sends, is a foreign one. So its container is no collection.
    public bool TryVisit(int rank, int count, MemberVisitor visit)
    {
        if (type == CollectionType.SortedSet || !_stored.IsFlat || ByName.FlatFrom(rank) is not { } children)
            return false;
        for (int left = Math.Min(count, Count - rank); left > 0; left--)
        {
            ReadOnlySpan<byte> name = children.Name, value = default;
            if (type != CollectionType.Set)
            {
                value = JsonString.TryUnquote(Scalars.OnlyOf(children.Entry, children.SlotBytes).Span, out ReadOnlySpan<byte> text)
                    ? BinaryText.View(text)
                    : CommandView.ItemOf(container[name]).Value;
            }

            ReadBytes += children.SlotBytes + value.Length;
            visit(type == CollectionType.List ? default : BinaryText.View(name), value);
            if (left > 1)
                children.Advance();
        }

        return true;
    }

    private IEnumerable<Member> ScoredFrom(int rank)
    {
        foreach ((ReadOnlyMemory<byte> key, _) in ByScore.KeysFrom(rank))
            yield return new(key[SortKey.ScoreBytes..].ToArray(), new([]) { Score = SortKey.ScoreOf(key.Span) });
    }

    // Pops that wait together read neighbours. From the second one on they share a search.
    private IEnumerable<Member> NamedFrom(int rank)
    {
        int start = rank - (rank % BlockElements);
        Element[]? block = start != _block.Start ? null : _block.Elements ?? [.. ByName.From(start).Take(BlockElements)];
        for (_block = (start, block); rank - start < block?.Length; rank++)
            yield return MemberOf(block[rank - start]);
        foreach (Element element in ByName.From(rank))
            yield return MemberOf(element);
    }

    private Item? Read(byte[] name) => container[BinaryText.EncodeToUtf8(name)] is { Exists: true } slot ? ItemOf(slot) : null;

    private Member MemberOf(Element element) =>
        new(type == CollectionType.List ? [] : BinaryText.Decode(element.Key.ToArray()), ItemOf(element.Slot));

    private Item ItemOf(DotView slot)
    {
        Item item = type switch
        {
            CollectionType.Set => new Item([]),
            CollectionType.SortedSet => new Item([]) { Score = Scalars.ScoreOf(slot) ?? throw RedisException.WrongType },
            _ => CommandView.ItemOf(slot),
        };
        ReadBytes += slot.Path.Length + item.Value.Length;
        return item;
    }
}
