using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>A change of a tree as it travels and is stored: runs to remove, each by its first and last name, and entries to add.</summary>
/// <remarks>Layout: the number of runs; for each its first name, and 0, or 1 and its last name; the entries as a page.</remarks>
internal sealed record TreeEdit((EntryName First, EntryName Last)[] Removed, VersionedValue[] Added)
{
    private const int RunBytesMin = 11;

    public static TreeEdit Between(EntryTree before, EntryTree after) => Of(TreeDiff.Of(before, after), before, after);

    public static TreeEdit Of(TreeDiff diff, EntryTree before, EntryTree after) => new(
        [.. diff.Removed.Select(run => (EntryName.Of(before[run.Start]), EntryName.Of(before[run.End - 1])))], after.ToArray(diff.Added));

    /// <returns>Null for other bytes.</returns>
    public static TreeEdit? Decode(ReadOnlyMemory<byte> bytes)
    {
        var input = new ByteReader(bytes);
        var removed = new (EntryName First, EntryName Last)[input.Count(bytes.Length / RunBytesMin)];
        for (int at = 0; at < removed.Length; at++)
        {
            var first = EntryName.Read(ref input);
            removed[at] = (first, input.Byte() == 0 ? first : EntryName.Read(ref input));
            if (at > 0 && removed[at - 1].First.Compare(first) >= 0)
                return null;
        }

        return PageCodec.DecodeEntries(input.Take(input.Left)) is { } added ? new TreeEdit(removed, added) : null;
    }

    public void Write(ref ByteWriter output)
    {
        output.VarInt((ulong)Removed.Length);
        foreach ((EntryName first, EntryName last) in Removed)
        {
            bool hasSeveral = first.Compare(last) != 0;
            first.Write(ref output);
            output.Byte(hasSeveral ? (byte)1 : (byte)0);
            if (hasSeveral)
                last.Write(ref output);
        }

        output.Bytes(PageCodec.Encode(Added).Span);
    }

    public EntryTree ApplyTo(EntryTree tree)
    {
        List<RankRange> ranges = [];
        foreach ((EntryName first, EntryName last) in Removed)
            tree.RangeOf(first, last).AppendTo(ranges);
        return tree.Splice(ranges, Added);
    }
}
