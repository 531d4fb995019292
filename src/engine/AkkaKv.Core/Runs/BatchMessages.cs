using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;

namespace AkkaKv.Core.Runs;

/// <summary>Commands of one run for the primaries on one event loop, delivered at most once. Each one that runs has its response.</summary>
/// <param name="Reserves">The run has commands elsewhere too, so these wait for a <see cref="BatchDecided"/>.</param>
public sealed record BatchRequest(OrderRequest[] Requests, bool Reserves) : Message
{
    public ulong Ticket => Requests[0].Ticket;
}

/// <summary>Answers a batch that reserves, and any other one that was not taken as a whole.</summary>
/// <param name="Taken">The commands after so many never run.</param>
public sealed record BatchResponse(ulong Ticket, int Taken) : Message;

/// <summary>Runs the first commands of a batch that has reserved its keys, and drops the others.</summary>
public sealed record BatchDecided(ulong Ticket, int Count) : Message;

/// <param name="WithObject">False when the version is enough.</param>
public readonly record struct CopyQuery(StoreKey Key, bool WithObject)
{
    /// <summary>Runs on a large value, which does not travel. Only the reader's own node gets it; else null.</summary>
    internal CommandOperation? Read { get; init; }
}

/// <summary>What an owner holds of a key.</summary>
/// <param name="Term">The term that it has promised; 0 when its copy proves nothing.</param>
/// <param name="Leads">It is the primary of that term, and no pipelined command of the key waits there.</param>
/// <param name="Object">Empty unless it was asked for, is small, and was in memory.</param>
public readonly record struct KeyCopy(uint Term, bool Leads, ulong Version, ReadOnlyMemory<byte> Object)
{
    /// <summary>Null unless the <see cref="CopyQuery.Read"/> has run.</summary>
    internal OwnAnswer? Answer { get; init; }
}

/// <summary>The reads of one turn for one event loop of an owner. Answered by <see cref="CopiesResponse"/>.</summary>
/// <param name="Epoch">The epoch of the ring by which the sender chose this owner.</param>
public sealed record CopiesRequest(CopyQuery[] Keys, long Epoch, ulong Ticket, Address ReplyTo) : Message
{
    public const int KeysMax = 1024;
}

/// <param name="Loops">The number of the owner's event loops.</param>
public sealed record CopiesResponse(NodeId Owner, ulong Ticket, int Loops, KeyCopy[] Copies) : Message;
