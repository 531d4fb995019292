using System.Text;
using AkkaKv.Commands.Protocol;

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

    private readonly RedisNode _node;
    private volatile bool _isWithdrawn;

    public LiveNodes(RedisNode node)
    {
        _node = node;
        node.Peers.Serve(AddressCall, 1, _ => node.Sentinel is { } own && !_isWithdrawn && !node.Peers.IsStopping
            ? new[] { node.Members.Self, own.Host, $"{own.RedisPort}", $"{own.SentinelPort}" }.Select(Encoding.UTF8.GetBytes)
                .Concat(Names.ToArray())
            : []);
    }

    public MasterNames Names { get; } = new();

    /// <summary>From now on no Sentinel names this node.</summary>
    public void Withdraw() => _isWithdrawn = true;

    /// <returns>Those that respond now. The first is the one that most partitions prefer as their primary.</returns>
    public async Task<LiveNode[]> FindAsync()
    {
        Task patience = Task.Delay(Patience, _node.Clock, CancellationToken.None);
        byte[][][] replies = await _node.Peers.AskAllAsync(Request.Of(AddressCall), onlySelf: false, patience);
        foreach (byte[] name in replies.SelectMany(static parts => parts.Skip(AddressParts)))
            Names.Add(name);
        LiveNode[] nodes =
        [
            .. from parts in replies
               where parts.Length >= AddressParts
               let row = new Request(parts)
               select new LiveNode(Encoding.UTF8.GetString(row[0]), Encoding.UTF8.GetString(row[1]), row.Integer(2), row.Integer(3)),
        ];
        string[] primaries = [.. _node.Members.PreferredPrimariesAmong([.. nodes.Select(static one => one.Name)])];
        return [.. nodes.OrderByDescending(one => primaries.Count(name => name == one.Name))
            .ThenBy(one => one.Name, StringComparer.Ordinal)];
    }
}
