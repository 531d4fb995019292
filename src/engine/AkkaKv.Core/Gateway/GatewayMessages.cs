using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Gateway;

/// <summary>A client's request for one key.</summary>
public interface IKeyRequest
{
    EntryKey Key { get; }

    RequestOptions Options { get; }

    Address ReplyTo { get; }

    /// <summary>The same key, if the sender has hashed it to choose the gateway; else null.</summary>
    StoreKey? Hashed => null;
}

/// <summary>A client's read, from a facade of this node. Answered by <see cref="GetResponse"/>.</summary>
public sealed record GatewayGetRequest(EntryKey Key, RequestOptions Options, Address ReplyTo, StoreKey? Hashed = null)
    : Message, IKeyRequest
{
    /// <summary>A command of Redis or memcached reads, so <see cref="OrderPolicy.Reads"/> applies.</summary>
    public bool IsCommand { get; init; } = Options.IsCommand;
}

/// <summary>A client's write, from a facade of this node. Answered by <see cref="PutResponse"/>.</summary>
public sealed record GatewayPutRequest(EntryKey Key, PutRequest Put, RequestOptions Options, Address ReplyTo, StoreKey? Hashed = null)
    : Message, IKeyRequest;

/// <summary>A client's delete, from a facade of this node. Answered by <see cref="PutResponse"/>.</summary>
public sealed record GatewayDeleteRequest(
    EntryKey Key, CausalContext? Context, RequestOptions Options, Address ReplyTo, StoreKey? Hashed = null) : Message, IKeyRequest
{
    /// <summary>It removes only what its context covers, also in a bucket where the last write wins.</summary>
    public bool KeepsUnseen { get; init; }
}

/// <summary>A page of a client's scan, from a facade of this node. Answered by <see cref="ScanResponse"/>.</summary>
/// <param name="Bucket">Null for all buckets.</param>
public sealed record GatewayScanRequest(string? Bucket, ulong Cursor, Address ReplyTo) : Message
{
    /// <summary>With a query the reply is a <see cref="Coordination.ListingResponse"/>, unless the gateway refuses it.</summary>
    public IndexQuery? Query { get; init; }

    /// <summary>It asks the ring's owners and needs a majority of them, whatever the quorums of the bucket are.</summary>
    internal bool NeedsMajority { get; init; }
}

/// <summary>
/// Asks an owner whether it can coordinate a write, before the write is sent. A node that hangs does not respond, so another
/// one can be asked without executing the write twice. Answered by <see cref="GatewayOfferResponse"/>.
/// </summary>
/// <param name="Ticket">The owner's rank, echoed in the response.</param>
public sealed record GatewayOfferRequest(ulong Ticket, Address ReplyTo) : Message;

public sealed record GatewayOfferResponse(ulong Ticket) : Message;

/// <summary>
/// A write that a node forwards to an owner of its key, at most once. The sender has checked it. Answered by
/// <see cref="PutResponse"/>.
/// </summary>
/// <param name="N">The number of replicas of the key.</param>
/// <param name="W">The number of acknowledgements needed.</param>
/// <param name="R">The read quorum of the request, used only to report whether quorums overlap.</param>
/// <param name="Strict">Whether only owners count towards W.</param>
/// <param name="TimeLeftMillis">Milliseconds left until the deadline.</param>
/// <param name="Ticket">Echoed in the response.</param>
/// <param name="Epoch">The epoch of the ring by which the receiver was chosen; 0 when unknown.</param>
public sealed record GatewayForwardedPutRequest(
    StoreKey Key,
    VersionVector Context,
    ValueContent Content,
    bool LastWriteWins,
    int N,
    int R,
    int W,
    bool Strict,
    int TimeLeftMillis,
    ulong Ticket,
    Address ReplyTo,
    long Epoch = 0) : Message
{
    /// <summary>When the first node received a copy, in Unix milliseconds; 0 for other writes. See <see cref="CopyDots"/>.</summary>
    public long CopiedAtMillis { get; init; }

    /// <summary>Set when N is that of the sender's ring. The owner then takes the N of its own ring, and of each half of it.</summary>
    public NamedQuorum? Named { get; init; }
}

/// <summary>Requests this node's view of the members. Answered by <see cref="GatewayMembersResponse"/>.</summary>
public sealed record GatewayMembersRequest(Address ReplyTo) : Message;

public sealed record GatewayMembersResponse(IReadOnlyList<MemberInfo> Members) : Message
{
    /// <summary>By how much this node's clock is too far ahead of every other member's; zero when it is not.</summary>
    public TimeSpan ClockAhead { get; init; }
}

/// <summary>The node stops soon: its gateway accepts offers only after a delay. Answered by <see cref="GatewayDrainResponse"/>.</summary>
public sealed record GatewayDrainRequest(Address ReplyTo) : Message;

/// <param name="UnderWay">The requests that the gateway still coordinates.</param>
public sealed record GatewayDrainResponse(int UnderWay) : Message;

/// <summary>The delay of an offer to a node that stops soon has ended.</summary>
internal sealed record OfferDue(GatewayOfferRequest Offer) : Message;

/// <summary>Requests the ring. Answered by <see cref="GatewayRingResponse"/>.</summary>
public sealed record GatewayRingRequest(Address ReplyTo) : Message;

public sealed record GatewayRingResponse(RingInfo Ring) : Message;

/// <summary>Requests the owners and fallbacks of a key. Answered by <see cref="GatewayPlacementResponse"/>.</summary>
public sealed record GatewayPlacementRequest(EntryKey Key, RequestOptions Options, Address ReplyTo) : Message, IKeyRequest;

public sealed record GatewayPlacementResponse(KvResult<PlacementInfo> Result) : Message;

/// <summary>Requests the status of all parts of this node. Answered by <see cref="GatewayReportResponse"/>.</summary>
/// <param name="StartsRepair">Whether to start a repair, or join the one in progress.</param>
public sealed record GatewayReportRequest(bool StartsRepair, Address ReplyTo) : Message;

public sealed record GatewayReportResponse(NodeReport Report) : Message;

/// <summary>A client's request to a strong bucket, from a facade of this node. Answered by <see cref="RegisterResponse"/>.</summary>
/// <param name="Hashed">The register, if the sender has hashed it to choose the gateway; else null.</param>
public sealed record GatewayStrongRequest(StrongRequest Request, Address ReplyTo, StoreKey? Hashed = null) : Message
{
    /// <inheritdoc cref="RegisterRequest.Operation"/>
    public CommandOperation? Operation { get; init; }
}
