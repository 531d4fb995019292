using System.IO.Hashing;
using System.Collections.Concurrent;
using System.Text;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Logs;

/// <summary>Divides the logs among the writing processes, so that they do not compete. Safety does not depend on it.</summary>
internal sealed class LogAssignment
{
    private const string Key = "writers";
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private readonly ulong _self;
    private readonly CellStore _cells;
    private readonly LayoutOptions _options;
    private readonly SharedJob _refreshing;
    private readonly Lazy<Task> _joining;

    // Logs with a read that is late.
    private readonly ConcurrentDictionary<int, Task> _late = new();
    private volatile int[] _own = [];
    private long _refreshedAt;

    public LogAssignment(CellStore cells, LayoutOptions options)
    {
        (_cells, _options, _refreshing) = (cells, options, cells.Bucket.Share(RefreshAsync));
        _self = cells.Bucket.NewId();
        _joining = new Lazy<Task>(() => _refreshing.JoinAsync().EndsWithinAsync(options.Patience, Clock));
    }

    public int Writers { get; private set; } = 1;

    /// <summary>Another instance after each change. Reading it keeps this process among the writers.</summary>
    public int[] Own
    {
        get
        {
            if (Clock.GetElapsedTime(_refreshedAt) > _options.PollInterval)
            {
                _refreshedAt = Clock.GetTimestamp();
                _ = _refreshing.JoinAsync();
            }

            return _own;
        }
    }

    private TimeProvider Clock => _cells.Bucket.Clock;

    public Task JoinAsync() => _joining.Value;

    /// <summary>By rendezvous hashing, so that few actors move when the own logs change.</summary>
    public int LogOf(string stream)
    {
        byte[] name = Encoding.ASCII.GetBytes(stream);
        int[] own = _own;
        return own.Union(Enumerable.Range(0, _options.ActiveLogs))
            .MaxBy(log =>
                (_late.GetValueOrDefault(log) is not { IsCompleted: false }, own.Contains(log), XxHash64.HashToUInt64(name, log)));
    }

    /// <summary>Gives a log no further actors until this read of it has ended.</summary>
    public void Avoid(int log, Task read) => _late[log] = read;

    private async Task RefreshAsync()
    {
        WriterList list = (await _cells.UpdateAsync<WriterList>(Key, Renew)).Value;
        Writers = list.Writers.Count;

        // Beside other writers, an entry also costs a step of the stamper and a read by the indexer. Fewer logs have fewer entries.
        int[] share = [.. list.Writers.Single(writer => writer.Id == _self).Logs];
        int used = Math.Max(1, share.Length / Math.Max(1, Writers - 1));
        int[] own = [.. share.Take(used).DefaultIfEmpty((int)(_self % (ulong)_options.Logs)).Order()];
        if (!own.SequenceEqual(_own))
            _own = own;
    }

    private bool Renew(WriterList list)
    {
        long now = Clock.GetUtcNow().UtcTicks;
        WriterInfo self = list.Writers.FirstOrDefault(writer => writer.Id == _self) ?? new WriterInfo { Id = _self };
        if (Math.Abs(now - self.Ticks) < Lifetime.Ticks / 4)
            return false;
        self.Ticks = now;
        WriterInfo[] live = [.. list.Writers.Where(writer => writer.Id != _self && now - writer.Ticks < Lifetime.Ticks), self];
        int logs = Math.Clamp(live.Length, _options.ActiveLogs, _options.Logs);
        foreach (int free in Enumerable.Range(0, logs).Except(live.SelectMany(static writer => writer.Logs)).ToArray())
            live.MinBy(CountOf)!.Logs.Add(free);
        while ((live.MaxBy(CountOf)!.Logs, live.MinBy(CountOf)!.Logs) is var (most, fewest) && most.Count > fewest.Count + 1)
        {
            fewest.Add(most[^1]);
            most.RemoveAt(most.Count - 1);
        }

        list.Writers.Clear();
        list.Writers.AddRange(live);
        return true;

        static int CountOf(WriterInfo writer) => writer.Logs.Count;
    }
}
