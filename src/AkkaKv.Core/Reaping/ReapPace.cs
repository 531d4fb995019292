namespace AkkaKv.Core.Reaping;

/// <summary>Lets a sweep remove keys faster than they die, without crowding out the clients when it has a large backlog.</summary>
/// <param name="backlogKeysPerSecond">For all partitions together.</param>
internal sealed class ReapPace(double backlogKeysPerSecond)
{
    private (long Deaths, TimeSpan At)? _last;
    private double _deathsPerSecond;

    public void Observe(long deaths, TimeSpan now)
    {
        if (_last is { } last && now > last.At)
            _deathsPerSecond = (deaths - last.Deaths) / (now - last.At).TotalSeconds;
        _last = (deaths, now);
    }

    /// <summary>The time that a batch should take.</summary>
    public TimeSpan TimeFor(int keys, int partitions) =>
        TimeSpan.FromSeconds(keys / ((2 * _deathsPerSecond) + (backlogKeysPerSecond / partitions)));

    /// <summary>The keys that a batch needs to keep that pace, when its turn and the answers take so long.</summary>
    public int KeysFor(TimeSpan batchTime) => int.CreateSaturating(2 * _deathsPerSecond * batchTime.TotalSeconds);
}
