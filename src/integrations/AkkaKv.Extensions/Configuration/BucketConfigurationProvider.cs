using System.Diagnostics;
using System.Text;
using AkkaKv.Api;
using Microsoft.Extensions.Configuration;

namespace AkkaKv.Extensions.Configuration;

internal sealed class BucketConfigurationSource(IAkkaKvClient client, string bucket, AkkaKvConfigurationOptions options)
    : IConfigurationSource
{
    public IConfigurationProvider Build(IConfigurationBuilder builder) =>
        new BucketConfigurationProvider(client, new KeyQuery(bucket) { Prefix = Encoding.UTF8.GetBytes(options.Prefix) }, options);
}

/// <summary>Follows a bucket. It takes a cursor before it reads, so each write is in the read or in a later page of events.</summary>
internal sealed class BucketConfigurationProvider(IAkkaKvClient client, KeyQuery query, AkkaKvConfigurationOptions options)
    : ConfigurationProvider, IDisposable
{
    private const int BackoffMax = 32;

    // Finds new keys without an event: the node that took the write may have died before it reported it.
    private static readonly TimeSpan ListInterval = TimeSpan.FromMinutes(10);

    private readonly SettingsReader _reader = new(client, query, options.KeysMax);
    private readonly SemaphoreSlim _reading = new(1);
    private readonly CancellationTokenSource _disposed = new();
    private long _listedAt;
    private bool _isWatching;

    public override void Load() => Blocking.Run(LoadAsync);

    // The fields are not disposed: the watch may still use them, and they hold no timer or handle.
    public void Dispose() => _disposed.Cancel();

    private async Task LoadAsync()
    {
        bool startsWatch = options.ReloadOnChange && !_isWatching;
        string? cursor = null;
        try
        {
            if (startsWatch)
                cursor = await FollowAsync(cursor: null).ConfigureAwait(false);
            else
                await ReadAsync(written: null).ConfigureAwait(false);
        }
        catch (Exception failure) when (options.Optional && failure is AkkaKvException or InvalidDataException)
        {
            options.OnError?.Invoke(failure);
        }

        if (startsWatch && !Interlocked.Exchange(ref _isWatching, true))
            _ = Task.Run(() => WatchAsync(cursor), _disposed.Token);
    }

    private async Task WatchAsync(string? cursor)
    {
        int backoff = 1;
        while (!_disposed.IsCancellationRequested)
        {
            try
            {
                cursor = await FollowAsync(cursor).ConfigureAwait(false);
                backoff = 1;
            }
            catch (Exception failure) when (failure is ObjectDisposedException || _disposed.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                // This includes the application's change callbacks: an invalid setting must not prevent its own correction.
                cursor = null;
                options.OnError?.Invoke(failure);
                await Task.Delay(backoff * options.RetryDelay, _disposed.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                backoff = Math.Min(2 * backoff, BackoffMax);
            }
        }
    }

    private async Task<string> FollowAsync(string? cursor)
    {
        var watch = new WatchQuery(query.Bucket) { Prefix = query.Prefix, Cursor = cursor };
        KeyEventPage page = (await client.PollEventsAsync(watch, _disposed.Token).ConfigureAwait(false)).Value;
        bool lists = cursor is null || page.Events.Any(static change => change.Key is null)
            || Stopwatch.GetElapsedTime(_listedAt) > ListInterval;
        if (lists)
            _listedAt = Stopwatch.GetTimestamp();
        if (await ReadAsync(lists ? null : page.Events.Select(static change => change.Key).OfType<EntryKey>()).ConfigureAwait(false))
            OnReload();
        return page.Cursor;
    }

    /// <returns>True if a setting has changed.</returns>
    private async Task<bool> ReadAsync(IEnumerable<EntryKey>? written)
    {
        await _reading.WaitAsync(_disposed.Token).ConfigureAwait(false);
        try
        {
            Dictionary<string, string?> settings = await _reader.ReadAsync(written, _disposed.Token).ConfigureAwait(false);
            bool hasChanged = settings.Count != Data.Count || !settings.All(Data.Contains);
            Data = settings;
            return hasChanged;
        }
        finally
        {
            _reading.Release();
        }
    }
}
