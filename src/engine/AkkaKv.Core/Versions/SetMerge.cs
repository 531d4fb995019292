namespace AkkaKv.Core.Versions;

/// <summary>The merge of two sets, as a change of the first. It costs as much as they differ, and may run in steps.</summary>
internal sealed class SetMerge
{
    private readonly SiblingSet _ours;
    private readonly SiblingSet _theirs;
    private readonly List<VersionedValue> _newMasks = [];

    // Both are taken from their ends, so that the remaining ranks stay valid.
    private readonly List<RankRange> _removed = [];
    private readonly List<RankRange> _added = [];

    public SetMerge(SiblingSet ours, SiblingSet theirs)
    {
        (_ours, _theirs, Entries) = (ours, theirs, ours.StoredEntries);
        if (Entries == theirs.StoredEntries)
            return;
        var diff = TreeDiff.Of(Entries, theirs.StoredEntries);
        _removed = Entries.Select(diff.Removed, Overwritten(ours, theirs));
        _added = theirs.StoredEntries.Select(diff.Added, Overwritten(theirs, ours) with { IsCovered = false });
    }

    /// <summary>The entries after the steps so far.</summary>
    public EntryTree Entries { get; private set; }

    public bool IsComplete => _removed.Count + _added.Count == 0;

    public static bool RemovesEntries(SiblingSet ours, SiblingSet theirs)
    {
        DotFilter overwritten = Overwritten(ours, theirs);
        return ours.StoredEntries.Any(ours.StoredEntries.All, overwritten)
            && TreeDiff.Of(ours.StoredEntries, theirs.StoredEntries).Removed.Exists(run => ours.StoredEntries.Any(run, overwritten));
    }

    public void Step(int changesMax, long bytesMax)
    {
        (List<RankRange> removed, List<VersionedValue> added) = (_removed[Math.Max(0, _removed.Count - changesMax)..], []);
        _removed.RemoveRange(_removed.Count - removed.Count, removed.Count);
        for (; _added.Count > 0 && removed.Count + added.Count < changesMax && bytesMax > 0; bytesMax -= EntryNode.BytesOf(added[^1]))
        {
            RankRange last = _added[^1];
            _added.RemoveAt(_added.Count - 1);
            added.Add(_theirs.StoredEntries[last.End - 1]);
            (last with { End = last.End - 1 }).AppendTo(_added);
        }

        added.Reverse();
        _newMasks.AddRange(added.Where(static entry => !entry.IsOrdered && Masks.IsMask(entry)));
        Entries = Entries.Splice(removed, [.. added]);
    }

    public SiblingSet Finish()
    {
        if (!IsComplete)
            Step(int.MaxValue, long.MaxValue);
        (VersionVector seen, VersionedValue[] plain) = (_ours.Seen.Join(_theirs.Seen), MergePlain());

        // The old masks have been applied to the old ordered layer.
        SiblingSet merged =
            _theirs.Ballot > _ours.Ballot ? Layers.WithoutRemoved(seen, plain, Entries, Masks.In(Entries, DotFilter.Unordered))
            : _ours.Ballot > 0 ? Layers.WithoutRemoved(seen, plain, Entries, new Masks(_newMasks))
            : new SiblingSet(seen, plain, Entries);
        merged = merged.WithIntent(_theirs.Ballot > _ours.Ballot ? _theirs.Intent : _ours.Intent);
        return merged.BecomesPagedBy(_theirs) ? merged.With(merged.StoredEntries.CopyTo(_theirs.StoredEntries.Source)) : merged;
    }

    // The opposite of SiblingSet.Survives.
    private static DotFilter Overwritten(SiblingSet set, SiblingSet other) => new(
        set.Ballot > other.Ballot ? other.Seen.Without(OrderBallot.Writer) : other.Seen.Join(DotFilter.Ordered.Vector), IsCovered: true);

    private VersionedValue[] MergePlain()
    {
        var kept = new List<VersionedValue>(_ours.StoredPlain.Length + _theirs.StoredPlain.Length);
        foreach (VersionedValue value in _ours.StoredPlain)
        {
            // One side may have the marker of an expired value.
            if (_theirs.PlainWith(value.Dot) is { } same)
                kept.Add(same.Content.IsTombstone ? same : value);
            else if (_ours.Survives(value, _theirs))
                kept.Add(value);
        }

        foreach (VersionedValue value in _theirs.StoredPlain)
        {
            if (_theirs.Survives(value, _ours) && _ours.PlainWith(value.Dot) is null)
                kept.Add(value);
        }

        kept.Sort(VersionedValue.Order);
        return [.. kept];
    }
}
