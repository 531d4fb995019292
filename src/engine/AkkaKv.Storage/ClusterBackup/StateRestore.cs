using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Backup.Clusters;
using AkkaKv.Storage.Backup;

namespace AkkaKv.Backup;

/// <summary>Restores the state that protects the keys: users and revocations, and the floors of versions and ids. See ADR 89.</summary>
internal sealed class StateRestore(IBackupCluster cluster, ClusterCopy copy, ProgressLine progress)
{
    // A later mark comes from a clock that was wrong. Waiting for it could stop all Snowflake ids for years.
    private const long MarkAheadMillisMax = 600_000;

    /// <summary>In a dry run it receives each step instead of the cluster; else null.</summary>
    public Action<string>? Preview { get; init; }

    /// <returns>Whether the cluster has taken the users, roles and tokens.</returns>
    public async Task<bool> RestoreUsersAsync(CancellationToken cancellation)
    {
        KvError? unread = await cluster.CheckUsersAsync(cancellation);
        if (copy.ValuesOf(Principal.ReservedBucket, "access"u8) is not [var saved])
        {
            if (unread is null)
                progress.Announce("warning: the backup has no users, roles, tokens or revocations. The cluster keeps its own");
            return false;
        }

        const string Lack = "users, roles and tokens are not restored, and neither are revocations";
        if (unread is { Code: KvErrorCode.ChangeRefused } turnedOff)
            return Warn(Lack, turnedOff.Detail);
        if (IsPreview("restore the revocations, and the users if the cluster is new"))
            return false;
        if (!(await cluster.RestoreUsersAsync(saved.Value.ToArray(), cancellation)).TryGetValue(out var restored, out KvError? error))
            return WarnOrFail(Lack, error);
        progress.Announce(restored.Detail);
        return restored.HasUsers;
    }

    /// <summary>Lets the cluster continue above the numbers of the backup's cluster.</summary>
    /// <exception cref="AkkaKvException">It cannot.</exception>
    public async Task RaiseFloorsAsync(DateTimeOffset backupAt, long? ticketsFrom, CancellationToken cancellation)
    {
        if (IsPreview("raise versions, fencing tokens and ids above those of the old cluster"))
            return;
        (long round, long counter, long mark) = copy.HighestNumbers();
        long taken = backupAt.ToUnixTimeMilliseconds(), seen = Math.Clamp(mark, taken, taken + MarkAheadMillisMax);
        if (mark > seen)
            progress.Announce($"warning: a clock of the old cluster was {(mark - taken) / 1000} s ahead. Its Snowflake ids may repeat");
        var order = new FloorsOrder(round, counter, seen, progress.Time.GetUtcNow().ToUnixTimeMilliseconds(), ticketsFrom);
        if (!(await cluster.RaiseFloorsAsync(order, cancellation)).TryGetValue(out FloorsReceipt? floors, out KvError? error))
            throw Failure("numbers", error with { Detail = $"Versions, fencing tokens and ids could repeat. {error.Detail}" });
        progress.Announce($"Versions and fencing tokens continue above {floors.Version}, tickets and increments from {floors.Counter}.");
        if (floors.Unconfirmed.Count > 0)
            progress.Announce($"warning: {string.Join(", ", floors.Unconfirmed)} may issue lower ones. Start all members before clients");
    }

    /// <param name="only">Null for all buckets.</param>
    public async Task RestoreSettingsAsync(string? only, CancellationToken cancellation)
    {
        foreach (var saved in copy.Settings.Where(one => only is null || one.Bucket == only))
        {
            if (IsPreview($"restore the settings of bucket {saved.Bucket}"))
                continue;
            var settings =
                new BucketSettings { R = saved.R, W = saved.W, LastWriteWins = saved.LastWriteWins, DefaultTtl = saved.DefaultTtl };
            if ((await cluster.Store.Buckets.ConfigureAsync(saved.Bucket, settings, cancellation)).Error is { } error)
                Warn($"the settings of bucket {saved.Bucket} are not restored", error.Detail);
        }
    }

    private bool IsPreview(string step)
    {
        Preview?.Invoke(step);
        return Preview is not null;
    }

    // A user who may only write keys still gets the keys.
    private bool WarnOrFail(string lack, KvError error) =>
        error.Code == KvErrorCode.Forbidden ? Warn(lack, error.Detail) : throw Failure("users", error);

    private static AkkaKvException Failure(string part, KvError error) =>
        new(error with { Detail = $"{error.Detail} No key was written. --skip {part} leaves this step out." });

    private bool Warn(string lack, string cause)
    {
        progress.Announce($"warning: {lack}. {cause} Repeat the restore once that is solved");
        return false;
    }
}
