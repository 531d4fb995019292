using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Gateway;

/// <summary>Gives the default lifetime of their bucket to puts that name no expiry. A put that names the end of time gets none.</summary>
/// <remarks>Updates and commands may keep the expiry that their key has, so they get the default where they run.</remarks>
internal static class DefaultExpiry
{
    // A copy from a backup or an export names the time of its first write, and stays as it was.
    public static GatewayPutRequest AddTo(GatewayPutRequest put, BucketCatalog buckets, IActorContext context) =>
        put.Put is { WrittenAt: null, ContentType: not ContentTypes.Update, ExpiresAt: var named }
        && ExpiryOf(named, buckets, put.Key.Bucket, context.ClusterNow) is var expiry && expiry != named
            ? put with { Put = put.Put with { ExpiresAt = expiry } }
            : put;

    public static StrongRequest AddTo(StrongRequest request, BucketCatalog buckets, DateTimeOffset now)
    {
        StrongStep[]? steps = null;
        for (int at = 0; at < request.Steps.Count; at++)
        {
            if (request.Steps[at] is { Kind: StepKind.Put, WrittenAt: null, ContentType: not ContentTypes.Update } put
                && ExpiryOf(put.ExpiresAt, buckets, put.Bucket ?? request.Bucket, now) is var expiry && expiry != put.ExpiresAt)
                (steps ??= [.. request.Steps])[at] = put with { ExpiresAt = expiry };
        }

        return steps is null ? request : request with { Steps = steps };
    }

    private static DateTimeOffset? ExpiryOf(DateTimeOffset? named, BucketCatalog buckets, string bucket, DateTimeOffset now) =>
        named is not { } end ? now + buckets.Find(bucket)?.Settings?.DefaultTtl
        : end.ToUnixTimeMilliseconds() == ValueContent.LastMillis ? null : end;
}
