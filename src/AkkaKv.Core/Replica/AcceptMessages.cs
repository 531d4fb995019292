using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;

namespace AkkaKv.Core.Replica;

/// <summary>An <see cref="OrderVoteRequest"/> for a small object, as a part of a batch.</summary>
/// <param name="Includes">As <see cref="OrderVoteRequest.KnownVersion"/>.</param>
public readonly record struct Accept(StoreKey Key, ReadOnlyMemory<byte> Object, ulong Includes, uint Term, ulong Ticket)
{
    public const int ObjectBytesMax = 4 << 10;

    public OrderVoteRequest Alone(Address replyTo, long epoch) =>
        new(Key, VoteKind.Accept, Term, Object, Ticket, replyTo, epoch) { KnownVersion = Includes };
}

/// <summary>The accepts of one turn for one owner. The partition of the first one takes them, for its event loop.</summary>
/// <remarks>Each has its own vote: in an <see cref="AcceptsResponse"/>, or else in an <see cref="OrderVoteResponse"/>.</remarks>
public sealed record AcceptsRequest(Accept[] Accepts, long Epoch, Address ReplyTo) : Message;

/// <summary>The accepts that one sync has made durable, and for which their owner votes.</summary>
public sealed record AcceptsResponse(ulong[] Tickets) : Message;
