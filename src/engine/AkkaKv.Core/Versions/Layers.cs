using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>Lets ordered and unordered writes share a key. See ADR 84.</summary>
/// <remarks>
/// The values of ordered writes are one layer of a set, and a merge takes all of that layer from the side with the later ballot. So the
/// write of a deposed leader disappears with all its effects. The other values merge by their dots.
/// Invariants: an ordered write only masks unordered values, until it is committed. An unordered write never changes the ballot; it records
/// which ordered values it has removed, so that a later ordered layer does not bring them back.
/// </remarks>
public static class Layers
{
    /// <summary>The set to store after an ordered write.</summary>
    /// <param name="changed">The result of the write on the values that readers see.</param>
    public static SiblingSet AfterOrdered(SiblingSet held, SiblingSet changed, Dot write) =>
        held.Seen.Newest is [] or [{ Writer: OrderBallot.Writer }]
            ? new SiblingSet(held.Seen.With(write), changed.StoredPlain, changed.StoredEntries, held.Intent)
            : WithUnorderedMasked(held, changed, write);

    private static SiblingSet WithUnorderedMasked(SiblingSet held, SiblingSet changed, Dot write)
    {
        (EntryTree stored, var mask) = (held.StoredEntries, new Masks());
        VersionedValue[] hidden = Array.FindAll(MissingFrom(held, changed), static value => !value.IsOrdered);
        mask.Add(hidden);
        (var diff, List<RankRange> masks) = (TreeDiff.Of(stored, changed.StoredEntries), [Masks.RangeIn(stored)]);
        List<RankRange> kept = stored.Select(masks, DotFilter.Unordered);
        foreach (RankRange run in RankRange.Except(diff.Removed, masks).Where(run => stored.Any(run, DotFilter.Unordered)))
        {
            // A long run keeps its ordered entries too, because removing them alone would rewrite all its pages.
            List<RankRange> masked = run.Count > Masks.NamedMax ? [run] : stored.Select([run], DotFilter.Unordered);
            kept.AddRange(masked);
            if (run.Count > Masks.NamedMax)
                mask.Add(stored, run, held.Seen);
            else
                mask.Add(stored.ToArray(masked));
        }

        EntryTree entries = kept.Count == 0 && mask.IsEmpty ? changed.StoredEntries : stored.Splice(
            RankRange.Except(diff.Removed, RankRange.Union(kept)), mask.AddedTo(changed.StoredEntries.ToArray(diff.Added), write));
        return new SiblingSet(held.Seen.With(write), Joined(changed, hidden), entries, held.Intent);
    }

    /// <summary>The same for a plain value that replaces all others, if no mask and no bookkeeping remain; else null.</summary>
    public static SiblingSet? Overwritten(SiblingSet held, Dot write, ValueContent content) =>
        held.Seen.Newest is [] or [{ Writer: OrderBallot.Writer }] && held.StoredEntries.Count == 0 && held.Ballot < write.Counter
            ? new SiblingSet(VersionVector.Of(write), [new VersionedValue(write, content)], EntryTree.Empty, held.Intent)
            : null;

    /// <summary>True when nothing of a set outlives an ordered overwrite.</summary>
    public static bool IsReplaceable(SiblingSet set) =>
        set is { Seen.Newest: [] or [{ Writer: OrderBallot.Writer }], StoredEntries.Count: 0, Intent.IsEmpty: true };

    /// <summary>The set to store after an unordered write.</summary>
    /// <param name="changed">The result of the write on the values that readers see.</param>
    /// <param name="replaces">The writes that it replaces as a whole; empty for an update.</param>
    public static SiblingSet AfterUnordered(SiblingSet held, SiblingSet changed, Dot write, VersionVector replaces) =>
        OrderBallot.LatestOf(changed.Seen) == 0 ? changed : WithOrderedMasked(held, changed, write, replaces);

