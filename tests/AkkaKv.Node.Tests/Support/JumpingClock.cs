namespace AkkaKv.Node.Tests.Support;

/// <summary>The system's clock as a paused process sees it: time passes in which no timer fires.</summary>
internal sealed class JumpingClock : TimeProvider
{
    private long _offset;

    public void Jump(TimeSpan pause) => Interlocked.Add(ref _offset, (long)(pause.TotalSeconds * TimestampFrequency));

    public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _offset);
}
