using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Security;

namespace AkkaKv.Backup.Clusters;

/// <summary>A cluster as backups, restores, exports and imports use it: over HTTP, or through a node in this process.</summary>
internal interface IBackupCluster : IBackupRelay, IFloorAdmin
{
    IAkkaKvClient Store { get; }

    IKeyScanner Scanner { get; }

    IClusterAdmin Admin { get; }

    INodeDiagnostics Diagnostics { get; }

    /// <summary>The members as one node sees them. If there is a choice, that node reaches the most, and gets the next orders.</summary>
    /// <exception cref="AkkaKvException">No node responds.</exception>
    async Task<(RingInfo Ring, ClusterStatus Status)> ViewAsync(CancellationToken cancellation) =>
        ((await Diagnostics.RingAsync(cancellation)).Value, (await Admin.StatusAsync(cancellation)).Value);

    /// <summary>The direct way to a member's checkpoints; null when another node must pass the requests on.</summary>
    ICheckpoints? CheckpointsOf(ClusterMember member);

    /// <summary>The cluster's id. If it is hidden from this user, a text that no later run matches.</summary>
    Task<string> IdentityAsync(CancellationToken cancellation);

    /// <returns>Null when a proxy withholds them.</returns>
    Task<CopyLimits?> LimitsAsync(CancellationToken cancellation);

    /// <summary>The time by which its values expire; null when a proxy withholds it.</summary>
    Task<DateTimeOffset?> TimeAsync(CancellationToken cancellation);

    /// <summary>A read in which a value that was stored without a content type has none.</summary>
    ValueTask<KvResult<EntrySnapshot>> GetStoredAsync(EntryKey key, RequestOptions options, CancellationToken cancellation);

    Task<IReadOnlyList<KvResult<EntrySummary>>> HeadManyAsync(
        IReadOnlyList<EntryKey> keys, RequestOptions options, CancellationToken cancellation);

    /// <returns>Null when the cluster has users; <see cref="KvErrorCode.ChangeRefused"/> when it has no logins.</returns>
    Task<KvError?> CheckUsersAsync(CancellationToken cancellation);

    Task<KvResult<AccessRestored>> RestoreUsersAsync(byte[] document, CancellationToken cancellation);
}
