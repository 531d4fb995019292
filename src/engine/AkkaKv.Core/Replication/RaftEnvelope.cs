using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Replication;

/// <summary>A message for the member of one log.</summary>
internal readonly record struct RaftEnvelope(LogName Log, RaftMessage Message)
{
    /// <summary>From a leader: all members have synced its log up to this index, so none needs these entries again. Else 0.</summary>
    public long HeldByAll { get; init; }

    /// <summary>The ranks that are declared dead in the sender's configuration.</summary>
    public uint Dead { get; init; }

    /// <summary>The sender's store refuses writes that need space.</summary>
    public bool IsFull { get; init; }

    /// <summary>The sender's evictions make space more slowly than the writes use it.</summary>
    public bool IsFilling { get; init; }
}

/// <summary>The messages of one pass, from the <see cref="ActorRole.Groups"/> actor of one node to that of another.</summary>
internal sealed record RaftEnvelopes(NodeId From, RaftEnvelope[] Envelopes) : Message;
