using AkkaKv.Api;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Plans;

namespace AkkaKv.Backup.Restores;

/// <summary>Runs the steps of a plan that change no key: floors, users, and the settings of buckets. See ADR 89.</summary>
/// <remarks>Each throws an <see cref="AkkaKvException"/> if the cluster refuses it.</remarks>
internal sealed class StateWriter(IBackupCluster cluster, ProgressLine progress, CancellationToken stop)
{
    // A later mark comes from a clock that was wrong. Waiting for it could stop all Snowflake ids for years.
    private const long MarkAheadMillisMax = 600_000;

    public async Task RaiseFloorsAsync(SavedOrigin origin, long? ticketsFrom)
    {
        (long mark, long taken) = (origin.Numbers.Millis, origin.Time.ToUnixTimeMilliseconds());
        (long seen, long now) = (Math.Clamp(mark, taken, taken + MarkAheadMillisMax), progress.Time.GetUtcNow().ToUnixTimeMilliseconds());
        if (mark > seen)
            progress.Announce($"warning: a clock of the old cluster was {(mark - taken) / 1000} s ahead. Its Snowflake ids may repeat");
        var order = new FloorsOrder(origin.Numbers.Round, origin.Numbers.Counter, seen, now, ticketsFrom);
        if (!(await cluster.RaiseFloorsAsync(order, stop)).TryGetValue(out FloorsReceipt? floors, out KvError? error))
            throw Failure("numbers", "Versions, fencing tokens and ids could repeat.", error);
        progress.Announce($"Versions and fencing tokens continue above {floors.Version}, tickets and increments from {floors.Counter}.");
        if (floors.Unconfirmed.Count > 0)
            progress.Announce($"warning: {string.Join(", ", floors.Unconfirmed)} may issue lower ones. Start all members before clients");
    }

    /// <returns>Whether the cluster has taken the users, roles and tokens.</returns>
    public async Task<bool> RestoreUsersAsync(byte[] document)
    {
        if (!(await cluster.RestoreUsersAsync(document, stop)).TryGetValue(out var restored, out KvError? error))
            throw Failure("users", "Users and revocations are not restored.", error);
        progress.Announce(restored.Detail);
        return restored.HasUsers;
    }

    /// <summary>Gives the buckets the settings under which their keys change.</summary>
    public async Task BeginSettingsAsync(IEnumerable<BucketPlan> buckets)
    {
        foreach (BucketPlan bucket in buckets.Where(static one => one.During != one.Before))
        {
            if ((await cluster.Store.Buckets.ConfigureAsync(bucket.Name, bucket.During?.AsWhole(), stop)).Error is { } error)
                throw Failure("settings", $"The settings of bucket {bucket.Name} are not restored.", error);
        }
    }

    public async Task EndSettingsAsync(IEnumerable<BucketPlan> buckets)
    {
        foreach (BucketPlan bucket in buckets.Where(static one => one.After != one.During))
        {
            if ((await cluster.Store.Buckets.ConfigureAsync(bucket.Name, bucket.After?.AsWhole(), stop)).Error is { } error)
                throw new AkkaKvException(error with { Detail = $"Bucket {bucket.Name} does not evict yet. {error.Detail}" });
        }
    }

    private static AkkaKvException Failure(string part, string lack, KvError error) =>
        new(error with { Detail = $"{lack} {error.Detail} No key was written. --skip {part} leaves this step out." });
}
