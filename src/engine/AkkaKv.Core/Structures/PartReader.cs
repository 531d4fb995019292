using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Collections;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>Answers a <see cref="PartQuery"/>. It reads the entries that it returns, and those on the way to them.</summary>
internal static class PartReader
{
    // Short values have far more metadata than JSON, and a page goes through both.
    private const int StoredBytesMax = 8 * PartQuery.PageBytes;

    /// <param name="nowMillis">Unix milliseconds.</param>
    public static KvResult<ValuePart> Read(SiblingSet set, PartQuery query, long nowMillis) =>
        Read(StructuredValue.VisibleOf(set, nowMillis), query);

    /// <param name="root">After its sweep.</param>
    public static KvResult<ValuePart> Read(DotView root, PartQuery query)
    {
        if (PartErrors.RefusalOf(query) is { } refusal)
            return refusal;
        (SlotValue[] values, DotView slot) = Find(root, Location.TokensOf(query.Path)!);
        KvResult<ValuePart> part = values switch
        {
            [] => ValuePart.Absent,
            [{ IsCollection: true } only] => ReadCollection(only, query),
            [var only] => RefusalOf(KindOf(only.Type), query) is { } unfit
                ? unfit
                : new ValuePart(KindOf(only.Type)) { Value = ValueReader.Read(only) },
            _ => ReadPage(PartKind.Conflict, new ConflictOrder(values), query, (rank, _) => ItemOf(rank, values[rank])),
        };
        return values.Length > 0 && part.ValueOrDefault is { } found ? found with { ExpiresAt = ExpiryOf(slot) } : part;
    }

    /// <returns>The slot is empty for one value of a conflict, which has no expiry of its own.</returns>
    private static (SlotValue[] Values, DotView Slot) Find(DotView slot, string[] tokens)
    {
        SlotValue[] values = ValueReader.ValuesOf(slot);
        for (int at = 0; at < tokens.Length && values.Length > 0; at++)
        {
            if (values.Length > 1 && tokens[at] == Notation.Conflict && at + 1 < tokens.Length)
            {
                values = Location.IndexOf(tokens[++at], values.Length) is { } index && index < values.Length ? [values[index]] : [];
                slot = default;
                continue;
            }

            DotView list = Array.Find(values, static one => one.Type == Part.List).View;
            DotView map = Array.Find(values, static one => one.Type == Part.Map).View;
            slot = new NameOrder(list) is var elements && Location.IndexOf(tokens[at], elements.Count) is { } rank && rank < elements.Count
                ? elements[rank].Slot
                : Location.FieldOf(map, tokens[at]);
            values = ValueReader.ValuesOf(slot);
        }

        return (values, slot);
    }

    private static KvResult<ValuePart> ReadCollection(SlotValue value, PartQuery query)
    {
        (PartKind kind, DotView container, IChildOrder order) =
            CommandView.SourceOf(value.Type, value.View, value.View.Summary) is { Type: CollectionType.SortedSet } sorted
                ? (PartKind.SortedSet, sorted.Container, (IChildOrder)sorted.ByScore)
                : (KindOf(value.Type), value.View, new NameOrder(value.View));
        if (query.Member is null || kind == PartKind.List)
            return ReadPage(kind, order, query, Show);
        byte[] name = Encoding.UTF8.GetBytes(query.Member);
        if (container[name] is not { Exists: true } member || query.Limit == 0)
            return new ValuePart(kind, order.Count);
        byte[] key = kind == PartKind.SortedSet ? SortKey.Of(Scalars.ScoreOf(member)!.Value, BinaryText.Decode(name)) : name;
        return new ValuePart(kind, order.Count) { Items = [Show(order.RankOf(key), member)] };

        PartItem Show(int rank, DotView slot)
        {
            string? shown = kind == PartKind.List ? null : Encoding.UTF8.GetString(EntryPath.EndOf(slot.Path.Span).Name);
            bool isOmitted = kind != PartKind.Set && slot.Summary.LiveBytes > PartQuery.PageBytes
                && ValueReader.ValuesOf(slot) is not [{ IsCollection: false }];
            ReadOnlyMemory<byte> json = isOmitted || kind == PartKind.Set ? default : ValueReader.Read(slot);
            return new PartItem(rank, shown, json) { IsOmitted = isOmitted, ExpiresAt = ExpiryOf(slot) };
        }
    }

