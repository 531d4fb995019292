using System.Buffers;
using AkkaKv.Api;
using AkkaKv.Extensions.Keys;

namespace AkkaKv.Extensions.Caching;

/// <summary>The result of a read.</summary>
/// <param name="Header">Null for a miss.</param>
/// <param name="Value">Empty for a miss.</param>
/// <param name="Context">Makes a write depend on the key being unchanged.</param>
internal readonly record struct CacheSnapshot(CacheHeader? Header, ReadOnlyMemory<byte> Value, CausalContext? Context);

/// <summary>Expiring values of any size, with keys of any length, in a strong bucket. See ADR 68.</summary>
/// <remarks>
/// A large value has immutable parts, which are written before the key that names them. So a reader never mixes two values. Parts always
/// expire, because a crash or a blind overwrite leaves them without a key. A caller must not change a value that it has passed in.
/// </remarks>
internal sealed class CacheStore(IKeyValueStore store, string bucket, TimeProvider clock)
{
    // A further read is needed only when a large value is replaced during the one before.
    private const int ReadsMax = 8;

    // After so many lost races a large value is written without a condition.
    private const int WritesMax = 32;

    private const long LargeValueSlidingMillis = 7 * TimeSpan.MillisecondsPerDay;

    // Readers apply the exact expiry. The store's is later, because it refuses a write that has expired on its way.
    private const long ExpiryMarginMillis = 10_000;

    // A longer time counts as unlimited, because the store refuses an expiry after the year 9999.
    private const long LifetimeMillisMax = 365_000 * TimeSpan.MillisecondsPerDay;

    public long NowMillis => clock.GetUtcNow().ToUnixTimeMilliseconds();

    public async ValueTask<CacheSnapshot> ReadAsync(string key, CancellationToken cancellation)
    {
        Guid? incomplete = null;
        for (int reads = 0; reads < ReadsMax; reads++)
        {
            CacheSnapshot read = await ReadKeyAsync(key, cancellation).ConfigureAwait(false);
            if (read.Header is not { Parts: > 0 } header)
                return read;
            if (header.PartsId == incomplete)
                return new CacheSnapshot(null, default, read.Context);
            if (await JoinAsync(header, read.Value, cancellation).ConfigureAwait(false) is { } whole)
                return read with { Value = whole.WrittenMemory };
            incomplete = header.PartsId;
        }

        throw AkkaKvException.From(new KvError(
            KvErrorCode.Busy, $"A large cached value was replaced during each of {ReadsMax} reads. Write it less often.", Retryable: true));
    }

    // A large value is written with a condition, to learn whose parts it has replaced.
    public async Task WriteAsync(string key, ReadOnlyMemory<byte> value, CacheHeader header, CancellationToken cancellation)
    {
        (header, value) = await WritePartsAsync(value, header, cancellation).ConfigureAwait(false);
        for (int writes = 1; ; writes++)
        {
            CacheSnapshot old = header.Parts > 0 && writes < WritesMax
                ? await ReadKeyAsync(key, cancellation).ConfigureAwait(false)
                : default;
            if (await TryWriteKeyAsync(key, old, value, header, cancellation).ConfigureAwait(false))
                return;
        }
    }

    /// <summary>Returns false if the key has changed since <paramref name="old"/> was read.</summary>
    public async ValueTask<bool> TryReplaceAsync(
        string key, CacheSnapshot old, ReadOnlyMemory<byte> value, CacheHeader header, CancellationToken cancellation)
    {
        (header, value) = await WritePartsAsync(value, header, cancellation).ConfigureAwait(false);
        if (await TryWriteKeyAsync(key, old, value, header, cancellation).ConfigureAwait(false))
            return true;
        await DeletePartsAsync(header).ConfigureAwait(false);
        return false;
    }

    public async Task RemoveAsync(string key, CancellationToken cancellation)
    {
        CacheSnapshot old = await ReadKeyAsync(key, cancellation).ConfigureAwait(false);
        _ = (await store.DeleteAsync(KeyOf(key), null, null, cancellation).ConfigureAwait(false)).Value;
        await DeletePartsAsync(old.Header).ConfigureAwait(false);
    }

