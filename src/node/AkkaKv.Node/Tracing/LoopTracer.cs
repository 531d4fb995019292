using System.Diagnostics;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hosting;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Transactions;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Node.Tracing;

/// <summary>Follows sampled requests through the actors of one event loop, on its thread. The actors know nothing of it.</summary>
/// <remarks>
/// All that a coordinator sends belongs to the trace in which it was spawned, or in a batch to that of its key. A replica serves many,
/// so its votes and store writes are assigned to its open spans by their key. See ADR 71.
/// </remarks>
internal sealed class LoopTracer(NodeId node, ActorTable actors, TimeProvider clock)
{
    // Open spans are searched one by one. Further requests are served without a span.
    private const int OpenMax = 256;

    // A coordinator loses its trace after this number of later sampled requests.
    private const int OperationsMax = 1024;

    private static readonly TimeSpan ResponseWaitMax = TimeSpan.FromMinutes(2);

    // The oldest comes first.
    private readonly List<OpenSpan> _open = [];

    // The sampled accepts of the batch that is being handled.
    private readonly Dictionary<StoreKey, ActivityContext> _accepts = [];
    private readonly TransactionTraces _transactions = new();
    private OperationTrace?[]? _operations;
    private int _lastOperation;

    /// <summary>False while no sent message can belong to a trace.</summary>
    public bool IsActive => actors.Operation != 0 || _open.Count != 0 || _accepts.Count != 0 || !_transactions.IsEmpty;

    /// <summary>The timestamps of the sync whose writes the store is acknowledging now.</summary>
    public (long Start, long End)? Sync { get; set; }

    /// <summary>Runs the handler of a traced request, or of an actor that was spawned for one.</summary>
    public void Handle(ActorCell cell, Message message)
    {
        actors.Operation = cell.Operation;
        if (message is TracedRequest traced)
        {
            message = traced.Request;
            Note(cell, traced);
            Activity? span = RequestStep.Of(message, cell.Self) is { } step ? Open(step, cell.Self, traced.Parent) : null;
            if (cell.Self.Role == ActorRole.Gateway)
                actors.Operation = BeginOperation(traced, span?.Context ?? traced.Parent);
        }

        actors.Handle(cell, message);
        actors.Operation = 0;
        _accepts.Clear();
    }

    /// <returns>The message to send instead.</returns>
    public Message OnSend(Address to, Message message)
    {
        if (RequestStep.EndOf(message) is var (ticket, error))
            Close(to, message.GetType(), ticket, error);
        if ((OnSendBatched(to, message) ?? OnSendOfTransaction(to, message)) is { } batched)
            return batched;
        if (message is WriteHandBack back && ParentOfOperation(back.Plan.Key) is { } restarted)
            return new TracedRequest(message, restarted);
        if (message is IKeyRequest { Hashed: { } key } && (ParentOfOperation(key) ?? ParentOfUnordered(key)) is { } unordered)
            return new TracedRequest(message, unordered);
        if (RequestStep.Of(message, to) is not { } step || ParentOf(message, step) is not { } parent)
            return message;
        if (to.Role != ActorRole.Store)
            return new TracedRequest(message, to.Role == ActorRole.Gateway ? PassOn(step) ?? parent : parent);
        Open(step, to, parent);
        return message;
    }

    /// <summary>Ends the spans of requests that their actors have dropped.</summary>
    public void EndOverdue()
    {
        if (!_transactions.IsEmpty)
            _transactions.RemoveEnded();
        while (_open.Count > 0 && actors.NowTicks - _open[0].StartTicks > ResponseWaitMax.Ticks)
        {
            LoopSpans.End(_open[0].Span, "no-response");
            _open.RemoveAt(0);
        }
    }

    private void Note(ActorCell cell, TracedRequest traced)
    {
        switch (traced)
        {
            case { Request: AcceptsRequest batch, ItemParents: { } parents }: NoteAccepts(batch, parents); break;
            case { Request: StepsRequest batch, ItemParents: { } parents }: OpenSteps(cell.Self, batch, parents); break;
            case { Request: ProgramRequest program }: TransactionTraces.Note(program, traced.Parent); break;
            case { Request: TransactionRequest { IsFirst: true } first, Span: { } span } when cell.Actor is TransactionActor actor:
                _transactions.Add(actor, first.Attempt, span);
                break;
            default: break;
        }
    }

    private void OpenSteps(Address actor, StepsRequest batch, ActivityContext[] parents)
    {
        for (int at = 0; at < parents.Length; at++)
        {
            if (parents[at] != default)
                Open(RequestStep.OfBatched(batch.Steps[at], batch.ReplyTo), actor, parents[at]);
        }
    }

    private void NoteAccepts(AcceptsRequest batch, ActivityContext[] parents)
    {
        for (int at = 0; at < parents.Length; at++)
        {
            if (parents[at] != default)
                _accepts[batch.Accepts[at].Key] = parents[at];
        }
    }

    /// <summary>Gives a sampled write the spans that it would have alone, while it stays in its batches.</summary>
    /// <returns>The message to send instead; null for one that belongs to no batch.</returns>
    private Message? OnSendBatched(Address to, Message message)
    {
        switch (message)
        {
            case AcceptsRequest batch:
                return WithParents(batch, batch.Accepts, static (tracer, one) => tracer.ParentOfAccept(one.Key));
            case OrderVoteRequest unusual when _accepts.TryGetValue(unusual.Key, out ActivityContext parent):
                return new TracedRequest(unusual, parent);
            // The usual accept goes to the store without a message to its replica, and is granted when it is durable.
            case StoreWriteRequest write when actors.Current?.Self.Role == ActorRole.Order && ParentOfAccept(write.Key) is { } cause:
                RequestStep step = RequestStep.Of(write, to)!.Value;
                if (Open(step with { Name = RequestStep.NameOf(VoteKind.Accept) }, write.ReplyTo, cause) is { } vote)
                    Open(step, to, vote.Context);
                return write;
            case CommandsDone done:
                foreach (CommandDone one in done.Results)
                    Close(to, typeof(OrderResponse), one.Ticket, error: null);
                return done;
            default:
                return null;
        }
    }

