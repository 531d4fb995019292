namespace AkkaKv.Api;

/// <summary>Calls from a facade of this node to the same facade of another node, over the store's connections.</summary>
[Obsolete("Send messages between your programs with Akka.NET, or watch a key with IKeyWatcher.")]
public interface INodeRelay
{
    /// <summary>The name of this node.</summary>
    string Self { get; }

    /// <summary>The other nodes that this one reaches now.</summary>
    IReadOnlyList<string> ReachablePeers { get; }

    /// <summary>True while a member is known to run a release without structured values. The node refuses to write them then.</summary>
    bool HasPeerWithoutStructures { get; }

    /// <summary>
    /// Serves the calls of other nodes; null declines them. It starts on an event loop, so it must not block. An exception stops the node.
    /// </summary>
    Func<ReadOnlyMemory<byte>, Task<ReadOnlyMemory<byte>>>? Handler { get; set; }

    /// <summary>The members that this node reaches now, in the order of preference for a position on the ring.</summary>
    IEnumerable<string> ReachableMembersAt(ulong token);

    /// <summary>Leaves a stopping node out of both lists until it returns. Only for <see cref="Handler"/>, before it awaits.</summary>
    void Avoid(string node);

    /// <summary>Lets other owners take the writes that would be forwarded to this node, before it stops. It cannot be undone.</summary>
    /// <returns>True when the node coordinates no request now.</returns>
    Task<bool> DeclineForwardsAsync(CancellationToken cancellationToken);

    /// <summary>Sends a call once.</summary>
    /// <returns>
    /// The response; empty when the node has certainly not served the call. After the timeout, or when the node becomes unreachable, the
    /// error is <see cref="KvOutcome.Indeterminate"/>.
    /// </returns>
    Task<KvResult<byte[]>> CallAsync(string node, ReadOnlyMemory<byte> request, TimeSpan timeout);
}