    private async ValueTask<(CacheHeader Header, ReadOnlyMemory<byte> End)> WritePartsAsync(
        ReadOnlyMemory<byte> value, CacheHeader header, CancellationToken cancellation)
    {
        int partBytes = store.Limits.PageBytesMax, parts = 0;
        if (value.Length > partBytes)
        {
            long sliding = header.SlidingMillis == 0 ? LargeValueSlidingMillis : header.SlidingMillis;
            header = header with { SlidingMillis = sliding, PartsId = Guid.NewGuid() };
        }

        header = header.RenewedAt(NowMillis);
        try
        {
            for (; value.Length > partBytes; value = value[partBytes..])
            {
                var put = new PutRequest(value[..partBytes], ExpiresAt: ExpiryOf(header));
                _ = (await store.PutAsync(KeyOf(header, parts++), put, null, cancellation).ConfigureAwait(false)).Value;
            }
        }
        catch (Exception failure) when (failure is AkkaKvException or OperationCanceledException)
        {
            await DeletePartsAsync(header with { Parts = parts }).ConfigureAwait(false);
            throw;
        }

        return (header with { Parts = parts }, value);
    }

    // If it throws, the new parts stay, because the write may still take effect.
    private async ValueTask<bool> TryWriteKeyAsync(
        string key, CacheSnapshot old, ReadOnlyMemory<byte> end, CacheHeader header, CancellationToken cancellation)
    {
        var put = new PutRequest(end, header.ToContentType(), old.Context, ExpiryOf(header));
        KvResult<WriteReceipt> written = await store.PutAsync(KeyOf(key), put, null, cancellation).ConfigureAwait(false);
        if (written.Error?.Code == KvErrorCode.PreconditionFailed)
            return false;
        _ = written.Value;
        await DeletePartsAsync(old.Header).ConfigureAwait(false);
        return true;
    }

    private async ValueTask<CacheSnapshot> ReadKeyAsync(string key, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        EntrySnapshot entry = (await store.GetAsync(KeyOf(key), null, cancellation).ConfigureAwait(false)).Value;
        return entry.Siblings is [var only] && CacheHeader.Parse(only.ContentType) is { } header && header.ExpiresMillis > NowMillis
            ? new CacheSnapshot(header, only.Value, entry.Context)
            : new CacheSnapshot(null, default, entry.Context);
    }

    private async Task<ArrayBufferWriter<byte>?> JoinAsync(CacheHeader header, ReadOnlyMemory<byte> end, CancellationToken cancellation)
    {
        var whole = new ArrayBufferWriter<byte>();
        for (int part = 0; part < header.Parts; part++)
        {
            if ((await store.GetAsync(KeyOf(header, part), null, cancellation).ConfigureAwait(false)).Value.Siblings is not [var only])
                return null;
            _ = whole.GetMemory(only.Value.Length + end.Length);
            whole.Write(only.Value.Span);
        }

        whole.Write(end.Span);
        return whole;
    }

    // After a failure the remaining parts are left to expire.
    private async ValueTask DeletePartsAsync(CacheHeader? header)
    {
        for (int part = 0; header is not null && part < header.Parts; part++)
        {
            if (!(await store.DeleteAsync(KeyOf(header, part), null, null, CancellationToken.None).ConfigureAwait(false)).IsSuccess)
                return;
        }
    }

    // The store has its own clock, also when an application's tests have replaced that of the application.
    private DateTimeOffset? ExpiryOf(CacheHeader header) => header.ExpiresMillis - NowMillis is < LifetimeMillisMax and var left
        ? store.Clock.GetUtcNow().AddMilliseconds(Math.Max(0, left) + ExpiryMarginMillis)
        : null;

    private EntryKey KeyOf(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return EntryKey.FromText(bucket, StrongKeyNames.Of(key));
    }

    private EntryKey KeyOf(CacheHeader header, int part) =>
        EntryKey.FromText(bucket, $"{StrongKeyNames.Reserved}part/{header.PartsId:N}/{part}");
}
