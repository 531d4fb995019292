using AkkaKv.Api.Hashing;
using AkkaKv.Client.Options;

namespace AkkaKv.Client.Sending;

/// <summary>The endpoints of the owners of each partition, as of a time stamp.</summary>
/// <param name="Endpoints">The listed endpoints, and then the discovered ones.</param>
/// <param name="Owners">By partition. An owner without an endpoint, or in another datacenter, is left out.</param>
/// <param name="LearnedAt">When the endpoints were identified.</param>
internal sealed record RouteTable(NodeEndpoint[] Endpoints, NodeEndpoint[][] Owners, long LearnedAt);

/// <summary>
/// Returns a key's owners, or else all endpoints, in turn, so that calls spread over the nodes. It returns a suspect one only when all
/// the others are suspect too.
/// </summary>
internal sealed class EndpointRing(AkkaKvClientOptions options, TimeProvider time)
{
    private long _turn = -1;

    /// <summary>Those of the options.</summary>
    public NodeEndpoint[] Listed { get; } = [.. options.Endpoints.Select(url => new NodeEndpoint(url, options, time))];

    /// <summary>Null until the ring is known, and when it has missed two refreshes: the addresses may have other owners by then.</summary>
    public RouteTable? Routes
    {
        get => field is { } routes && time.GetElapsedTime(routes.LearnedAt) / 3 < options.RingRefresh ? routes : null;
        set;
    }

    public int Count => All.Length;

    private NodeEndpoint[] All => Routes?.Endpoints ?? Listed;

    public NodeEndpoint Next(ulong? keyHash = null)
    {
        long turn = Interlocked.Increment(ref _turn);
        NodeEndpoint? owner = keyHash is { } hash && Routes is { Owners: var owners }
            ? Choose(owners[KeyHash.PartitionOf(hash, owners.Length)], turn)
            : null;
        return owner ?? AnyAt(turn);
    }

    /// <summary>The same listed endpoint for the same number, until it is suspect; null if all are.</summary>
    public NodeEndpoint? Preferred(uint affinity) => Enumerable.Range(0, Listed.Length)
        .Select(step => Listed[(affinity + step) % Listed.Length]).FirstOrDefault(static one => one is { IsSuspect: false, IsFar: false });

    /// <summary>Divides calls among few owners of their keys. A call without a usable owner joins the first group.</summary>
    /// <param name="calls">In their order.</param>
    /// <param name="hashOf">That of a call's key; null for an invalid key.</param>
    /// <param name="takesFirstOwner">Only the first owner that is not suspect is usable.</param>
    public List<(NodeEndpoint Endpoint, List<T> Calls)> GroupByOwner<T>(List<T> calls, Func<T, ulong?> hashOf, bool takesFirstOwner)
    {
        if (Routes is not { Owners: var byPartition })
            return [(Next(), calls)];
        List<(NodeEndpoint Endpoint, List<T> Calls)> groups = [];
        long turn = Interlocked.Increment(ref _turn);
        foreach (T call in calls)
            GroupOf(hashOf(call) is { } hash ? byPartition[KeyHash.PartitionOf(hash, byPartition.Length)] : []).Add(call);
        return groups;

        List<T> GroupOf(NodeEndpoint[] owners)
        {
            if (takesFirstOwner && Array.Find(owners, static one => !one.IsSuspect) is { } first)
                owners = [first];
            foreach ((NodeEndpoint endpoint, List<T> group) in groups)
            {
                if (Array.IndexOf(owners, endpoint) >= 0)
                    return group;
            }

            NodeEndpoint? owner = Choose(owners, turn);
            if (owner is null && groups.Count > 0)
                return groups[0].Calls;
            groups.Add((owner ?? AnyAt(turn), []));
            return groups[^1].Calls;
        }
    }

    /// <summary>An endpoint that is not suspect and not one of these; null when there is none.</summary>
    public NodeEndpoint? NextBut(IReadOnlyCollection<NodeEndpoint> asked) =>
        Choose([.. All.Except(asked)], Interlocked.Read(ref _turn) + 1);

    /// <summary>The endpoint with this URL; null if it is not one of the client's endpoints.</summary>
    public NodeEndpoint? Find(Uri url) =>
        Array.Find(All, endpoint => ReferenceEquals(endpoint.Url, url)) ?? Array.Find(Listed, endpoint => endpoint.Url == url);

    private NodeEndpoint AnyAt(long turn) => Choose(All, turn) ?? Listed[turn % Listed.Length];

    private static NodeEndpoint? Choose(NodeEndpoint[] candidates, long turn) =>
        Choose(candidates, turn, isFar: false) ?? Choose(candidates, turn, isFar: true);

    // A node that has just begun to hang is not suspect yet. In strict turns every caller would reach it within milliseconds, so a
    // node with fewer requests takes its turn. A node that refuses requests has few too, and must not attract more.
    private static NodeEndpoint? Choose(NodeEndpoint[] candidates, long turn, bool isFar)
    {
        NodeEndpoint? chosen = null;
        for (int step = 0; step < candidates.Length; step++)
        {
            NodeEndpoint each = candidates[(turn + step) % candidates.Length];
            if (each.IsFar != isFar)
                continue;
            if (chosen is null ? !each.IsSuspect : each.Slots.Load < chosen.Slots.Load && each.IsProven && !each.Health.HasJustRefused)
                chosen = each;
        }

        return chosen;
    }
}
