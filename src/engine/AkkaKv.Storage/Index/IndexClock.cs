namespace AkkaKv.Storage.Index;

/// <summary>Monotonic time since the store has opened, in four bytes. A time is rounded up, so no age is too high.</summary>
internal sealed class IndexClock
{
    /// <summary>The time of all records that the opening has found.</summary>
    public const uint Opening = 1;

    // Enough for 34 years.
    private const long UnitTicks = TimeSpan.TicksPerSecond / 4;

    private TimeProvider? _time;
    private long _openedAt;

    public bool IsOpen => _time is not null;

    public uint Now => IsOpen ? Opening + 1 + (uint)(Elapsed.Ticks / UnitTicks) : Opening;

    public TimeSpan Elapsed => _time?.GetElapsedTime(_openedAt) ?? TimeSpan.Zero;

    public void Open(TimeProvider time) => (_time, _openedAt) = (time, time.GetTimestamp());

    public TimeSpan AgeOf(uint time) => new(Math.Max(0, Elapsed.Ticks - ((time - Opening) * UnitTicks)));

    /// <summary>The latest time that has this age; at least <see cref="Opening"/>.</summary>
    public uint Before(TimeSpan age) => age <= TimeSpan.Zero ? Now : Opening + (uint)Math.Max(0, (Elapsed - age).Ticks / UnitTicks);
}
