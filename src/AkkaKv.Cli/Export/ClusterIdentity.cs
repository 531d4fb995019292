using AkkaKv.Api;
using AkkaKv.Client;

namespace AkkaKv.Cli.Export;

/// <summary>Identifies a cluster, so that an interrupted command does not continue with another one.</summary>
internal static class ClusterIdentity
{
    /// <summary>The cluster's id. If it is hidden from this user, a text that no later run matches.</summary>
    public static async Task<string> OfAsync(AkkaKvClient client, CancellationToken cancellation)
    {
        KvResult<ClusterStatus> status = await client.Admin.StatusAsync(cancellation);
        return status.Error is { Code: KvErrorCode.Forbidden }
            ? await client.ClusterIdAsync(cancellation) ?? $"unknown-{Guid.NewGuid():N}"
            : status.Value.ClusterId;
    }
}
