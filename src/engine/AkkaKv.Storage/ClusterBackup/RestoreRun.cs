using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Security;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Folders;
using AkkaKv.Backup.Plans;
using AkkaKv.Backup.Restores;
using AkkaKv.Storage.Encryption;

namespace AkkaKv.Backup;

/// <summary>Writes the keys, users, floors and settings of a backup into a running cluster of any size. See ADR 47.</summary>
/// <param name="changes">Receives a line for each change that a dry run finds.</param>
internal sealed class RestoreRun(IBackupCluster cluster, RestoreOptions options, ProgressLine progress, Action<string> changes)
{
    /// <param name="path">A backup, or a directory of backups for its newest.</param>
    /// <exception cref="AkkaKvException">The cluster stayed unavailable, or denied the access.</exception>
    /// <exception cref="IOException">An option is invalid, the backup cannot be used, or the plan is a refusal.</exception>
    public async Task<RestoreResult> RunAsync(string path, CancellationToken cancellation)
    {
        BackupFolder backup = BackupChoice.Of(path, options.At, progress.Announce);
        IReadOnlyList<string> without = LeftOutNodes.Of(options.Without, [.. backup.Manifest.Nodes.Select(static node => node.Node)]);
        (var flags, KeyRing? keys) = (new RestoreFlags(options), KeyFile.ReadAll(options.KeyFiles));
        using var reader = new BackupReader(backup, without, keys, progress, cancellation);
        byte[]? users = flags.RestoresUsers ? UsersOf(reader) : null;
        if (flags.RestoresUsers && await cluster.CheckUsersAsync(cancellation) is null
            && backup.Manifest.ClusterId != await cluster.IdentityAsync(cancellation) && NewerThan(backup, path) is { } newer)
            users = NewestUsersOf(newer, keys, cancellation) ?? users;
        var source = new BackupSource(reader, backup, without, flags) { Users = users };
        RestoreResult result = await PlannedRestore.RunAsync(cluster, source, flags, progress, changes, cancellation);
        return result with { At = backup.IsContinuous ? backup.Manifest.StartedAt : null };
    }

    private static byte[]? UsersOf(BackupReader reader) =>
        reader.Copy.ValuesOf(Principal.ReservedBucket, "access"u8) is [var saved] ? saved.Value.ToArray() : null;

    /// <summary>The newest backup or instant of the same cluster at the path, if that is a later one.</summary>
    /// <exception cref="BackupException">A damaged one may be the newest. One without a manifest may be of any cluster.</exception>
    private static BackupFolder? NewerThan(BackupFolder backup, string path)
    {
        List<LostInstants> lost = [];
        BackupFolder[] own = [.. BackupFolder.FindAll(path, lost.Add).Where(one => one.Lineage == backup.Lineage)];
        BackupFolder newest = own.Select(static one => one.Newest()).Prepend(backup).MaxBy(static one => one.Manifest.StartedAt)!;
        if (lost.Concat(new Timeline(own).Lost).FirstOrDefault(one => one.Until > newest.Manifest.StartedAt) is { } loss)
            throw Refusal($"{loss.Text}. Replace that file from a copy", isDamage: true);
        return ReferenceEquals(newest, backup) ? null : newest;
    }

    private static BackupException Refusal(string cause, bool isDamage) =>
        new($"the newest revocations cannot be read: {cause}. Or add --skip users") { IsDamage = isDamage };

    // A revoked token, a removed user and a replaced password leave no record, so only the newest users lack them. See ADR 171.
    private byte[]? NewestUsersOf(BackupFolder newest, KeyRing? keys, CancellationToken cancellation)
    {
        progress.Announce($"taking the users and the revocations from {Timeline.TextOf(newest.Manifest.StartedAt)}, the newest state");
        try
        {
            using var reader = new BackupReader(newest, options.Without, keys, progress, cancellation);
            return UsersOf(reader);
        }
        catch (IOException failure)
        {
            throw Refusal(failure.Message.TrimEnd('.'), isDamage: failure is BackupException { IsDamage: true });
        }
    }
}
