using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Replication;

/// <summary>Lets the applied entries of a node's logs give way to the users' data. They only spare a lagging member its snapshot.</summary>
internal sealed class KeptEntries
{
    // A cache with less room than this share of its keys soon evicts for space.
    private const double CacheRoomMin = 0.125;

    // Fewer bytes are not worth a timer in an idle node.
    private const long WatchedBytesMin = 1 << 20;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    private TimeSpan _checkAt;
    private bool _isShort;

    /// <summary>When a pass is due although the logs are idle, because plain writes may fill the store; null for never.</summary>
    public TimeSpan? Deadline { get; private set; }

    public void Pass(IActorContext context, GroupStore store)
    {
        if (store.State != LoadState.Loaded)
            return;
        bool isDue = context.Now >= _checkAt;
        if (isDue)
        {
            _isShort = context.Store.Shortage is not null || context.Store.Eviction?.ExcessShare > -CacheRoomMin;
            _checkAt = context.Now + CheckInterval;
        }

        if (_isShort)
            store.GiveWay(context.Store.IsFull, marks: isDue);
        if (isDue || Deadline is null)
            Deadline = store.KeptBytes >= WatchedBytesMin ? context.Now + IdleInterval : null;
    }
}
