using System.Diagnostics;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hosting;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Node.Tracing;

/// <summary>Follows sampled requests through the actors of one event loop, on its thread. The actors know nothing of it.</summary>
/// <remarks>
/// A coordinator serves one request, so everything that it sends belongs to the trace in which it was spawned. A replica serves many,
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
    private (int Operation, ActivityContext Parent)[]? _operations;
    private int _lastOperation;

    /// <summary>False while no sent message can belong to a trace.</summary>
    public bool IsActive => actors.Operation != 0 || _open.Count != 0 || _accepts.Count != 0;

    /// <summary>The timestamps of the sync whose writes the store is acknowledging now.</summary>
    public (long Start, long End)? Sync { get; set; }

    /// <summary>Runs the handler of a traced request, or of an actor that was spawned for one.</summary>
    public void Handle(ActorCell cell, Message message)
    {
        actors.Operation = cell.Operation;
        if (message is TracedRequest traced)
        {
            message = traced.Request;
            if (traced is { Request: AcceptsRequest batch, ItemParents: { } parents })
                NoteAccepts(batch, parents);
            Activity? span = RequestStep.Of(message, cell.Self) is { } step ? Open(step, cell.Self, traced.Parent) : null;
            if (cell.Self.Role == ActorRole.Gateway)
                actors.Operation = BeginOperation(span?.Context ?? traced.Parent);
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
        if (OnSendBatched(to, message) is { } batched)
            return batched;
        if (message is WriteHandBack && ParentOfOperation() is { } restarted)
            return new TracedRequest(message, restarted);
        if (message is IKeyRequest { Hashed: { } key } && (ParentOfOperation() ?? ParentOfUnordered(key)) is { } unordered)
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
        while (_open.Count > 0 && actors.NowTicks - _open[0].StartTicks > ResponseWaitMax.Ticks)
        {
            LoopSpans.End(_open[0].Span, "no-response");
            _open.RemoveAt(0);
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
                ActivityContext[] parents = Array.ConvertAll(batch.Accepts, one => ParentOfAccept(one.Key) ?? default);
                bool isSampled = Array.Exists(parents, static one => one != default);
                return isSampled ? new TracedRequest(batch, default) { ItemParents = parents } : batch;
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

    private ActivityContext? ParentOfAccept(StoreKey key) => _accepts.TryGetValue(key, out ActivityContext parent)
        ? parent
        : _open.Find(open => open.Step.Causes == typeof(OrderVoteRequest) && open.Step.Key.Equals(key))?.Span.Context;

    private int BeginOperation(ActivityContext parent)
    {
        _operations ??= new (int, ActivityContext)[OperationsMax];
        _lastOperation = (_lastOperation % int.MaxValue) + 1;
        _operations[_lastOperation % OperationsMax] = (_lastOperation, parent);
        return _lastOperation;
    }

    private ActivityContext? ParentOfOperation() =>
        actors.Operation != 0 && _operations![actors.Operation % OperationsMax] is var (operation, parent) && operation == actors.Operation
            ? parent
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
            return ParentOfOperation();
        Type type = request.GetType();
        foreach (OpenSpan open in _open)
        {
            if (open.Step.Causes != type || open.HasWritten || !open.Step.Key.Equals(step.Key) || open.Actor != actors.Current?.Self)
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
    }
}
