namespace AkkaKv.Core.Kernel;

/// <summary>The time by which values expire: the median of the members' wall clocks. Immutable. See ADR 87.</summary>
/// <remarks>
/// A reading is a member's wall clock in Unix milliseconds minus this node's monotonic clock. So a jump of this node's wall clock is
/// outvoted at once.
/// </remarks>
public sealed class ClusterClock
{
    /// <summary>The largest error of a reading. A node whose clock is this near to the median uses its own.</summary>
    public const long ToleranceMillis = 500;

    /// <summary>A running node sets its clock about once a second. A gap of this length counts as a pause of the process.</summary>
    internal static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(1500);

    private readonly long[] _reachable;
    private readonly long[] _voting;
    private readonly int _members;

    /// <param name="reachable">The readings of the other reachable members.</param>
    /// <param name="absent">The last readings of unreachable members. They may be outdated, so they only break a tie.</param>
    /// <param name="members">All members, with this node.</param>
    /// <param name="now">The monotonic clock.</param>
    public ClusterClock(IEnumerable<long> reachable, IEnumerable<long> absent, int members, TimeSpan now)
    {
        (_reachable, _members) = ([.. reachable.Order()], members);
        _voting = Array.FindAll(_reachable, IsSet);
        if (_voting.Length % 2 == 1 && absent.Where(IsSet).Order().ToArray() is [_, ..] earlier)
            _voting = [.. _voting.Append(earlier[earlier.Length / 2]).Order()];

        bool IsSet(long reading) => reading + (long)now.TotalMilliseconds >= PeerClocks.FirstPlausibleMillis;
    }

    private ClusterClock(ClusterClock other, ClockHistory history) =>
        (_reachable, _voting, _members, History) = (other._reachable, other._voting, other._members, history);

    /// <summary>The node's own clock, which no majority confirms.</summary>
    public static ClusterClock Own { get; } = new([], [], int.MaxValue, TimeSpan.Zero);

    internal ClockHistory History { get; } = ClockHistory.Empty;

    /// <summary>A member is unreachable, or has not told its time since it has returned.</summary>
    internal bool LacksMembers { get; init; }

    /// <summary>A reachable member has not told its time yet, so the median may leap within seconds.</summary>
    internal bool AwaitsReadings { get; init; }

    // The monotonic times between which the process has run without a pause.
    private (TimeSpan Since, TimeSpan Until) Awake { get; init; }

    /// <summary>The median. Of two in the middle it is the earlier one, by which no value expires too soon.</summary>
    /// <param name="wall">This node's wall clock.</param>
    /// <param name="now">Its monotonic clock.</param>
    public DateTimeOffset At(DateTimeOffset wall, TimeSpan now)
    {
        if (_voting.Length == 0)
            return wall;
        (long own, long elapsed) = (wall.ToUnixTimeMilliseconds(), (long)now.TotalMilliseconds);
        long median = elapsed + (own < PeerClocks.FirstPlausibleMillis
            ? _voting[(_voting.Length - 1) / 2]
            : Ranked(_voting, own - elapsed, _voting.Length / 2));
        return Math.Abs(median - own) <= ToleranceMillis ? wall
            : DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(median, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
    }

    /// <summary>The latest Unix milliseconds that the clocks of a majority of all members have passed; 0 when too few are known.</summary>
    public long PassedByMajority(DateTimeOffset wall, TimeSpan now)
    {
        (int rank, long elapsed) = (_reachable.Length - (_members / 2), (long)now.TotalMilliseconds);
        return rank < 0 ? 0 : elapsed + Ranked(_reachable, wall.ToUnixTimeMilliseconds() - elapsed, rank) - ToleranceMillis;
    }

    /// <summary>This clock as the successor of another one, whose history it continues.</summary>
    internal ClusterClock After(ClusterClock previous, DateTimeOffset wall, TimeSpan now) =>
        new(this, previous.History.With([.. _reachable, ReadingOf(wall, now), ReadingOf(At(wall, now), now)], now))
        {
            LacksMembers = LacksMembers,
            AwaitsReadings = AwaitsReadings,
            Awake = (now - previous.Awake.Until < PauseMin ? previous.Awake.Since : now, now),
        };

    private static long ReadingOf(DateTimeOffset time, TimeSpan now) => time.ToUnixTimeMilliseconds() - (long)now.TotalMilliseconds;

    // The element at this place if the own reading were inserted among the sorted others.
    private static long Ranked(long[] others, long own, int rank) =>
        Math.Clamp(own, rank > 0 ? others[rank - 1] : long.MinValue, rank < others.Length ? others[rank] : long.MaxValue);
}
