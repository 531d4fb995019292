using AkkaKv.Api;
using AkkaKv.Core.Purging;
using AkkaKv.Node.Stores;
using AkkaKv.Storage;

namespace AkkaKv.Node.Purging;

/// <summary>What a purge leaves on a member, as sentences for the operator.</summary>
internal static class PurgeRemains
{
    public const string NoRing = "It has no ring yet, so it has not examined its keys. Wait until it is ready.";
    public const string MembersChange = "The members are changing, so copies of keys are under way. Wait for the end of the change.";

    public const string EntriesKept =
        "Its replicated logs may have deleted values, because the store has not removed their entries in time.";

    public static string HintsAwaited(string[] holders) =>
        $"It may have missed deletes, because the hints of {string.Join(", ", holders)} were not delivered in time. See 'akkakv status'.";

    public static string NotCompared(string[] unreachable) => unreachable.Length > 0
        ? $"It may have missed deletes that only {string.Join(", ", unreachable)} received. Start or replace the unreachable members."
        : "It may have missed deletes, because a comparison with another owner has not ended. 'akkakv repair' shows why.";

    public static string Of(HintsInfo hints) =>
        $"Its hints for {hints.Target} have {Count(hints.Keys)}, perhaps with values that were deleted since. They stay until they are "
        + $"delivered. Start or replace {hints.Target}.";

    public static string Of(KeysLeft keys) =>
        $"{Count(keys.Keys)}, such as one in the bucket {keys.Bucket}, may have {Of(keys.Obstacle)}";

    private static string Of(PurgeObstacle obstacle) => obstacle switch
    {
        PurgeObstacle.Owners => "expired or replaced parts that only all owners can remove. Start or replace the unreachable members.",
        PurgeObstacle.Transaction => "the values of a transaction that is not settled. It needs a majority of the owners of its keys.",
        PurgeObstacle.Expiry => "values whose expiry a majority's clocks have not passed. Check the clocks.",
        PurgeObstacle.Results => "values in the results of requests whose ids are still valid. Check the clocks.",
        PurgeObstacle.Store => "old parts, because the store is full or a record is damaged. See 'akkakv status'.",
        PurgeObstacle.PagesInUse => "old pages that a snapshot, a restore or a repair still uses. Wait for its end.",
        _ => "old parts, because the work has not ended in time. Check the load.",
    };

    public static string WaitFor(PurgeObstacle obstacle, TimeSpan rest) => obstacle switch
    {
        PurgeObstacle.Results => $"waits {Math.Ceiling(rest.TotalMinutes)} min until the results of requests with ids may be forgotten",
        PurgeObstacle.Expiry => "waits until the last expiries are final",
        _ => "waits for keys that are in use",
    };

    /// <returns>Null unless the store has stopped rewriting its files.</returns>
    public static string? FailureOf(StoreStatus store) => store.ReadOnlyBecause is { } cause ? $"The store takes no more writes: {cause}"
        : store.Compaction is { Wait: CompactionWait.Failure } failed ? $"The compaction has failed: {failed.Fault ?? failed.State}"
        : null;

    /// <summary>These may have the only copy of a write, so only an operator deletes them.</summary>
    public static IEnumerable<string> OutsideStore(PurgeScope node)
    {
        foreach (string path in node.Plan.DataDirectory is { } directory ? Directory.GetFileSystemEntries(directory) : [])
        {
            if (DataFiles.KindOf(path) is { Cleaning: FileCleaning.Report } kind)
                yield return $"{path} {kind.Advice}";
        }

        if (node.HasHintsInDatabase)
            yield return "Its hints are in a database, which keeps delivered ones. Set Akka:Hints=log, and then delete that database.";
    }

    public static string Count(long keys) => keys == 1 ? "1 key" : FormattableString.Invariant($"{keys:N0} keys");
}
