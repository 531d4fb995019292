using AkkaKv.Serving;

namespace AkkaKv.Redis.Clients;

/// <summary>Decides whether this node offers itself as a master. It does unless it stops or is cut off. See ADR 117.</summary>
/// <remarks>Until a client of the cluster has asked a Sentinel, the node calls itself a master and closes no connection.</remarks>
internal sealed class MasterRole(RedisNode node)
{
    // The nodes notice a split at different times, and StackExchange.Redis ignores an announcement while it checks its servers.
    private const int ChecksPerAnnouncement = 4;
    private const int Announcements = 5;

    private static readonly TimeSpan CheckPeriod = TimeSpan.FromMilliseconds(250);

    private int _isWatching;
    private volatile bool _isCutOff;
    private volatile bool _isWithdrawn;

    public bool IsOffered => !_isCutOff && !_isWithdrawn;

    /// <summary>The role in INFO, HELLO and ROLE. A replica is the only other one that clients know.</summary>
    public bool IsMaster => IsOffered || Volatile.Read(ref _isWatching) == 0;

    /// <summary>A Sentinel may have named this node.</summary>
    public void BeginWatch()
    {
        if (Interlocked.Exchange(ref _isWatching, 1) == 0)
            _ = WatchAsync();
    }

    /// <summary>From now on no Sentinel names this node.</summary>
    public void Withdraw()
    {
        _isWithdrawn = true;
        if (!IsMaster)
            node.Subscriptions.AnnounceRoles();
    }

    // Closed connections leave commands in doubt. So this follows the failure detector, and not the Sentinels' impatient polls.
    private async Task WatchAsync()
    {
        using var ticks = new PeriodicTimer(CheckPeriod, node.Clock);
        IReadOnlyList<string> peers = [];
        int checksLeft = 0;
        while (await ticks.WaitForNextTickAsync() && !node.Stopping.IsCancellationRequested)
        {
            (IReadOnlyList<string> formerPeers, bool wasCutOff) = (peers, _isCutOff);
            peers = node.Members.ReachablePeers;
            _isCutOff = node.Members.SideOf([.. peers, node.Members.Self]) == SplitSide.CutOff;
            if (_isCutOff && !wasCutOff)
                Disconnect();

            // A master that has lost its power closes no connection, and it may have been the only Sentinel that a client listens to.
            if (_isCutOff != wasCutOff || formerPeers.Except(peers).Any())
                checksLeft = Announcements * ChecksPerAnnouncement;
            if (checksLeft > 0 && checksLeft-- % ChecksPerAnnouncement == 0)
                node.Subscriptions.AnnounceRoles();
        }
    }

    // Most clients ask a Sentinel again only when their connection ends.
    private void Disconnect()
    {
        foreach (RedisClient client in node.Clients.Values.Where(static one => one.SpeaksRedis && !one.IsSentinel))
            client.Output.Abort();
        node.Announcer.AnnounceCutOff();
    }
}
