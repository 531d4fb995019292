namespace AkkaKv.Client.Sending;

/// <summary>The time limit of one call, counted from its start.</summary>
internal sealed class Deadline(TimeSpan span, TimeProvider time)
{
    private readonly long _started = time.GetTimestamp();

    public TimeSpan Elapsed => time.GetElapsedTime(_started);

    public bool HasPassed => Elapsed >= span;

    /// <summary>The remaining time, at least one millisecond, so that it can be a timer.</summary>
    public TimeSpan Left => TimeSpan.FromTicks(Math.Max((span - Elapsed).Ticks, TimeSpan.TicksPerMillisecond));
}
