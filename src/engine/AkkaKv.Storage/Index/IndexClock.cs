using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Index;

/// <summary>Monotonic time since the store has opened, in four bytes. A time is rounded up, so no age is too high.</summary>
internal sealed class IndexClock
{
    /// <summary>The latest time of a record that the opening has found. An earlier one is 1 plus the marks before the record.</summary>
    public const uint Opening = 1 << 16;

    // Enough for 34 years.
    private const long UnitTicks = TimeSpan.TicksPerSecond / 4;

    private TimeProvider? _time;
    private long _openedAt;

    /// <summary>Null in a store without a log.</summary>
    public TimeMarks? Marks { get; set; }

    public bool IsOpen => _time is not null;

    public uint Now => IsOpen ? Opening + 1 + (uint)(Elapsed.Ticks / UnitTicks) : Opening;

    public TimeSpan Elapsed => _time?.GetElapsedTime(_openedAt) ?? TimeSpan.Zero;

    public void Open(TimeProvider time) => (_time, _openedAt) = (time, time.GetTimestamp());

    /// <summary>The time of a record that an earlier process has written.</summary>
    public uint TimeOf(LogPosition at) => Marks?.CountBefore(at) is { } marks ? Math.Min(1 + (uint)marks, Opening) : Opening;

    public TimeSpan AgeOf(uint time) => time < Opening
        ? Elapsed + Marks!.AgeAfter((int)time - 1)
        : new(Math.Max(0, Elapsed.Ticks - ((time - Opening) * UnitTicks)));

    /// <summary>The latest time that has this age; at least <see cref="Opening"/>.</summary>
    public uint Before(TimeSpan age) => age <= TimeSpan.Zero ? Now : Opening + (uint)Math.Max(0, (Elapsed - age).Ticks / UnitTicks);
}
