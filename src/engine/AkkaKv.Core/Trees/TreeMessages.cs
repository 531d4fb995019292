using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Trees;

/// <summary>The outcome of a request to a replica's tree. The numbers travel between nodes.</summary>
public enum TreeState : byte
{
    Ready = 0,

    /// <summary>The tree is being rebuilt: try later.</summary>
    Rebuilding = 1,

    /// <summary>The trees have different shapes: they cannot be compared until both nodes have the same setting.</summary>
    OtherShape = 2,

    /// <summary>The request names nodes that a tree of that shape does not have.</summary>
    Refused = 3,

    /// <summary>Another exchange has reserved this partition: try later.</summary>
    Busy = 4,
}

/// <summary>
/// Asks a replica for nodes of its Merkle tree, by groups of siblings. Answered by <see cref="TreeNodesResponse"/>. The first
/// request after a start starts the rebuild of the tree.
/// </summary>
/// <param name="Leaves">The number of leaves of the sender's tree; both trees must have the same.</param>
/// <param name="Level">0 for the root.</param>
/// <param name="Groups">
/// 1 to <see cref="GroupsMax"/> nodes of the level above, whose children are requested; for the root: 0.
/// </param>
/// <param name="Ticket">Chosen by the sender, echoed in the response.</param>
public sealed record TreeNodesRequest(int Leaves, int Level, IReadOnlyList<int> Groups, ulong Ticket, Address ReplyTo) : Message
{
    public const int GroupsMax = 64;
}

/// <param name="Hashes">The hashes of each group in turn; empty unless <see cref="TreeState.Ready"/>. At most 64 × 32.</param>
/// <param name="Keys">For leaves, the number of keys of each, in the order of <paramref name="Hashes"/>; else empty.</param>
public sealed record TreeNodesResponse(ulong Ticket, TreeState State, IReadOnlyList<ulong> Hashes, IReadOnlyList<int> Keys) : Message
{
    public const int NodesMax = TreeNodesRequest.GroupsMax * TreeShape.FanOut;
}

/// <summary>
/// Lists the keys of some leaves and their versions, a bounded part at a time. Answered by <see cref="TreeKeysResponse"/>.
/// The partition is reserved for the sender until it sends <see cref="TreeKeysEnd"/> or is silent for a while: two exchanges at
/// once would move the same objects twice.
/// </summary>
/// <param name="Of">1 to <see cref="LeavesMax"/> leaves.</param>
/// <param name="Cursor">0 at first, then the cursor of the last response.</param>
public sealed record TreeKeysRequest(int Leaves, IReadOnlyList<int> Of, long Cursor, ulong Ticket, Address ReplyTo) : Message
{
    public const int LeavesMax = 1024;
}

/// <param name="Keys">Some keys of those leaves, in no order; at most <see cref="KeysMax"/>.</param>
/// <param name="NextCursor">Where to continue; −1 at the end.</param>
public sealed record TreeKeysResponse(ulong Ticket, TreeState State, IReadOnlyList<KeyVersion> Keys, long NextCursor) : Message
{
    /// <summary>Bounds the memory that a peer can make this node use; a part of a scan is far smaller.</summary>
    public const int KeysMax = 65_536;
}

/// <summary>The exchange ends its reservation of the partition. No response.</summary>
public sealed record TreeKeysEnd(Address Asker) : Message;

/// <summary>
/// Discards the replica's tree, so that the next comparison reads every record again and finds the damaged ones. Sent only within a
/// node. No response.
/// </summary>
public sealed record TreeDiscard : Message;

/// <summary>A key and the <see cref="VersionHash"/> of its object.</summary>
public readonly record struct KeyVersion(StoreKey Key, ulong Version);
