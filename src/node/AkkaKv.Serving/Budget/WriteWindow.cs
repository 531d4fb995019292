using AkkaKv.Api;

namespace AkkaKv.Serving.Budget;

/// <summary>
/// Bounds the bytes of large writes in flight to what completes well within the deadline. The window grows by about one write in each
/// round of writes while they are fast enough, and is halved when one is too slow or fails to reach its quorum.
/// </summary>
/// <remarks>
/// Source: additive increase, multiplicative decrease (Chiu and Jain 1989). Small writes are not counted: they take a small part of
/// the disk and of the network, and must not wait for large ones.
/// </remarks>
/// <param name="node">Its limits bound the window and name the deadline.</param>
/// <param name="clock">Measures the writes.</param>
internal sealed class WriteWindow(IKeyValueStore node, TimeProvider clock)
{
    /// <summary>A larger value counts.</summary>
    public const int LargeBytes = 64 << 10;

    /// <summary>The limit, for errors.</summary>
    public const string Limit = "large writes in flight, because more would not complete within their deadline";

    private const long FirstBytes = 8 << 20;

    private readonly Lock turn = new();
    private double size = FirstBytes;
    private long inFlight;
    private long halvedAt;

    /// <summary>The bytes that may be in flight now.</summary>
    public long Size
    {
        get
        {
            lock (turn)
                return (long)size;
        }
    }

    // A longer time is spent in queues, where small writes wait as well.
    private TimeSpan SlowTime => node.Limits.RequestTimeout / 4;

    /// <summary>True for the error of a write that did not reach its quorum in time.</summary>
    public static bool ShowsOverload(KvError? error) => error is { Code: KvErrorCode.QuorumNotReached or KvErrorCode.Busy };

    /// <summary>True when a write of this size would be refused now, so that its body is not read.</summary>
    public bool IsClosedFor(long bytes)
    {
        if (bytes <= LargeBytes)
            return false;
        lock (turn)
            return !Fits(bytes);
    }

    /// <summary>Enters a write; each true is paired with one <see cref="Leave"/>.</summary>
    /// <param name="bytes">The size of the value.</param>
    /// <param name="began">For <see cref="Leave"/>.</param>
    public bool TryEnter(long bytes, out long began)
    {
        began = clock.GetTimestamp();
        if (bytes <= LargeBytes)
            return true;
        lock (turn)
        {
            if (!Fits(bytes))
                return false;
            inFlight += bytes;
            return true;
        }
    }

    /// <summary>Ends a write.</summary>
    /// <param name="bytes">As it was entered.</param>
    /// <param name="began">When it was entered.</param>
    /// <param name="isDone">False when it did not reach its quorum in time.</param>
    public void Leave(long bytes, long began, bool isDone)
    {
        if (bytes <= LargeBytes)
            return;
        lock (turn)
        {
            bool wasUsed = inFlight > size / 2;
            inFlight -= bytes;
            if (!isDone || clock.GetElapsedTime(began) > SlowTime)
                Halve(began);
            else if (wasUsed)
                size = Math.Min(node.Limits.RequestBytesInFlightMax, size + (bytes * Math.Min(1, bytes / size)));
        }
    }

    // One write is always admitted.
    private bool Fits(long bytes) => inFlight == 0 || inFlight + bytes <= size;

    // Writes that began before the window was halved do not show whether its new size fits.
    private void Halve(long began)
    {
        if (began < halvedAt)
            return;
        size = Math.Max(LargeBytes, size / 2);
        halvedAt = clock.GetTimestamp();
    }
}
