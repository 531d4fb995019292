using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Clients;

/// <summary>Publishes the event "expired" to this node's subscribers of keyspace notifications, while it has some.</summary>
/// <remarks>
/// Every owner reports an expiry, so the loss of one loses no event, and repetitions are dropped here. An owner may have missed a
/// prolongation, so a read confirms that the key is gone. Watches do not carry expiries: many at once would overflow their buffers.
/// </remarks>
internal sealed class ExpiryNotifier
{
    private const string PollCall = "expired.take";
    private const int RememberedMax = 200_000;

    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly RedisNode _node;
    private bool _isRunning;

    public ExpiryNotifier(RedisNode node)
    {
        _node = node;
        node.Peers.Serve(PollCall, 2, call => node.Peers.Expired.TakeFor(call.Shown(1)));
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

    private static (EntryKey Key, long At) ExpiryOf(Request row) =>
        (new EntryKey(RedisClient.Buckets[RedisClient.DatabaseOf(row.Integer(0))], row[1]), row.Integer(2));

    private bool Continues()
    {
        lock (_lock)
            return _isRunning = _node.Subscriptions.HasKeyspace && !_node.Stopping.IsCancellationRequested;
    }

    private async Task PollAsync()
    {
        (HashSet<(EntryKey Key, long At)> older, HashSet<(EntryKey Key, long At)> newer) = ([], []);
        while (Continues())
        {
            try
            {
                byte[][][] replies = await _node.Peers.AskAllAsync(Request.Of(PollCall, Encoding.UTF8.GetBytes(_node.Members.Self)));
                await PublishAsync([.. replies.SelectMany(static parts => parts.Chunk(3)).Where(static row => row.Length == 3)
                    .Select(static row => ExpiryOf(new Request(row))).Where(one => newer.Add(one) && !older.Contains(one))
                    .Select(static one => one.Key)]);
                if (newer.Count > RememberedMax / 2)
                    (older, newer) = (newer, []);
                if (Array.Exists(replies, static parts => parts.Length > 0))
                    continue;
            }
            catch (RedisException)
            {
                // Events may be missing, which a subscriber learns in this way.
                _node.Subscriptions.DisconnectKeyspace();
            }

            await Task.Delay(PollPeriod, _node.Clock, CancellationToken.None);
        }
    }

    private async Task PublishAsync(EntryKey[] keys)
    {
        const int ConcurrentReads = 32;
        foreach (EntryKey[] some in keys.Chunk(ConcurrentReads))
        {
            Reply[] found = await Task.WhenAll(some.Select(ExistsAsync)).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            foreach (EntryKey key in some.Where((_, index) => found[index].Number == 0))
                _node.Notifier.Publish(key, "expired");
        }
    }

    private async Task<Reply> ExistsAsync(EntryKey key) => await _node.Router.RunAsync(
        new KeyOperation([new UsedKey(key)], RequestOptions.Default, Resp: default, [Request.Of("exists", key.Name.ToArray())]));
}
