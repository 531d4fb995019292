using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>The entries whose paths begin with one prefix: a map of names to dot stores. It is empty for a name without entries.</summary>
/// <remarks>
/// A path is a sequence of names, each preceded by its length. Entries are ordered by path, so those of a prefix are adjacent.
/// </remarks>
internal readonly struct DotView(ArraySegment<VersionedValue> entries, ReadOnlyMemory<byte> path)
{
    /// <summary>The dot, the flags, the time and two lengths.</summary>
    public const int EntryOverheadBytes = 16;

    public ReadOnlyMemory<byte> Path => path;

    public ArraySegment<VersionedValue> All => entries;

    /// <summary>The entries with exactly this path, ordered by dot.</summary>
    public ArraySegment<VersionedValue> Own
    {
        get
        {
            int count = 0;
            while (count < entries.Count && entries[count].Path.Length == path.Length)
                count++;
            return entries[..count];
        }
    }

    /// <summary>True when there is an entry that is not bookkeeping.</summary>
    public bool Exists => Has(isTombstone: false);

    public bool HasBookkeeping => Has(isTombstone: true);

    /// <summary>The time of the latest entry that is not bookkeeping, in Unix milliseconds. The view must exist.</summary>
    public long WrittenAtMillis => entries.Where(static one => !one.Content.IsTombstone).Max(static one => one.Content.WrittenAtMillis);

    /// <summary>About the encoded size of the entries that are bookkeeping, or of those that are not.</summary>
    public long BytesOf(bool isTombstone)
    {
        long bytes = 0;
        foreach (VersionedValue entry in entries.AsSpan())
            bytes += entry.Content.IsTombstone == isTombstone ? EntryOverheadBytes + entry.Path.Length + entry.Content.Payload.Length : 0;
        return bytes;
    }

    public DotView this[Part part] => this[[(byte)part]];

    public DotView this[ReadOnlySpan<byte> name]
    {
        get
        {
            var prefix = new ByteWriter(path.Length + name.Length + 2);
            prefix.Bytes(path.Span);
            prefix.Block(name);
            int start = FirstNotBelow(prefix.Written.Span, orEqual: false);
            return new DotView(entries[start..FirstNotBelow(prefix.Written.Span, orEqual: true)], prefix.Written);
        }
    }

    /// <summary>The names that have entries. Malformed paths, which only a faulty peer sends, are skipped.</summary>
    public IEnumerable<(ReadOnlyMemory<byte> Name, DotView View)> Children()
    {
        for (int start = Own.Count, end; start < entries.Count; start = end)
        {
            var rest = new ByteReader(entries[start].Path[path.Length..]);
            ReadOnlyMemory<byte> name = rest.Block(int.MaxValue), prefix = entries[start].Path[..^rest.Left];
            end = start + 1;
            if (rest.Failed)
                continue;
            while (end < entries.Count && entries[end].Path.Span.StartsWith(prefix.Span))
                end++;
            yield return (name, new DotView(entries[start..end], prefix));
        }
    }

    /// <summary>The children of a slot.</summary>
    public IEnumerable<(Part Part, DotView View)> Parts() =>
        Children().Select(static child => (child.Name.Length == 1 ? (Part)child.Name.Span[0] : default, child.View));

    private bool Has(bool isTombstone)
    {
        foreach (VersionedValue entry in entries.AsSpan())
        {
            if (entry.Content.IsTombstone == isTombstone)
                return true;
        }

        return false;
    }

    /// <param name="orEqual">Also skips the entries with the prefix.</param>
    private int FirstNotBelow(ReadOnlySpan<byte> prefix, bool orEqual)
    {
        (int low, int high) = (0, entries.Count);
        while (low < high)
        {
            int middle = (low + high) / 2;
            ReadOnlySpan<byte> found = entries[middle].Path.Span;
            int order = found[..Math.Min(found.Length, prefix.Length)].SequenceCompareTo(prefix);
            (low, high) = order < 0 || (order == 0 && orEqual) ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
