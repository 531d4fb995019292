using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.ClusterClient.Serialization;

namespace AkkaKv.Node.Gateway;

/// <summary>Answers the requests of cluster clients about whole buckets, and audits their changes.</summary>
internal sealed class BucketAnswers(IAkkaKvNode node)
{
    public async ValueTask<KvBucketResponse> AnswerAsync(KvBucketRequest request)
    {
        string bucket = request.Bucket;
        switch (request.Verb)
        {
            case BucketVerb.List:
                KvResult<IReadOnlyList<BucketInfo>> all = await node.Buckets.ListAsync();
                return new(all.ValueOrDefault ?? [], Error: all.Error);
            case BucketVerb.Get:
                KvResult<BucketInfo> one = await node.Buckets.GetAsync(bucket);
                return new(one.ValueOrDefault is { } found ? [found] : [], Error: one.Error);
            case BucketVerb.Configure or BucketVerb.Change:
                string settings = (request.Settings ?? new()).ToJson(BucketJson.Default.BucketSettings);
                string action = request.Verb == BucketVerb.Change ? "change" : "settings";
                return await AuditedAsync(bucket, $"{action} {settings}", node.Buckets.ConfigureAsync(bucket, request.Settings));
            default:
                return await AuditedAsync(bucket, "empty", node.Buckets.EmptyAsync(bucket, request.Options));
        }
    }

    public async ValueTask<KvCountResponse> CountAsync(KvCountKeys count)
    {
        KvResult<KeyCount> result = await node.CountNextKeysAsync(count.Query);
        return new(result.ValueOrDefault, result.Error);
    }

    private async ValueTask<KvBucketResponse> AuditedAsync(string bucket, string action, ValueTask<KvResult<BucketReceipt>> change)
    {
        KvResult<BucketReceipt> result = await change;

        // The result has arrived on an event loop, which must not wait for the audit file.
        await Task.Yield();
        string detail = $"{bucket[..Math.Min(bucket.Length, EntryKey.BucketCharsMax)]}: {action}; {result.Error?.Slug ?? "done"}";
        node.Access?.Audit(new AuditEvent(new RequestSource("akka", null), User: null, "bucket", detail) { IsAdministrative = true });
        return new([], result.ValueOrDefault, result.Error);
    }
}
