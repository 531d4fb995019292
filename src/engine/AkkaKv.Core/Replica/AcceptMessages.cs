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
/// <remarks>An <see cref="AcceptsResponse"/> grants them. One that it leaves out has an <see cref="OrderVoteResponse"/>.</remarks>
public sealed record AcceptsRequest(Accept[] Accepts, long Epoch, Address ReplyTo) : Message
{
    private const ulong BatchMark = 1UL << 63;

    /// <summary>It represents the tickets of all its accepts.</summary>
    public ulong Ticket => Accepts[0].Ticket | BatchMark;

    /// <summary>Another event loop of the owner has passed these on, so the primary does not know them as a batch.</summary>
    internal bool IsPart { get; init; }

    public static bool IsTicketOfBatch(ulong ticket) => ticket >= BatchMark;
}

/// <summary>The batches and single accepts that one sync has made durable, and for which their owner votes.</summary>
public sealed record AcceptsResponse(ulong[] Tickets) : Message;
