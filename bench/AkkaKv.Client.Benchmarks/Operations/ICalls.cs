using AkkaKv.Api;

namespace AkkaKv.Client.Benchmarks.Operations;

/// <summary>The operations of <see cref="IAkkaKvClient"/> through one interface. A failed call throws.</summary>
/// <remarks>An operation that the interface lacks throws <see cref="NotSupportedException"/>.</remarks>
internal interface ICalls
{
    /// <returns>Whether the key has a value.</returns>
    Task<bool> GetAsync(EntryKey key, RequestOptions options);

    Task PutAsync(EntryKey key, PutRequest put, RequestOptions options);

    Task DeleteAsync(EntryKey key);

    /// <returns>The number of keys in the page.</returns>
    Task<int> ListAsync(string bucket, int limit);

    Task NextIdsAsync(int count);

    /// <summary>Watches a key, runs a write, and waits for its event.</summary>
    Task WatchAsync(EntryKey key, Func<Task> write);

    Task ReplaceAsync(EntryKey key, PutRequest put) => throw new NotSupportedException();

    /// <returns>Whether all keys have a value.</returns>
    Task<bool> GetManyAsync(EntryKey[] keys) => throw new NotSupportedException();

    Task PutManyAsync(EntryKey[] keys, PutRequest put) => throw new NotSupportedException();

    Task DeleteManyAsync(EntryKey[] keys) => throw new NotSupportedException();

    /// <returns>Whether all steps have succeeded.</returns>
    Task<bool> ExecuteAsync(StrongRequest request) => throw new NotSupportedException();

    /// <summary>Reads a key of one strong bucket, and writes it there and in another one.</summary>
    Task TransactAsync(string key) => throw new NotSupportedException();

    Task<long> CountAsync(string bucket) => throw new NotSupportedException();

    Task DecodeIdAsync(long id) => throw new NotSupportedException();

    Task ListBucketsAsync() => throw new NotSupportedException();

    Task GetBucketAsync(string bucket) => throw new NotSupportedException();

    Task ConfigureBucketAsync(string bucket, TimeSpan defaultTtl) => throw new NotSupportedException();

    Task EmptyBucketAsync(string bucket) => throw new NotSupportedException();
}
