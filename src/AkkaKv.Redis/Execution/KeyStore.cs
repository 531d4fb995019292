using AkkaKv.Api;
using AkkaKv.Api.Budget;
using AkkaKv.Redis.Protocol;
using AkkaKv.Redis.Values;

namespace AkkaKv.Redis.Execution;

/// <summary>A key as it was read.</summary>
internal sealed record KeyReading(KeyState State, EntrySnapshot Entry)
{
    /// <summary>A text that changes with each write, and when the value expires.</summary>
    public string Version => $"{Entry.Siblings.Count}:{Entry.Context}";

    /// <summary>Whether a read shows that the written value is the only one, or that only later writes remain.</summary>
    /// <param name="tag">The tag of the write of <see cref="State"/>.</param>
    /// <param name="now">Unix milliseconds, after the read.</param>
    public bool IsSettledIn(IReadOnlyList<Sibling> found, string? tag, long now)
    {
        if (found.Any(sibling => sibling.Tag == tag))
            return found.Count == 1;
        long since = State.Value?.ExpiresAt is { } end && end <= now ? end : State.Now;
        return found.All(sibling => sibling.WrittenAt?.ToUnixTimeMilliseconds() >= since);
    }
}

/// <summary>Reads and writes the single values of Redis in a store with siblings. Each failure is a <see cref="RedisException"/>.</summary>
internal sealed class KeyStore(IKeyValueStore store, ResponseBudget budget, TimeProvider clock)
{
    // A read ends on an event loop of the node. Commands on larger values would delay its other work.
    private const int InlineBytesMax = 4 << 10;

    private static readonly EntrySnapshot NoEntry = new([], null, null);

    private readonly LargeReads _largeReads = new(store, budget);
    private long _siblingsReplaced;

    /// <summary>Concurrent values that commands have replaced without using them.</summary>
    public long SiblingsReplaced => Interlocked.Read(ref _siblingsReplaced);

    /// <summary>Unix milliseconds.</summary>
    public long Now => clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <param name="lease">Holds the memory of a large value.</param>
    /// <param name="withoutContext">The reading is neither written nor asked for its version.</param>
    public async ValueTask<KeyReading> ReadAsync(EntryKey key, RequestOptions options, ResponseLease lease, bool withoutContext = false)
    {
        options = options with { ObjectBytesMax = ResponseBudget.SmallBytes, WithoutContext = withoutContext };
        KvResult<EntrySnapshot> result = await store.GetAsync(key, options);
        if (result.Error is { Code: KvErrorCode.ObjectTooLarge } large)
            result = await _largeReads.ReadAsync(key, options, large.ObjectBytes, lease, CancellationToken.None);
        EntrySnapshot entry = RedisException.Unless(result);

        // Siblings are ordered by their tags, so every node chooses the same one when their times are equal.
        Sibling? newest = entry.Siblings is [var only] ? only : entry.Siblings.MaxBy(static sibling => sibling.WrittenAt);
        StoredValue? value = newest is not null
            ? new StoredValue(newest.Value, newest.ContentType, newest.ExpiresAt?.ToUnixTimeMilliseconds())
            : null;
        if (value?.Bytes.Length > InlineBytesMax)
            await Task.Yield();
        return new KeyReading(new KeyState(value, Now, store.Limits.ValueBytesMax), entry);
    }

    /// <summary>A key that was not read, for a command that overwrites it.</summary>
    public KeyReading Unread() => new(new KeyState(null, Now, store.Limits.ValueBytesMax), NoEntry);

    /// <summary>Writes a key that was not read.</summary>
    /// <returns>Null when nothing was written, because that needs the key's context.</returns>
    public ValueTask<WriteReceipt?> OverwriteAsync(EntryKey key, RequestOptions options, StoredValue? value) =>
        PutAsync(key, options with { ReplacesOlder = true }, context: null, value);

    /// <summary>Reads a key after an overwrite. One owner is not enough: it may have lost its disk and hold only the new value.</summary>
    public async ValueTask<EntrySnapshot> ReadBackAsync(EntryKey key, RequestOptions options, ResponseLease lease)
    {
        EntrySnapshot found = (await ReadAsync(key, options, lease)).Entry;
        return found.Quorum is { Overlapping: true, Got: 1, N: > 1 } ? (await ReadAsync(key, options with { R = 2 }, lease)).Entry : found;
    }

    /// <summary>Replaces the values that were read.</summary>
    public async ValueTask WriteAsync(EntryKey key, RequestOptions options, KeyReading reading)
    {
        // A context cannot remove a counter that has changed since the read, and a Redis client has no other way.
        bool replacesAll = reading.Entry.Siblings is [.., { ContentType: ContentTypes.Structured }];
        CausalContext? context = replacesAll ? null : reading.Entry.Context;
        if (await PutAsync(key, options, context, reading.State.Value, replacesAll) is null)
            RedisException.Unless(await store.DeleteAsync(key, context, options));
        if (reading.Entry is { Siblings.Count: > 1 } conflict)
            Interlocked.Add(ref _siblingsReplaced, conflict.Siblings.Count - 1);
    }

    /// <summary>Writes the keys that have changed, each by itself.</summary>
    public async ValueTask WriteAllAsync(IEnumerable<(EntryKey Key, KeyReading Reading)> keys, RequestOptions options)
    {
        Task[] writes =
            [.. keys.Where(static one => one.Reading.State.IsChanged).Select(one => WriteAsync(one.Key, options, one.Reading).AsTask())];
        try
        {
            await Task.WhenAll(writes);
        }
        catch (RedisException error) when (writes.Length > 1)
        {
            throw RedisException.OfStep(error);
        }
    }

    // Null when there is no value, when it has expired meanwhile, or when it would be one sibling too many without a context.
    private async ValueTask<WriteReceipt?> PutAsync(
        EntryKey key, RequestOptions options, CausalContext? context, StoredValue? value, bool replacesAll = false)
    {
        if (value is null)
            return null;
        DateTimeOffset? expiry = value.ExpiresAt is { } end ? DateTimeOffset.FromUnixTimeMilliseconds(end) : null;
        var put = new PutRequest(value.Bytes, value.ContentType, context, expiry, replacesAll ? true : null);
        KvResult<WriteReceipt> result = await store.PutAsync(key, put, options with { WithoutContext = true });
        return result.Error?.Code switch
        {
            KvErrorCode.InvalidMetadata when value.ExpiresAt <= Now => null,
            KvErrorCode.TooManySiblings when options.ReplacesOlder => null,
            _ => RedisException.Unless(result),
        };
    }
}