    private static SiblingSet WithOrderedMasked(SiblingSet held, SiblingSet changed, Dot write, VersionVector replaces)
    {
        VersionVector seen = changed.Seen.Without(OrderBallot.Writer)
            .With(new Dot(OrderBallot.Writer, held.Ballot))
            .With(new Dot(OrderBallot.ReplacedWriter, replaces.CounterOf(OrderBallot.Writer)));
        (EntryTree stored, DotFilter replaced, var mask) = (held.StoredEntries, ReplacedBy(seen), new Masks());
        (VersionedValue[] missing, var ofPrimary) = (MissingFrom(held, changed), Masks.In(stored, DotFilter.Ordered));
        mask.Add(missing.Where(value => value.IsOrdered && !replaced.Vector.Covers(value.Dot)));
        (var diff, List<RankRange> hidden) = (TreeDiff.Of(stored, changed.StoredEntries), HiddenIn(stored, ofPrimary));
        List<RankRange> removed = RankRange.Except(diff.Removed, hidden);
        foreach (RankRange run in removed.Where(run => stored.Any(run, DotFilter.Ordered)))
        {
            if (run.Count > Masks.NamedMax)
                mask.Add(stored, run, DotFilter.OrderedUpTo(held.Ballot).Vector);
            else
                mask.Add(stored.In(run).Where(entry => entry.IsOrdered && !replaced.Takes(entry)));
        }

        // The write has not seen a masked value, which returns if the mask's leader was deposed.
        VersionedValue[] plain = Joined(changed, Array.FindAll(missing, value => !replaces.Covers(value.Dot) && ofPrimary.Cover(value)));
        removed.AddRange(stored.Select(hidden, new DotFilter(replaces.Without(OrderBallot.Writer), IsCovered: true)));
        EntryTree entries = stored.Splice(RankRange.Union(removed), mask.AddedTo(changed.StoredEntries.ToArray(diff.Added), write));
        return WithoutRemoved(seen, plain, entries, mask).WithIntent(held.Intent);
    }

    /// <summary>The same values under a later ballot, which shuts out every earlier write that the set lacks.</summary>
    /// <param name="tombstone">Is added to a set without values, so that the key can be reaped.</param>
    public static SiblingSet WrittenBack(SiblingSet held, Dot write, ValueContent tombstone) =>
        AfterOrdered(held, held.Count > 0 ? Committed(held) : new SiblingSet(held.Seen, [new VersionedValue(write, tombstone)]), write);

    /// <summary>A set whose ballot a majority has accepted needs no masks: every later ordered layer follows from it.</summary>
    public static SiblingSet Committed(SiblingSet set) =>
        set.StoredPlain.Length + set.StoredEntries.Count == set.Count ? set
            : new SiblingSet(set.Seen, [.. set.Plain], set.Entries, set.Intent);

    /// <summary>The set without the unordered writes that have arrived since an intent was made; the same instance for none.</summary>
    /// <param name="basis">The encoded vector of the unordered writes that the intent has seen.</param>
    public static SiblingSet AtBasis(SiblingSet set, ReadOnlyMemory<byte> basis)
    {
        var input = new ByteReader(basis);
        if (!SiblingSetCodec.TryReadVector(ref input, out VersionVector unordered))
            return set;
        (VersionVector known, EntryTree entries) = (unordered.With(new Dot(OrderBallot.Writer, set.Ballot)), set.StoredEntries);
        return known.Covers(set.Seen) ? set : new SiblingSet(
            known,
            Array.FindAll(set.StoredPlain, value => known.Covers(value.Dot)),
            entries.Splice(entries.Select([entries.All], new DotFilter(known, IsCovered: false)), []));
    }

    /// <summary>A committed draft in the place of a set, with the unordered writes that have arrived since the draft began.</summary>
    public static SiblingSet AfterDraft(SiblingSet held, SiblingSet draft)
    {
        var after = new SiblingSet(draft.Seen.With(new Dot(OrderBallot.Writer, held.Ballot)), draft.StoredPlain, draft.StoredEntries);
        return after.Seen.Covers(held.Seen) ? after : WithUnorderedOf(after, held);
    }

