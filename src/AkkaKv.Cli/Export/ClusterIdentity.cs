using AkkaKv.Api;
using AkkaKv.Client;

namespace AkkaKv.Cli.Export;

/// <summary>Identifies a cluster, so that an interrupted command does not continue with another one.</summary>
internal static class ClusterIdentity
{
    /// <summary>The cluster's id. For a user who may not see it, the client's endpoints.</summary>
    public static async Task<string> OfAsync(AkkaKvClient client, CancellationToken cancellation)
    {
        KvResult<ClusterStatus> status = await client.Admin.StatusAsync(cancellation);
        return status.Error is { Code: KvErrorCode.Forbidden }
            ? string.Join(',', client.Endpoints.Select(static url => url.AbsoluteUri).Order(StringComparer.Ordinal))
            : status.Value.ClusterId;
    }
}
