using System.Runtime.InteropServices;

namespace AkkaKv.Core.Versions;

/// <summary>One change of a B+ tree by path copying. It reads no node that it keeps or removes as a whole.</summary>
/// <param name="added">Sorted. Each replaces an entry with its path and dot.</param>
internal ref struct TreeRewrite(IPageSource? source, ReadOnlySpan<RankRange> removed, ReadOnlySpan<VersionedValue> added)
{
    // Each entry of a leaf costs time in every change of that leaf, however small it is.
    private const int EntryCostBytes = 48;

    // A change of thousands of scattered entries would otherwise keep all their neighbours decoded.
    private const int DecodedLeavesMax = 256;

    private readonly PageShape _shape = source?.Shape ?? PageShape.Default;
    private readonly ReadOnlySpan<VersionedValue> _added = added;
    private ReadOnlySpan<RankRange> _removed = removed;
    private int _leaves;

    public EntryNode ApplyTo(EntryNode root)
    {
        // Each decoding of a small value comes here.
        if (root.Count == 0 && _added.Length is > 0 and <= 64 && new EntryNode(_added.ToArray()) is var leaf
            && CostOf(leaf) <= _shape.LeafBytesMax)
            return leaf;
        List<EntryNode> nodes = new(1);
        Rewrite(root, 0, _added, nodes);
        while (nodes.Count > 1)
        {
            (List<EntryNode> children, nodes) = (nodes, []);
            AddParents(CollectionsMarshal.AsSpan(children), nodes);
        }

        root = nodes.Count == 0 ? EntryTree.Empty.Root : nodes[0];
        while (root is { Height: > 0, Children: [var only] })
            root = only;
        return root;
    }

    /// <param name="output">Gets any number of nodes of the same height.</param>
    private void Rewrite(EntryNode node, int first, scoped ReadOnlySpan<VersionedValue> inside, List<EntryNode> output)
    {
        bool isRemoved = IsRemoved(first) && _removed[0].End >= first + node.Count;
        if (inside.IsEmpty && isRemoved)
            return;
        if (inside.IsEmpty && (_removed.IsEmpty || _removed[0].Start >= first + node.Count))
            output.Add(node);
        else if (node.Height == 0)
            RewriteLeaf(node, first, inside, output);
        else
            RewriteParent(node.Children, first, inside, output);
    }

    // It copies the entries that stay without looking at them.
    private void RewriteLeaf(EntryNode leaf, int first, scoped ReadOnlySpan<VersionedValue> inside, List<EntryNode> output)
    {
        // Most entries of a large change are new, and its leaves are split, so their digest would be computed in vain.
        (VersionedValue[] old, LeafSums sums) = (leaf.Entries, inside.Length > leaf.Count ? leaf.Sums with { Digest = null } : leaf.Sums);
        (var entries, int count, int at) = (new VersionedValue[old.Length + inside.Length], 0, 0);
        for (int next = 0; next <= inside.Length; next++)
        {
            int found = next == inside.Length ? ~old.Length : Array.BinarySearch(old, inside[next], VersionedValue.Order);
            for (int end = found < 0 ? ~found : found; at < end;)
            {
                if (IsRemoved(first + at))
                {
                    sums = sums.Without(old[at++]);
                    continue;
                }

                int kept = (_removed.IsEmpty ? end : Math.Min(end, _removed[0].Start - first)) - at;
                Array.Copy(old, at, entries, count, kept);
                (at, count) = (at + kept, count + kept);
            }

            if (found >= 0)
                sums = sums.Without(old[at++]);
            if (next < inside.Length)
                sums = sums.With(entries[count++] = inside[next]);
        }

        _leaves++;
        AddLeaves(new EntryNode(count == entries.Length ? entries : entries[..count], sums), output);
    }

    private void RewriteParent(EntryNode[] old, int first, scoped ReadOnlySpan<VersionedValue> inside, List<EntryNode> output)
    {
        (var children, bool joinsNext) = (new List<EntryNode>(old.Length + 1), false);
        for (int at = 0; at < old.Length; first += old[at++].Count)
        {
            (int taken, int before) = (at == old.Length - 1 ? inside.Length : 0, children.Count);
            while (taken < inside.Length && old[at].LastFor(inside[taken].Path.Span).Compare(inside[taken]) >= 0)
                taken++;
            Rewrite(old[at], first, inside[..taken], children);
            inside = inside[taken..];
            if (children.Count == before)
                continue;
            bool isSparse = children.Count == before + 1 && children[before].Bytes < old[at].Bytes && IsSparse(children[before]);
            if (before > 0 && (joinsNext || isSparse))
                Join(children, before - 1);
            joinsNext = before == 0 && isSparse;
        }

        AddParents(CollectionsMarshal.AsSpan(children), output);
    }

    private bool IsRemoved(int rank)
    {
        while (!_removed.IsEmpty && _removed[0].End <= rank)
            _removed = _removed[1..];
        return !_removed.IsEmpty && _removed[0].Start <= rank;
    }

    private static long CostOf(EntryNode leaf) => leaf.Bytes + ((long)leaf.Count * EntryCostBytes);

    private readonly bool IsSparse(EntryNode node) =>
        node.Height == 0 ? CostOf(node) * 4 <= _shape.LeafBytesMax : node.Children.Length * 4 <= _shape.ChildrenMax;

    private readonly void Join(List<EntryNode> nodes, int at)
    {
        (EntryNode left, EntryNode right, List<EntryNode> joined) = (nodes[at], nodes[at + 1], []);
        if (left.Height > 0)
            AddParents([.. left.Children, .. right.Children], joined);
        else if (Math.Max(left.Bytes, right.Bytes) <= _shape.LeafBytesMax)
            AddLeaves(new EntryNode([.. left.Entries, .. right.Entries]), joined);
        else
            return;
        nodes.RemoveRange(at, 2);
        nodes.InsertRange(at, joined);
    }

    private readonly void AddLeaves(EntryNode whole, List<EntryNode> output)
    {
        VersionedValue[] entries = whole.Entries;
        long leaves = (CostOf(whole) + _shape.LeafBytesMax - 1) / _shape.LeafBytesMax;
        for (int start = 0, end; start < entries.Length; start = end)
        {
            end = leaves == 1 ? entries.Length : EndOfLeaf(entries, start, CostOf(whole) / leaves);
            output.Add(leaves == 1 ? whole : new EntryNode(entries[start..end]));
            if (source is not null && _leaves > DecodedLeavesMax)
                output[^1].Pack(source);
        }
    }

    private readonly int EndOfLeaf(VersionedValue[] entries, int start, long wanted)
    {
        int end = start;
        for (long cost = 0; end < entries.Length && cost <= wanted; end++)
        {
            cost += EntryNode.BytesOf(entries[end]) + EntryCostBytes;
            if (cost > _shape.LeafBytesMax && end > start)
                break;
        }

        return end;
    }

    private readonly void AddParents(scoped ReadOnlySpan<EntryNode> children, List<EntryNode> output)
    {
        for (int left = (children.Length + _shape.ChildrenMax - 1) / _shape.ChildrenMax; left > 0; left--)
        {
            output.Add(new EntryNode(children[..(children.Length / left)].ToArray()));
            children = children[(children.Length / left)..];
        }
    }
}