    /// <summary>Merges the unordered layer of another set, which leaves the ballot as it is.</summary>
    public static SiblingSet WithUnorderedOf(SiblingSet set, SiblingSet other) =>
        new SetMerge(set, new SiblingSet(other.Seen.Without(OrderBallot.Writer), other.StoredPlain, other.StoredEntries)).Finish();

    /// <summary>A value of the set for readers, who choose by time. One that yields appears before the ordered ones beside it.</summary>
    /// <remarks>A structured value yields to an ordered plain one, which would have replaced it if they were not concurrent.</remarks>
    public static ValueContent Ranked(SiblingSet set, ValueContent content)
    {
        if (!content.Yields && content.ContentType != ContentTypes.Structured)
            return content;
        foreach (VersionedValue rival in content.Yields && !set.IsPaged ? set.Values : set.Plain)
            content = rival is { IsOrdered: true, Content.IsTombstone: false } ? Before(rival.Content.WrittenAtMillis) : content;
        return content.Yields && set.IsPaged && set.Entries.Any(set.Entries.All, DotFilter.Ordered with { SkipsTombstones = true })
            ? Before(set.Entries.Summary.WrittenAtMillis)
            : content;

        ValueContent Before(long at) => at > 0 && at <= content.WrittenAtMillis ? content with { WrittenAtMillis = at - 1 } : content;
    }

    /// <summary>The values that readers and writes see. The masks of unordered writes hide nothing: their values are gone.</summary>
    internal static (VersionedValue[] Plain, EntryTree Entries) Unmasked(VersionedValue[] plain, EntryTree entries)
    {
        // The marker of an expired value is no delete.
        if (plain.Length > 1 && Array.Exists(plain, static one =>
            one is { IsOrdered: true, Content: { IsTombstone: true, Yields: false, ExpiresAtMillis: 0 } }))
            plain = Array.FindAll(plain, static value => !value.Content.Yields);
        return entries.Count == 0 || Masks.RangeIn(entries).Count == 0 ? (plain, entries)
            : Without(Masks.In(entries, DotFilter.Ordered), plain, entries);

        static (VersionedValue[], EntryTree) Without(Masks masks, VersionedValue[] plain, EntryTree entries) =>
            (Array.FindAll(plain, value => !masks.Cover(value)), entries.Splice(HiddenIn(entries, masks), []));
    }

    /// <summary>Drops the ordered values that unordered writes have removed. Those writes are never undone.</summary>
    /// <param name="masks">Those masks of unordered writes that may still cover a value.</param>
    internal static SiblingSet WithoutRemoved(VersionVector seen, VersionedValue[] plain, EntryTree entries, Masks masks)
    {
        DotFilter replaced = ReplacedBy(seen);
        return masks.IsEmpty && replaced.Vector.IsEmpty ? new SiblingSet(seen, plain, entries) : new SiblingSet(
            seen,
            Array.FindAll(plain, value => !replaced.Vector.Covers(value.Dot) && !masks.Cover(value)),
            entries.Splice(RankRange.Union([.. masks.CoveredIn(entries), .. entries.Select([entries.All], replaced)]), []));
    }

    // The bookkeeping of a structured value outlives the value.
    private static DotFilter ReplacedBy(VersionVector seen) =>
        DotFilter.OrderedUpTo(seen.CounterOf(OrderBallot.ReplacedWriter)) with { SkipsTombstones = true };

    private static List<RankRange> HiddenIn(EntryTree stored, Masks ofPrimary) =>
        RankRange.Union([.. ofPrimary.CoveredIn(stored), Masks.RangeIn(stored)]);

    private static VersionedValue[] MissingFrom(SiblingSet held, SiblingSet changed) =>
        Array.FindAll(held.StoredPlain, value => changed.PlainWith(value.Dot) is null);

    private static VersionedValue[] Joined(SiblingSet changed, VersionedValue[] hidden) =>
        hidden.Length == 0 ? changed.StoredPlain : [.. changed.StoredPlain.Concat(hidden).Order(VersionedValue.Order)];
}
