namespace AkkaKv.Api;

/// <summary>Counts the keys of buckets through a node in this process, with the guarantees of a listing.</summary>
internal interface IBucketCounter
{
    /// <param name="bucket">Null for all buckets.</param>
    /// <param name="cancellationToken">Ends the count.</param>
    /// <returns>The buckets that have keys, ordered by name.</returns>
    ValueTask<KvResult<IReadOnlyList<BucketUsage>>> UsageAsync(string? bucket, CancellationToken cancellationToken);
}

/// <summary>The size of a bucket.</summary>
/// <param name="Bucket">Its name.</param>
/// <param name="Keys">The keys that have a value.</param>
/// <param name="Bytes">The size of one copy of them as it is stored, with their versions.</param>
/// <param name="ExpiringKeys">The keys that expire, or have a part that does. Strong keys with a tag are left out.</param>
internal sealed record BucketUsage(string Bucket, long Keys, long Bytes, long ExpiringKeys);
