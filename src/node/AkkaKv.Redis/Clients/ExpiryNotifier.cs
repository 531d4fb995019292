using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Clients;

/// <summary>Publishes the event "expired" to this node's subscribers of keyspace notifications, and to its tracking clients.</summary>
/// <remarks>
/// Every owner reports an expiry, so the loss of one loses no event, and repetitions are dropped here. An owner may have missed a
/// prolongation, so a read confirms that the key is gone. Watches do not carry expiries: many at once would overflow their buffers.
/// </remarks>
internal sealed class ExpiryNotifier
{
    private const string PollCall = "expired.take";
    private const string UnwatchedCall = "unwatched.take";
    private const int RememberedMax = 200_000;

    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly RedisNode _node;
    private bool _isRunning;

    public ExpiryNotifier(RedisNode node)
    {
        _node = node;
        node.Peers.Serve(PollCall, 2, call => node.Peers.Expired.TakeFor(call.Shown(1)));
        node.Peers.Serve(UnwatchedCall, 2, call => node.Peers.Unwatched.TakeFor(call.Shown(1)));
    }

    /// <summary>Call it after each subscription.</summary>
    public void Start()
    {
        lock (_lock)
        {
            if (!_isRunning)
                _ = Task.Run(PollAsync, CancellationToken.None);
            _isRunning = true;
        }
    }

    /// <summary>Invalidates the keys that have changed without a write's event. The first call makes all replicas report those.</summary>
    /// <returns>Whether there were any.</returns>
    /// <exception cref="RedisException">A node has refused the call.</exception>
    public async Task<bool> TakeUnwatchedAsync()
    {
        List<(EntryKey Key, long At)> changes = await TakeAsync(UnwatchedCall);
        foreach (EntryKey key in changes.Select(static one => one.Key).Distinct())
            _node.Tracker.Invalidate(key);
        return changes.Count > 0;
    }

    private async Task<List<(EntryKey Key, long At)>> TakeAsync(string call)
    {
        byte[][][] replies = await _node.Peers.AskAllAsync(Request.Of(call, Encoding.UTF8.GetBytes(_node.Members.Self)));
        if (Array.Exists(replies, ReportedKeys.HasGap))
            _node.Tracker.InvalidateAll();
        return [.. replies.SelectMany(ReportedKeys.Read)];
    }

    private bool Continues()
    {
        lock (_lock)
            return _isRunning = (_node.Subscriptions.HasKeyspace || _node.Tracker.IsWatching) && !_node.Stopping.IsCancellationRequested;
    }

    private async Task PollAsync()
    {
        (HashSet<(EntryKey Key, long At)> older, HashSet<(EntryKey Key, long At)> newer) = ([], []);
        int weight = 0;
        for (List<(EntryKey Key, long At)> early = []; Continues();)
        {
            try
            {
                bool hadChanges = _node.Tracker.IsWatching && await TakeUnwatchedAsync();
                List<(EntryKey Key, long At)> expiries = await TakeAsync(PollCall);
                (EntryKey Key, long At)[] added = [.. expiries.Where(newer.Add)];
                early.AddRange(added.Where(one => !older.Contains(one)));
                early = await PublishAsync(early);
                if ((weight += added.Sum(static one => EntryKey.WeightOf(one.Key.Name.Length))) > RememberedMax / 2)
                    (older, newer, weight) = (newer, [], 0);
                if (hadChanges || expiries.Count > 0)
                    continue;
            }
            catch (RedisException)
            {
                // Events may be missing, which a subscriber learns in this way.
                _node.Subscriptions.DisconnectKeyspace();
                _node.Tracker.InvalidateAll();
                early.Clear();
            }

            await Task.Delay(PollPeriod, _node.Clock, CancellationToken.None);
        }
    }

    /// <returns>Those that a read does not find expired yet, because clocks differ.</returns>
    private async Task<List<(EntryKey Key, long At)>> PublishAsync(List<(EntryKey Key, long At)> expiries)
    {
        const int ConcurrentReads = 32, Absent = -2;
        List<(EntryKey Key, long At)> early = [];
        foreach ((EntryKey Key, long At)[] some in expiries.OrderBy(static one => one.At).Chunk(ConcurrentReads))
        {
            long[] ends = await Task.WhenAll(some.Select(one => EndOfAsync(one.Key))).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            early.AddRange(some.Where((one, index) => ends[index] == one.At));
            foreach ((EntryKey key, _) in some.Where((_, index) => ends[index] == Absent))
            {
                _node.Notifier.Publish(key, "expired");
                _node.Tracker.Invalidate(key);
            }
        }

        return early;
    }

    private async Task<long> EndOfAsync(EntryKey key) => (await _node.Router.RunAsync(
        new(key, RequestOptions.Default, Resp: default, Request.Of("pexpiretime", key.Name.ToArray())))).Number;
}
