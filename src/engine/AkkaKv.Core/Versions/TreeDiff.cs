namespace AkkaKv.Core.Versions;

/// <summary>The entries that only one of two trees has. Finding them reads no subtree that both share, or that only one has.</summary>
/// <param name="Removed">Ranks in the first tree.</param>
/// <param name="Added">Ranks in the second tree.</param>
internal sealed record TreeDiff(List<RankRange> Removed, List<RankRange> Added)
{
    public static TreeDiff Of(EntryTree before, EntryTree after)
    {
        (var left, var right) = (new Cursor(before.Root), new Cursor(after.Root));
        while (left.Rank < before.Count && right.Rank < after.Count)
        {
            switch (left.Entry, right.Entry)
            {
                case ({ } ours, { } theirs): CompareEntries(left, right, ours, theirs); break;
                case ({ } ours, null): right.Approach(ours); break;
                case (null, { } theirs): left.Approach(theirs); break;
                default: CompareNodes(left, right); break;
            }
        }

        new RankRange(left.Rank, before.Count).AppendTo(left.Own);
        new RankRange(right.Rank, after.Count).AppendTo(right.Own);
        return new TreeDiff(left.Own, right.Own);
    }

    private static void CompareEntries(Cursor left, Cursor right, VersionedValue ours, VersionedValue theirs)
    {
        int order = ReferenceEquals(ours, theirs) ? 0 : VersionedValue.Compare(ours, theirs);
        bool isShared = order == 0 && HaveSameContent(ours.Content, theirs.Content);
        if (order <= 0)
            left.SkipEntry(isShared);
        if (order >= 0)
            right.SkipEntry(isShared);
    }

    // A write may replace an entry that it has added itself.
    private static bool HaveSameContent(ValueContent ours, ValueContent theirs) => ReferenceEquals(ours, theirs)
        || (ours.ExpiresAtMillis == theirs.ExpiresAtMillis && ours.Payload.Span.SequenceEqual(theirs.Payload.Span));

    private static void CompareNodes(Cursor left, Cursor right)
    {
        if (left.Node.IsSameAs(right.Node))
        {
            left.SkipNode(isShared: true);
            right.SkipNode(isShared: true);
        }
        else
        {
            (left.Node.Height >= right.Node.Height ? left : right).Descend();
        }
    }

    /// <summary>Is at an entry of an open leaf, or else before a node.</summary>
    private sealed class Cursor(EntryNode root)
    {
        private readonly (EntryNode[] Nodes, int At)[] _above = new (EntryNode[], int)[root.Height];
        private (EntryNode[] Nodes, int At) _level = ([root], 0);
        private VersionedValue[] _leaf = [];
        private int _depth;
        private int _at;

        public List<RankRange> Own { get; } = [];

        public int Rank { get; private set; }

        public VersionedValue? Entry => _at < _leaf.Length ? _leaf[_at] : null;

        public EntryNode Node => _level.Nodes[_level.At];

        public void Approach(VersionedValue other)
        {
            if (Node.LastFor(other.Path.Span).Compare(other) < 0)
                SkipNode(isShared: false);
            else
                Descend();
        }

        public void Descend()
        {
            if (Node.Height > 0)
            {
                _above[_depth++] = _level;
                _level = (Node.Children, 0);
                return;
            }

            (_leaf, _at) = (Node.Entries, 0);
            NextNode();
        }

        public void SkipEntry(bool isShared)
        {
            Pass(1, isShared);
            _at++;
        }

        public void SkipNode(bool isShared)
        {
            Pass(Node.Count, isShared);
            NextNode();
        }

        private void NextNode()
        {
            while (++_level.At == _level.Nodes.Length && _depth > 0)
                _level = _above[--_depth];
        }

        private void Pass(int count, bool isShared)
        {
            if (!isShared)
                new RankRange(Rank, Rank + count).AppendTo(Own);
            Rank += count;
        }
    }
}
