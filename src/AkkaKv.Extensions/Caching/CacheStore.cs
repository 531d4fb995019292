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
    private const int ReadsMax = 4;

    private const long LargeValueSlidingMillis = 7 * TimeSpan.MillisecondsPerDay;

    // Readers apply the exact expiry. The store's is later, because it refuses a write that has expired on its way.
    private const long ExpiryMarginMillis = 10_000;

    // A longer time counts as unlimited, because the store refuses an expiry after the year 9999.
    private const long LifetimeMillisMax = 365_000 * TimeSpan.MillisecondsPerDay;

    public long NowMillis => clock.GetUtcNow().ToUnixTimeMilliseconds();

    public async ValueTask<CacheSnapshot> ReadAsync(string key, CancellationToken cancellation)
    {
        for (int reads = 1; ; reads++)
        {
            CacheSnapshot read = await ReadKeyAsync(key, cancellation).ConfigureAwait(false);
            if (read.Header is not { Parts: > 0 } header)
                return read;
            if (await JoinAsync(header, read.Value, cancellation).ConfigureAwait(false) is { } whole)
                return read with { Value = whole.WrittenMemory };
            if (reads == ReadsMax)
                return new CacheSnapshot(null, default, read.Context);
        }
    }

    public async Task WriteAsync(string key, ReadOnlyMemory<byte> value, CacheHeader header, CancellationToken cancellation)
    {
        CacheSnapshot old = value.Length > store.Limits.ValueBytesMax
            ? await ReadKeyAsync(key, cancellation).ConfigureAwait(false)
            : default;
        await TryReplaceAsync(key, old with { Context = null }, value, header, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns false if the key has changed since <paramref name="old"/> was read.</summary>
    public async ValueTask<bool> TryReplaceAsync(
        string key, CacheSnapshot old, ReadOnlyMemory<byte> value, CacheHeader header, CancellationToken cancellation)
    {
        int partBytes = store.Limits.ValueBytesMax;
        if (value.Length > partBytes)
        {
            long sliding = header.SlidingMillis == 0 ? LargeValueSlidingMillis : header.SlidingMillis;
            header = header with { SlidingMillis = sliding, PartsId = Guid.NewGuid() };
        }

        header = header.RenewedAt(NowMillis) with { Parts = Math.Max(0, value.Length - 1) / partBytes };
        for (int part = 0; part < header.Parts; part++, value = value[partBytes..])
        {
            var piece = new PutRequest(value[..partBytes], ExpiresAt: ExpiryOf(header));
            _ = (await store.PutAsync(KeyOf(header, part), piece, null, cancellation).ConfigureAwait(false)).Value;
        }

        var put = new PutRequest(value, header.ToContentType(), old.Context, ExpiryOf(header));
        KvResult<WriteReceipt> written = await store.PutAsync(KeyOf(key), put, null, cancellation).ConfigureAwait(false);
        bool hasChanged = written.Error?.Code == KvErrorCode.PreconditionFailed;
        if (!hasChanged)
            _ = written.Value;
        await DeletePartsAsync(hasChanged ? header : old.Header, cancellation).ConfigureAwait(false);
        return !hasChanged;
    }

    public async Task RemoveAsync(string key, CancellationToken cancellation)
    {
        CacheSnapshot old = await ReadKeyAsync(key, cancellation).ConfigureAwait(false);
        _ = (await store.DeleteAsync(KeyOf(key), null, null, cancellation).ConfigureAwait(false)).Value;
        await DeletePartsAsync(old.Header, cancellation).ConfigureAwait(false);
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
    private async ValueTask DeletePartsAsync(CacheHeader? header, CancellationToken cancellation)
    {
        for (int part = 0; header is not null && part < header.Parts; part++)
        {
            if (!(await store.DeleteAsync(KeyOf(header, part), null, null, cancellation).ConfigureAwait(false)).IsSuccess)
                return;
        }
    }

    // The store follows real time, also when an application's tests have replaced its clock.
    private DateTimeOffset? ExpiryOf(CacheHeader header) => header.ExpiresMillis - NowMillis is < LifetimeMillisMax and var left
        ? DateTimeOffset.UtcNow.AddMilliseconds(Math.Max(0, left) + ExpiryMarginMillis)
        : null;

    private EntryKey KeyOf(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return EntryKey.FromText(bucket, StrongKeyNames.Of(key, store.Limits));
    }

    private EntryKey KeyOf(CacheHeader header, int part) =>
        EntryKey.FromText(bucket, $"{StrongKeyNames.Reserved}part/{header.PartsId:N}/{part}");
}
