using System.Buffers;
using System.Collections.Concurrent;
using AkkaKv.Api;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Extensions.Caching;

internal sealed class DistributedCache(CacheStore store, HybridTags tags, ILogger<DistributedCache> log) : IBufferDistributedCache
{
    // The keys whose renewal is under way. Without this, all concurrent readers would write the value.
    private readonly ConcurrentDictionary<string, bool> _renewing = new();

    public async Task<byte[]?> GetAsync(string key, CancellationToken token) =>
        await ReadAsync(key, token).ConfigureAwait(false) is { Header: not null } read ? read.Value.ToArray() : null;

    public async ValueTask<bool> TryGetAsync(string key, IBufferWriter<byte> destination, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(destination);
        CacheSnapshot read = await ReadAsync(key, token).ConfigureAwait(false);
        if (!read.Value.IsEmpty)
            destination.Write(read.Value.Span);
        return read.Header is not null;
    }

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(value);
        return SetAsync(key, new ReadOnlySequence<byte>(value), options, token).AsTask();
    }

    // The value is copied: the caller may reuse its buffer while a node in the process still sends it to the last owner.
    public async ValueTask SetAsync(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(options);
        token.ThrowIfCancellationRequested();
        byte[] bytes = value.ToArray();
        if (!HybridTags.IsMarker(key) || tags.MayWrite(key, bytes))
            await store.WriteAsync(key, bytes, HeaderOf(options, store.NowMillis), token).ConfigureAwait(false);
    }

    public async Task RefreshAsync(string key, CancellationToken token) =>
        await RenewAsync(key, await store.ReadAsync(key, token).ConfigureAwait(false), token).ConfigureAwait(false);

    public Task RemoveAsync(string key, CancellationToken token) => store.RemoveAsync(key, token);

    public byte[]? Get(string key) => Blocking.Run(() => GetAsync(key, default));

    public bool TryGet(string key, IBufferWriter<byte> destination) => Blocking.Run(() => TryGetAsync(key, destination, default).AsTask());

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        Blocking.Run(() => SetAsync(key, value, options, default));

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) =>
        Blocking.Run(() => SetAsync(key, value, options, default).AsTask());

    public void Refresh(string key) => Blocking.Run(() => RefreshAsync(key, default));

    public void Remove(string key) => Blocking.Run(() => RemoveAsync(key, default));

    private static CacheHeader HeaderOf(DistributedCacheEntryOptions options, long nowMillis)
    {
        long end = options.AbsoluteExpiration?.ToUnixTimeMilliseconds() ?? CacheHeader.Never;
        if (end < nowMillis)
            throw new ArgumentOutOfRangeException(nameof(options), options.AbsoluteExpiration, "AbsoluteExpiration must be in the future.");
        if (options.AbsoluteExpirationRelativeToNow is { } lifetime)
            end = nowMillis + CacheHeader.MillisOf(lifetime);
        return new CacheHeader(end, CacheHeader.MillisOf(options.SlidingExpiration ?? TimeSpan.Zero));
    }

    private async ValueTask<CacheSnapshot> ReadAsync(string key, CancellationToken token)
    {
        CacheSnapshot read = HybridTags.IsMarker(key)
            ? await tags.ReadAsync(key, token).ConfigureAwait(false)
            : await store.ReadAsync(key, token).ConfigureAwait(false);
        try
        {
            await RenewAsync(key, read, token).ConfigureAwait(false);
        }
        catch (AkkaKvException failure)
        {
            log.LogWarning(failure, "The sliding expiry of a cached value was not renewed. The next read tries again.");
        }

        return read;
    }

    // If the key has changed, it was removed, replaced or renewed since the read. Each of these makes this renewal obsolete.
    private async ValueTask RenewAsync(string key, CacheSnapshot read, CancellationToken token)
    {
        if (read.Header is not { } header || !header.NeedsRenewal(store.NowMillis) || !_renewing.TryAdd(key, true))
            return;
        try
        {
            await store.TryReplaceAsync(key, read, read.Value, header, token).ConfigureAwait(false);
        }
        finally
        {
            _renewing.TryRemove(key, out _);
        }
    }
}
