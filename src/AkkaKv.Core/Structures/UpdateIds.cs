using AkkaKv.Api.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>The ids of recent updates, with their results.</summary>
/// <remarks>
/// An owner that knows an id does not run its update again. Two owners that do not know of each other both run it. After their merge, the
/// entries of all copies but the latest are removed, because a client continues from the response to its last attempt.
/// </remarks>
internal static class UpdateIds
{
    public static bool MayForget(Draft draft, DotView copies) => draft.ForgetsIds
        && copies.All.All(copy => draft.NowMillis - copy.Content.WrittenAtMillis > (long)Update.IdLifetime.TotalMilliseconds);

    public static void Prune(Draft draft, DotView ids)
    {
        foreach ((_, DotView copies) in ids.Children())
        {
            if (MayForget(draft, copies))
                draft.Drop(copies.All);
        }
    }

    /// <summary>The copy that counts; null when there is none.</summary>
    public static VersionedValue? LatestOf(DotView copies) => copies.Own.MaxBy(static copy => (copy.Content.WrittenAtMillis, copy.Dot));

    /// <summary>The dots of the copies that do not count.</summary>
    public static HashSet<Dot> RepeatedIn(DotView root)
    {
        var repeated = new HashSet<Dot>();
        foreach ((_, DotView copies) in root[Part.UpdateIds].Children())
        {
            if (copies.Own.Count > 1)
                repeated.UnionWith(copies.Own.Select(static copy => copy.Dot).Except([LatestOf(copies)!.Dot]));
        }

        return repeated;
    }
}
