using AkkaKv.Api;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaKv.Extensions.Health;

/// <summary>Reads a key that need not exist. That takes a connection, valid credentials and a quorum of the key's owners.</summary>
internal sealed class ReadHealthCheck(IKeyValueStore store, string bucket) : IHealthCheck
{
    private static readonly RequestOptions OwnersOnly = new(Mode: QuorumMode.Strict);

    /// <summary>The bucket is only a default, which the application's role need not include.</summary>
    public bool MayBeForbidden { get; init; }

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken) =>
        (await store.GetAsync(EntryKey.FromText(bucket, "#health"), OwnersOnly, cancellationToken).ConfigureAwait(false)).Error switch
        {
            null => HealthCheckResult.Healthy(),
            { Code: KvErrorCode.Forbidden } when MayBeForbidden => HealthCheckResult.Healthy(
                $"A node accepts the login, which may not read {bucket}. To check a quorum too, name a bucket of the application."),
            var error => new HealthCheckResult(context.Registration.FailureStatus, $"{error.Slug}: {error.Detail}"),
        };
}
