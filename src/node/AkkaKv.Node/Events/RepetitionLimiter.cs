namespace AkkaKv.Node.Events;

/// <summary>
/// Limits how often lines of one kind are logged, and counts those left out. A client, a peer or a job that fails again and again
/// must not fill the disk that holds the log. Any thread may call it.
/// </summary>
/// <param name="linesMax">Lines of one kind within any minute.</param>
/// <param name="kindsMax">The kinds that are counted separately. All further ones count as one kind, which limits the memory.</param>
internal sealed class RepetitionLimiter(int linesMax, int kindsMax, TimeProvider clock)
{
    private const string Others = "";

    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Kind> _kinds = new(StringComparer.Ordinal);

    /// <summary>Whether the next line of a kind may be logged.</summary>
    /// <param name="leftOut">The lines of this kind that were left out since the last one that was logged.</param>
    public bool TryPass(string name, out long leftOut)
    {
        lock (_gate)
        {
            long now = clock.GetTimestamp();
            Kind kind = KindOf(name, now);
            leftOut = 0;
            if (RecentLinesOf(kind, now) >= linesMax)
            {
                kind.LeftOut++;
                return false;
            }

            kind.LoggedAt.Enqueue(now);
            (leftOut, kind.LeftOut) = (kind.LeftOut, 0);
            return true;
        }
    }

    /// <summary>Adds to a line how many like it were left out before it.</summary>
    public static string WithCount(string text, long leftOut) =>
        leftOut == 0 ? text : $"{text} ({leftOut} like it were not logged in the last minutes.)";

    private Kind KindOf(string name, long now)
    {
        if (_kinds.TryGetValue(name, out Kind? known))
            return known;
        if (_kinds.Count >= kindsMax)
            RemovePast(now);
        if (_kinds.Count >= kindsMax && name != Others)
            return KindOf(Others, now);
        return _kinds[name] = new Kind();
    }

    private void RemovePast(long now)
    {
        foreach ((string name, Kind kind) in _kinds)
        {
            if (RecentLinesOf(kind, now) == 0)
                _kinds.Remove(name);
        }
    }

    private int RecentLinesOf(Kind kind, long now)
    {
        while (kind.LoggedAt.TryPeek(out long oldest) && clock.GetElapsedTime(oldest, now) >= Window)
            kind.LoggedAt.Dequeue();
        return kind.LoggedAt.Count;
    }

    private sealed class Kind
    {
        public Queue<long> LoggedAt { get; } = new();

        public long LeftOut { get; set; }
    }
}
