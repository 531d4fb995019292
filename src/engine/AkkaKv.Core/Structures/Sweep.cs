using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>Removes the effects of repeated updates, expired values, and old bookkeeping. Reads and writes begin with it.</summary>
/// <remarks>Summaries and the index lead it to the slots with something to remove. It reads no others.</remarks>
internal sealed class Sweep
{
    private readonly Draft _draft;
    private readonly bool _forgetsResets;
    private readonly List<VersionedValue> _idleResets = [];

    private Sweep(Draft draft) => (_draft, _forgetsResets) = (draft, !draft.IsRead && Counters.MayForget(draft, draft.Summary));

    public static void Run(Draft draft)
    {
        if (draft.Summary.BookkeepingBytes == 0)
            return;
        if (draft.Summary.Has(EntryKinds.UpdateId) && UpdateIds.RepeatedIn(draft.Root) is { Count: > 0 } repeated)
        {
            // Until its id is forgotten, each sweep searches all that was written since the update.
            draft.ForgetsIds |= !draft.IsRead && !draft.Recent.IsPartial && draft.Root.Count > Slots.WalkedEntriesMax;
            long since = repeated.Min(static copy => copy.Content.WrittenAtMillis);
            Dictionary<Dot, ReadOnlyMemory<byte>> ids = repeated.DistinctBy(static copy => copy.Dot)
                .ToDictionary(static copy => copy.Dot, copy => CounterRuns.IdOf(draft.Root[Part.UpdateIds], copy.Path));
            Undo(draft, draft.Root, ids, (in summary) => summary.ChangedAtMillis >= since);
            draft.Commit();
        }

        if (!draft.IsClockAhead)
            new Sweep(draft).RemoveOld();
    }

    private static void Undo(Draft draft, DotView slot, Dictionary<Dot, ReadOnlyMemory<byte>> repeated, SummaryPredicate isRecent)
    {
        Func<VersionedValue, bool> isRepeated = entry => repeated.ContainsKey(entry.Dot);
        foreach ((Part part, DotView view) in slot.Parts())
        {
            draft.Drop(part == Part.Set ? view.Own : Slots.OwnEntriesOf(part, view), isRepeated);
            if (part == Part.Counter)
                Counters.UndoCreation(draft, view, repeated);
            foreach (DotView child in part is Part.Map or Part.List or Part.Set ? view.ChildrenWith(isRecent) : [])
            {
                draft.Drop(child.Own, isRepeated);
                Undo(draft, child, repeated, isRecent);
            }
        }
    }

    private void RemoveOld()
    {
        if (IsDue(_draft.Summary) || _draft.Summary.Live == 0)
            RemoveOld(_draft.Root, expiredBefore: null);

        // The counters forget an id first. Otherwise a new update with that id would run, and its increment would count as a copy.
        if (UpdateIds.HasOld(_draft, _draft.Summary))
            UpdateIds.Prune(_draft, _draft.Root[Part.UpdateIds], static _ => true);
        if (!_draft.IsRead && _draft.Summary.Has(EntryKinds.Position | EntryKinds.InnerExpiry))
        {
            foreach (DotView slot in EntryIndex.PlacesIn(IndexKind.Vacant, _draft.Root))
            {
                _draft.Drop(slot[Part.Position].All);
                _draft.Drop(slot[Part.Expiry].All);
            }
        }

        if (_forgetsResets)
            Counters.Forget(_draft, _idleResets);
        _draft.Commit();
    }

    private bool IsDue(in RangeSummary summary) =>
        summary.HasExpiryBy(_draft.NowMillis) || UpdateIds.HasOld(_draft, summary) || (_forgetsResets && summary.Resets > 0);

    /// <param name="expiredBefore">The latest expiry of an outer slot that has passed.</param>
    private void RemoveOld(DotView slot, long? expiredBefore)
    {
        long expiry = Slots.ExpiryOf(slot);
        bool hasExpired = expiry != 0 && expiry <= _draft.NowMillis;
        long? before = hasExpired ? Math.Max(expiredBefore ?? long.MinValue, expiry) : expiredBefore;
        foreach ((Part part, DotView view) in slot.Parts())
        {
            if (part == Part.Expiry && (hasExpired || !slot.Exists))
                _draft.Drop(view.All);
            else if (part != Part.UpdateIds && before is { } end)
                RemoveExpired(part, view, end);
            if (part == Part.Counter)
                Counters.Prune(_draft, view, _idleResets);
            foreach (DotView inner in before is null && part is Part.Map or Part.List ? view.ChildrenWith(IsDue) : [])
                RemoveOld(inner, expiredBefore: null);
        }
    }

    private void RemoveExpired(Part part, DotView view, long before)
    {
        if (Slots.MayDropUnread(_draft, part, view) && view.Summary.ChangedAtMillis < before)
        {
            Slots.DropUnread(_draft, view);
            return;
        }

        Func<VersionedValue, bool> isExpired = entry => entry.Content.WrittenAtMillis < before;
        _draft.Drop(Slots.OwnEntriesOf(part, view), isExpired);
        if (part == Part.Counter)
            Counters.Reset(_draft, view, isExpired);
        foreach ((_, DotView inner) in part is Part.Map or Part.List ? view.Children() : [])
            RemoveOld(inner, before);
    }
}
