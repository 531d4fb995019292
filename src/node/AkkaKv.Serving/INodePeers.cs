namespace AkkaKv.Serving;

/// <summary>The other members, as the facades and the launcher of a node need them.</summary>
public interface INodePeers
{
    /// <summary>The name of this node.</summary>
    string Self { get; }

    /// <summary>The other nodes that this one reaches now, without those that stop soon.</summary>
    IReadOnlyList<string> ReachablePeers { get; }

    /// <summary>The members that this node reaches now, in the order of preference for a position on the ring.</summary>
    IEnumerable<string> ReachableMembersAt(ulong token);

    /// <summary>Lets other owners take the writes that would be forwarded to this node, before it stops. It cannot be undone.</summary>
    /// <returns>True when the node coordinates no request now.</returns>
    Task<bool> DeclineForwardsAsync(CancellationToken cancellationToken);
}
