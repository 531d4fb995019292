namespace AkkaKv.Core.Reaping;

/// <summary>Lets a sweep remove keys faster than they die, without crowding out the clients when it has a large backlog.</summary>
/// <param name="backlogKeysPerSecond">For all partitions together.</param>
internal sealed class ReapPace(double backlogKeysPerSecond)
{
    // Removals outrun deaths by this factor, so a backlog shrinks under any load.
    private const double Lead = 1.5;

    // Beyond that, the sweeps of all partitions together work for this share of the time. Slow batches show that the nodes are busy.
    private const double WorkingShare = 0.25;
    private const double BacklogShareMin = 0.125;

    private (long Deaths, TimeSpan At)? _last;
    private double _deathsPerSecond;
    private long _agreed;

    public void Observe(long deaths, TimeSpan now)
    {
        if (_last is { } last && now > last.At)
            _deathsPerSecond = (deaths - last.Deaths) / (now - last.At).TotalSeconds;
        _last = (deaths, now);
    }

    /// <summary>Counts the removals of any member's sweep. Several holders sweep an old backlog, and share one pace.</summary>
    public void OnAgreed(int keys) => _agreed += keys;

    /// <summary>The time from the start of a batch to that of the next one.</summary>
    /// <param name="turn">How long the batch has worked and waited for the members.</param>
    public TimeSpan TakeTimeFor(int keys, TimeSpan turn, int partitions, int owners)
    {
        (long removed, _agreed) = (Math.Clamp(_agreed, keys, (long)keys * owners), 0);
        double spare = Math.Clamp(WorkingShare * keys / turn.TotalSeconds, BacklogShareMin * backlogKeysPerSecond, backlogKeysPerSecond);
        return TimeSpan.FromSeconds(removed / ((Lead * _deathsPerSecond) + (spare / partitions)));
    }

    /// <summary>The keys that a batch needs to keep that pace, when its turn and the answers take so long.</summary>
    public int KeysFor(TimeSpan batchTime) => int.CreateSaturating(2 * _deathsPerSecond * batchTime.TotalSeconds);
}
