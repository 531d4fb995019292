using System.Collections.Concurrent;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>The last commands of this node's clients that took long. It never keeps a password.</summary>
internal sealed class SlowLog(TimeProvider clock)
{
    public const int EntriesMax = 128;

    private readonly ConcurrentQueue<Reply> _entries = new();
    private long _count;

    /// <summary>Negative turns the log off.</summary>
    public long ThresholdMicros { get; set; } = 10_000;

    public IEnumerable<Reply> NewestFirst => _entries.Reverse();

    /// <param name="show">Chooses the parts to keep.</param>
    /// <returns>False when the command was not slow.</returns>
    public bool TryRecord(RedisClient client, Request request, long startedAt, Func<Request, IEnumerable<string>> show)
    {
        long micros = (long)clock.GetElapsedTime(startedAt).TotalMicroseconds;
        if (ThresholdMicros < 0 || micros < ThresholdMicros || request.Name == "auth" || client.Login.IsMissing)
            return false;
        Reply command = Reply.Array([.. show(request)]);
        _entries.Enqueue(Reply.Array(
            Interlocked.Increment(ref _count) - 1, clock.GetUtcNow().ToUnixTimeSeconds(), micros, command, client.Address, client.Name));
        if (_entries.Count > EntriesMax)
            _entries.TryDequeue(out _);
        return true;
    }

    public void Clear() => _entries.Clear();
}
