using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Extensions.Keys;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Extensions.Caching;

/// <summary>Repeats in this process's HybridCache the removals of tags by other processes. See ADR 68.</summary>
/// <remarks>
/// HybridCache stores the time of a removal under a marker key, but reads each marker only once in a process. So this watches the markers
/// that the process has used, and removes a tag again when its marker changes. That removal's own write is dropped.
/// </remarks>
internal sealed class HybridTags(IKeyWatcher watcher, CacheStore store, string bucket, Func<HybridCache?> cache, ILogger log) : IDisposable
{
    private const string MarkerPrefix = "__MSFT_HCT__";

    // The watch misses a marker that is stored under its hash.
    private static readonly TimeSpan HashedInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly AsyncLocal<bool> _isRepeating = new();

    // By their stored names. HybridCache itself keeps an entry for each of them.
    private readonly ConcurrentDictionary<string, Marker> _markers = new(StringComparer.Ordinal);

    // Not disposed: the watch may still use it, and it holds no timer or handle.
    private readonly CancellationTokenSource _disposed = new();
    private bool _isWatching;

    public static bool IsMarker(string? key) => key?.StartsWith(MarkerPrefix, StringComparison.Ordinal) is true;

    public void Dispose() => _disposed.Cancel();

    // The marker is known before its read begins, so that no later removal is missed.
    public async ValueTask<CacheSnapshot> ReadAsync(string key, CancellationToken cancellation)
    {
        var time = new TaskCompletionSource<ReadOnlyMemory<byte>>(TaskCreationOptions.RunContinuationsAsynchronously);
        _markers.TryAdd(StrongKeyNames.Of(key), new Marker(key, time.Task));
        StartWatch();
        CacheSnapshot read = default;
        try
        {
            return read = await store.ReadAsync(key, cancellation).ConfigureAwait(false);
        }
        finally
        {
            time.SetResult(read.Value);
        }
    }

    /// <returns>False for the write of a repeated removal, which the other processes would repeat again.</returns>
    public bool MayWrite(string key, ReadOnlyMemory<byte> time)
    {
        if (_isRepeating.Value)
            return false;
        _markers[StrongKeyNames.Of(key)] = new Marker(key, Task.FromResult(time));
        return true;
    }

    // The watch must not keep the trace and the scopes of the request that happens to start it.
    private void StartWatch()
    {
        if (!Interlocked.Exchange(ref _isWatching, true))
            ThreadPool.UnsafeQueueUserWorkItem(static tags => _ = tags.WatchAsync(), this, preferLocal: false);
    }

    private async Task WatchAsync()
    {
        _isRepeating.Value = true;
        var watch = new WatchQuery(bucket) { Prefix = Encoding.UTF8.GetBytes(MarkerPrefix), Wait = HashedInterval };
        for (long hashedAt = Stopwatch.GetTimestamp(); !_disposed.IsCancellationRequested;)
        {
            try
            {
                KeyEventPage page = (await watcher.PollEventsAsync(watch, _disposed.Token).ConfigureAwait(false)).Value;
                bool hasMissed = watch.Cursor is null || page.Events.Any(static change => change.Key is null);
                IEnumerable<string> names = hasMissed ? _markers.Keys : page.Events
                    .Select(static change => change.Key).OfType<EntryKey>().Select(static key => Encoding.UTF8.GetString(key.Name.Span));
                if (Stopwatch.GetElapsedTime(hashedAt) >= HashedInterval)
                    (names, hashedAt) = (names.Concat(_markers.Keys.Where(static name => !IsMarker(name))), Stopwatch.GetTimestamp());
                await Parallel.ForEachAsync(names.Distinct(StringComparer.Ordinal), _disposed.Token, RepeatAsync).ConfigureAwait(false);
                watch = watch with { Cursor = page.Cursor };
            }
            catch (Exception failure) when (failure is ObjectDisposedException || _disposed.IsCancellationRequested)
            {
                return;
            }
            catch (AkkaKvException failure)
            {
                if (watch.Cursor is not null)
                    log.LogWarning(failure, "HybridCache misses the removals of tags by other servers until the cluster responds again.");
                watch = watch with { Cursor = null };
                await Task.Delay(RetryDelay, _disposed.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async ValueTask RepeatAsync(string name, CancellationToken cancellation)
    {
        if (!_markers.TryGetValue(name, out Marker? marker))
            return;
        ReadOnlyMemory<byte> known = await marker.Time.ConfigureAwait(false);
        ReadOnlyMemory<byte> stored = (await store.ReadAsync(marker.Key, cancellation).ConfigureAwait(false)).Value;
        if (stored.IsEmpty || stored.Span.SequenceEqual(known.Span) || cache() is not { } hybrid)
            return;
        await hybrid.RemoveByTagAsync(marker.Key[MarkerPrefix.Length..], cancellation).ConfigureAwait(false);
        _markers.TryUpdate(name, marker with { Time = Task.FromResult(stored) }, marker);
    }

    /// <param name="Key">As HybridCache names it.</param>
    /// <param name="Time">The last removal that this process knows; empty for none.</param>
    private sealed record Marker(string Key, Task<ReadOnlyMemory<byte>> Time);
}
