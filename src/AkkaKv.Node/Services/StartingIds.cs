using AkkaKv.Api;

namespace AkkaKv.Node.Services;

/// <summary>The ids of a node that may be starting or stopping. Calls fail while it does not run, so a caller may keep this.</summary>
internal sealed class StartingIds(Func<IIdService?> running, Func<KvError> notReady) : IIdService
{
    public ValueTask<KvResult<IdBatch>> NextAsync(IdScheme scheme, int count, CancellationToken cancellationToken) =>
        running() is { } ids ? ids.NextAsync(scheme, count, cancellationToken) : new(notReady());

    public ValueTask<KvResult<SnowflakeInfo>> DecodeAsync(long id, CancellationToken cancellationToken) =>
        running() is { } ids ? ids.DecodeAsync(id, cancellationToken) : new(notReady());

    public ValueTask<KvResult<ClientLease>> LeaseWorkerAsync(Guid holder, long nowMillis, CancellationToken cancellationToken) =>
        running() is { } ids ? ids.LeaseWorkerAsync(holder, nowMillis, cancellationToken) : new(notReady());

    public ValueTask<KvResult<ClientRelease>> ReleaseWorkerAsync(Guid holder, long lastMillis, CancellationToken cancellationToken) =>
        running() is { } ids ? ids.ReleaseWorkerAsync(holder, lastMillis, cancellationToken) : new(notReady());
}
