namespace AkkaKv.Client.Sending;

/// <summary>Whether an endpoint speaks HTTP/2. A probe finds out, because a write that tried would have an unknown outcome.</summary>
internal sealed class Http2Support(TimeProvider time)
{
    /// <summary>An endpoint without HTTP/2, such as a proxy, refuses one connection in this time.</summary>
    private const int ProbeIntervalSeconds = 10;

    private volatile bool _isProven;
    private long _dueAt = long.MinValue;

    public bool IsProven => _isProven;

    /// <summary>True for one of the callers when a probe is due.</summary>
    public bool TryBeginProbe()
    {
        if (_isProven)
            return false;
        (long dueAt, long now) = (Interlocked.Read(ref _dueAt), time.GetTimestamp());
        long next = now + (ProbeIntervalSeconds * time.TimestampFrequency);
        return now >= dueAt && Interlocked.CompareExchange(ref _dueAt, next, dueAt) == dueAt;
    }

    public void Prove()
    {
        _isProven = true;
        Interlocked.Exchange(ref _dueAt, long.MinValue);
    }

    /// <summary>The next process at this URL may lack HTTP/2.</summary>
    public void Forget() => _isProven = false;
}
