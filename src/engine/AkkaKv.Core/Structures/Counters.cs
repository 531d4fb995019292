using AkkaKv.Api.Structures;
using AkkaKv.Core.Versions;
using static AkkaKv.Core.Versions.CounterRuns;

namespace AkkaKv.Core.Structures;

/// <summary>A counter whose reset removes exactly the increments that it has seen. Its size does not grow with its increments.</summary>
/// <remarks>See <see cref="CounterRuns"/> for its entries.</remarks>
internal static class Counters
{
    // An increment that is still on its way when the reset is forgotten brings back its whole run.
    private const long ResetLifetimeMillis = 7 * TimeSpan.MillisecondsPerDay;
    private const int IdleResetsMax = 256;

    /// <returns>False when the writer's total would leave 64 bits.</returns>
    public static bool TryAdd(Draft draft, DotView counter, long amount)
    {
        (ReadOnlyMemory<byte> run, DotView total) = (default, default);
        foreach ((ReadOnlyMemory<byte> name, DotView view) in counter[Part.Totals].Children())
        {
            if (IsOwn(draft, view) && (IsOfTerm(view.Own[^1], draft.Dot.Counter) || counter[Part.Resets][name.Span].Own is []))
                (run, total) = (name, view);
        }

        if (run.IsEmpty)
        {
            Begin(draft, counter, amount);
            return true;
        }

        Int128 sum = (Int128)Read(total.Own[^1]).Amount + amount;
        if (sum != (long)sum)
            return false;
        draft.Drop(total.Own);
        draft.Add(total, Payload((long)sum));
        if (!draft.UpdateId.IsEmpty)
            AddCopy(draft, PlaceOfCopy(draft, counter), FirstOf(run.Span), amount);
        return true;
    }

    /// <summary>Starts a run, whatever the counter holds.</summary>
    public static void Begin(Draft draft, DotView counter, long amount)
    {
        draft.Add(counter[Part.Totals][RunName(draft.Dot)], Payload(amount));
        if (!draft.UpdateId.IsEmpty)
            draft.AddBookkeeping(PlaceOfCopy(draft, counter), Payload(amount, draft.Dot.Counter));
    }

    public static void Reset(Draft draft, DotView counter, Func<VersionedValue, bool> isMeant)
    {
        foreach ((ReadOnlyMemory<byte> run, DotView total) in counter[Part.Totals].Children())
        {
            if (total.Own is not [.., var entry])
                continue;
            if (isMeant(entry))
                Remove(draft, counter, run.Span, total);

            // The client has read a part of the total, and its context does not say how much.
            else if (draft.Read?.Covers(entry.Dot with { Counter = FirstOf(run.Span) }) is true)
                throw new RefusedException(UpdateErrors.CounterChanged());
        }
    }

    /// <summary>Removes the runs that a repeated update began at a place of its own, such as the element that it pushed.</summary>
    /// <param name="repeated">The dots of the copies that do not count, with their ids.</param>
    public static void UndoCreation(Draft draft, DotView counter, Dictionary<Dot, ReadOnlyMemory<byte>> repeated)
    {
        foreach ((ReadOnlyMemory<byte> run, DotView total) in counter[Part.Totals].Children())
        {
            if (total.Own is [var entry] && run.Span.SequenceEqual(RunName(entry.Dot)) && repeated.TryGetValue(entry.Dot, out var id)
                && CopiesOf(counter, id) is [var only] && only.Dot == entry.Dot)
                Remove(draft, counter, run.Span, total);
        }
    }

    /// <summary>Writes the resets for a container that is removed unread: at most as many as the next sweep would keep.</summary>
    /// <param name="kinds">The entries whose counters need one.</param>
    public static void ResetSome(Draft draft, DotView container, EntryKinds kinds)
    {
        SummaryPredicate isFound = (in summary) => summary.Has(kinds);
        for (int at = 0; draft.UnreadResets < IdleResetsMax && (at = container.Find(at, isFound)) < container.Count; draft.UnreadResets++)
        {
            ReadOnlyMemory<byte> path = container.At(at).Path;
            DotView counter = container.Under(path[..(EntryPath.EndOf(path.Span).SlotBytes + EntryPath.PartBytes)]);
            foreach ((ReadOnlyMemory<byte> run, DotView resets) in counter[Part.Resets].Children())
            {
                if (!counter[Part.Totals][run.Span].Exists && ResetOf(counter, run.Span) is var (amount, seen))
                    draft.AddBookkeeping(resets, Payload(amount, seen));
            }

            Reset(draft, counter, Slots.Everything);
            at = container.IndexOf(counter.Path.Span, orPrefixed: true);
        }
    }

    /// <summary>False when <see cref="Forget"/> would drop none of these entries.</summary>
    public static bool MayForget(Draft draft, in RangeSummary summary) =>
        summary.Resets > IdleResetsMax || (summary.Resets > 0 && IsOld(draft, summary.OldestResetMillis));

    /// <summary>Drops the old ones of the resets that have no effect now.</summary>
    public static void Forget(Draft draft, List<VersionedValue> idleResets)
    {
        foreach ((int newer, VersionedValue reset) in idleResets.OrderByDescending(static one => one.Content.WrittenAtMillis).Index())
        {
            if (newer >= IdleResetsMax || IsOld(draft, reset.Content.WrittenAtMillis))
                draft.Drop(reset);
        }
    }

    /// <summary>Drops old ids that have no effect on the value, and collects such resets.</summary>
    public static void Prune(Draft draft, DotView counter, List<VersionedValue> idleResets)
    {
        foreach ((ReadOnlyMemory<byte> run, DotView resets) in counter[Part.Resets].Children())
        {
            if (!counter[Part.Totals][run.Span].Exists)
                idleResets.AddRange(resets.All);
        }

        foreach (DotView ids in (DotView[])[counter[Part.UpdateIds], counter[Part.Increments]])
            UpdateIds.Prune(draft, ids, place => IsIdle(counter, CopiesOf(counter, IdOf(ids, place.Path))));
    }

    private static bool IsIdle(DotView counter, VersionedValue[] copies) =>
        copies.Length == 1 || !Array.Exists(copies, copy => IsCounted(counter, copy));

    private static DotView PlaceOfCopy(Draft draft, DotView counter) =>
        counter[draft.IndexesIncrements ? Part.Increments : Part.UpdateIds][draft.UpdateId.Span];

    private static bool IsOld(Draft draft, long resetAtMillis) => draft.NowMillis - resetAtMillis > ResetLifetimeMillis
        && !draft.Recent.IsPartial && !draft.Recent.Include(resetAtMillis, TimeSpan.FromMilliseconds(ResetLifetimeMillis));

    private static void AddCopy(Draft draft, DotView copies, ulong first, long amount)
    {
        long earlier = copies.Own.Where(copy => copy.Dot == draft.Dot).Select(Read).FirstOrDefault(copy => copy.Counter == first).Amount;
        draft.AddBookkeeping(copies, Payload(earlier + amount, first));
    }

    private static void Remove(Draft draft, DotView counter, ReadOnlySpan<byte> run, DotView total)
    {
        draft.Drop(total.All);
        draft.Drop(counter[Part.Resets][run].All);
        if (!IsOwn(draft, total))
            draft.AddBookkeeping(counter[Part.Resets][run], Payload(Read(total.Own[^1]).Amount, total.Own[^1].Dot.Counter));
    }

    private static bool IsOwn(Draft draft, DotView total) => total.Own is [.., var entry] && entry.Dot.Writer == draft.Dot.Writer;
}
