using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>The ids of recent updates, with their results.</summary>
/// <remarks>
/// An owner that knows an id does not run its update again. Two owners that do not know of each other both run it. After their merge, the
/// entries of all copies but the latest are removed, because a client continues from the response to its last attempt.
/// </remarks>
internal static class UpdateIds
{
    /// <remarks>After a leap of the time all ids look old. Searching them in each write is worth it only when space is needed.</remarks>
    public static bool HasOld(Draft draft, in RangeSummary summary) =>
        summary.OldestIdMillis != 0 && draft.IdsToForget > 0 && IsOld(draft, summary.OldestIdMillis)
        && (draft.NeedsIdSpace || !draft.Recent.Include(summary.OldestIdMillis, draft.IdLifetime));

    /// <param name="isIdle">Whether the copies of an id have no effect on the value.</param>
    public static void Prune(Draft draft, DotView ids, Func<DotView, bool> isIdle)
    {
        foreach (DotView copies in ids.ChildrenWith((in summary) => HasOld(draft, summary)))
        {
            long writtenAt = copies.Summary.ChangedAtMillis;
            if (!IsOld(draft, writtenAt) || draft.Recent.Include(writtenAt, draft.IdLifetime) || !isIdle(copies))
                continue;
            draft.Drop(copies.All);
            draft.IdsToForget--;
        }
    }

    /// <summary>The copy that counts; null when there is none.</summary>
    public static VersionedValue? LatestOf(DotView copies) => copies.Own.MaxBy(static copy => (copy.Content.WrittenAtMillis, copy.Dot));

    /// <summary>The copies that do not count.</summary>
    public static List<VersionedValue> RepeatedIn(DotView root) => [.. EntryIndex.PlacesIn(IndexKind.Repeated, root)
        .SelectMany(static copies => copies.Own.Where(copy => copy.Dot != LatestOf(copies)!.Dot))];

    private static bool IsOld(Draft draft, long writtenAtMillis) =>
        draft.ForgetsIds && !draft.IsRepetition && draft.NowMillis - writtenAtMillis > (long)draft.IdLifetime.TotalMilliseconds;
}
