using System.Buffers.Binary;
using System.Text;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Rdb;

namespace AkkaKv.Commands.Values;

/// <summary>Reads a stream of Redis as <see cref="StreamRows"/>. Each version of the encoding adds to the one before it.</summary>
internal sealed class RdbStreamReader(RdbInput input, RdbType type)
{
    /// <summary>The flag of an entry that has the fields of its block, and so only values.</summary>
    public const int HasSharedFields = 2;

    private const int IsDeleted = 1;
    private const int IdBytes = 16;

    public IEnumerable<Member> Rows()
    {
        (ulong length, UInt128 newest) = (0, 0);
        foreach ((UInt128 id, List<byte[]> fields) in input.Each(Block).SelectMany(input.Deferring))
        {
            if (id <= newest)
                input.Defer("the ids of a stream do not ascend");
            (length, newest) = (length + 1, id);
            yield return new(Encoding.ASCII.GetBytes($"e/{StreamRows.NameOf(id)}"), new Item(Reply.Bulks(fields).Bytes.ToArray()));
        }

        (ulong statedLength, UInt128 last) = (input.Number(), Id());
        (_, UInt128 deleted, ulong added) = type >= RdbType.StreamWithCounts ? (Id(), Id(), input.Number()) : (0, 0, length);
        if (statedLength != length || last < newest || added > long.MaxValue)
            input.Defer("the counts of a stream do not fit its entries");
        yield return RowOf("v1", $"{last} {deleted} {added}");
        foreach (Member row in input.Each(Group).SelectMany(static rows => rows))
            yield return row;
        if (type >= RdbType.StreamWithProducers)
            SkipProducers();
    }

    private static Member RowOf(string name, string columns) => new(Encoding.ASCII.GetBytes(name), new(Encoding.ASCII.GetBytes(columns)));

    private UInt128 Id() => new(input.Number(), input.Number());

    private UInt128 RawId() => BinaryPrimitives.ReadUInt128BigEndian(input.Bytes(IdBytes));

    // A block has two counts, its fields and a zero. An entry has flags, its distance from the block's id, its content and its size.
    private IEnumerable<(UInt128, List<byte[]>)> Block()
    {
        UInt128 start = input.String() is { Length: IdBytes } name
            ? BinaryPrimitives.ReadUInt128BigEndian(name)
            : throw input.Damaged("a block of a stream has no id");
        using IEnumerator<byte[]> packed = input.Listpack().GetEnumerator();
        (long entries, List<byte[]> shared, _) = (Number() + Number(), Take(Number()), Number());
        for (; entries > 0; entries--)
        {
            (long flags, var id) = (Number(), new UInt128(StreamId.MillisOf(start) + (ulong)Number(), (ulong)start + (ulong)Number()));
            List<byte[]> fields =
                (flags & HasSharedFields) == 0 ? Take(2 * Number()) : [.. shared.SelectMany(one => new[] { one, Next() })];
            _ = Number();
            if ((flags & IsDeleted) == 0)
                yield return fields.Count > 0 ? (id, fields) : throw Malformed();
        }

        if (packed.MoveNext())
            throw Malformed();

        byte[] Next() => packed.MoveNext() ? packed.Current : throw Malformed();

        long Number() => input.IntegerIn(Next());

        List<byte[]> Take(long count)
        {
            List<byte[]> taken = [];
            while (taken.Count < count)
                taken.Add(Next());
            return taken;
        }

        RdbException Malformed() => input.Invalid("a block of a stream is malformed");
    }

    private IEnumerable<Member> Group()
    {
        (string group, UInt128 position) = (Convert.ToHexString(input.String()), Id());
        long? read = type >= RdbType.StreamWithCounts && (long)input.Number() is >= 0 and var known ? known : null;
        yield return RowOf(StreamGroup.Table + group, $"{position} {read}");
        var pending = new Dictionary<UInt128, (long At, long Count)>();
        for (ulong left = input.Number(); left > 0; left--)
            pending[RawId()] = (input.Integer(8), (long)input.Number());
        bool hasNameless = false;
        foreach (string consumer in input.Each(() => Convert.ToHexString(input.String())))
        {
            (long seenAt, _) = (input.Integer(8), type >= RdbType.StreamWithActiveTimes ? input.Integer(8) : 0);
            hasNameless |= consumer.Length == 0;
            foreach (Member row in PendingOf(consumer).Prepend(RowOf($"c/{group}/{consumer}", $"{seenAt}")))
                yield return row;
        }

        // Entries that XNACK has released have no consumer. Here they get one without a name, from which others claim them.
        if (pending.Count > 0 && !hasNameless)
            yield return RowOf($"c/{group}/", "0");
        foreach (Member row in type >= RdbType.StreamWithReleases ? PendingOf("") : [])
            yield return row;
        if (pending.Count > 0)
            input.Defer("a pending entry has no consumer");

        IEnumerable<Member> PendingOf(string consumer)
        {
            foreach (UInt128 id in input.Each(RawId))
            {
                if (!pending.Remove(id, out var delivery))
                    input.Defer("a consumer has an entry that is not pending");
                yield return RowOf($"p/{group}/{StreamRows.NameOf(id)}", $"{consumer} {delivery.At} {delivery.Count}");
                yield return RowOf($"o/{group}/{consumer}/{StreamRows.NameOf(id)}", "");
            }
        }
    }

    // Only the option IDMP of XADD uses them, which AkkaKv refuses.
    private void SkipProducers()
    {
        _ = (input.Number(), input.Number());
        input.SkipEach(() => _ = (input.String(), input.Each(() => (input.String(), Id())).LongCount()));
        _ = (input.Number(), input.Number());
    }
}
