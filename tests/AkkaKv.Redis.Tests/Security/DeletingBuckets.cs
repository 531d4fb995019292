using System.Collections.Concurrent;
using AkkaKv.Api;

namespace AkkaKv.Redis.Tests.Security;

/// <summary>Empties the buckets of a fake node, and records its deletes.</summary>
internal sealed class DeletingBuckets(IAkkaKvNode store, ConcurrentQueue<string> calls) : IBucketAdmin
{
    public async ValueTask<KvResult<BucketReceipt>> EmptyAsync(string bucket, RequestOptions? options, CancellationToken cancellationToken)
    {
        foreach (EntryKey key in (await store.ScanAsync(bucket, 0, cancellationToken)).Value.Keys)
        {
            calls.Enqueue(nameof(store.DeleteAsync));
            await store.DeleteAsync(key, cancellationToken: cancellationToken);
        }

        return new BucketReceipt([]);
    }

    public ValueTask<KvResult<IReadOnlyList<BucketInfo>>> ListAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

    public ValueTask<KvResult<BucketInfo>> GetAsync(string bucket, CancellationToken cancellationToken) => throw new NotSupportedException();

    public ValueTask<KvResult<BucketReceipt>> ConfigureAsync(string bucket, BucketSettings? settings, CancellationToken cancellationToken) =>
        throw new NotSupportedException();
}
