using AkkaKv.Core.Kernel;
using AkkaKv.Ids;

namespace AkkaKv.Core.Ids;

/// <summary>
/// Requests 1 to <see cref="IdOptions.CountMax"/> ids. Answered by <see cref="IdsResponse"/> within
/// <see cref="IdOptions.Patience"/>. The ids of a lost response are lost: they are not made again.
/// </summary>
/// <param name="Ticket">Echoed in the response.</param>
public sealed record IdsRequest(int Count, ulong Ticket, Address ReplyTo) : Message;

/// <param name="Ranges">The ids, in increasing order; empty when refused.</param>
/// <param name="Refusal">Null when all ids were made.</param>
public sealed record IdsResponse(ulong Ticket, IReadOnlyList<IdRange> Ranges, IdRefusal? Refusal) : Message;

/// <summary>A counter has issued or skipped all numbers below this one. Sent within the node, once for each block.</summary>
internal sealed record CounterAdvanced(CounterKind Kind, long Next) : Message;

/// <summary>The numbers that the members remember as this counter's, and that no earlier directory has used.</summary>
/// <param name="Obstacle">Why no higher ceiling will come soon; null when one may.</param>
public sealed record CeilingChanged(long From, long Ceiling, IdRefusal? Obstacle) : Message;
