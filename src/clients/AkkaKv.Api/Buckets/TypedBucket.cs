using System.Globalization;
using System.Runtime.CompilerServices;
using AkkaKv.Api.Spelling;
using AkkaKv.Api.Structures;

namespace AkkaKv.Api.Buckets;

/// <summary>A typed bucket over the calls for bytes. It retries only conflicts; the client retries requests. See ADR 65.</summary>
internal sealed class TypedBucket<T>(IAkkaKvClient client, string name, BucketOptions<T> options) : IBucket<T>
{
    private const int PauseMillisMax = 500;

    private readonly RequestOptions _concurrent = WritesOf(name, options, WriteOrder.Concurrent);
    private readonly RequestOptions _replacing = WritesOf(name, options, WriteOrder.Replace);
    private readonly RequestOptions _updating = WritesOf(name, options, WriteOrder.IfUnchanged);

    public string Name => name;

    public IAkkaKvClient Client => client;

    public BucketOptions<T> Options => options;

    public ValueCodec<T> Codec { get; } = new(options.Serializer, options.DropsUnknownMembers);

    // An ordered or strong write replaces all values without one.
    private bool NeedsContext => _replacing.Order == WriteOrder.Concurrent && !StrongNames.IsStrong(name);

    public async ValueTask<T?> GetAsync(string key, CancellationToken cancellationToken = default) =>
        (await GetEntryAsync(key, cancellationToken).ConfigureAwait(false)).Value;

    public async ValueTask<Entry<T>> GetEntryAsync(string key, CancellationToken cancellationToken = default)
    {
        EntryKey stored = KeyOf(key);
        return EntryOf(stored, await client.GetAsync(stored, options.Requests, cancellationToken).ConfigureAwait(false));
    }

    public ValueTask PutAsync(string key, T value, CancellationToken cancellationToken = default) =>
        ReplaceAsync(KeyOf(key), Codec.Encode(value), options.TimeToLive, cancellationToken);

