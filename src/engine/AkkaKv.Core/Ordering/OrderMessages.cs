using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Ordering;

/// <summary>The way from the node of a client to an owner: direct, or through a third node when their own link is down.</summary>
public readonly record struct OrderRoute(NodeId Origin, NodeId Owner, NodeId? Via = null)
{
    /// <summary>The next receiver of a request.</summary>
    public Address Ahead(Address self) => self with { Node = Via is { } via && via != self.Node ? via : Owner };

    /// <summary>The next receiver of a response.</summary>
    public Address Back(Address self) => self with { Node = Via is { } via && via != self.Node ? via : Origin };

    /// <summary>The same for the response to an operation, whose ticket names the event loop of its coordinator.</summary>
    public Address Back(Address self, ulong ticket) =>
        Via is { } via && via != self.Node ? self with { Node = via } : new(Origin, ActorRole.Runs, ticket % OrderRequest.LoopsMax);

    public override string ToString() => Via is { } via ? $"{Origin}>{via}>{Owner}" : $"{Origin}>{Owner}";
}

/// <summary>Asks an owner to be the primary, or to name it. Answered by <see cref="PrimaryResponse"/>.</summary>
/// <param name="Insists">No owner was willing, so one that stops soon, has a bad disk or needs detours must do.</param>
public sealed record PrimaryRequest(OrderRoute Route, bool Insists, ulong Ticket) : Message;

/// <summary>The numbers travel between nodes.</summary>
public enum PrimaryAnswer : byte
{
    /// <summary>Ask another owner.</summary>
    Declined = 0,

    /// <summary>The owner is the primary.</summary>
    Leads = 1,

    /// <summary>Another owner is.</summary>
    Follows = 2,

    /// <summary>The owner has lost an election, or looks for detours. Ask again.</summary>
    Outbid = 3,

    /// <summary>The owner reaches no majority, or is not reached itself.</summary>
    CutOff = 4,

    /// <summary>Too few of the owners can vote.</summary>
    NoVoters = 5,
}

/// <param name="Now">The owner's monotonic clock.</param>
/// <param name="Loops">The number of its event loops.</param>
public sealed record PrimaryResponse(
    OrderRoute Route, ulong Ticket, PrimaryAnswer Answer, NodeId Primary, ulong Term, TimeSpan Now, int Loops = 1) : Message;

/// <summary>An operation for the primary, delivered at most once. Answered by <see cref="OrderResponse"/>.</summary>
/// <param name="Term">It runs only in this term, so a primary that wakes from a pause does not run what has waited for it.</param>
/// <param name="Deadline">On the primary's monotonic clock, so it does not run after its client has given up.</param>
public sealed record OrderRequest(
    OrderRoute Route, StoreKey Key, OrderedOperation Operation, int W, ulong Term, TimeSpan Deadline, ulong Ticket) : Message
{
    /// <summary>The most event loops of a node.</summary>
    public const int LoopsMax = 4096;

    /// <summary>Its result needs no <see cref="OperationResult.Seen"/>.</summary>
    public bool WithoutContext { get; init; }

    /// <summary>The votes must also include a majority of each datacenter.</summary>
    public bool NeedsEachDatacenter { get; init; }

    /// <summary>Operations share a write only if this is equal.</summary>
    internal (int W, bool NeedsEachDatacenter) Votes => (W, NeedsEachDatacenter);

    /// <summary>The next receiver of its response.</summary>
    public Address Back(Address self) => Route.Back(self, Ticket);

    /// <param name="result">As in <see cref="OrderResponse"/>.</param>
    internal void Answer(IActorContext context, KvResult<OperationResult>? result) =>
        context.Send(Back(context.Self), ResponseOf(context, result));

    internal OrderResponse ResponseOf(IActorContext context, KvResult<OperationResult>? result) => new(Route, Ticket, result, context.Now);
}

/// <param name="Result">Null when the operation has not run, and needs a new route.</param>
/// <param name="Now">The primary's monotonic clock.</param>
public sealed record OrderResponse(OrderRoute Route, ulong Ticket, KvResult<OperationResult>? Result, TimeSpan Now) : Message;

/// <summary>A command of a pipeline enters the queue of its key. Later commands of its client may commit before it.</summary>
/// <param name="IsLastOfKey">False when a further command follows at once, and can share its write.</param>
internal sealed record OrderAdmitted(OrderRequest Request, bool IsLastOfKey) : Message;

/// <summary>The result of a command that has run, as a part of a batch.</summary>
public readonly record struct CommandDone(ulong Ticket, OperationResult Result)
{
    public const int ReplyBytesMax = 4 << 10;
}

/// <summary>The small results of one turn for one coordinator, each in place of an <see cref="OrderResponse"/>.</summary>
/// <param name="Now">The primary's monotonic clock.</param>
public sealed record CommandsDone(CommandDone[] Results, TimeSpan Now) : Message;

/// <summary>The votes of a batch may have decided a write. Only delivered within the handler that has counted them.</summary>
internal sealed record VotesCounted(OrderedWrite Write) : Message;
