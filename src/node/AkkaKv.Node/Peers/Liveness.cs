namespace AkkaKv.Node.Peers;

/// <summary>How long a connection has received nothing, counted in ticks of the timer that watches it.</summary>
/// <remarks>
/// A clock would also count the time in which this process was paused or starved. In that time it sent no ping and read no answer, so the
/// silence says nothing about the peer. Closing the connection would lose its messages. Cassandra's failure detector ignores local pauses
/// for the same reason.
/// </remarks>
/// <param name="interval">The interval of the timer, which skips the ticks that it misses.</param>
internal sealed class Liveness(TimeSpan interval)
{
    private int _silentTicks;

    public void HeardNow() => Volatile.Write(ref _silentTicks, 0);

    /// <summary>Counts a tick, and returns the length of the silence.</summary>
    public TimeSpan Tick() => Interlocked.Increment(ref _silentTicks) * interval;
}
