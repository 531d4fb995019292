namespace AkkaKv.Simulation.World;

/// <summary>
/// The clocks of a node. The wall clock is skewed, drifts and jumps; the monotonic one, which the world shares, is not
/// affected.
/// </summary>
internal sealed class NodeClock(SimWorld world, long offsetTicks, double driftPerSecond) : TimeProvider
{
    private static readonly DateTimeOffset Epoch = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private long _offsetTicks = offsetTicks;
    private long _setBackTicks;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <summary>The time by the largest offset that the clock has had. Other nodes may still count from such a reading.</summary>
    public DateTimeOffset Latest => GetUtcNow().AddTicks(_setBackTicks);

    public void Jump(long ticks) => (_offsetTicks, _setBackTicks) = (_offsetTicks + ticks, Math.Max(0, _setBackTicks - ticks));

    public override DateTimeOffset GetUtcNow() => Epoch.AddTicks(world.Now + _offsetTicks + (long)(world.Now * driftPerSecond));

    public override long GetTimestamp() => world.Now;
}
