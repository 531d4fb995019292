namespace AkkaKv.Core.Versions;

/// <summary>Builds the index of a tree that grows in the order of its paths.</summary>
/// <remarks>
/// Scores then arrive in any order, and each would rewrite a leaf. So they wait in a bounded buffer, and enter the index in ascending
/// passes. Source: replacement selection; Knuth, The Art of Computer Programming, volume 3, section 5.4.1.
/// </remarks>
internal sealed class DeferredIndex
{
    // The objects of a key in the buffer.
    private const int KeyOverheadBytes = 96;
    private const int StepBytes = 32 << 10;

    private PriorityQueue<VersionedValue, VersionedValue> _thisPass = new(VersionedValue.Order);
    private PriorityQueue<VersionedValue, VersionedValue> _nextPass = new(VersionedValue.Order);
    private VersionedValue? _passed;
    private long _bytes;

    public bool IsComplete => _bytes == 0;

    /// <summary>The next version of the tree, with an index that lacks the scores in the buffer.</summary>
    /// <param name="after">Paged. It changes no score that the version before it has.</param>
    public EntryTree Follow(EntryTree before, EntryTree after, long bytesMax)
    {
        (EntryTree index, List<VersionedValue> added) = EntryIndex.ChangeOf(after, before);

        // Keys for one gap of the index rewrite only one leaf.
        if (added.Count > 0 && index.RangeOf(EntryName.Of(added[0]), EntryName.Of(added[^1])).Count > 0)
        {
            long held = _bytes;
            added.RemoveAll(TryDefer);
            Take(added, leftBytes: Math.Max(bytesMax, held - StepBytes));
        }

        return With(after, index, added);
    }

    /// <summary>The tree with some more keys of the buffer.</summary>
    public EntryTree Continue(EntryTree entries)
    {
        List<VersionedValue> added = [];
        Take(added, leftBytes: Math.Max(0, _bytes - StepBytes));
        return With(entries, entries.Index, added);
    }

    private static EntryTree With(EntryTree entries, EntryTree index, List<VersionedValue> added) =>
        new(entries.Root, entries.Source, new EntryTree(index.Root, entries.Source).Splice([], [.. added]));

    private bool TryDefer(VersionedValue key)
    {
        if (key.Path.Span[0] != (byte)IndexKind.Score)
            return false;
        (_passed is null || VersionedValue.Compare(_passed, key) < 0 ? _thisPass : _nextPass).Enqueue(key, key);
        _bytes += KeyOverheadBytes + key.Path.Length;
        return true;
    }

    private void Take(List<VersionedValue> keys, long leftBytes)
    {
        for (; _bytes > leftBytes; _bytes -= KeyOverheadBytes + _passed.Path.Length)
        {
            if (_thisPass.Count == 0)
                (_thisPass, _nextPass) = (_nextPass, _thisPass);
            keys.Add(_passed = _thisPass.Dequeue());
        }

        keys.Sort(VersionedValue.Order);
    }
}
