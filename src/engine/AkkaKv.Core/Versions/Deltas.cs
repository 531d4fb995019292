namespace AkkaKv.Core.Versions;

/// <summary>Merges heads and changes without the sender's pages, where that is safe.</summary>
/// <remarks>
/// A change applies only to a set that has seen its base, so a vector never covers a write whose effect is missing. Source: the causal
/// delta-merging condition of Almeida, Shoker and Baquero, "Delta State Replicated Data Types", 2018.
/// </remarks>
internal static class Deltas
{
    /// <summary>A set whose merge into the held one has the effect of a paged object.</summary>
    /// <returns>Null when the replica must catch up first.</returns>
    /// <param name="isLogged">The object is that of a committed entry, so each ballot names one ordered layer, without masks.</param>
    public static SiblingSet? Resolve(SiblingSet held, ObjectHead incoming, bool isLogged = false)
    {
        EntryTree entries = held.StoredEntries;
        SiblingSet? restored = incoming.KeepsPayload ? KeptPayload.Restore(incoming, held) : null;
        if (restored is not null || incoming.Describes(entries))
            return restored ?? Complete(incoming, entries);
        if (held.Seen.Covers(incoming.Seen) && !incoming.Seen.Covers(held.Seen))
            return SiblingSet.Empty;
        if (incoming.Base is not (var seen, var digest)
            || !(digest == entries.Digest || Commutes(held, incoming, seen) || (isLogged && HasOrderedLayerOf(held, seen)))
            || TreeEdit.Decode(incoming.Rest) is not { } edit
            || !Array.TrueForAll(edit.Added, one => SiblingSetCodec.Fits(one, incoming.Seen)))
            return null;
        EntryTree edited = edit.ApplyTo(entries);
        if (digest == entries.Digest)
            return incoming.Describes(edited) ? Complete(incoming, edited) : null;

        // A run may hold entries that the sender has not seen. The merge keeps them.
        return new SetMerge(held, incoming.Set.With(edited)).Finish();
    }

    /// <returns>Null when the head's vector does not cover the entries, which only a faulty peer causes.</returns>
    public static SiblingSet? Complete(ObjectHead head, EntryTree entries) =>
        entries.Any(entries.All, new DotFilter(head.Seen, IsCovered: false)) ? null : head.Set.With(entries);

    // Only plain writes have followed the base here. They are concurrent with the change, and the merge keeps their effects.
    private static bool HasOrderedLayerOf(SiblingSet held, VersionVector baseSeen) =>
        held.Seen.Covers(baseSeen) && held.Ballot == baseSeen.CounterOf(OrderBallot.Writer);

    // An ordered layer replaces the whole earlier one, so it needs its exact base. Masks may have been dropped from the base, with the
    // entries that they hide.
    private static bool Commutes(SiblingSet held, ObjectHead change, VersionVector baseSeen) =>
        held.Seen.Covers(baseSeen) && change.Set.Ballot == baseSeen.CounterOf(OrderBallot.Writer) && !held.Seen.Covers(change.Seen)
        && !held.StoredEntries.Any(Masks.RangeIn(held.StoredEntries), DotFilter.Ordered);
}
