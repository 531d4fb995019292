using System.Text.Json;
using System.Threading.RateLimiting;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Api.Structures;
using AkkaKv.Extensions.Keys;

namespace AkkaKv.Extensions.RateLimiting;

/// <summary>A limiter with fixed windows whose count all processes share. It has no queue.</summary>
/// <remarks>
/// Use <see cref="RateLimiter.AcquireAsync"/>. <see cref="RateLimiter.AttemptAcquire"/> must not wait for the cluster, so it grants
/// nothing. The middleware of ASP.NET Core calls both.
/// </remarks>
public sealed class AkkaKvRateLimiter : RateLimiter
{
    // A count stays this long after its window, for processes whose clocks are behind.
    private static readonly TimeSpan ClockSkewMax = TimeSpan.FromSeconds(10);

    private readonly IStrongBucket _bucket;
    private readonly string _key;
    private readonly AkkaKvRateLimiterOptions _options;
    private readonly TimeProvider _clock;
    private readonly Lock _counting = new();

    // A window's count only grows, so any earlier one is a lower bound. That refuses a flood without requests to the cluster.
    private volatile WindowCount _known = new(0, 0);
    private long _usedAt;
    private long _granted;
    private long _refused;

    /// <summary>A limiter that shares its count with all others of the same partition, window and bucket.</summary>
    public AkkaKvRateLimiter(IAkkaKvClient client, string partition, AkkaKvRateLimiterOptions options, TimeProvider clock)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(partition);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(clock);
        options.Check();
        _key = StrongKeyNames.Of($"{options.Window:c}/{partition}");
        (_bucket, _options, _clock, _usedAt) = (client.StrongBucket(options.Bucket), options, clock, clock.GetTimestamp());
    }

    /// <summary>
    /// The time since the last use; null while permits of this window are known to be taken. An idle limiter is dropped, and during an
    /// outage its successor would grant them again.
    /// </summary>
    public override TimeSpan? IdleDuration => _known is { Count: > 0 } known && known.Window >= NowTicks / _options.Window.Ticks
        ? null
        : _clock.GetElapsedTime(Volatile.Read(ref _usedAt));

    private long NowTicks => (_clock.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks;

    /// <summary>The leases of this instance, and the permits that were left at its last request to the cluster.</summary>
    public override RateLimiterStatistics GetStatistics() => new()
    {
        CurrentAvailablePermits = Math.Max(0, AvailableIn(NowTicks / _options.Window.Ticks)),
        TotalSuccessfulLeases = Volatile.Read(ref _granted),
        TotalFailedLeases = Volatile.Read(ref _refused),
    };

    /// <inheritdoc/>
    protected override RateLimitLease AttemptAcquireCore(int permitCount) => WindowLease.NotAsked;

    /// <inheritdoc/>
    protected override async ValueTask<RateLimitLease> AcquireAsyncCore(int permitCount, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(permitCount, _options.PermitLimit);
        Volatile.Write(ref _usedAt, _clock.GetTimestamp());
        (long window, long elapsed) = Math.DivRem(NowTicks, _options.Window.Ticks);
        bool isGranted;
        try
        {
            isGranted = await TryTakeAsync(window, permitCount, cancellationToken).ConfigureAwait(false);
        }
        catch (AkkaKvException failure) when (_options.FailOpen && failure is AkkaKvUnavailableException or AkkaKvIndeterminateException)
        {
            isGranted = TryTakeLocally(window, permitCount);
        }

        Interlocked.Increment(ref isGranted ? ref _granted : ref _refused);
        return isGranted ? WindowLease.Granted : new WindowLease(isAcquired: false, _options.Window - TimeSpan.FromTicks(elapsed));
    }

    private long AvailableIn(long window) => _options.PermitLimit - (_known is var known && known.Window == window ? known.Count : 0);

    private async ValueTask<bool> TryTakeAsync(long window, int permits, CancellationToken cancellation)
    {
        int needed = Math.Max(1, permits);
        if (AvailableIn(window) < needed)
            return false;

        // Permits are never returned. So a request for several looks first, or its refusal would use up the rest.
        if (permits != 1 && await AddAsync(window, 0, cancellation).ConfigureAwait(false) + needed > _options.PermitLimit)
            return false;
        return permits == 0 || await AddAsync(window, permits, cancellation).ConfigureAwait(false) <= _options.PermitLimit;
    }

    // Windows are fields of one key. A key for each window would stay in the store until it is reaped.
    private async ValueTask<long> AddAsync(long window, int permits, CancellationToken cancellation)
    {
        string field = $"/window-{window}";
        TimeSpan lifetime = _options.Window + ClockSkewMax;
        Update update = new Update().Increment(field, permits).Expire(field, lifetime).Expire("", lifetime);
        StrongResult result = (await _bucket.UpdateAsync(_key, update, null, cancellation).ConfigureAwait(false)).Value;
        using var results = JsonDocument.Parse(result.Steps[0].Value);
        long count = results.RootElement[0].GetInt64();
        Raise(window, count);
        return count;
    }

    // A flood can cause the outage itself, so each process still keeps to the limit.
    private bool TryTakeLocally(long window, int permits)
    {
        lock (_counting)
        {
            window = Math.Max(window, _known.Window);
            long available = AvailableIn(window);
            if (available < Math.Max(1, permits))
                return false;
            Raise(window, _options.PermitLimit - available + permits);
            return true;
        }
    }

    private void Raise(long window, long count)
    {
        lock (_counting)
        {
            if (window > _known.Window || (window == _known.Window && count > _known.Count))
                _known = new WindowCount(window, count);
        }
    }

    private sealed record WindowCount(long Window, long Count);
}
