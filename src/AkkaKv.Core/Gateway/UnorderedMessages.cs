using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Gateway;

/// <summary>The purpose of a <see cref="TurnRequest"/>. The numbers travel between nodes.</summary>
public enum TurnVerb : byte
{
    /// <summary>Takes or keeps a place in the key's queue.</summary>
    Wait = 0,

    /// <summary>Takes the turn only if that needs no wait.</summary>
    Try = 1,

    /// <summary>Keeps a turn that was granted.</summary>
    Renew = 2,

    /// <summary>Ends a turn or a wait. It has no response.</summary>
    Release = 3,
}

/// <summary>From an <see cref="UnorderedCoordinator"/> to gateway 0 of the key's first reachable owner. It may be repeated.</summary>
/// <param name="SentAt">On the sender's monotonic clock.</param>
public sealed record TurnRequest(StoreKey Key, TurnVerb Verb, TimeSpan SentAt, Address ReplyTo) : Message
{
    /// <summary>False when the receiver must grant the turn even while it stops.</summary>
    public bool HasOtherOwner { get; init; }
}

/// <param name="SentAt">That of the latest request that has arrived. The lease of a granted turn began after it.</param>
public sealed record TurnResponse(NodeId Owner, bool IsGranted, TimeSpan SentAt) : Message
{
    /// <summary>The owner stops, and its last turn of the key has ended. The next owner grants the later ones.</summary>
    public bool IsStopping { get; init; }
}

/// <summary>Takes a key's turn and reads it for an unordered transaction. Its success is an <see cref="UnorderedHoldResponse"/>.</summary>
/// <param name="NeedMax">The transaction was planned for such buckets. A key that needs more is a conflict, so it is planned again.</param>
internal sealed record UnorderedHold(TurnVerb Verb, OrderNeed NeedMax) : OrderedOperation
{
    /// <summary>An earlier attempt may have missed a change that only the owner of its write has.</summary>
    public bool ReadsAllOwners { get; init; }
}

/// <param name="Coordinator">Keeps the turn until an <see cref="UnorderedWriteRequest"/> or an <see cref="UnorderedHoldEnded"/>.</param>
internal sealed record UnorderedHoldResponse(Address Coordinator, EntrySnapshot Entry, long NowMillis, ulong Seed) : Message;

/// <summary>Replaces the values that the hold has read, and ends it. Answered by <see cref="GatewayOperationResponse"/>.</summary>
/// <param name="Put">Null deletes the key.</param>
internal sealed record UnorderedWriteRequest(PutRequest? Put, Address ReplyTo) : Message;

/// <summary>Asks whether a hold still has its turn. Answered by <see cref="UnorderedCheckResponse"/>.</summary>
internal sealed record UnorderedCheckRequest(Address ReplyTo) : Message;

internal sealed record UnorderedCheckResponse(bool IsHeld) : Message;

internal sealed record UnorderedHoldEnded : Message;
