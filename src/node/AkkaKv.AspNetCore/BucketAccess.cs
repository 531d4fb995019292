using AkkaKv.Api;
using AkkaKv.Api.Security;

namespace AkkaKv.AspNetCore;

/// <summary>The permissions and the audit of requests about buckets, over HTTP and gRPC. Each check returns null or the refusal.</summary>
internal static class BucketAccess
{
    public static IEnumerable<BucketInfo> VisibleOf(HttpContext context, IEnumerable<BucketInfo> buckets) =>
        buckets.Where(bucket => MaySee(context, bucket.Name));

    public static ProblemDocument? CheckGet(HttpContext context, string bucket) =>
        MaySee(context, bucket) ? null : Caller.Check(context, Permissions.Read, bucket);

    // A lifetime and last-write-wins remove the values of other users.
    public static ProblemDocument? CheckConfigure(HttpContext context, string bucket) =>
        Caller.Check(context, Permissions.Operator | Permissions.Write | Permissions.Delete, bucket);

    public static ProblemDocument? CheckEmpty(HttpContext context, string bucket) => Caller.Check(context, Permissions.Delete, bucket);

    public static ValueTask<KvResult<BucketReceipt>> ConfigureAsync(
        HttpContext context, IAkkaKvNode node, string bucket, BucketSettings? settings) => AuditedAsync(
        context,
        node,
        settings is null
            ? $"remove the settings of {Shortened(bucket)}"
            : $"{(settings.IsWhole ? "configure" : "change")} {Shortened(bucket)} with {settings.ToJson(PlainJson.Bodies.BucketSettings)}",
        node.Buckets.ConfigureAsync(bucket, settings, context.RequestAborted));

    public static ValueTask<KvResult<BucketReceipt>> EmptyAsync(
        HttpContext context, IAkkaKvNode node, string bucket, RequestOptions options) =>
        AuditedAsync(context, node, $"empty {Shortened(bucket)}", node.Buckets.EmptyAsync(bucket, options, context.RequestAborted));

    // The status of HTTP is 200 for a failed call of gRPC too, so the entry names the result.
    private static async ValueTask<KvResult<BucketReceipt>> AuditedAsync(
        HttpContext context, IAkkaKvNode node, string detail, ValueTask<KvResult<BucketReceipt>> change)
    {
        (AuditEvent entry, string outcome) = (Caller.Of(context).EntryOf(context, detail), "the client has left");
        try
        {
            KvResult<BucketReceipt> result = await change;
            outcome = result.Error?.Slug ?? "done";
            return result;
        }
        finally
        {
            // The result has arrived on an event loop, which must not wait for the audit file.
            await Task.Yield();
            node.Access?.Audit(entry with { Detail = $"{detail}; {outcome}" });
        }
    }

    private static string Shortened(string bucket) => bucket[..Math.Min(bucket.Length, EntryKey.BucketCharsMax)];

    private static bool MaySee(HttpContext context, string bucket) => Caller.Of(context).Principal is { } user
        && (user.Has(Permissions.Operator, bucket, key: default) || user.Has(Permissions.Read, bucket, key: default));
}
