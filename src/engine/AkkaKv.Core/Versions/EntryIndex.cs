using AkkaKv.Commands.Collections;

namespace AkkaKv.Core.Versions;

/// <summary>The first byte of a key of an <see cref="EntryIndex"/>. The numbers are stored.</summary>
internal enum IndexKind : byte
{
    /// <summary>The members of a sorted set by their <see cref="SortKey"/>. A payload marks the negative zero.</summary>
    Score = (byte)'s',

    /// <summary>The moved elements of a list by their present positions. The payload is the name.</summary>
    MovedTo = (byte)'t',

    /// <summary>The same by their names, which are their first positions.</summary>
    MovedFrom = (byte)'f',

    /// <summary>The paths of inner slots with an expiry or a position, but without a value.</summary>
    Vacant = (byte)'v',

    /// <summary>The paths of the ids of updates that have run more than once.</summary>
    Repeated = (byte)'r',

    /// <summary>The same in the <see cref="Part.Increments"/> of counters, where they outlive the id of their update.</summary>
    RepeatedIncrement = (byte)'c',
}

/// <summary>A second tree with the orders that paths do not have. See ADR 94.</summary>
/// <remarks>
/// Invariant: it is a function of the entries alone, so it is never merged, and is right after any merge. A key is its kind and a path; for
/// a container, a separator and a sort key follow.
/// </remarks>
internal static class EntryIndex
{
    /// <summary>Entries without any of these have an empty index.</summary>
    public const EntryKinds Indexed = EntryKinds.Score | EntryKinds.UpdateId | OfInnerSlots;

    private const EntryKinds OfInnerSlots = EntryKinds.Position | EntryKinds.InnerExpiry;
    private const int EntriesPerSearch = 32;

    private static readonly ValueContent NoPayload = new(default, null, 0);

    /// <summary>The index of a version. The cost is a search for each slot above an entry in which the two differ.</summary>
    /// <param name="before">A version whose index is known.</param>
    public static EntryTree Of(EntryTree after, EntryTree before)
    {
        (EntryTree index, List<VersionedValue> oldKeys, List<VersionedValue> newKeys) = KeysBetween(after, before);
        return index.Apply([.. oldKeys], [.. newKeys]);
    }

    private static (EntryTree Index, List<VersionedValue> Old, List<VersionedValue> New) KeysBetween(EntryTree after, EntryTree before)
    {
        var diff = TreeDiff.Of(before, after);
        (EntryTree index, List<RankRange> removed) = WithoutSortedSets(before, diff.Removed);
        if (removed.Sum(static range => range.Count) > after.Count)
            return KeysBetween(after, EntryTree.Empty);
        (List<ReadOnlyMemory<byte>> places, EntryKinds kinds) = ([], before.Summary.Kinds | after.Summary.Kinds);
        foreach (RankRange range in removed)
            AddPlaces(places, before, range, kinds);
        (List<VersionedValue> oldKeys, List<VersionedValue> newKeys) = ([], []);
        foreach (RankRange range in diff.Added)
        {
            if (kinds != EntryKinds.Score || removed.Count > 0 || !TryAddScores(newKeys, after, range))
            {
                AddPlaces(places, after, range, kinds);
                continue;
            }

            AddPlaces(places, after[range.Start].Path, kinds);
            AddPlaces(places, after[range.End - 1].Path, kinds);
        }

        places.Sort(static (left, right) => left.Span.SequenceCompareTo(right.Span));
        for (int at = 0; at < places.Count; at++)
        {
            if (at > 0 && places[at].Span.SequenceEqual(places[at - 1].Span))
                continue;
            AddKeys(oldKeys, new DotView(before).Under(places[at]));
            AddKeys(newKeys, new DotView(after).Under(places[at]));
        }

        oldKeys.Sort(VersionedValue.Order);
        newKeys.Sort(VersionedValue.Order);
        return (index, oldKeys, newKeys);
    }

    // The usual run of new members needs no searches: each is one entry. Only those at its ends may have others outside of it.
    private static bool TryAddScores(List<VersionedValue> keys, EntryTree entries, RankRange range)
    {
        if (range.Count <= EntriesPerSearch)
            return false;
        VersionedValue[] run = entries.ToArray([range]);
        ReadOnlySpan<byte> container = run[0].Path.Span[..EntryPath.EndOf(run[0].Path.Span).ContainerBytes];
        var found = new VersionedValue[run.Length];
        for (int at = 0; at < run.Length; at++)
        {
            ReadOnlySpan<byte> whole = run[at].Path.Span;
            var path = EntryPath.EndOf(whole);
            if (!path.IsScore || !whole[..path.ContainerBytes].SequenceEqual(container)
                || whole[path.SlotBytes..] is not [1, (byte)Part.Register]
                || (at > 0 && whole.SequenceEqual(run[at - 1].Path.Span)) || run[at].Content.IsTombstone
                || Scalars.ScoreOf(run[at].Content.Payload) is not { } score)
                return false;
            found[at] = ScoreKeyOf(container, path.Name, score);
        }

        keys.AddRange(found.AsSpan(1..^1));
        return true;
    }

