using System.Diagnostics;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Hosting;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Transactions;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Node.Tracing;

/// <summary>Follows sampled requests through the actors of one event loop, on its thread. The actors know nothing of it.</summary>
/// <remarks>
/// All that a coordinator sends belongs to the trace in which it was spawned, or in a batch to that of its key. A replica serves many,
/// so its store writes are assigned to its open spans by their key. See ADR 71.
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

    // The parents of the store's next write of an entry.
    private readonly List<ActivityContext> _unwritten = [];

    private OperationTrace?[]? _operations;
    private int _lastOperation;

    /// <summary>False while no sent message can belong to a trace.</summary>
    public bool IsActive => actors.Operation != 0 || _open.Count != 0 || _unwritten.Count != 0;

    /// <summary>The timestamps of the sync whose writes the store is acknowledging now.</summary>
    public (long Start, long End)? Sync { get; set; }

    /// <summary>Runs the handler of a traced request, or of an actor that was spawned for one.</summary>
    public void Handle(ActorCell cell, Message message)
    {
        actors.Operation = cell.Operation;
        if (message is TracedRequest traced)
        {
            message = traced.Request;
            if (traced.ItemParents is { } parents && cell.Self.Role == ActorRole.Groups)
                OnLogBatch(cell.Self, message, parents);
            Activity? span = RequestStep.Of(message) is { } step ? Open(step, cell.Self, traced.Parent) : null;
            if (cell.Self.Role == ActorRole.Gateway)
                actors.Operation = BeginOperation(traced, span?.Context ?? traced.Parent);
        }

        actors.Handle(cell, message);
        actors.Operation = 0;
    }

    /// <returns>The message to send instead.</returns>
    public Message OnSend(Address to, Message message)
    {
        if (RequestStep.EndOf(message) is var (ticket, error))
            Close(to, message.GetType(), ticket, error);
        if (OnSendOfLog(to, message) is { } ofLog)
            return ofLog;
        if (message is WriteHandBack back && ParentOfOperation(back.Plan.Key) is { } restarted)
            return new TracedRequest(message, restarted);
        if (message is IKeyRequest { Hashed: { } key } && (ParentOfOperation(key) ?? ParentOfUnordered(key)) is { } unordered)
            return new TracedRequest(message, unordered);
        if (RequestStep.Of(message) is not { Key: { } stepKey } step || ParentOf(message, stepKey) is not { } parent)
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

    private void OnLogBatch(Address host, Message batch, ActivityContext[] parents)
    {
        for (int at = 0; at < parents.Length; at++)
        {
            if (batch is LeaderRequests asked && parents[at] != default)
                Open(RequestStep.Of(asked.Requests[at], asked.ReplyTo), host, parents[at]);
            else if (batch is RaftEnvelopes && parents[at] != default && _unwritten.Count < OpenMax)
                _unwritten.Add(parents[at]);
        }
    }

    /// <summary>Gives a sampled task the spans that it would have alone, while it stays in its batches and its entry.</summary>
    /// <returns>The message to send instead; null for one that belongs to no log.</returns>
    private Message? OnSendOfLog(Address to, Message message)
    {
        switch (message)
        {
            case LeaderRequests batch:
                return WithParents(batch, Array.ConvertAll(batch.Requests, one =>
                    _open.Find(open => open.Step.IsCarriedBy?.Invoke(one.Task) is true)?.Span.Context ?? default));
            case LeaderResponses done:
                foreach (LeaderResponse one in done.Responses.Where(static one => one.Outcome != LeaderOutcome.Pending))
                    Close(to, typeof(LeaderResponses), one.Number, RequestStep.ErrorOf(one));
                return done;
            case RaftEnvelopes batch:
                return WithParents(batch, TasksNewTo(to.Node, log =>
                    Array.Exists(batch.Envelopes, one => one.Log == log && one.Message is AppendRequest { Entries: not [] })));
            case StoreWriteRequest { Space: StoreSpace.Entries, Sync: not SyncNeed.Later } write:
                foreach (ActivityContext parent in _unwritten.Concat(TasksNewTo(node, static _ => true)))
                    Open(RequestStep.Of(write)!.Value, to, parent);
                _unwritten.Clear();
                return write;
            case NextProgramsResponse next:
                foreach (ProgramRequest program in next.Programs)
                {
                    if (_open.Find(open => (open.Step.Ordered?.Task as ProgramTask)?.Body.Equals(program.Body) is true) is { } traced)
                        TransactionTraces.Note(program, traced.Span.Context);
                }

                return next;
            default:
                return null;
        }
    }

    private static Message WithParents(Message batch, ActivityContext[] parents) =>
        Array.Exists(parents, static parent => parent != default) ? new TracedRequest(batch, default) { ItemParents = parents } : batch;

    // A task counts as a part of the next entry that a member gets. A program writes by the commit of its own attempt.
    private ActivityContext[] TasksNewTo(NodeId member, Predicate<LogName> getsEntry) =>
    [
        .. _open.Where(open => open.Step.Ordered is { Task: not (ProgramTask or HoldTask), Log: var log } && getsEntry(log)
                && open.Members.Add(member))
            .Select(static open => open.Span.Context),
    ];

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

    // An operation that has found no leader returns to the gateway as a read and a write, with the same instance of its key.
    private ActivityContext? ParentOfUnordered(StoreKey key) =>
        _open.Find(open => open.Step.Operation is not null && ReferenceEquals(open.Step.Key, key))?.Span.Context;

    private ActivityContext? ParentOf(Message request, StoreKey key)
    {
        if (actors.Operation != 0)
            return ParentOfOperation(key);
        Type type = request.GetType();
        foreach (OpenSpan open in _open)
        {
            if (open.Step.Causes != type || open.HasWritten || !key.Equals(open.Step.Key) || open.Actor != actors.Current?.Self)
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

        /// <summary>For a task at its leader: the members that have got its entry.</summary>
        public HashSet<NodeId> Members => field ??= [];
    }
}