    public ValueTask PutAsync(string key, T value, TimeSpan timeToLive, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeToLive, TimeSpan.Zero);
        return ReplaceAsync(KeyOf(key), Codec.Encode(value), timeToLive, cancellationToken);
    }

    public async ValueTask PutAsync(Entry<T> entry, T value, CancellationToken cancellationToken = default) =>
        _ = (await client.PutAsync(KeyOf(entry), PutOf(entry, value), _concurrent, cancellationToken).ConfigureAwait(false)).Value;

    public ValueTask<long> PutVersionedAsync(string key, T value, CancellationToken cancellationToken = default) =>
        PutVersionedAsync(KeyOf(key), PutOf(Codec.Encode(value), context: null, options.TimeToLive), _replacing, cancellationToken);

    public ValueTask<long> PutVersionedAsync(Entry<T> entry, T value, CancellationToken cancellationToken = default) =>
        PutVersionedAsync(KeyOf(entry), PutOf(entry, value), _concurrent, cancellationToken);

    public async ValueTask<T> UpdateAsync(string key, Func<T?, T> update, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(update);
        for (int attempt = 1; ; attempt++)
        {
            Entry<T> entry = await GetEntryAsync(key, cancellationToken).ConfigureAwait(false);
            T value = update(entry.Value);
            PutRequest put = PutOf(entry, value);
            if (put.ExpiresAt is null && entry.ExpiresAt is { } expiry)
                put = put with { ExpiresAt = expiry, HasStoredExpiry = true };
            if (await TryPutAsync(entry.StoredKey, put, _updating, attempt, cancellationToken).ConfigureAwait(false))
                return value;
        }
    }

    public async ValueTask DeleteAsync(string key, CancellationToken cancellationToken = default)
    {
        EntryKey stored = KeyOf(key);
        for (int attempt = 1; ; attempt++)
        {
            CausalContext? context = await ContextOfAsync(stored, cancellationToken).ConfigureAwait(false);
            if (await TryDeleteAsync(stored, context, _replacing, attempt, cancellationToken).ConfigureAwait(false))
                return;
        }
    }

    public ValueTask DeleteAsync(Entry<T> entry, CancellationToken cancellationToken = default)
    {
        EntryKey key = KeyOf(entry);

        // Without a context, a delete would remove values that were written after the read.
        return entry.Snapshot.Context is null ? default : DeleteReadAsync(key, entry.Snapshot, cancellationToken);
    }

    public IAsyncEnumerable<Entry<T>> GetManyAsync(IEnumerable<string> keys, CancellationToken cancellationToken = default) =>
        ReadAsync(keys.Select(KeyOf), cancellationToken);

    public ValueTask PutManyAsync(IEnumerable<KeyValuePair<string, T>> values, CancellationToken cancellationToken = default)
    {
        Dictionary<EntryKey, ReadOnlyMemory<byte>> bytes = values.ToDictionary(pair => KeyOf(pair.Key), pair => Codec.Encode(pair.Value));
        var write = new BatchWrite<BatchPut>(
            client, _replacing, (key, context) => new(key, PutOf(bytes[key], context, options.TimeToLive)), client.PutManyAsync)
        {
            ReadsContexts = NeedsContext,
        };
        return write.RunAsync(bytes.Keys, cancellationToken);
    }

    public ValueTask DeleteManyAsync(IEnumerable<string> keys, CancellationToken cancellationToken = default)
    {
        var write = new BatchWrite<BatchDelete>(client, _replacing, static (key, context) => new(key, context), client.DeleteManyAsync)
        {
            ReadsContexts = NeedsContext,
        };
        return write.RunAsync([.. keys.Select(KeyOf).Distinct()], cancellationToken);
    }

    public async IAsyncEnumerable<string> KeysAsync(
        string prefix = "", [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (EntryKey key in client.AllKeysAsync(QueryOf(prefix), cancellationToken).ConfigureAwait(false))
            yield return BucketErrors.TextOf(key);
    }

    public async IAsyncEnumerable<Entry<T>> ScanAsync(
        string prefix = "", [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        for (ulong? cursor = 0; cursor is { } from;)
        {
            KeyList page = (await client.ListKeysAsync(QueryOf(prefix, from), cancellationToken).ConfigureAwait(false)).Value;
            await foreach (Entry<T> entry in ReadAsync(page.Keys, cancellationToken).ConfigureAwait(false))
            {
                if (entry.Found)
                    yield return entry;
            }

            cursor = page.NextCursor;
        }
    }

    public async ValueTask<RangePage<T>> GetRangeAsync(KeyRange range, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(range);
        List<Entry<T>> entries = [];
        KeyQuery? rest = range.QueryOf(name);

        // A node ends a page when its time is up, and a listed key may be deleted before it is read.
        while (rest is not null && entries.Count < range.Limit)
        {
            KeyQuery query = rest with { Limit = range.Limit - entries.Count };
            KeyList page = (await client.ListKeysAsync(query, cancellationToken).ConfigureAwait(false)).Value;
            await foreach (Entry<T> entry in ReadAsync(page.Keys, cancellationToken).ConfigureAwait(false))
            {
                if (entry.Found)
                    entries.Add(entry);
            }

            rest = query.After(page);
        }

        return new RangePage<T>(entries, rest is null ? null : range.ContinuationOf(rest));
    }

    public async IAsyncEnumerable<BucketChange<T>> WatchAsync(
        string prefix = "", [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        for (var query = new WatchQuery(name) { Prefix = StrictText.Encode(prefix) }; ;)
        {
            KeyEventPage page = (await client.PollEventsAsync(query, cancellationToken).ConfigureAwait(false)).Value;
            if (query.Cursor is null || page.Events.Any(static change => change.Key is null))
                yield return new BucketChange<T>(Entry: null);
            IEnumerable<EntryKey> written = page.Events.Select(static change => change.Key).OfType<EntryKey>().Distinct();
            await foreach (Entry<T> entry in ReadAsync(written, cancellationToken).ConfigureAwait(false))
                yield return new BucketChange<T>(entry);
            query = query with { Cursor = page.Cursor };
        }
    }

    /// <summary>A time past the end of the calendar, such as <see cref="TimeSpan.MaxValue"/>, never ends.</summary>
    public DateTimeOffset? ExpiryOf(TimeSpan? timeToLive) => timeToLive is not { } life ? null
        : client.Clock.GetUtcNow() is var now && life < DateTimeOffset.MaxValue - now ? now + life
        : DateTimeOffset.MaxValue;

    // A bucket of commands keeps no siblings. The read of an absent key has no context, so its put would replace any later value there.
    private static RequestOptions WritesOf(string name, BucketOptions<T> bucket, WriteOrder order)
    {
        if (RedisDatabases.TakesCommands(name))
            order = order == WriteOrder.Replace ? order : WriteOrder.IfUnchanged;
        else if (ConflictResolver.Merges(bucket.Resolver))
            order = WriteOrder.Concurrent;
        return (bucket.Requests ?? RequestOptions.Default) with { Order = order };
    }

    private async IAsyncEnumerable<Entry<T>> ReadAsync(IEnumerable<EntryKey> keys, [EnumeratorCancellation] CancellationToken cancellation)
    {
        foreach (EntryKey[] batch in keys.Chunk(Batch.KeysMax))
        {
            var results = await client.GetManyAsync(batch, options.Requests, cancellation).ConfigureAwait(false);
            for (int at = 0; at < batch.Length; at++)
                yield return EntryOf(batch[at], results[at]);
        }
    }

    private async ValueTask ReplaceAsync(EntryKey key, ReadOnlyMemory<byte> bytes, TimeSpan? timeToLive, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            CausalContext? context = await ContextOfAsync(key, cancellation).ConfigureAwait(false);
            if (await TryPutAsync(key, PutOf(bytes, context, timeToLive), _replacing, attempt, cancellation).ConfigureAwait(false))
                return;
        }
    }

    private async ValueTask<long> PutVersionedAsync(EntryKey key, PutRequest put, RequestOptions write, CancellationToken cancellation)
    {
        if (!StrongNames.IsStrong(name))
            throw BucketErrors.NoVersions(name);
        WriteReceipt receipt = (await client.PutAsync(key, put, write, cancellation).ConfigureAwait(false)).Value;
        return long.Parse(receipt.Tag!, CultureInfo.InvariantCulture);
    }

    /// <returns>False after a conflict and a pause: the caller must read again.</returns>
    private async ValueTask<bool> TryPutAsync(
        EntryKey key, PutRequest put, RequestOptions write, int attempt, CancellationToken cancellation)
    {
        if ((await client.PutAsync(key, put, write, cancellation).ConfigureAwait(false)).Error is not { } error)
            return true;
        bool hasExpired = error.Code == KvErrorCode.InvalidMetadata && put.HasStoredExpiry;
        bool isConflict = hasExpired || error.Code is KvErrorCode.PreconditionFailed or KvErrorCode.TooManySiblings;
        if (!isConflict || error.Outcome == KvOutcome.Indeterminate)
            throw AkkaKvException.From(error);
        if (attempt == options.AttemptsMax)
            throw BucketErrors.Contended(key, attempt, error);

        // Random pauses keep the writers of one key from meeting again.
        double millis = Random.Shared.NextDouble() * Math.Min(Math.Pow(2, attempt), PauseMillisMax);
        await Task.Delay(TimeSpan.FromMilliseconds(millis), cancellation).ConfigureAwait(false);
        return false;
    }

    // A value whose expiry has changed keeps its bytes and the time of its write.
    private async ValueTask DeleteReadAsync(EntryKey key, EntrySnapshot read, CancellationToken cancellation)
    {
        CausalContext? context = read.Context;
        for (int attempt = 1; !await TryDeleteAsync(key, context, _concurrent, attempt, cancellation).ConfigureAwait(false); attempt++)
        {
            EntrySnapshot present = (await client.GetAsync(key, options.Requests, cancellation).ConfigureAwait(false)).Value;
            if (!present.Siblings.Any(value => WasRead(value) || value.ContentType == ContentTypes.Structured))
                return;
            context = present.Siblings.All(WasRead) ? present.Context : throw AkkaKvException.From(OrderErrors.Changed());
        }

        bool WasRead(Sibling value) =>
            read.Siblings.Any(earlier => earlier.WrittenAt == value.WrittenAt && earlier.Value.Span.SequenceEqual(value.Value.Span));
    }

    /// <returns>False when the value's expiry has changed since the read: the caller must read again.</returns>
    private async ValueTask<bool> TryDeleteAsync(
        EntryKey key, CausalContext? context, RequestOptions write, int attempt, CancellationToken cancellation)
    {
        if ((await client.DeleteAsync(key, context, write, cancellation).ConfigureAwait(false)).Error is not { } error)
            return true;
        if (!UpdateErrors.NeedsNewRead(error) && (error.Code != KvErrorCode.PreconditionFailed || StrongNames.IsStrong(name)))
            throw AkkaKvException.From(error);
        return attempt < options.AttemptsMax ? false : throw BucketErrors.Contended(key, attempt, error);
    }

    private async ValueTask<CausalContext?> ContextOfAsync(EntryKey key, CancellationToken cancellation)
    {
        if (!NeedsContext)
            return null;
        KvResult<EntrySummary> head = await client.HeadAsync(key, options.Requests, cancellation).ConfigureAwait(false);

        // The response to HEAD has no body, so only a full read says why it is refused.
        return head.Error is { Retryable: false }
            ? (await client.GetAsync(key, options.Requests, cancellation).ConfigureAwait(false)).Value.Context
            : head.Value.Context;
    }

    private PutRequest PutOf(ReadOnlyMemory<byte> bytes, CausalContext? context, TimeSpan? timeToLive) =>
        new(bytes, Codec.ContentType, context, ExpiryOf(timeToLive));

    private PutRequest PutOf(Entry<T> read, T value) =>
        PutOf(Codec.Rewrite(read.StoredKey, value, read.Sources), read.Snapshot.Context, options.TimeToLive);

    public Entry<T> EntryOf(EntryKey key, KvResult<EntrySnapshot> read) => new(key, read.Value, Codec.Serializer, options.Resolver);

    private KeyQuery QueryOf(string prefix, ulong cursor = 0) => new(name) { Prefix = StrictText.Encode(prefix), Cursor = cursor };

    private EntryKey KeyOf(string key) => EntryKey.FromText(name, key ?? throw new ArgumentNullException(nameof(key)));

    private EntryKey KeyOf(Entry<T> entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        return entry.StoredKey.Bucket == name
            ? entry.StoredKey
            : throw new ArgumentException($"The entry must be from the bucket {name}; found {entry.StoredKey.Bucket}.", nameof(entry));
    }
}
