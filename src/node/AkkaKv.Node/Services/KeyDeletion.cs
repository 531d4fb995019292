using AkkaKv.Api;

namespace AkkaKv.Node.Services;

/// <summary>Empties buckets by listing and deleting their keys.</summary>
/// <param name="hasBegun">The same call has emptied other buckets already.</param>
internal sealed class KeyDeletion(IAkkaKvClient node, IBucketCounter counter, RequestOptions options, bool hasBegun)
{
    private long _deleted;

    public async ValueTask<KvResult<BucketReceipt>> RunAsync(IReadOnlyList<string> buckets, CancellationToken cancellation)
    {
        // Most databases of Redis are empty, and one count says so for all.
        if (buckets.Count > 1 && (await counter.UsageAsync(bucket: null, cancellation)).ValueOrDefault is { } usage)
            buckets = [.. buckets.Intersect(usage.Select(static one => one.Bucket))];

        foreach (string bucket in buckets)
        {
            if (await DeleteAsync(bucket, cancellation) is not { } error)
                continue;
            return hasBegun || _deleted > 0
                ? error with { Outcome = KvOutcome.Indeterminate, Detail = $"Some keys are deleted, and others are left. {error.Detail}" }
                : error;
        }

        return new BucketReceipt([]) { DeletedKeys = _deleted };
    }

    private async ValueTask<KvError?> DeleteAsync(string bucket, CancellationToken cancellation)
    {
        // At the bucket's own quorums, so that each delete finds all that the listing has found.
        var replacing = new RequestOptions(Timeout: options.Timeout) { Order = WriteOrder.Replace, WithoutContext = true };
        for (ulong? cursor = 0; cursor is { } from;)
        {
            if (!(await node.ListKeysAsync(new KeyQuery(bucket) { Cursor = from }, cancellation)).TryGetValue(out var page, out var error))
                return error;
            foreach (BatchDelete[] some in page.Keys.Select(static key => new BatchDelete(key)).Chunk(Batch.KeysMax))
            {
                IReadOnlyList<KvResult<WriteReceipt>> results = await node.DeleteManyAsync(some, replacing, cancellation);
                _deleted += results.Count(static result => result.IsSuccess);
                if (results.Select(static result => result.Error).OfType<KvError>().MaxBy(static one => one.Outcome) is { } failure)
                    return failure;
            }

            cursor = page.NextCursor;
        }

        return null;
    }
}
