using AkkaKv.Api;

namespace AkkaKv.Serving.Legacy;

/// <summary>Calls of bytes between facades, as earlier releases make them. A node at format level 3 makes none.</summary>
public interface ILegacyRelay
{
    /// <inheritdoc cref="INodePeers.Self"/>
    string Self { get; }

    /// <summary>A member is known to run a release without structured values.</summary>
    bool HasPeerWithoutStructures { get; }

    /// <summary>Serves calls; null declines them. It starts on an event loop, and an exception stops the node.</summary>
    Func<ReadOnlyMemory<byte>, Task<ReadOnlyMemory<byte>>>? Handler { get; set; }

    /// <inheritdoc cref="INodePeers.ReachableMembersAt"/>
    IEnumerable<string> ReachableMembersAt(ulong token);

    /// <summary>Treats a stopping node as unreachable until it returns. Only for <see cref="Handler"/>, before it awaits.</summary>
    void Avoid(string node);

    /// <returns>Empty when the call was certainly not served. Without a response, it can no longer start.</returns>
    Task<KvResult<byte[]>> CallAsync(string node, ReadOnlyMemory<byte> request, TimeSpan timeout);
}
