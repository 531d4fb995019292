using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Backup.Clusters;
using AkkaKv.Core.Ring;
using AkkaKv.Storage.Backup;

namespace AkkaKv.Backup;

/// <summary>Restores the state beside the keys: users, revocations, and the settings of buckets. See ADR 89.</summary>
internal sealed class StateRestore(IBackupCluster cluster, ClusterCopy copy, ProgressLine progress)
{
    /// <summary>In a dry run it receives each step instead of the cluster; else null.</summary>
    public Action<string>? Preview { get; init; }

    /// <summary>The parts that the cluster has refused: the users, and the settings of each bucket.</summary>
    public int Failed { get; private set; }

    public static AkkaKvException Failure(string part, KvError error) =>
        new(error with { Detail = $"{error.Detail} No key was written. --skip {part} leaves this step out." });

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
            return LeaveOut("users", Lack, turnedOff.Detail);
        if (IsPreview("restore the revocations, and the users if the cluster is new"))
            return false;

        // A user who may only write keys still gets the keys.
        if (!(await cluster.RestoreUsersAsync(saved.Value.ToArray(), cancellation)).TryGetValue(out var restored, out KvError? error))
            return error.Code == KvErrorCode.Forbidden ? LeaveOut("users", Lack, error.Detail) : throw Failure("users", error);
        progress.Announce(restored.Detail);
        return restored.HasUsers;
    }

    /// <param name="only">Null for all buckets.</param>
    public async Task RestoreSettingsAsync(string? only, CancellationToken cancellation)
    {
        foreach (BucketEntry saved in copy.Buckets.Entries.Where(one => one.Settings is not null && (only is null || one.Name == only)))
        {
            if (IsPreview($"restore the settings of bucket {saved.Name}"))
                continue;
            if ((await cluster.Store.Buckets.ConfigureAsync(saved.Name, saved.Settings, cancellation)).Error is { } error
                && (await cluster.Store.Buckets.GetAsync(saved.Name, cancellation)).ValueOrDefault?.Settings != saved.Settings)
                LeaveOut("settings", $"the settings of bucket {saved.Name} are not restored", error.Detail);
        }
    }

    private bool IsPreview(string step)
    {
        Preview?.Invoke(step);
        return Preview is not null;
    }

    private bool LeaveOut(string part, string lack, string cause)
    {
        Failed++;
        progress.Announce($"akkakv: {lack}. {cause} Repeat the restore once that is solved, or add --skip {part}");
        return false;
    }
}
