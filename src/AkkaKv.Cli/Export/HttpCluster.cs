using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Security;
using AkkaKv.Backup.Clusters;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;

namespace AkkaKv.Cli.Export;

/// <summary>The cluster of the command line, for its backups, restores, exports and imports.</summary>
internal sealed class HttpCluster(AkkaKvClient client) : IBackupCluster
{
    public IAkkaKvClient Store => client;

    public IKeyScanner Scanner => client;

    public IClusterAdmin Admin => client.Admin;

    public INodeDiagnostics Diagnostics => client.Diagnostics;

    public ICheckpoints? CheckpointsOf(ClusterMember member) =>
        member.Http.Length > 0 ? client.CheckpointsOf(ConnectionFlags.ParseUrl(member.Http)) : null;

    public Task<string> IdentityAsync(CancellationToken cancellation) => ClusterIdentity.OfAsync(client, cancellation);

    public Task<CopyLimits?> LimitsAsync(CancellationToken cancellation) => client.CopyLimitsAsync(cancellation);

    public ValueTask<KvResult<EntrySnapshot>> GetStoredAsync(EntryKey key, RequestOptions options, CancellationToken cancellation) =>
        client.GetStoredAsync(key, options, cancellation);

    public Task<IReadOnlyList<KvResult<EntrySummary>>> HeadManyAsync(
        IReadOnlyList<EntryKey> keys, RequestOptions options, CancellationToken cancellation) =>
        client.HeadManyAsync(keys, options, cancellation);

    public async Task<KvError?> CheckUsersAsync(CancellationToken cancellation) => (await client.Access.SummaryAsync(cancellation)).Error;

    public Task<KvResult<AccessRestored>> RestoreUsersAsync(byte[] document, CancellationToken cancellation) =>
        client.Access.RestoreAsync(document, cancellation).AsTask();

    public ValueTask<KvResult<FloorsReceipt>> RaiseFloorsAsync(FloorsOrder order, CancellationToken cancellationToken) =>
        new(client.RaiseFloorsAsync(order, cancellationToken));

    public Task<KvResult<BackupReceipt>> SendAsync(BackupOrder order, CancellationToken cancellationToken) =>
        client.SendBackupOrderAsync(order, cancellationToken);
}
