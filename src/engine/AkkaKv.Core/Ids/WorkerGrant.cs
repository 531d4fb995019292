using AkkaKv.Core.Kernel;
using AkkaKv.Ids;

namespace AkkaKv.Core.Ids;

/// <summary>
/// Requests a grant or its renewal. Answered by <see cref="WorkerGrantResponse"/>, at once or when the cluster has agreed;
/// a lost response is requested again.
/// </summary>
/// <param name="StoreId">The data directory that it is for.</param>
/// <param name="Ticket">Echoed in the answer.</param>
public sealed record WorkerGrantRequest(ulong StoreId, ulong Ticket, Address ReplyTo) : Message
{
    /// <summary>
    /// A worker number that this node can't use for a long time, because its mark is far ahead. The node asks for another one in
    /// exchange; it never uses this one again for the same timestamps. Null for none.
    /// </summary>
    public int? GivesUp { get; init; }
}

/// <param name="Grant">
/// Takes the place of the one before: the same worker with a later end, or another worker. Null when there is none.
/// </param>
/// <param name="Reason">Why there is none, for people.</param>
public sealed record WorkerGrantResponse(ulong Ticket, WorkerGrant? Grant, string Reason = "") : Message;
