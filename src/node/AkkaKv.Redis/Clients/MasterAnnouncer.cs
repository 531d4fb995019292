using System.Text;
using AkkaKv.Commands.Protocol;
using AkkaKv.Serving;

namespace AkkaKv.Redis.Clients;

/// <summary>Publishes "+sdown" and "+switch-master" when a node dies or stops. Some clients never ask again. See ADR 117.</summary>
/// <remarks>Any node may have been named once, so each loss is announced. A return is not: the present master still works.</remarks>
internal sealed class MasterAnnouncer
{
    private const string SwitchCall = "sentinel.switch";

    // A busy node may miss a poll. Polls are counted instead of time, so that a pause of this process loses no other node.
    private const int MissedPollsMax = 4;
    private const int SuccessorSearchesMax = 4;

    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(250);

    // Lettuce acts on an announcement after 5 s.
    private static readonly TimeSpan MoveTimeMax = TimeSpan.FromSeconds(7);

    private readonly Lock _lock = new();
    private readonly RedisNode _node;
    private Task<LiveNode[]>? _firstPoll;

    public MasterAnnouncer(RedisNode node)
    {
        _node = node;
        node.Peers.Serve(SwitchCall, 2, call => [Request.Digits(Publish(call[1]))]);
    }

    private IEnumerable<byte[]> Names =>
        (_node.Sentinel?.Names ?? []).Select(Encoding.UTF8.GetBytes).Union(_node.LiveNodes.Names.ToArray(), BytesComparer.Instance);

    /// <summary>Subscribes once the live nodes are known, so that no later loss is missed.</summary>
    public async ValueTask SubscribeAsync(Action subscribe)
    {
        while (true)
        {
            Task<LiveNode[]> first;
            lock (_lock)
            {
                if (_firstPoll is null)
                    _ = WatchAsync(_firstPoll = _node.LiveNodes.FindAsync(forClient: true));
                first = _firstPoll;
            }

            await first;
            lock (_lock)
            {
                if (_firstPoll != first)
                    continue;
                subscribe();
                return;
            }
        }
    }

    /// <summary>Has all Sentinels name another node, and keeps this one serving while their clients move.</summary>
    public async Task MoveClientsAsync(CancellationToken cancellation)
    {
        _node.Role.Withdraw();
        if (_node.Sentinel is not { } own || await FindSuccessorAsync() is not { } next)
            return;
        long began = _node.Clock.GetTimestamp();
        byte[][][] receivers = await _node.Peers.AskAllAsync(
            Request.Of(SwitchCall, AddressesOf(own.Host, own.RedisPort, next)),
            onlySelf: false,
            patience: Task.Delay(MissedPollsMax * PollPeriod, _node.Clock, cancellation));
        if (Array.TrueForAll(receivers, static count => count is [[(byte)'0']]))
            return;

        // A client may just be connecting, so there is one pause even without a connection.
        do
        {
            await Task.Delay(PollPeriod, _node.Clock, cancellation);
        }
        while (_node.Clock.GetElapsedTime(began) < MoveTimeMax
            && _node.Clients.Values.Except(_node.Subscriptions.SwitchListeners()).Any(static client => !client.IsSentinel));
    }

    /// <summary>Makes the clients that listen only to this node ask again. It names no successor, so it misleads no others.</summary>
    public void AnnounceCutOff()
    {
        if (_node.Sentinel is { } own)
            PublishDown(Encoding.UTF8.GetBytes($"{own.Host} {own.RedisPort}"));
    }

    private static byte[] AddressesOf(string host, long port, LiveNode next) =>
        Encoding.UTF8.GetBytes($"{host} {port} {next.Host} {next.RedisPort}");

    private async Task<LiveNode?> FindSuccessorAsync()
    {
        for (int search = 0; search < SuccessorSearchesMax; search++)
        {
            if (await _node.LiveNodes.FindAsync(forClient: false) is [var first, ..])
                return first;
        }

        return null;
    }

    private async Task WatchAsync(Task<LiveNode[]> firstPoll)
    {
        var missedPolls = new Dictionary<LiveNode, int>();
        for (LiveNode[] live = await firstPoll; ; live = await _node.LiveNodes.FindAsync(forClient: true))
        {
            foreach (LiveNode known in missedPolls.Keys.Union(live).ToArray())
                missedPolls[known] = live.Contains(known) ? 0 : Math.Min(missedPolls[known] + 1, MissedPollsMax);
            LiveNode[] lost = [.. missedPolls.Keys.Where(known => missedPolls[known] == MissedPollsMax)];

            // Clients listen to all Sentinels, and the small side of a split must not call them away from the large one.
            foreach (LiveNode old in lost is [] || _node.LiveNodes.SideOf(live) != SplitSide.Majority ? [] : lost)
            {
                Publish(AddressesOf(old.Host, old.RedisPort, live[0]));
                missedPolls.Remove(old);
            }

            await Task.Delay(PollPeriod, _node.Clock, CancellationToken.None);
            if (!Continues())
                return;
        }
    }

    private bool Continues()
    {
        lock (_lock)
        {
            if (_node.Stopping.IsCancellationRequested || _node.Subscriptions.SwitchListeners() is [])
                _firstPoll = null;
            return _firstPoll is not null;
        }
    }

    private int Publish(byte[] addresses) =>
        PublishDown(Encoding.UTF8.GetBytes(string.Join(' ', Encoding.UTF8.GetString(addresses).Split(' ').Take(2))))
        + Names.Sum(name => _node.Subscriptions.Announce(Topic.SwitchMaster, [.. name, (byte)' ', .. addresses]));

    private int PublishDown(byte[] address) =>
        Names.Sum(name => _node.Subscriptions.Announce(Topic.MasterDown, [.. "master "u8, .. name, (byte)' ', .. address]));
}
