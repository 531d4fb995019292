using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>Objects of one key at a node without their pages: the merge of the whole ones, and the heads of the others.</summary>
/// <remarks>Layout: the format byte, and each object with its length. A bundle without paged objects is encoded as its set.</remarks>
public sealed class ObjectBundle
{
    public const byte Format = 6;

    private ObjectBundle(SiblingSet set, ObjectHead[] paged, ReadOnlyMemory<byte> bytes) => (Set, Paged, Bytes) = (set, paged, bytes);

    public static ObjectBundle Empty { get; } = Of(SiblingSet.Empty, default);

    public SiblingSet Set { get; }

    public IReadOnlyList<ObjectHead> Paged { get; }

    public ReadOnlyMemory<byte> Bytes { get; }

    public bool IsEmpty => Set.Seen.IsEmpty && Paged.Count == 0;

    /// <summary>The encoded objects, in the order in which a replica should merge them.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Objects => Set.Seen.IsEmpty
        ? Paged.Select(static head => head.Bytes)
        : Paged.Select(static head => head.Bytes).Prepend(SiblingSetCodec.Encode(Set));

    public static ObjectBundle Of(SiblingSet set, ReadOnlyMemory<byte> encoded) => new(set, [], encoded);

    public static ObjectBundle Of(ObjectHead paged) => new(SiblingSet.Empty, [paged], paged.Bytes);

    /// <summary>Decodes a bundle or any single object.</summary>
    public static bool TryDecode(ReadOnlyMemory<byte> bytes, out ObjectBundle bundle)
    {
        (bundle, SiblingSet? set, List<ObjectHead> paged, bool hasSeveral) = (Empty, null, [], bytes.Span is [Format, _, ..]);
        for (var input = new ByteReader(hasSeveral ? bytes[1..] : bytes); input.Left > 0;)
        {
            if (!ObjectHead.TryDecode(hasSeveral ? input.Block(int.MaxValue) : input.Take(input.Left), out ObjectHead head) || input.Failed
                || (!head.IsPaged && set is not null))
                return false;
            if (head.IsPaged)
                paged.Add(head);
            else
                set = head.Set;
        }

        bundle = new ObjectBundle(set ?? SiblingSet.Empty, [.. paged], bytes);
        return true;
    }

    public bool Includes(ObjectBundle other) =>
        Bytes.Span.SequenceEqual(other.Bytes.Span) || (Set.Includes(other.Set) && other.Paged.All(Includes));

    /// <summary>The vectors of the two sets must be readable together.</summary>
    public ObjectBundle Merge(ObjectBundle other)
    {
        ObjectHead[] news = [.. other.Paged.Where(head => !Includes(head))];
        var whole = ObjectHead.Of(Set.Merge(other.Set));
        ObjectHead[] paged =
            [.. Paged.Where(old => !news.Any(next => next.Includes(old))).Concat(news).Where(one => !whole.Includes(one))];
        if (paged.Length == 0)
            return Of(whole.Set, SiblingSetCodec.Encode(whole.Set));
        var output = new ByteWriter(Bytes.Length + other.Bytes.Length + 16);
        output.Byte(Format);
        foreach (ReadOnlyMemory<byte> one in new ObjectBundle(whole.Set, paged, default).Objects)
            output.Block(one.Span);
        return new ObjectBundle(whole.Set, paged, output.Written);
    }

    private bool Includes(ObjectHead head) => ObjectHead.Of(Set).Includes(head) || Paged.Any(own => own.Includes(head));
}
