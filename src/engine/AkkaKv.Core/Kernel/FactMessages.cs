namespace AkkaKv.Core.Kernel;

/// <summary>
/// Reads a fact from the node's store: a small named value that the node needs after a restart. Answered by
/// <see cref="FactReadResponse"/>. Facts belong to no partition; each is read and written by one actor only.
/// </summary>
/// <param name="Name">1 to 200 ASCII characters.</param>
/// <param name="Ticket">Chosen by the sender, echoed in the response.</param>
public sealed record FactReadRequest(string Name, ulong Ticket, Address ReplyTo) : Message;

/// <param name="Value">Empty when the fact does not exist.</param>
public sealed record FactReadResponse(ulong Ticket, ReadOnlyMemory<byte> Value) : Message;

/// <summary>
/// Replaces a fact. Answered by <see cref="FactWriteResponse"/> once it is on disk, whatever the store's durability setting
/// for objects: a promise must survive a crash. Writes of one fact complete in the order in which they were sent.
/// </summary>
/// <param name="Value">At most 1 MiB; empty removes the fact.</param>
public sealed record FactWriteRequest(string Name, ReadOnlyMemory<byte> Value, ulong Ticket, Address ReplyTo) : Message;

/// <param name="IsDone">
/// False when the store is read-only, or its disk failed or is full. After a restart either value may be present.
/// </param>
public sealed record FactWriteResponse(ulong Ticket, bool IsDone) : Message;

/// <summary>Requests the names of all durable facts that begin with a text. Answered by <see cref="FactListResponse"/>.</summary>
public sealed record FactListRequest(string Prefix, Address ReplyTo) : Message;

/// <param name="Names">In ordinal order.</param>
public sealed record FactListResponse(IReadOnlyList<string> Names) : Message;
