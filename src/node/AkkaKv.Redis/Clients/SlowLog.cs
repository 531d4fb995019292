using System.Collections.Concurrent;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>The last commands of this node's clients that took long. It never keeps a password.</summary>
internal sealed class SlowLog(TimeProvider clock)
{
    public const int EntriesMax = 128;

    private readonly ConcurrentQueue<Entry> _entries = new();
    private long _count;

    /// <summary>Negative turns the log off.</summary>
    public long ThresholdMicros { get; set; } = 10_000;

    public IEnumerable<Reply> NewestFirst => _entries.Reverse()
        .Select(static one => Reply.Array(one.Id, one.AtSeconds, one.Micros, Reply.Array([.. one.Parts]), one.Address, one.Client));

    /// <param name="show">Chooses the parts to keep.</param>
    /// <returns>False when the command was not slow.</returns>
    public bool TryRecord(RedisClient client, Request request, TimeSpan time, Func<Request, IEnumerable<string>> show)
    {
        long micros = time.Ticks / TimeSpan.TicksPerMicrosecond;
        if (ThresholdMicros < 0 || micros < ThresholdMicros || request.Name == "auth" || client.Login.IsMissing)
            return false;
        long id = Interlocked.Increment(ref _count) - 1;
        _entries.Enqueue(new Entry(id, clock.GetUtcNow().ToUnixTimeSeconds(), micros, [.. show(request)], client.Address, client.Name));
        if (_entries.Count > EntriesMax)
            _entries.TryDequeue(out _);
        return true;
    }

    public void Clear() => _entries.Clear();

    private sealed record Entry(long Id, long AtSeconds, long Micros, string[] Parts, string Address, string Client);
}
