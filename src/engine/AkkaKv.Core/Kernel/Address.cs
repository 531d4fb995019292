using AkkaKv.Api;

namespace AkkaKv.Core.Kernel;

/// <summary>The kind of an actor: the first part of its path. The numbers are on the wire: never reuse one.</summary>
public enum ActorRole : byte
{
    /// <summary>The store of the node, behind the store messages. Its number is always 0.</summary>
    Store = 1,

    /// <summary>One partition of the ring. Its number is the partition.</summary>
    Replica = 2,

    /// <summary>The coordinator of one request in flight. Its number is drawn by the host.</summary>
    Request = 3,

    /// <summary>Receives client requests. Its number is the event loop.</summary>
    Gateway = 4,

    /// <summary>Detects which members are alive. Its number is always 0.</summary>
    Membership = 5,

    /// <summary>Computes which nodes own which partitions. Its number is always 0.</summary>
    RingManager = 6,

    /// <summary>Not an actor: a caller outside that waits for a reply. Its number is the call.</summary>
    Caller = 7,

    /// <summary>Stores hints for nodes that are down. Its number is the partition.</summary>
    Hints = 8,

    /// <summary>Compares replicas. Its number is always 0.</summary>
    AntiEntropy = 9,

    /// <summary>Removes tombstones and expired keys. Its number is the partition.</summary>
    Reaper = 10,

    /// <summary>The Paxos acceptor. Its number is always 0.</summary>
    Agreement = 11,

    /// <summary>Decides which nodes are members. Its number is always 0.</summary>
    Topology = 12,

    /// <summary>Fetches partitions that the node will own and clears those that it no longer owns. Its number is always 0.</summary>
    Transfer = 13,

    /// <summary>Sends a partition's objects to its new owners. Its number is the partition.</summary>
    TransferSource = 14,

    /// <summary>The host: its connections to other nodes, its watchers, and its log. Its number is always 0.</summary>
    Network = 15,

    /// <summary>Issues unique ids. Its numbers are in <c>IdAddresses</c>.</summary>
    Ids = 16,

    /// <summary>Lets a new data directory catch up before it votes on strong keys. Its number is always 0.</summary>
    Recovery = 18,

    /// <summary>Hosts this node's members of the replicated logs, and serves requests where they lead. Its number is always 0.</summary>
    Groups = 44,

    /// <summary>Brings commands and transactions to the leaders of their groups. Its number is the event loop.</summary>
    Origin = 45,

    /// <summary>Gives the committed writes of the logs to the replicas. Its number is the event loop.</summary>
    Apply = 46,

    /// <summary>Prepares a directory of an earlier release for the replicated logs. Its number is always 0.</summary>
    Upgrade = 47,

    /// <summary>Frees the expired values of a partition. Its number is the partition.</summary>
    Expiry = 20,

    /// <summary>Keeps the writes of this node's clients for watchers. Its number is always 0.</summary>
    EventLog = 30,

    /// <summary>Serves this node's watchers from the logs of all members. Its number is always 0.</summary>
    EventFeed = 31,

    /// <summary>Carries calls between the facades of nodes. Its number is always 0.</summary>
    PeerCalls = 32,

    /// <summary>Background work on the pages of one value. Its number is drawn by the host.</summary>
    Pages = 33,

    /// <summary>One sweep or check of a reaper. Its number is drawn by the host.</summary>
    Reaping = 34,

    /// <summary>Empties buckets and changes their settings. Its number is always 0.</summary>
    Buckets = 37,

    /// <summary>Removes the keys of emptied buckets. Its number is the event loop.</summary>
    Purge = 38,

    /// <summary>Remembers the marks of the members' data directories. Its number is always 0.</summary>
    Directories = 43,

    /// <summary>Deletes the least recently used keys of the buckets that evict. Its number is the event loop.</summary>
    Eviction = 50,

    /// <summary>Serves the watches of buckets with a history, and reads this node's log for them. Its number is always 0.</summary>
    History = 55,
}

/// <summary>The destination of a message: a node and a path within it. Written <c>node-2/replica/17</c>.</summary>
public readonly record struct Address(NodeId Node, ActorRole Role, ulong Number)
{
    public override string ToString() => $"{Node.Name}/{RoleText(Role)}/{Number}";

    private static string RoleText(ActorRole role) =>
        role == ActorRole.RingManager ? "ring" : Enum.IsDefined(role) ? EnumText.Of(role) : "role-" + (byte)role;
}
