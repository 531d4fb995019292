using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>The counters of INFO, since the node's start.</summary>
internal sealed class CommandCounts(TimeProvider clock)
{
    private readonly Lock _lock = new();
    private (long At, long Commands, long PerSecond) _sample = (clock.GetTimestamp(), 0, 0);
    private long _connections;
    private long _hits;
    private long _misses;
    private long _errors;
    private long _others;

    public long Connections => Volatile.Read(ref _connections);

    public long Hits => Volatile.Read(ref _hits);

    public long Misses => Volatile.Read(ref _misses);

    public long Errors => Volatile.Read(ref _errors);

    public long Commands => Hits + Misses + Errors + Volatile.Read(ref _others);

    /// <returns>Its number.</returns>
    public long AddConnection() => Interlocked.Increment(ref _connections);

    public void Add(string command, Reply reply) => Interlocked.Increment(ref reply.IsError ? ref _errors
        : ref command is not ("get" or "getex" or "getdel" or "hget") ? ref _others
        : ref reply.IsNull ? ref _misses
        : ref _hits);

    /// <summary>The mean since the previous sample, which is at least a second earlier.</summary>
    public long SamplePerSecond()
    {
        lock (_lock)
        {
            if (clock.GetElapsedTime(_sample.At).TotalSeconds is >= 1 and var seconds)
                _sample = (clock.GetTimestamp(), Commands, (long)((Commands - _sample.Commands) / seconds));
            return _sample.PerSecond;
        }
    }
}