    private static VersionedValue ScoreKeyOf(ReadOnlySpan<byte> container, ReadOnlySpan<byte> name, double score) =>
        new(default, score == 0 && double.IsNegative(score) ? NoPayload with { Payload = "-"u8.ToArray() } : NoPayload)
        {
            Path = KeyOf(IndexKind.Score, container, SortKey.Of(score, BinaryText.Decode(name.ToArray()))),
        };

    // A sorted set that goes as a whole takes its keys along unread. Its own entry stays among the removed ones, for the slots above it.
    private static (EntryTree Index, List<RankRange> Left) WithoutSortedSets(EntryTree before, List<RankRange> removed)
    {
        (EntryTree index, List<RankRange> left) = (before.Index, removed);
        foreach (RankRange range in removed)
        {
            if (range.Count <= EntriesPerSearch)
                continue;
            ReadOnlyMemory<byte> middle = before[range.Start + (range.Count / 2)].Path;
            var path = EntryPath.EndOf(middle.Span);
            DotView scores = new DotView(before).Under(middle[..path.ContainerBytes]);
            if (!path.IsScore || scores.Ranks.Start < range.Start || scores.Ranks.End > range.End
                || scores.Summary.Kinds != EntryKinds.Score)
                continue;
            index = index.RemovePrefix([(byte)IndexKind.Score, .. scores.Path.Span]);
            left = RankRange.Except(left, [new RankRange(scores.Ranks.Start + 1, scores.Ranks.End)]);
        }

        return (index, left);
    }

    /// <summary>The keys for the children of a container. Each is the view's path and a sort key.</summary>
    public static DotView KeysOf(IndexKind kind, DotView container) =>
        new DotView(container.Tree.Index).Under(KeyOf(kind, container.Path.Span, []));

    /// <summary>The places within a slot that the keys of a kind name.</summary>
    public static IEnumerable<DotView> PlacesIn(IndexKind kind, DotView slot) =>
        new DotView(slot.Tree.Index).Under((byte[])[(byte)kind, .. slot.Path.Span]).From(0).Select(key => slot.Under(key.Path[1..]));

    // A slot with a key holds an indexed entry. Either that is in the range, or the slot also holds an end of the range.
    private static void AddPlaces(List<ReadOnlyMemory<byte>> places, EntryTree entries, RankRange range, EntryKinds kinds)
    {
        for (int rank = range.Start, read = 1; rank < range.End; rank++, read++)
        {
            if (read % EntriesPerSearch == 0)
                rank = entries.Find(rank, range.End - 1, static (in summary) => summary.Has(Indexed));
            AddPlaces(places, entries[rank].Path, kinds);
        }
    }

    private static void AddPlaces(List<ReadOnlyMemory<byte>> places, ReadOnlyMemory<byte> changed, EntryKinds kinds)
    {
        var path = new EntryPath(changed.Span);
        while (path.TryDescend())
        {
            if (path.IsScore || (kinds & OfInnerSlots) != EntryKinds.None)
                places.Add(changed[..path.SlotBytes]);
        }

        if (path.Part == Part.UpdateIds || path.IsIncrement)
            places.Add(changed);
    }

    /// <param name="place">An inner slot, or the copies of an id.</param>
    private static void AddKeys(List<VersionedValue> keys, DotView place)
    {
        if (place.Count == 0)
            return;
        var path = EntryPath.EndOf(place.Path.Span);
        ReadOnlySpan<byte> container = place.Path.Span[..path.ContainerBytes];
        if (path.Part == Part.UpdateIds || path.IsIncrement)
        {
            if (place.Own.Count > 1)
                Add([(byte)(path.IsIncrement ? IndexKind.RepeatedIncrement : IndexKind.Repeated), .. place.Path.Span]);
        }
        else if (!place.Exists)
        {
            if (place[Part.Expiry].Count + place[Part.Position].Count > 0)
                Add([(byte)IndexKind.Vacant, .. place.Path.Span]);
        }
        else if (path.IsScore && Scalars.ScoreOf(place) is { } score)
        {
            keys.Add(ScoreKeyOf(container, path.Name, score));
        }
        else if (path.Container == Part.List && place.Count > 1 && place[Part.Position].Own is [.., var moved])
        {
            // Of concurrent moves, that with the greatest dot counts.
            Add(KeyOf(IndexKind.MovedTo, container, moved.Content.Payload.Span), path.Name.ToArray());
            Add(KeyOf(IndexKind.MovedFrom, container, path.Name));
        }

        void Add(byte[] key, byte[]? payload = null) =>
            keys.Add(new VersionedValue(default, payload is null ? NoPayload : NoPayload with { Payload = payload }) { Path = key });
    }

    // No name has the length 0x80 0x00, so the keys of a container never mix with those of containers inside it.
    private static byte[] KeyOf(IndexKind kind, ReadOnlySpan<byte> container, ReadOnlySpan<byte> sortKey) =>
        [(byte)kind, .. container, 0x80, 0, .. sortKey];
}
