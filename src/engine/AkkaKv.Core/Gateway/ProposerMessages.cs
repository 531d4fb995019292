using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Gateway;

/// <summary>Asks a partition's order actor on this node for the primary. Answered at once by <see cref="ProposerResponse"/>.</summary>
internal sealed record ProposerRequest(Address ReplyTo) : Message;

/// <param name="Primary">Null when this node knows none that it can use.</param>
internal sealed record ProposerResponse(NodeId? Primary, IReadOnlySet<NodeId> Reachable) : Message
{
    /// <summary>The link to the primary is cut, and <see cref="Primary"/> is an owner that passes requests on to it.</summary>
    public bool IsDetour { get; init; }
}

/// <summary>The primary was late for a request to a strong bucket.</summary>
/// <param name="Waited">The time after which the request failed; zero when another owner runs it.</param>
internal sealed record ProposerFailed(NodeId Primary, TimeSpan Waited) : Message;
