using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Gateway;

/// <summary>A call to a facade of another node. The host serves it: nodes need not agree on its effect.</summary>
public interface IPeerRequest
{
    ulong Ticket { get; }

    Address ReplyTo { get; }
}

/// <summary>The response to an <see cref="IPeerRequest"/>.</summary>
public interface IPeerResponse
{
    ulong Ticket { get; }
}

/// <summary>A message for the receiver's subscribers of a Redis channel.</summary>
public sealed record PeerPublishRequest(ReadOnlyMemory<byte> Channel, ReadOnlyMemory<byte> Body, ulong Ticket, Address ReplyTo)
    : Message, IPeerRequest;

public sealed record PeerPublishResponse(ulong Ticket, int Receivers) : Message, IPeerResponse;

/// <summary>A command about the receiver's scripts, subscribers or expired keys. It and its reply are RESP.</summary>
public sealed record PeerCommandRequest(ReadOnlyMemory<byte> Command, ulong Ticket, Address ReplyTo) : Message, IPeerRequest;

/// <param name="Reply">Empty for no result.</param>
public sealed record PeerCommandResponse(ulong Ticket, ReadOnlyMemory<byte> Reply) : Message, IPeerResponse;

/// <summary>Requests the receiver's address for clients of Redis Cluster.</summary>
public sealed record PeerEndpointRequest(ulong Ticket, Address ReplyTo) : Message, IPeerRequest;

/// <param name="Host">Empty without an address.</param>
public sealed record PeerEndpointResponse(ulong Ticket, string Host, int Port) : Message, IPeerResponse;

/// <summary>The sender stops soon. The receiver directs no clients and no calls to it until it returns.</summary>
public sealed record PeerAvoidRequest(ulong Ticket, Address ReplyTo) : Message, IPeerRequest;

public sealed record PeerAvoidResponse(ulong Ticket) : Message, IPeerResponse;

/// <summary>A request of the sender's dashboard. Both documents are JSON, because they consist of the types of the HTTP API.</summary>
public sealed record PeerOverviewRequest(ReadOnlyMemory<byte> Json, ulong Ticket, Address ReplyTo) : Message, IPeerRequest;

/// <param name="Json">Empty when the request was declined.</param>
public sealed record PeerOverviewResponse(ulong Ticket, ReadOnlyMemory<byte> Json) : Message, IPeerResponse;
