namespace AkkaKv.Core.AntiEntropy;

/// <summary>A part of each day in UTC; from later than to spans midnight; equal ends mean the whole day.</summary>
public readonly record struct DailyWindow(TimeOnly From, TimeOnly To)
{
    /// <summary>True at that wall-clock time.</summary>
    public bool Contains(DateTimeOffset now) => From == To || TimeOnly.FromDateTime(now.UtcDateTime).IsBetween(From, To);
}

/// <summary>The frequency and the bounds of comparisons between replicas.</summary>
public sealed record AntiEntropyOptions
{
    /// <summary>Each partition is compared with each of its other owners about once in this time.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The time of day of scheduled comparisons; null for always. A repair on command does not wait for it.</summary>
    public DailyWindow? Window { get; init; }

    /// <summary>Partition pairs that this node compares at a time.</summary>
    public int ExchangesMax { get; init; } = 1;

    /// <summary>An exchange that receives no reply for this long is given up, and tried again later from the root.</summary>
    public TimeSpan StepTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>A tree that is being rebuilt is polled after 4 ms at first, then after twice the time, up to this.</summary>
    public TimeSpan RebuildPoll { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>An exchange that takes longer is reported to the host once, for the node's log.</summary>
    public TimeSpan LongExchange { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>An exchange is given up when a tree is still being rebuilt after this; the pair is compared again later.</summary>
    public TimeSpan RebuildPatience { get; init; } = TimeSpan.FromMinutes(30);

    /// <summary>
    /// A failed pair is tried again after a random time between this and twice this, so that two nodes do not keep colliding.
    /// </summary>
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The pause after each step while client requests are as fast as usual.</summary>
    public TimeSpan PauseMin { get; init; } = TimeSpan.FromMilliseconds(2);

    /// <summary>The longest pause, while client requests are slower than usual.</summary>
    public TimeSpan PauseMax { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>About how many keys are compared by version in one step.</summary>
    public int StepKeys { get; init; } = 2048;

    /// <summary>Objects that are moved before the next pause.</summary>
    public int StepMoves { get; init; } = 64;

    /// <summary>Objects that move at a time.</summary>
    public int MovesMax { get; init; } = 16;

    /// <summary>No further object starts to move while more bytes than this are moving.</summary>
    public long MoveBytesMax { get; init; } = 1 << 20;

    /// <summary>Keys of one step that are held in memory; an exchange with more is given up. No correct peer lists as many.</summary>
    public int HeldKeysMax { get; init; } = 200_000;

    /// <summary>The bytes of objects that comparisons move between this node and other datacenters; 0 for no limit.</summary>
    public long FarBytesPerSecondMax { get; init; } = 8 << 20;
}
