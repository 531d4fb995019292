using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>A primary's request to an owner. Answered by <see cref="OrderVoteResponse"/> when all that it reports is durable.</summary>
/// <param name="Key">For a prepare: <see cref="RegisterState.TermKeyOf"/>.</param>
/// <param name="Object">The encoded set of an accept; else empty.</param>
/// <param name="Epoch">The epoch of the primary's ring.</param>
public sealed record OrderVoteRequest(
    StoreKey Key, VoteKind Kind, ulong Term, ReadOnlyMemory<byte> Object, ulong Ticket, Address ReplyTo, long Epoch) : Message
{
    /// <summary>
    /// A version hash; 0 is that of an absent key. For a read: of an object that the response may leave out. For an accept: of an object
    /// without pages that the new one includes, so that an owner with it reads nothing.
    /// </summary>
    public ulong KnownVersion { get; init; }

    /// <summary>The accept adds nothing to the key's value, and a quorum needs it. A full owner takes it even if it is behind.</summary>
    public bool UsesReserve { get; init; }

    /// <summary>The object before its encoding, for the primary's own replica.</summary>
    internal SiblingSet? Decoded { get; init; }

    /// <summary>Set within the receiving node after a <see cref="Detour"/>. The response takes the same way.</summary>
    public NodeId? Via { get; init; }
}

/// <param name="Promised">The latest term that the owner knows.</param>
public sealed record OrderVoteResponse(ulong Ticket, RegisterOutcome Outcome, ulong Promised) : Message
{
    /// <summary>After a read: the owner's object, unless it is the known one. After an accept: its object, if that has more.</summary>
    public ReadOnlyMemory<byte> Object { get; init; }

    /// <summary>After a read: the version hash of the owner's object. For the key of a promise: its <see cref="IntentFilter"/>.</summary>
    public ulong Version { get; init; }

    /// <summary>For the key of a promise: the owner's <see cref="KeyDigest"/>. Else 0.</summary>
    public ulong Keys { get; init; }

    /// <summary>The owner has lost its disk, and may lack writes that it had accepted.</summary>
    public bool IsRefilling { get; init; }

    /// <summary>Only within a node: a read or a scan may have missed the write, because it was not durable yet.</summary>
    internal bool WasMissed { get; init; }
}

/// <summary>
/// Asks an owner whether it would vote, and whether it follows a primary. It stores nothing, so it deposes no primary. Answered by
/// <see cref="PreVoteResponse"/>. Source: Ongaro, "Consensus: Bridging Theory and Practice", 2014, section 9.6.
/// </summary>
/// <param name="Term">The sender's term; 0 when it has none.</param>
public sealed record PreVoteRequest(ulong Term, ulong Ticket, Address ReplyTo) : Message
{
    /// <summary>Set within the receiving node: a primary outside this set is not followed.</summary>
    public IReadOnlySet<NodeId>? Reachable { get; init; }

    /// <summary>Set within the receiving node: as the primary, this owner uses an idle term without confirming it.</summary>
    internal NodeId? Preferred { get; init; }

    /// <inheritdoc cref="OrderVoteRequest.Via"/>
    public NodeId? Via { get; init; }
}

/// <param name="Primary">The node for which the owner has voted a moment ago; null for none.</param>
public sealed record PreVoteResponse(ulong Ticket, bool CanVote, ulong Promised, NodeId? Primary) : Message
{
    /// <summary>The owner's store is at one of its limits.</summary>
    public bool IsFull { get; init; }
}

/// <summary>A vote, a pre-vote or a response between two owners whose link is down. The order actor of a third node passes it on.</summary>
public sealed record Detour(NodeId Via, NodeId To, Message Carried) : Message
{
    /// <param name="via">Null sends the message directly.</param>
    internal static void Send(IActorContext context, NodeId? via, Address to, Message message)
    {
        if (via is { } third)
            context.Send(new Address(third, ActorRole.Order, context.Self.Number), new Detour(third, to.Node, message));
        else
            context.Send(to, message);
    }
}

/// <summary>A node has given up its term, or its bid for it.</summary>
public sealed record TermEnded(NodeId Primary, ulong Term) : Message;

/// <summary>The replica's record of a key is damaged, so its vote for a write in flight is lost. Sent only within a node.</summary>
public sealed record OwnVoteLost(StoreKey Key) : Message;
