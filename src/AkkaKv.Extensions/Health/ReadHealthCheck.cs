using AkkaKv.Api;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaKv.Extensions.Health;

/// <summary>Reads a key that need not exist. That takes a connection, valid credentials and a quorum of the key's owners.</summary>
internal sealed class ReadHealthCheck(IKeyValueStore store, string bucket) : IHealthCheck
{
    private static readonly RequestOptions OwnersOnly = new(Mode: QuorumMode.Strict);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken) =>
        (await store.GetAsync(EntryKey.FromText(bucket, "#health"), OwnersOnly, cancellationToken).ConfigureAwait(false)).Error is { } error
            ? new HealthCheckResult(context.Registration.FailureStatus, $"{error.Slug}: {error.Detail}")
            : HealthCheckResult.Healthy();
}
