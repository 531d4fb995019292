using System.Collections.Concurrent;
using System.Text;
using AkkaKv.Commands.Protocol;
using AkkaKv.Serving;

namespace AkkaKv.Redis.Clients;

/// <summary>A node that serves Redis clients.</summary>
internal sealed record LiveNode(string Name, string Host, long RedisPort, long SentinelPort);

/// <summary>Finds the nodes that a Sentinel may name. See ADR 117.</summary>
internal sealed class LiveNodes
{
    private const string AddressCall = "sentinel.address";

    // The master names follow them.
    private const int AddressParts = 4;

    // Clients ask just after a node has died, when the failure detector still trusts it, and some wait only 500 ms.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(250);

    // Busy peers must not look like a split. Both waits together stay below the second that the manual's clients allow.
    private static readonly TimeSpan PatienceWithoutMajority = TimeSpan.FromMilliseconds(600);

    // A further part of the call, which says that a client gets the result.
    private static readonly byte[] ForClient = [.. "client"u8];

    private readonly ConcurrentDictionary<string, LiveNode> _seen = new(StringComparer.Ordinal);
    private readonly RedisNode _node;

    public LiveNodes(RedisNode node)
    {
        _node = node;
        node.Peers.Serve(AddressCall, 1, AddressOf);
    }

    public MasterNames Names { get; } = new();

    /// <returns>As <see cref="FindAsync"/>; empty if these nodes cannot serve a client.</returns>
    public async Task<LiveNode[]> FindServingAsync()
    {
        LiveNode[] live = await FindAsync(forClient: true, Patience);
        if (SideOf(live) != SplitSide.CutOff)
            return live;
        live = await FindAsync(forClient: true, PatienceWithoutMajority);

        // A member without a port for Redis never responds here, and counts for the majority.
        IEnumerable<string> others = _node.Members.ReachablePeers.Where(name => !_seen.ContainsKey(name));
        return _node.Members.SideOf([.. live.Select(static one => one.Name), .. others]) == SplitSide.CutOff ? [] : live;
    }

    /// <returns>Those that respond now and offer themselves. The first is the master.</returns>
    public Task<LiveNode[]> FindAsync(bool forClient) => FindAsync(forClient, Patience);

    public SplitSide SideOf(LiveNode[] nodes) => _node.Members.SideOf([.. nodes.Select(static one => one.Name)]);

    /// <returns>The members that have responded earlier, and are not among these.</returns>
    public async Task<LiveNode[]> MissingAsync(LiveNode[] live)
    {
        var ring = await _node.Api.RingAsync(CancellationToken.None).AsTask().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        IEnumerable<string> members = ring.ValueOrDefault?.Members.Select(static member => member.Name) ?? [];
        return [.. members.Except(live.Select(static one => one.Name)).Select(_seen.GetValueOrDefault).OfType<LiveNode>()];
    }

    private IEnumerable<byte[]> AddressOf(Request call)
    {
        if (call.Count > 1)
            _node.Role.BeginWatch();
        return _node.Sentinel is { } own && _node.Role.IsOffered && !_node.Peers.IsStopping
            ? new[] { _node.Members.Self, own.Host, $"{own.RedisPort}", $"{own.SentinelPort}" }.Select(Encoding.UTF8.GetBytes)
                .Concat(Names.ToArray())
            : [];
    }

    private async Task<LiveNode[]> FindAsync(bool forClient, TimeSpan patience)
    {
        Request call = forClient ? Request.Of(AddressCall, ForClient) : Request.Of(AddressCall);
        byte[][][] replies = await _node.Peers.AskAllAsync(call, onlySelf: false, Task.Delay(patience, _node.Clock));
        foreach (byte[] name in replies.SelectMany(static parts => parts.Skip(AddressParts)))
            Names.Add(name);
        LiveNode[] nodes =
        [
            .. from parts in replies
               where parts.Length >= AddressParts
               let row = new Request(parts)
               select new LiveNode(Encoding.UTF8.GetString(row[0]), Encoding.UTF8.GetString(row[1]), row.Integer(2), row.Integer(3)),
        ];
        Array.ForEach(nodes, one => _seen[one.Name] = one);

        // A leader saves its clients a hop. Among these, the lowest number is likely the oldest member, which all clients know.
        HashSet<string> primaries = [.. _node.Members.PreferredPrimariesAmong([.. nodes.Select(static one => one.Name)])];
        return [.. nodes.OrderByDescending(one => primaries.Contains(one.Name))
            .ThenBy(static one => one.Name.Length).ThenBy(static one => one.Name, StringComparer.Ordinal)];
    }
}
