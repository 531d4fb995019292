using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>Removal and expiry, which work on every type. A removal drops only entries that it sees, so a concurrent update wins.</summary>
internal static class Slots
{
    /// <summary>A container with more entries is removed without reading it.</summary>
    public const int WalkedEntriesMax = 256;

    // Up to this size every counter of a removed container keeps its bookkeeping. It is that of the largest value without pages.
    private const int WalkedCounterBytesMax = 3 << 20;

    /// <summary>Means all entries. Unlike other tests, it lets a removal skip them.</summary>
    public static Func<VersionedValue, bool> Everything { get; } = static _ => true;

    /// <summary>Removes a slot's values and its expiry. An element keeps its position, for a value that replaces these.</summary>
    /// <param name="isMeant">True for at least the entries that <see cref="Draft.Read"/> covers.</param>
    public static void Clear(Draft draft, DotView slot, Func<VersionedValue, bool> isMeant)
    {
        if (slot.Count == 0 || !Scalars.OnlyOf(slot).IsEmpty)
        {
            draft.Drop(slot.All, isMeant);
            return;
        }

        foreach ((Part part, DotView view) in slot.Parts())
        {
            if (MayDropUnread(draft, part, view))
            {
                ClearLarge(draft, view, isMeant);
                continue;
            }

            draft.Drop(OwnEntriesOf(part, view), isMeant);
            if (part == Part.Counter)
                Counters.Reset(draft, view, isMeant);
            foreach ((_, DotView inner) in part is Part.Map or Part.List ? view.Children() : [])
                Clear(draft, inner, isMeant);
        }
    }

    /// <summary>False when these children of a container must be removed one by one.</summary>
    public static bool MayDropUnread(Draft draft, Part part, DotView view) =>
        view.Count > WalkedEntriesMax && part is Part.Map or Part.List or Part.Set
        && (draft.IsRead || view.Summary is not { LiveBytes: <= WalkedCounterBytesMax } all || !all.Has(Kept(draft) | EntryKinds.UpdateId));

    /// <summary>Removes adjacent children in one step.</summary>
    public static void DropUnread(Draft draft, DotView children)
    {
        if (children.Count == 0)
            return;
        draft.DropAll(children);
        if (!draft.IsRead)
            Counters.ResetSome(draft, children, Kept(draft));
    }

    /// <summary>Unix milliseconds; 0 for never. Of concurrent expiries, the latest counts.</summary>
    public static long ExpiryOf(DotView slot)
    {
        if (slot.Count == 0 || slot.Tree.Summary.FirstExpiryMillis == 0)
            return 0;
        long latest = 0;
        foreach (VersionedValue expiry in slot[Part.Expiry].Own)
            latest = Math.Max(latest, expiry.Content.ExpiresAtMillis);
        return latest;
    }

    /// <param name="slot">A slot that exists.</param>
    /// <param name="atMillis">Unix milliseconds; 0 for never.</param>
    public static void Expire(Draft draft, DotView slot, long atMillis)
    {
        DotView expiry = slot[Part.Expiry];
        draft.Drop(expiry.All);
        if (atMillis == 0)
            return;

        // An expiry removes only earlier entries, and their times may come from a faster clock.
        long afterAll = Math.Min(slot.Summary.WrittenAtMillis + 1, ValueContent.LastMillis);
        draft.AddBookkeeping(expiry, default, Math.Max(atMillis, afterAll));
    }

    /// <summary>Those that a removal drops by themselves: not those of inner slots, and not the totals of a counter.</summary>
    public static ArraySegment<VersionedValue> OwnEntriesOf(Part part, DotView view) => part switch
    {
        Part.UpdateIds or Part.Position => ArraySegment<VersionedValue>.Empty,
        Part.Counter or Part.Map or Part.List => view.Own,
        _ => view.All,
    };

    private static void ClearLarge(Draft draft, DotView container, Func<VersionedValue, bool> isMeant)
    {
        draft.Drop(container.Own, isMeant);
        int next = container.Own.Count;
        foreach (DotView unseen in isMeant == Everything ? [] : container.ChildrenUnseenBy(draft.Read!))
        {
            draft.Drop(unseen.Own, isMeant);
            Clear(draft, unseen, isMeant);
            DropUnread(draft, container.Slice(next, unseen.Ranks.Start - container.Ranks.Start));
            next = unseen.Ranks.End - container.Ranks.Start;
            draft.RequireShortWalk();
        }

        DropUnread(draft, container.Slice(next, container.Count));
    }

    // The entries whose removal leaves a reset.
    private static EntryKinds Kept(Draft draft) =>
        EntryKinds.Reset | EntryKinds.UnorderedTotal | (draft.Dot.Writer == OrderBallot.Writer ? EntryKinds.None : EntryKinds.OrderedTotal);
}
