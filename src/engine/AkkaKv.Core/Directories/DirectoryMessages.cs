using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Directories;

/// <summary>What a node says of its own directory. The numbers travel between nodes.</summary>
[Flags]
public enum DirectoryTraits
{
    None = 0,

    /// <summary>The process has heard from all members.</summary>
    Checked = 1,

    /// <summary><see cref="DirectoryStage.Outdated"/>, or a later stage.</summary>
    Outdated = 2,

    /// <summary>It is new or a copy, and does not vote in all partitions yet.</summary>
    Recovering = 4,

    /// <inheritdoc cref="DirectoryStage.CatchingUp"/>
    LacksVotes = 8,

    /// <summary>It may lack any key.</summary>
    Refilling = 16,
}

/// <summary>The first message on each connection. It is repeated as gossip, and when its sender's state changes.</summary>
/// <param name="From">The sender, taken from the connection.</param>
/// <param name="Epoch">That of the sender's configuration.</param>
/// <param name="Table">An encoded <see cref="DirectoryTable"/>. Its claims, and the sender's own mark, are durable at the sender.</param>
public sealed record DirectoryReport(NodeId From, ulong Directory, long Epoch, DirectoryTraits Traits, ReadOnlyMemory<byte> Table) : Message
{
    /// <summary>The sender has compared its directory with the receiver's table, and now sends it all kinds of messages.</summary>
    public bool Admits { get; init; }

    public bool WantsReply { get; init; }
}

/// <summary>Tells the host to which peers it may send. It drops the messages to all others, as if they were not connected.</summary>
public sealed record PeersAdmitted(IReadOnlyList<NodeId> Peers) : Message
{
    /// <summary>The exceptions. They carry no object and no vote, and let an outdated node learn the present members.</summary>
    public static bool IsExempt(Message message) => message is DirectoryReport or TopologyDigest or TopologyNews or TopologyPollRequest;
}

/// <summary>Tells the host that the directory is outdated. With a later stage the host must stop the node, and open it again.</summary>
internal sealed record DirectoryJudged(DirectoryStage Stage) : Message;

/// <summary>Tells the host of a new loss, for its log.</summary>
internal sealed record CopiesLost(CopyLoss Loss) : Message;

/// <summary>Answered by <see cref="DirectoryStatusResponse"/>.</summary>
internal sealed record DirectoryStatusRequest(Address ReplyTo) : Message;

/// <param name="IsAdmitting">The wait for the first reports is over.</param>
/// <param name="Awaited">The members for which an outdated node waits.</param>
internal sealed record DirectoryStatusResponse(DirectoryStage Stage, bool IsAdmitting, IReadOnlyList<NodeId> Awaited, CopyLoss Loss)
    : Message;
