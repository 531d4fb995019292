namespace AkkaKv.Redis.Tests.Scripting;

/// <summary>Advances whenever it is read, so a script is late after a number of checks.</summary>
internal sealed class SteppingClock(TimeSpan step) : TimeProvider
{
    private long _ticks;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Add(ref _ticks, step.Ticks);
}
