using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Security;
using AkkaKv.Backup.Clusters;
using AkkaKv.Security.Access;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Node.Backups;

/// <summary>The cluster of a node in this process, for the backups and restores of its program. It needs no HTTP port.</summary>
internal sealed class EmbeddedCluster(IAkkaKvNode node, IBackupRelay relay, IFloorAdmin floors) : IBackupCluster
{
    public IAkkaKvClient Store => node;

    public IKeyScanner Scanner => node;

    public IClusterAdmin Admin => node;

    public INodeDiagnostics Diagnostics => node;

    public ICheckpoints? CheckpointsOf(ClusterMember member) => null;

    public async Task<string> IdentityAsync(CancellationToken cancellation) => (await node.StatusAsync(cancellation)).Value.ClusterId;

    public Task<CopyLimits?> LimitsAsync(CancellationToken cancellation) => Task.FromResult<CopyLimits?>(CopyLimits.Of(node.Limits));

    public Task<DateTimeOffset?> TimeAsync(CancellationToken cancellation) =>
        Task.FromResult<DateTimeOffset?>(node.Clock.GetUtcNow() + ((node as ILocalNode)?.ClockCorrection ?? TimeSpan.Zero));

    public ValueTask<KvResult<EntrySnapshot>> GetStoredAsync(EntryKey key, RequestOptions options, CancellationToken cancellation) =>
        node.GetAsync(key, options, cancellation);

    public async Task<IReadOnlyList<KvResult<EntrySummary>>> HeadManyAsync(
        IReadOnlyList<EntryKey> keys, RequestOptions options, CancellationToken cancellation) =>
        await Task.WhenAll(keys.Select(key => node.HeadAsync(key, options, cancellation).AsTask()));

    public Task<KvError?> CheckUsersAsync(CancellationToken cancellation) => Task.FromResult(
        node.Access is AccessControl { RequiresLogin: true } ? null : RequestErrors.ChangeRefused("The cluster has no logins."));

    public async Task<KvResult<AccessRestored>> RestoreUsersAsync(byte[] document, CancellationToken cancellation)
    {
        return await ((AccessControl)node.Access!).Admin.RestoreAsync(caller: null, document, new("node", null));
    }

    public ValueTask<KvResult<FloorsReceipt>> RaiseFloorsAsync(FloorsOrder order, CancellationToken cancellationToken) =>
        floors.RaiseFloorsAsync(order, cancellationToken);

    public Task<KvResult<BackupReceipt>> SendAsync(BackupOrder order, CancellationToken cancellationToken) =>
        relay.SendAsync(order, cancellationToken);
}
