namespace AkkaKv.Api.Buckets;

/// <summary>The values of one bucket as objects, under keys of text. See docs/using/client.md.</summary>
/// <remarks>
/// It is safe for concurrent use. A failed call throws an <see cref="AkkaKvException"/>. A cancelled write may still take effect.
/// An update and the put of an entry keep the JSON members that the type lacks; the put of a key replaces everything.
/// </remarks>
/// <typeparam name="T">The type of the values. Null is not a value.</typeparam>
public interface IBucket<T>
{
    /// <summary>The bucket's name. With the prefix <c>strong:</c> its keys are linearizable and have no siblings.</summary>
    string Name { get; }

    /// <summary>Reads <see cref="Entry{T}.Value"/>: the default of the type if the key has no value.</summary>
    ValueTask<T?> GetAsync(string key, CancellationToken cancellationToken = default);

    /// <summary>Reads a key with all its concurrent values.</summary>
    ValueTask<Entry<T>> GetEntryAsync(string key, CancellationToken cancellationToken = default);

    /// <summary>Replaces the key's values, in turn with other writes. With a merging resolver, a concurrent write is kept.</summary>
    ValueTask PutAsync(string key, T value, CancellationToken cancellationToken = default);

    /// <summary>Replaces the key's values by one that expires after a time of more than zero.</summary>
    /// <remarks>With <see cref="TimeSpan.MaxValue"/> it never expires, also in a bucket with a default lifetime.</remarks>
    ValueTask PutAsync(string key, T value, TimeSpan timeToLive, CancellationToken cancellationToken = default);

    /// <summary>Replaces the values of an entry that was read. Later writes are kept as siblings.</summary>
    /// <exception cref="AkkaKvConflictException">The key has changed since, in a bucket that is strong or has commands.</exception>
    ValueTask PutAsync(Entry<T> entry, T value, CancellationToken cancellationToken = default);

    /// <summary>Puts a key of a strong bucket, and returns its new <see cref="Entry{T}.Version"/>.</summary>
    /// <exception cref="InvalidOperationException">The bucket is not strong.</exception>
    ValueTask<long> PutVersionedAsync(string key, T value, CancellationToken cancellationToken = default);

    /// <summary>Puts an entry of a strong bucket, and returns its new <see cref="Entry{T}.Version"/>.</summary>
    /// <exception cref="InvalidOperationException">The bucket is not strong.</exception>
    /// <exception cref="AkkaKvConflictException">The key has changed since the read.</exception>
    ValueTask<long> PutVersionedAsync(Entry<T> entry, T value, CancellationToken cancellationToken = default);

    /// <summary>Reads a key, resolves its siblings, and replaces them by the function's result. After a conflict it starts again.</summary>
    /// <remarks>
    /// This is atomic, and is refused without a majority of the key's owners. With a merging resolver it needs no majority, and concurrent
    /// updates become siblings, except in a strong bucket and in those of Redis and memcached.
    /// Without a <see cref="BucketOptions{T}.TimeToLive"/> the value keeps its expiry.
    /// </remarks>
    /// <param name="key">The key.</param>
    /// <param name="update">Gets the default of the type if the key has no value. It may run several times; one result is written.</param>
    /// <param name="cancellationToken">Stops the wait.</param>
    /// <returns>The value that was written.</returns>
    ValueTask<T> UpdateAsync(string key, Func<T?, T> update, CancellationToken cancellationToken = default);

    /// <summary>Deletes the key's values, if it has any.</summary>
    ValueTask DeleteAsync(string key, CancellationToken cancellationToken = default);

    /// <summary>Deletes the values of an entry that was read. Later writes are kept.</summary>
    /// <exception cref="AkkaKvConflictException">
    /// The bucket is strong, and the key has changed since the read. Or the value has got both another expiry and a sibling.
    /// </exception>
    ValueTask DeleteAsync(Entry<T> entry, CancellationToken cancellationToken = default);

    /// <summary>Reads any number of keys in batches: one entry for each, in the same order. They are not a snapshot.</summary>
    IAsyncEnumerable<Entry<T>> GetManyAsync(IEnumerable<string> keys, CancellationToken cancellationToken = default);

    /// <summary>Replaces the values of any number of different keys in batches. This is not a transaction.</summary>
    /// <exception cref="AkkaKvBatchException">A write has failed. The batches after its own were not sent.</exception>
    ValueTask PutManyAsync(IEnumerable<KeyValuePair<string, T>> values, CancellationToken cancellationToken = default);

    /// <summary>Like <see cref="PutManyAsync"/>, for deletes.</summary>
    ValueTask DeleteManyAsync(IEnumerable<string> keys, CancellationToken cancellationToken = default);

    /// <summary>The keys that have a value, with the order and the guarantees of <see cref="IKeyLister.ListKeysAsync"/>.</summary>
    IAsyncEnumerable<string> KeysAsync(string prefix = "", CancellationToken cancellationToken = default);

    /// <summary>Like <see cref="KeysAsync"/>, with the values.</summary>
    IAsyncEnumerable<Entry<T>> ScanAsync(string prefix = "", CancellationToken cancellationToken = default);

    /// <summary>Reads the next entries of a range in the order of their keys. They are not a snapshot.</summary>
    /// <exception cref="ArgumentException">The limit or the continuation is invalid.</exception>
    ValueTask<RangePage<T>> GetRangeAsync(KeyRange range, CancellationToken cancellationToken = default);

    /// <summary>A reset, and then the entry of each key after its writes, without an end. Several writes may make one change.</summary>
    /// <remarks>Without a history, an expiry is not reported, and a write through an unreachable node is reported late.</remarks>
    /// <exception cref="AkkaKvUnavailableException">The cluster is unreachable. Watch again.</exception>
    IAsyncEnumerable<BucketChange<T>> WatchAsync(string prefix = "", CancellationToken cancellationToken = default);
}
