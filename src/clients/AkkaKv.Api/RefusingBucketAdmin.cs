namespace AkkaKv.Api;

/// <summary>Fails every call, for a client or a node that cannot manage buckets.</summary>
internal sealed class RefusingBucketAdmin(KvError error) : IBucketAdmin
{
    public ValueTask<KvResult<IReadOnlyList<BucketInfo>>> ListAsync(CancellationToken cancellationToken) => new(error);

    public ValueTask<KvResult<BucketInfo>> GetAsync(string bucket, CancellationToken cancellationToken) => new(error);

    public ValueTask<KvResult<BucketReceipt>> ConfigureAsync(
        string bucket, BucketSettings? settings, CancellationToken cancellationToken) => new(error);

    public ValueTask<KvResult<BucketReceipt>> EmptyAsync(string bucket, RequestOptions? options, CancellationToken cancellationToken) =>
        new(error);
}
