using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>Removal and expiry, which work on every type. A removal drops only entries that it sees, so a concurrent update wins.</summary>
internal static class Slots
{
    /// <summary>Removes a slot's values and its expiry. An element keeps its position, for a value that replaces these.</summary>
    public static void Clear(Draft draft, DotView slot, Func<VersionedValue, bool> isMeant) =>
        Clear(draft, slot, isMeant, counter => Counters.Reset(draft, counter, isMeant));

    /// <summary>Unix milliseconds; 0 for never. Of concurrent expiries, the latest counts.</summary>
    public static long ExpiryOf(DotView slot) =>
        slot.HasBookkeeping ? slot[Part.Expiry].Own.Select(static expiry => expiry.Content.ExpiresAtMillis).DefaultIfEmpty().Max() : 0;

    /// <param name="slot">A slot that exists.</param>
    /// <param name="atMillis">Unix milliseconds; 0 for never.</param>
    public static void Expire(Draft draft, DotView slot, long atMillis)
    {
        draft.Drop(slot[Part.Expiry].All);
        if (atMillis == 0)
            return;

        // An expiry removes only earlier entries, and their times may come from a faster clock.
        long afterAll = Math.Min(slot.WrittenAtMillis + 1, ValueContent.LastMillis);
        draft.AddBookkeeping(slot[Part.Expiry], default, Math.Max(atMillis, afterAll));
    }

    /// <summary>Removes the effects of repeated updates, expired values, and old bookkeeping. Reads and writes begin with it.</summary>
    public static void Sweep(Draft draft)
    {
        if (!draft.Root.HasBookkeeping)
            return;
        if (UpdateIds.RepeatedIn(draft.Root) is { Count: > 0 } repeated)
            Clear(draft, draft.Root, entry => repeated.Contains(entry.Dot), counter => Counters.UndoCreation(draft, counter, repeated));
        draft.Commit();
        if (draft.IsClockAhead)
            return;
        var idleResets = new List<VersionedValue>();
        RemoveOld(draft, draft.Root, expiredBefore: null, idleResets);
        Counters.Forget(draft, idleResets);
        draft.Commit();
    }

    private static void Clear(Draft draft, DotView slot, Func<VersionedValue, bool> isMeant, Action<DotView> clearCounter)
    {
        foreach ((Part part, DotView view) in slot.Parts())
        {
            draft.Drop(OwnEntriesOf(part, view), isMeant);
            if (part == Part.Counter)
                clearCounter(view);
            foreach (DotView inner in SlotsOf(part, view))
                Clear(draft, inner, isMeant, clearCounter);
        }
    }

    /// <param name="expiredBefore">The latest expiry of an outer slot that has passed.</param>
    /// <param name="idleResets">Gets the resets of counters that have no effect now.</param>
    private static void RemoveOld(Draft draft, DotView slot, long? expiredBefore, List<VersionedValue> idleResets)
    {
        if (expiredBefore is null && !slot.HasBookkeeping)
            return;
        long expiry = ExpiryOf(slot);
        bool hasExpired = expiry != 0 && expiry <= draft.NowMillis;
        long? before = hasExpired ? Math.Max(expiredBefore ?? long.MinValue, expiry) : expiredBefore;
        Func<VersionedValue, bool> isExpired = entry => entry.Content.WrittenAtMillis < before;
        foreach ((Part part, DotView view) in slot.Parts())
        {
            bool isUseless = (part is Part.Position or Part.Expiry && !slot.Exists) || (part == Part.Expiry && hasExpired);
            draft.Drop(isUseless ? view.All : OwnEntriesOf(part, view), isUseless ? null : isExpired);
            if (part == Part.Counter)
            {
                Counters.Reset(draft, view, isExpired);
                Counters.Prune(draft, view, idleResets);
            }

            if (part == Part.UpdateIds)
                UpdateIds.Prune(draft, view);
            foreach (DotView inner in SlotsOf(part, view))
                RemoveOld(draft, inner, before, idleResets);
        }
    }

    // Those that a removal drops by themselves: not those of inner slots, and not the totals of a counter.
    private static ArraySegment<VersionedValue> OwnEntriesOf(Part part, DotView view) => part switch
    {
        Part.UpdateIds or Part.Position => ArraySegment<VersionedValue>.Empty,
        Part.Counter or Part.Map or Part.List => view.Own,
        _ => view.All,
    };

    private static IEnumerable<DotView> SlotsOf(Part part, DotView view) =>
        part is Part.Map or Part.List ? view.Children().Select(static child => child.View) : [];
}
