namespace AkkaKv.Api.Buckets;

/// <summary>One attempt of a transaction: typed reads and writes of keys in strong buckets. See docs/concepts/transactions.md.</summary>
/// <remarks>
/// Reads see the attempt's own writes, and a second read of a key gives the same value. Writes are sent when the function has returned.
/// It is safe for concurrent use, so several reads may wait together. It takes up to <see cref="StrongRequest.StepsMax"/> keys.
/// </remarks>
public sealed class KvTransaction
{
    private readonly TransactionKeys _keys;

    internal KvTransaction(TransactionKeys keys) => _keys = keys;

    /// <summary>Reads a key. Without a value it returns the default of the type, and the commit requires that the key is absent.</summary>
    public async Task<T?> GetAsync<T>(IBucket<T> bucket, string key)
    {
        (TypedBucket<T> typed, EntryKey name) = _keys.Resolve(bucket, key);
        return await _keys.ReadAsync(name).ConfigureAwait(false) is { } found ? typed.Codec.Decode(name, found.Bytes) : default;
    }

    /// <summary>Whether a key has a value. It counts as a read.</summary>
    public async Task<bool> ExistsAsync<T>(IBucket<T> bucket, string key) =>
        await _keys.ReadAsync(_keys.Resolve(bucket, key).Name).ConfigureAwait(false) is not null;

    /// <summary>Writes a key. After a read of it, the value keeps its expiry and the JSON members that the type lacks.</summary>
    /// <param name="bucket">A strong bucket of the transaction's client.</param>
    /// <param name="key">The key.</param>
    /// <param name="value">It is serialized now.</param>
    /// <param name="timeToLive">More than zero; null for <see cref="BucketOptions{T}.TimeToLive"/>.</param>
    /// <exception cref="AkkaKvFormatException">The value would not read back as it is.</exception>
    public void Put<T>(IBucket<T> bucket, string key, T value, TimeSpan? timeToLive = null)
    {
        (TypedBucket<T> typed, EntryKey name) = _keys.Resolve(bucket, key);
        if ((timeToLive ??= typed.Options.TimeToLive) is { } life)
            ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(life, TimeSpan.Zero, nameof(timeToLive));
        KeyValue? read = _keys.SeenOf(name);
        ReadOnlyMemory<byte> bytes = typed.Codec.Rewrite(name, value, read is null ? [] : [read.Bytes]);
        _keys.Write(name, timeToLive is null
            ? new KeyValue(bytes, typed.Codec.ContentType, read?.ExpiresAt, read?.HasStoredExpiry ?? false)
            : new KeyValue(bytes, typed.Codec.ContentType, typed.ExpiryOf(timeToLive), HasStoredExpiry: false));
    }

    /// <summary>Reads a key, and writes and returns the function's result. The function gets the default of the type for none.</summary>
    public async Task<T> UpdateAsync<T>(IBucket<T> bucket, string key, Func<T?, T> update)
    {
        ArgumentNullException.ThrowIfNull(update);
        (TypedBucket<T> typed, EntryKey name) = _keys.Resolve(bucket, key);
        await _keys.ReadAsync(name).ConfigureAwait(false);

        // Concurrent updates of one key must each see the one before.
        lock (_keys.Gate)
        {
            T value = update(_keys.SeenOf(name) is { } found ? typed.Codec.Decode(name, found.Bytes) : default);
            Put(bucket, key, value);
            return value;
        }
    }

    /// <summary>Deletes a key, if it has a value.</summary>
    public void Delete<T>(IBucket<T> bucket, string key) => _keys.Write(_keys.Resolve(bucket, key).Name, value: null);

    /// <inheritdoc cref="TransactionKeys.IsHalfFull"/>
    internal bool IsHalfFull => _keys.IsHalfFull;
}

/// <summary>Runs functions as transactions.</summary>
public static class KvTransactions
{
    /// <summary>Runs a function and commits its writes, as if no other client ran meanwhile. After a conflict it runs again.</summary>
    /// <remarks>
    /// So the function should have no other effects. An attempt that is repeated may have read keys of different instants, but only the
    /// result or the exception of a consistent one reaches the caller. After an exception nothing is written.
    /// </remarks>
    /// <exception cref="AkkaKvConflictException">Each of <see cref="BucketOptions{T}.AttemptsMax"/> attempts had a conflict.</exception>
    /// <exception cref="AkkaKvIndeterminateException">No node confirmed the commit. It takes effect once or never, and whole.</exception>
    public static Task<TResult> TransactAsync<TResult>(
        this IAkkaKvClient client, Func<KvTransaction, Task<TResult>> body, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(body);
        return new TransactionRun(client, cancellationToken).RunAsync(body);
    }

    /// <inheritdoc cref="TransactAsync{TResult}"/>
    public static Task TransactAsync(
        this IAkkaKvClient client, Func<KvTransaction, Task> body, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(body);
        return client.TransactAsync(RunAsync, cancellationToken);

        async Task<bool> RunAsync(KvTransaction transaction)
        {
            await body(transaction).ConfigureAwait(false);
            return true;
        }
    }
}
