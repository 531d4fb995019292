using System.Collections.Concurrent;
using System.Net.Sockets;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Moving;

/// <summary>Asks one Sentinel once, and from then on only listens to all of them. It increments a key, and repeats no call.</summary>
internal sealed class ListeningClient : IAsyncDisposable
{
    private readonly ConcurrentDictionary<int, RawClient> _listeners = new();
    private readonly ConcurrentQueue<(long DueMillis, int Port)> _announced = new();
    private readonly string _name;
    private readonly Task[] _loops;
    private volatile int _master;
    private volatile bool _isStopped;
    private int _writes;

    /// <param name="delay">Its time from an announcement to the move.</param>
    public ListeningClient(string name, int[] sentinels, string subscription, TimeSpan delay = default)
    {
        using var first = new RawClient(sentinels[0]);
        (_name, _master) = (name, int.Parse(first.Ask($"sentinel get-master-addr-by-name {name}").Split('$')[^1]));
        _loops = [RepeatAsync(Write, Errors.Enqueue), .. sentinels.Select(port => RepeatAsync(() => Listen(port, subscription, delay), _ => { }))];
    }

    /// <summary>As Jedis does, it also asks each Sentinel to which it connects, even one that has just started.</summary>
    public bool AsksAgain { get; init; }

    public string Name => _name;

    public int Master => _master;

    public int Subscriptions => _listeners.Count;

    public int Writes => Volatile.Read(ref _writes);

    public ConcurrentQueue<string> Errors { get; } = new();

    public async ValueTask DisposeAsync()
    {
        _isStopped = true;
        foreach (RawClient listener in _listeners.Values)
            listener.Send("quit");
        await Task.WhenAll(_loops);
    }

    private async Task RepeatAsync(Action converse, Action<string> failed)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!_isStopped && await pace.WaitForNextTickAsync())
        {
            try
            {
                await Task.Factory.StartNew(converse, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }
            catch (Exception failure) when (failure is IOException or SocketException)
            {
                failed(failure.Message);
            }
        }
    }

    private int FollowAnnouncements()
    {
        while (_announced.TryPeek(out var next) && next.DueMillis <= Environment.TickCount64 && _announced.TryDequeue(out _))
            _master = next.Port;
        return _master;
    }

    private void Write()
    {
        int port = FollowAnnouncements();
        using var connection = new RawClient(port);
        while (port == FollowAnnouncements() && !_isStopped)
        {
            DateTime sent = DateTime.UtcNow;
            if (connection.Ask($"incr {_name}") is not [':', ..] and var error)
                throw new IOException($"{_name} at {port}, from {sent:HH:mm:ss.fff} to {DateTime.UtcNow:HH:mm:ss.fff}: {error}");
            Interlocked.Increment(ref _writes);
        }
    }

    private void Listen(int port, string subscription, TimeSpan delay)
    {
        using var listener = new RawClient(port);
        if (AsksAgain && listener.Ask($"sentinel get-master-addr-by-name {_name}").Split('$') is [_, _, var named])
            _master = int.Parse(named);
        if (listener.Ask(subscription)[0] == '-')
            return;
        try
        {
            for (_listeners[port] = listener; !_isStopped;)
            {
                if (listener.Read().Split(' ') is [.., "$+switch-master", var name, _, _, "127.0.0.1", var next] && name == $"${_name}")
                    _announced.Enqueue((Environment.TickCount64 + (long)delay.TotalMilliseconds, int.Parse(next)));
            }
        }
        finally
        {
            _listeners.TryRemove(port, out _);
        }
    }
}
