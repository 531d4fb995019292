using System.Collections.Concurrent;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>The counters of INFO, since the node's start.</summary>
internal sealed class CommandCounts(TimeProvider clock)
{
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, CommandCount> _byName = new(StringComparer.Ordinal);
    private (long At, long Commands, long PerSecond) _sample = (clock.GetTimestamp(), 0, 0);
    private long _connections;

    public long Connections => Volatile.Read(ref _connections);

    public long Hits => Lookups.Sum(static one => one.Calls - one.Failures - one.Nulls);

    public long Misses => Lookups.Sum(static one => one.Nulls);

    public IEnumerable<CommandCount> All => _byName.Values.OrderBy(static one => one.Name, StringComparer.Ordinal);

    public ConcurrentDictionary<string, long> ErrorsByKind { get; } = new(StringComparer.Ordinal);

    public long Errors => ErrorsByKind.Values.Sum();

    public long Commands => _byName.Values.Sum(static one => one.Calls);

    private IEnumerable<CommandCount> Lookups => _byName.Values.Where(static one => one.Name is "get" or "getex" or "getdel" or "hget");

    /// <returns>Its number.</returns>
    public long AddConnection() => Interlocked.Increment(ref _connections);

    public CommandCount Of(string command) => _byName.GetOrAdd(command, static name => new CommandCount(name));

    public void AddError(string kind) => ErrorsByKind.AddOrUpdate(kind, 1, static (_, count) => count + 1);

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

/// <summary>The calls of one command.</summary>
internal sealed class CommandCount(string name)
{
    private long _calls;
    private long _nulls;
    private long _failures;
    private long _ticks;

    public string Name => name;

    public long Calls => Volatile.Read(ref _calls);

    public long Nulls => Volatile.Read(ref _nulls);

    public long Failures => Volatile.Read(ref _failures);

    /// <summary>From the start of each call to its reply.</summary>
    public long Micros => Volatile.Read(ref _ticks) / TimeSpan.TicksPerMicrosecond;

    public void Add(Reply reply, TimeSpan time)
    {
        Interlocked.Increment(ref _calls);
        Interlocked.Add(ref _ticks, time.Ticks);
        if (reply.IsError || reply.IsNull)
            Interlocked.Increment(ref reply.IsError ? ref _failures : ref _nulls);
    }
}