    private static KvResult<ValuePart> ReadPage(PartKind kind, IChildOrder order, PartQuery query, Func<int, DotView, PartItem> show)
    {
        if (RefusalOf(kind, query) is { } unfit)
            return unfit;
        if (RangeOf(kind, order, query) is not (var start, var end))
            return PartErrors.Cursor();
        int count = Math.Clamp(end - start, 0, query.Limit);
        IEnumerable<Element> elements = query.Reverse ? Backward(order, end - count, end) : order.From(start).Take(count);
        (List<PartItem> items, long bytes, long storedBytes, ReadOnlyMemory<byte> last) = ([], 0, 0, default);
        foreach ((ReadOnlyMemory<byte> key, DotView slot) in elements)
        {
            PartItem item = show(query.Reverse ? end - 1 - items.Count : start + items.Count, slot);
            items.Add(item);
            last = key;
            bytes += item.Value.Length + Encoding.UTF8.GetByteCount(item.Name ?? "");
            if (bytes > PartQuery.PageBytes || (storedBytes += item.IsOmitted ? 0 : slot.Summary.LiveBytes) > StoredBytesMax)
                break;
        }

        string? next = items.Count > 0 && items.Count < end - start ? PartCursor.Of(kind, order, last.Span) : null;
        return new ValuePart(kind, order.Count) { Items = items, NextCursor = next };
    }

    /// <returns>The ranks that are still to read; null for the cursor of something else.</returns>
    private static (int Start, int End)? RangeOf(PartKind kind, IChildOrder order, PartQuery query)
    {
        int start = query.From is { } from ? order.RankOf(Encoding.UTF8.GetBytes(from))
            : query.MinScore is { } min ? order.RankOf(SortKey.Of(min, [])) : 0;
        int end = Math.Max(start, query.To is { } to ? order.RankOf(Encoding.UTF8.GetBytes(to))
            : query.MaxScore is { } max ? order.RankOf(SortKey.Above(max)) : order.Count);
        if (query.Cursor is null)
        {
            int skipped = (int)Math.Clamp(query.Start < 0 ? end - start + query.Start : query.Start, 0, end - start);
            return query.Reverse ? (start, end - skipped) : (start + skipped, end);
        }

        if (PartCursor.RankOf(query.Cursor, kind, order, query.Reverse) is not { } rank)
            return null;
        return query.Reverse ? (start, Math.Min(end, rank)) : (Math.Max(start, rank), end);
    }

    private static IEnumerable<Element> Backward(IChildOrder order, int start, int end)
    {
        for (int chunk = 8; end > start; end -= chunk, chunk *= 2)
        {
            foreach (Element element in order.From(Math.Max(start, end - chunk)).Take(Math.Min(chunk, end - start)).Reverse())
                yield return element;
        }
    }

    private static KvError? RefusalOf(PartKind kind, PartQuery query) => query.Member is not null
        || ((query.From ?? query.To) is not null && kind is not (PartKind.Map or PartKind.Set))
        || ((query.MinScore ?? query.MaxScore) is not null && kind != PartKind.SortedSet)
            ? PartErrors.Selection(kind)
            : null;

    private static PartItem ItemOf(int rank, SlotValue value) => value.IsCollection && value.View.Summary.LiveBytes > PartQuery.PageBytes
        ? new PartItem(rank, null, default) { IsOmitted = true }
        : new PartItem(rank, null, ValueReader.Read(value));

    private static DateTimeOffset? ExpiryOf(DotView slot) =>
        Slots.ExpiryOf(slot) is not 0 and var end ? DateTimeOffset.FromUnixTimeMilliseconds(end) : null;

    private static PartKind KindOf(Part type) => type switch
    {
        Part.Counter => PartKind.Counter,
        Part.Flag => PartKind.Flag,
        Part.Map => PartKind.Map,
        Part.List => PartKind.List,
        Part.Set => PartKind.Set,
        _ => PartKind.Register,
    };

    private sealed class ConflictOrder(SlotValue[] values) : IChildOrder
    {
        public int Count => values.Length;

        public int RankOf(ReadOnlySpan<byte> key)
        {
            byte[] bound = key.ToArray();
            return From(0).Count(element => element.Key.Span.SequenceCompareTo(bound) < 0);
        }

        public IEnumerable<Element> From(int rank) =>
            values.Index().Skip(rank).Select(static one => new Element(SortKey.Of(one.Index, []), one.Item.View));
    }
}
