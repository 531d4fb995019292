using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Legacy;

/// <summary>A call between the facades of two nodes. The protocol does not read it. Answered by <see cref="RelayResponse"/>.</summary>
/// <param name="StartByTicks">The receiver does not serve the call after this time of its own monotonic clock.</param>
public sealed record RelayRequest(ReadOnlyMemory<byte> Payload, long StartByTicks, ulong Ticket, Address ReplyTo) : Message;

/// <param name="Payload">Empty when the call was not served.</param>
/// <param name="NowTicks">The monotonic clock of the node that responds.</param>
/// <param name="WasLate">The call was not served because of its time, and may be sent again.</param>
public sealed record RelayResponse(ulong Ticket, ReadOnlyMemory<byte> Payload, long NowTicks, bool WasLate = false) : Message;

/// <summary>The feed's pull of an event log, for the relay of its own node, while a member may run an earlier release.</summary>
public sealed record RelayedPull(NodeId Node, ulong Log, ulong Next, ulong Ticket, TimeSpan Timeout) : Message;
