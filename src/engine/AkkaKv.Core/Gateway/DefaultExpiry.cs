using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>Gives the default lifetime of their bucket to puts that name no expiry.</summary>
/// <remarks>Updates and commands may keep the expiry that their key has, so they get the default where they run.</remarks>
internal static class DefaultExpiry
{
    // A copy from a backup or an export names the time of its first write, and stays as it was.
    public static GatewayPutRequest AddTo(GatewayPutRequest put, BucketCatalog buckets, IActorContext context) =>
        put.Put is { ExpiresAt: null, WrittenAt: null, ContentType: not ContentTypes.Update }
        && buckets.Find(put.Key.Bucket)?.Settings?.DefaultTtl is { } ttl
            ? put with { Put = put.Put with { ExpiresAt = context.ClusterNow + ttl } }
            : put;

    public static StrongRequest AddTo(StrongRequest request, BucketCatalog buckets, DateTimeOffset now)
    {
        StrongStep[]? steps = null;
        for (int at = 0; at < request.Steps.Count; at++)
        {
            if (request.Steps[at] is { Kind: StepKind.Put, ExpiresAt: null, WrittenAt: null, ContentType: not ContentTypes.Update } put
                && buckets.Find(put.Bucket ?? request.Bucket)?.Settings?.DefaultTtl is { } ttl)
                (steps ??= [.. request.Steps])[at] = put with { ExpiresAt = now + ttl };
        }

        return steps is null ? request : request with { Steps = steps };
    }
}