    /// <returns>The message to send instead; null for one that belongs to no sampled transaction.</returns>
    private Message? OnSendOfTransaction(Address to, Message message)
    {
        switch (message)
        {
            case StepsRequest batch:
                return WithParents(batch, batch.Steps, static (tracer, one) => tracer._transactions.ParentOf(one.Operation));
            case StepsResponse done:
                foreach (StepDone one in done.Results)
                    Close(to, typeof(StepsResponse), one.Ticket, RequestStep.ErrorOf(one.Result));
                return done;
            case ProgramRequest program: return Below(_transactions.ParentOf(program.Ticket));
            case GatewayOperationRequest step: return Below(_transactions.ParentOf(step.Operation));
            case GatewayStrongRequest step: return Below(_transactions.ParentOf(step.Operation));
            default: return null;
        }

        TracedRequest? Below(ActivityContext? parent) => parent is null ? null : new(message, parent.Value);
    }

    private Message WithParents<T>(Message batch, T[] items, Func<LoopTracer, T, ActivityContext?> parentOf)
    {
        ActivityContext[]? parents = null;
        for (int at = 0; at < items.Length; at++)
        {
            if (parentOf(this, items[at]) is { } parent)
                (parents ??= new ActivityContext[items.Length])[at] = parent;
        }

        return parents is null ? batch : new TracedRequest(batch, default) { ItemParents = parents };
    }

    private ActivityContext? ParentOfAccept(StoreKey key) => _accepts.TryGetValue(key, out ActivityContext parent)
        ? parent
        : _open.Find(open => open.Step.Causes == typeof(OrderVoteRequest) && open.Step.Key.Equals(key))?.Span.Context;

    private int BeginOperation(TracedRequest traced, ActivityContext parent)
    {
        _operations ??= new OperationTrace?[OperationsMax];
        _lastOperation = (_lastOperation % int.MaxValue) + 1;
        _operations[_lastOperation % OperationsMax] = new OperationTrace(_lastOperation, traced, parent);
        return _lastOperation;
    }

    private ActivityContext? ParentOfOperation(StoreKey key) =>
        actors.Operation != 0 && _operations![actors.Operation % OperationsMax] is { } trace && trace.Number == actors.Operation
            ? trace.ParentOf(key)
            : null;

    // A gateway passes a forwarded write to the loop of its partition, so this loop never sees the response.
    private ActivityContext? PassOn(RequestStep step)
    {
        if (_open.Find(open => open.Step == step) is not { } passed)
            return null;
        _open.Remove(passed);
        passed.Span.DisplayName = "route write";
        LoopSpans.End(passed.Span, error: null);
        return passed.Parent;
    }

    // An operation that has found no primary returns to the gateway as a read and a write, with the same instance of its key.
    private ActivityContext? ParentOfUnordered(StoreKey key) =>
        _open.Find(open => open.Step.Operation is not null && ReferenceEquals(open.Step.Key, key))?.Span.Context;

    private ActivityContext? ParentOf(Message request, RequestStep step)
    {
        if (actors.Operation != 0)
            return ParentOfOperation(step.Key);
        Type type = request.GetType();
        foreach (OpenSpan open in _open)
        {
            if (open.Step.Causes != type || open.HasWritten || !open.Step.Key.Equals(step.Key) || !open.IsServedBy(actors.Current?.Self))
                continue;
            if (step.Operation is not null && !ReferenceEquals(step.Operation, open.Step.Operation))
                continue;
            open.HasWritten = request is StoreWriteRequest;
            return open.Span.Context;
        }

        return null;
    }

    private Activity? Open(RequestStep step, Address actor, ActivityContext parent)
    {
        if (_open.Count == OpenMax || LoopSpans.Start(step.Name, parent, node) is not { } span)
            return null;
        _open.Add(new OpenSpan(step, actor, parent, span, actors.NowTicks));
        return span;
    }

    private void Close(Address to, Type response, ulong ticket, string? error)
    {
        for (int at = _open.Count - 1; at >= 0; at--)
        {
            OpenSpan open = _open[at];
            if (open.Step.Ticket != ticket || open.Step.ReplyTo != to || open.Step.Response != response)
                continue;
            _open.RemoveAt(at);
            if (open.Actor.Role == ActorRole.Store && Sync is var (start, end))
                AddSync(open.Span, start, end, error);
            LoopSpans.End(open.Span, error);
        }
    }

    private void AddSync(Activity write, long start, long end, string? error)
    {
        DateTimeOffset startTime = clock.GetUtcNow() - clock.GetElapsedTime(start);
        if (LoopSpans.Start("disk sync", write.Context, node, startTime) is { } sync)
            LoopSpans.End(sync.SetEndTime((startTime + clock.GetElapsedTime(start, end)).UtcDateTime), error);
    }

    private sealed record OpenSpan(RequestStep Step, Address Actor, ActivityContext Parent, Activity Span, long StartTicks)
    {
        public bool HasWritten { get; set; }

        // A batch hands its steps to the primaries on its event loop.
        public bool IsServedBy(Address? sender) => sender == Actor || (Actor.Role == ActorRole.Batches && sender?.Role == ActorRole.Order);
    }
}
