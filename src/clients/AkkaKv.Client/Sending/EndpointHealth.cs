using AkkaKv.Client.Options;

namespace AkkaKv.Client.Sending;

/// <summary>
/// The state of one endpoint, derived from its responses. Safe for concurrent use: each field is a point in time, and a race loses at most
/// one observation, which the next response corrects.
/// </summary>
/// <remarks>
/// A process that hangs still accepts connections, so only a response proves that an endpoint works. It is *proven* for
/// <see cref="AkkaKvClientOptions.EndpointRest"/> after a response. It is *suspect* when it failed, or did not respond
/// to a request for <see cref="AkkaKvClientOptions.HedgeAfter"/>. A suspect one is used again after a response.
/// </remarks>
internal sealed class EndpointHealth(AkkaKvClientOptions options, TimeProvider time)
{
    private const long Never = 0;

    private long _answeredAt;
    private long _unansweredSince;
    private long _failedAt;
    private long _refusedAt;
    private int _isProbed;

    public bool HasJustAnswered => IsWithin(ref _answeredAt, options.EndpointRest);

    public bool HasJustRefused => IsWithin(ref _refusedAt, options.EndpointRest);

    public bool IsSuspect => Interlocked.Read(ref _failedAt) != Never || IsSilent;

    private bool IsSilent =>
        Interlocked.Read(ref _unansweredSince) != Never && !IsWithin(ref _unansweredSince, options.HedgeAfter);

    // Never is 0, which could also be the first time stamp of a clock.
    private long Now => Math.Max(1, time.GetTimestamp());

    public void Ask() => Interlocked.CompareExchange(ref _unansweredSince, Now, Never);

    public void Answer()
    {
        Interlocked.Exchange(ref _answeredAt, Now);
        Interlocked.Exchange(ref _unansweredSince, Never);
        Interlocked.Exchange(ref _failedAt, Never);
    }

    public void Fail() => Interlocked.Exchange(ref _failedAt, Now);

    public void Refuse() => Interlocked.Exchange(ref _refusedAt, Now);

    public bool HasAnsweredSince(long timestamp) => Interlocked.Read(ref _answeredAt) > timestamp;

    /// <summary>True when a suspect endpoint is due for a probe; the caller makes the probe and then ends it.</summary>
    public bool TryBeginProbe() =>
        IsSuspect && !IsWithin(ref _failedAt, options.EndpointRest) && Interlocked.Exchange(ref _isProbed, 1) == 0;

    public void EndProbe() => Interlocked.Exchange(ref _isProbed, 0);

    private bool IsWithin(ref long moment, TimeSpan span)
    {
        long since = Interlocked.Read(ref moment);
        return since != Never && time.GetElapsedTime(since) < span;
    }
}
