namespace AkkaKv.Server.Tests.Purging;

/// <summary>A wall clock that a test moves. Timers keep real time.</summary>
internal sealed class MovedClock : TimeProvider
{
    private long _ticks;

    /// <summary>The monotonic clock moves too. Only a store may have such a clock, because it has no timeouts.</summary>
    public bool MovesTimestamps { get; init; }

    public void Advance(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddTicks(Interlocked.Read(ref _ticks));

    public override long GetTimestamp() =>
        base.GetTimestamp() + (MovesTimestamps ? Interlocked.Read(ref _ticks) / TimeSpan.TicksPerSecond * TimestampFrequency : 0);
}
