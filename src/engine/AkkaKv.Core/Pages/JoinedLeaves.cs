using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>A range of entries as the stored pages of its leaves, which the source of a copy need not decode.</summary>
/// <remarks>Layout: format byte 2, and each page with its length. It travels, and is never stored.</remarks>
internal static class JoinedLeaves
{
    // A single page begins with 1.
    private const byte Format = 2;

    /// <exception cref="PageUnavailableException">A page cannot be read.</exception>
    public static ReadOnlyMemory<byte> Encode(EntryTree tree, RankRange range, PageSource source)
    {
        var output = new ByteWriter(4096);
        output.Byte(Format);
        Write(ref output, tree.Root, range, source);
        return output.Written;
    }

    /// <summary>Also reads a single page.</summary>
    /// <returns>Null for other bytes.</returns>
    public static VersionedValue[]? Decode(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Span is not [Format, ..])
            return PageCodec.DecodeEntries(bytes);
        (var input, List<VersionedValue> all) = (new ByteReader(bytes[1..]), []);
        while (input is { Left: > 0, Failed: false })
        {
            if (PageCodec.DecodeEntries(input.Block(int.MaxValue)) is not [var first, ..] leaf
                || (all.Count > 0 && VersionedValue.Compare(all[^1], first) >= 0))
                return null;
            all.AddRange(leaf);
        }

        return input.IsComplete ? [.. all] : null;
    }

    /// <param name="range">Counts from the node's first entry, and may reach past both its ends.</param>
    private static void Write(ref ByteWriter output, EntryNode node, RankRange range, PageSource source)
    {
        (int start, int end) = (Math.Max(0, range.Start), Math.Min(node.Count, range.End));
        if (start >= end)
            return;
        if (node.Height == 0)
        {
            ReadOnlyMemory<byte> page = node.IsSaved && end - start == node.Count
                ? source.Read(node.Page)
                : PageCodec.Encode(node.Entries.AsSpan(start..end));
            output.Block(page.IsEmpty ? throw source.Unavailable(node.Page) : page.Span);
            return;
        }

        foreach (EntryNode child in node.Children)
        {
            Write(ref output, child, new RankRange(start, end), source);
            (start, end) = (start - child.Count, end - child.Count);
        }
    }
}
