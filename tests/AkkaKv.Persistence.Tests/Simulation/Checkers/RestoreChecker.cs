using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Simulation.Clients;

namespace AkkaKv.Persistence.Tests.Simulation.Checkers;

/// <summary>A process from before a restore acknowledges nothing afterwards. A projection that keeps its offset skips no new event.</summary>
/// <remarks>The second does not hold for appends to layout 1. The other checkers compare the journal with its backup.</remarks>
internal static class RestoreChecker
{
    public static IEnumerable<string> Check(History history)
    {
        foreach ((int earlier, Restore restore) in history.Restores.Index())
        {
            foreach (Call call in history.Calls.Where(call => call.Restores <= earlier && call.Began > restore.ClosedAt))
            {
                if (call is Append { IsStored: true } or Read { Events.Count: > 0 } or SnapshotSave { HasReturned: true })
                    yield return $"{call} has succeeded after a restore";
            }

            long stored = OffsetsOf(history, earlier).Select(static seen => seen.Offset).Append(0).Max();
            foreach (SeenEvent seen in OffsetsOf(history, earlier + 1).Where(seen => IsNew(history.Calls[seen.Append - 1], earlier)))
            {
                if (seen.Offset <= stored)
                    yield return $"{history.Calls[seen.Append - 1]} has offset {seen.Offset}, and a projection had {stored} before the restore";
            }
        }
    }

    private static bool IsNew(Call call, int restores) => call is Append { PrefersLayout1: false } && call.Restores > restores;

    private static IEnumerable<SeenEvent> OffsetsOf(History history, int restores) => history.Calls.OfType<Read>()
        .Where(read => read.Restores == restores && !StreamNames.IsOfActor(read.Stream)).SelectMany(static read => read.Events);
}
