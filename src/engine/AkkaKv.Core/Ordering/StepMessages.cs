using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Ordering;

/// <summary>Steps of transactions for the primaries on one event loop, delivered at most once. See ADR 103.</summary>
/// <remarks>The steps do not depend on each other. Each has its result in some <see cref="StepsResponse"/>.</remarks>
public sealed record StepsRequest(OrderRequest[] Steps, Address ReplyTo) : Message;

/// <param name="Result">As in <see cref="OrderResponse"/>.</param>
/// <param name="Reply">Within a node it may take the place of the encoded one in the result.</param>
public readonly record struct StepDone(ulong Ticket, KvResult<OperationResult>? Result, TransactionReply? Reply = null)
{
    /// <summary>It travels alone, because it would take the others of a batch to the bulk connection.</summary>
    internal bool IsLarge => Result?.ValueOrDefault?.Reply.Length > CommandDone.ReplyBytesMax;
}

/// <summary>The steps of one coordinator that have ended in one turn.</summary>
/// <param name="Now">The primary's monotonic clock.</param>
public sealed record StepsResponse(StepDone[] Results, TimeSpan Now) : Message;

/// <summary>A step goes to the gate of its key. Only delivered within the handler that has checked its term.</summary>
internal sealed record StepAdmitted(BatchedStep Step) : Message;
