using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>The bytes of a page: sorted entries, or references to the children of a node.</summary>
/// <remarks>
/// Layout: format byte 1, the number of items, their size, and the items. Neighbours differ in few bytes, so an item is its length and
/// then pairs of a count and a block: so many bytes equal those at the same offsets of the item before, and the block follows them.
/// </remarks>
internal static class PageCodec
{
    private const byte Format = 1;

    // A shorter match saves less than its pair costs.
    private const int MatchBytesMin = 3;

    // Only the start of an item is compared. This also bounds the memory that a page can ask for.
    private const int ComparedBytesMax = 256;

    public static ReadOnlyMemory<byte> Encode(ReadOnlySpan<VersionedValue> entries)
    {
        int bytes = 0;
        foreach (VersionedValue entry in entries)
            bytes += EntryNode.BytesOf(entry) + 12;
        (var items, int[] ends) = (new ByteWriter(bytes), new int[entries.Length]);
        for (int at = 0; at < entries.Length; at++)
        {
            items.UInt64(entries[at].Dot.Writer);
            SiblingSetCodec.WriteValue(ref items, entries[at]);
            ends[at] = items.Written.Length;
        }

        return Compress(items.Written.Span, ends);
    }

    public static ReadOnlyMemory<byte> Encode(EntryNode[] children)
    {
        (var items, int[] ends) = (new ByteWriter(children.Length * 160), new int[children.Length]);
        for (int at = 0; at < children.Length; at++)
        {
            children[at].WriteReference(ref items);
            ends[at] = items.Written.Length;
        }

        return Compress(items.Written.Span, ends);
    }

    /// <returns>Null for other bytes.</returns>
    public static VersionedValue[]? DecodeEntries(ReadOnlyMemory<byte> page)
    {
        if (Expand(page, out int count) is not { } items)
            return null;
        (var input, var entries) = (new ByteReader(items), new VersionedValue[count]);
        for (int at = 0; at < count; at++)
        {
            if (!SiblingSetCodec.TryReadEntry(ref input, input.UInt64(), out entries[at])
                || (at > 0 && VersionedValue.Compare(entries[at - 1], entries[at]) >= 0))
                return null;
        }

        return input.IsComplete ? entries : null;
    }

    /// <returns>Null for other bytes.</returns>
    public static EntryNode[]? DecodeChildren(ReadOnlyMemory<byte> page, IPageSource source)
    {
        if (Expand(page, out int count) is not { } items)
            return null;
        (var input, var children) = (new ByteReader(items), new EntryNode[count]);
        for (int at = 0; at < count; at++)
            children[at] = new EntryNode(ref input, source);
        return input.IsComplete ? children : null;
    }

    private static ReadOnlyMemory<byte> Compress(ReadOnlySpan<byte> items, int[] ends)
    {
        var page = new ByteWriter(items.Length + 16);
        page.Byte(Format);
        page.VarInt((ulong)ends.Length);
        page.VarInt((ulong)items.Length);
        ReadOnlySpan<byte> before = default;
        for (int index = 0; index < ends.Length; index++)
        {
            ReadOnlySpan<byte> item = items[(index == 0 ? 0 : ends[index - 1])..ends[index]];
            WriteItem(ref page, item, before[..Math.Min(ComparedBytesMax, Math.Min(before.Length, item.Length))]);
            before = item;
        }

        return page.Written;
    }

    private static void WriteItem(ref ByteWriter page, ReadOnlySpan<byte> item, ReadOnlySpan<byte> before)
    {
        page.VarInt((ulong)item.Length);
        for (int at = 0, end; at < item.Length; at = end)
        {
            (int matched, int run) = (item[at..].CommonPrefixLength(before[at..]), 0);
            for (end = at + matched; end < before.Length && run < MatchBytesMin; end++)
                run = item[end] == before[end] ? run + 1 : 0;
            end = run == MatchBytesMin ? end - run : item.Length;
            page.VarInt((ulong)matched);
            page.Block(item[(at + matched)..end]);
        }
    }

    private static byte[]? Expand(ReadOnlyMemory<byte> page, out int count)
    {
        var input = new ByteReader(page);
        (byte format, count) = (input.Byte(), input.Count(page.Length / 3));
        byte[] items = new byte[input.Count((int)Math.Min(page.Length + ((long)count * ComparedBytesMax), 1 << 28))];
        int at = 0;
        for (int index = 0, distance = 0; index < count; index++)
        {
            int length = input.Count(items.Length - at);
            for (int end = at + length; at < end && !input.Failed;)
            {
                int matched = input.Count(end - at);
                ReadOnlySpan<byte> block = input.Block(end - at - matched).Span;
                items.AsSpan(at - distance, matched).CopyTo(items.AsSpan(at));
                block.CopyTo(items.AsSpan(at + matched));
                at += matched + block.Length;
            }

            distance = length;
        }

        return format == Format && input.IsComplete && at == items.Length ? items : null;
    }
}
