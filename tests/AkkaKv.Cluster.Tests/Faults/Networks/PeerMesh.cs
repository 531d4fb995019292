using System.Net;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Faults.Networks;

/// <summary>
/// A network between nodes on loopback that needs no privileges: each node is configured with a proxy address for every
/// other node. Both connections of a pair share the same two directions.
/// </summary>
/// <param name="host">Where the proxies listen, for nodes that are not on loopback.</param>
internal sealed class PeerMesh(IPAddress? host = null) : IAsyncDisposable
{
    private readonly Dictionary<(string From, string To), Direction> _directions = [];
    private readonly List<PeerProxy> _proxies = [];

    /// <summary>The member list entry of a node: its own address for itself, a proxy's address for others.</summary>
    public string MemberFor(NodeProcess viewer, NodeProcess member)
    {
        if (viewer.Name == member.Name)
            return member.Member;
        var target = new IPEndPoint(host is null ? IPAddress.Loopback : IPAddress.Parse(member.Url.Host), member.PeerPort);
        var proxy = new PeerProxy(host, target, Of(viewer.Name, member.Name), Of(member.Name, viewer.Name));
        _proxies.Add(proxy);
        return member.MemberAt(proxy.Endpoint);
    }

    /// <summary>Cuts both directions between two groups of nodes.</summary>
    public void Partition(IReadOnlyCollection<NodeProcess> one, IReadOnlyCollection<NodeProcess> other)
    {
        foreach (var (first, second) in one.SelectMany(first => other.Select(second => (first, second))))
        {
            CutOneWay(first, second);
            CutOneWay(second, first);
        }
    }

    /// <summary>Cuts the direction from one node to another; the opposite direction stays open.</summary>
    public void CutOneWay(NodeProcess from, NodeProcess to) => Of(from.Name, to.Name).Cut();

    /// <summary>Limits the rate of each connection from one node to another.</summary>
    public void Throttle(NodeProcess from, NodeProcess to, int bytesPerSecond) => Of(from.Name, to.Name).BytesPerSecond = bytesPerSecond;

    public void Delay(NodeProcess from, NodeProcess to, TimeSpan time) => Of(from.Name, to.Name).Delay = time;

    public void ChangeDelays(TimeSpan time)
    {
        foreach (Direction direction in _directions.Values.Where(static one => one.Delay is not null))
            direction.Delay = time;
    }

    public void Heal()
    {
        foreach (var direction in _directions.Values)
            direction.Heal();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var proxy in _proxies)
            await proxy.DisposeAsync();
    }

    private Direction Of(string from, string to)
    {
        if (!_directions.TryGetValue((from, to), out Direction? direction))
            _directions.Add((from, to), direction = new Direction());
        return direction;
    }
}
