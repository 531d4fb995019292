using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Agreement;

/// <summary>
/// The node's voter. It keeps no state in memory between requests: a promise is a durable fact, and the reply leaves only when
/// the fact is on the disk.
/// </summary>
/// <remarks>
/// Requests about one decision are handled one after the other. When a write fails, the state stays as it was last durable, and
/// the reply is "unable". If the write is on the disk after a restart all the same, it is a vote that no proposer counted, as
/// if its reply were lost. Votes on decisions that are closed by the rules are removed, and no longer given.
/// </remarks>
/// <param name="storeId">The id of the node's data directory.</param>
/// <param name="rules">The rules at the start; later ones arrive as <see cref="DecisionRulesChanged"/>.</param>
public sealed class AcceptorActor(ulong storeId, IDecisionRules rules) : Actor
{
    /// <summary>Requests that may wait; more are dropped, and the proposers send them again. Each has at most 512 KiB.</summary>
    public const int WaitingMax = 128;

    private const string FactPrefix = "agreement/";

    private readonly Dictionary<string, DecisionWork> _works = new(StringComparer.Ordinal);
    private readonly Dictionary<ulong, DecisionWork> _tickets = [];
    private readonly VoteCleaner _cleaner = new(FactPrefix);
    private IDecisionRules _rules = rules;
    private ulong _nextTicket = VoteCleaner.Ticket + 1;
    private int _waiting;

    /// <summary>The name of the fact that holds the state of a decision.</summary>
    public static string FactOf(string decision) => FactPrefix + decision;

    public override void Start(IActorContext context) => _cleaner.Start(context);

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case AgreementPrepare prepare: OnRequest(context, VoteRequest.Of(prepare)); break;
            case AgreementAccept accept: OnRequest(context, VoteRequest.Of(accept)); break;
            case FactReadResponse done: OnRead(context, done); break;
            case FactWriteResponse { Ticket: VoteCleaner.Ticket } removed: _cleaner.OnRemoved(context, removed, _rules); break;
            case FactWriteResponse done: OnWritten(context, done); break;
            case FactListResponse listed: _cleaner.OnListed(listed); break;
            case DecisionRulesChanged changed: OnRules(context, changed.Rules); break;
            default: throw new InvariantException($"an acceptor takes requests and facts; found {message.GetType().Name}");
        }
    }

    // Only here, because these rules come from a durable state. Those at the start of a joining node may not.
    private void OnRules(IActorContext context, IDecisionRules rules)
    {
        _rules = rules;
        _cleaner.Clean(context, rules);
    }

    // A request that no correct proposal sends comes from a faulty peer, and no reply would help; ignore it. For a closed decision
    // either the proposer or this node missed some, and receives them as news; the proposer asks again.
    private void OnRequest(IActorContext context, in VoteRequest request)
    {
        if (!request.IsValid || !MayVote(request, null))
            return;
        if (request.StoreId != 0 && request.StoreId != storeId)
        {
            Reply(context, request, new AcceptorStep(AcceptorState.Empty, VoteOutcome.OtherStore));
            return;
        }

        if (_waiting == WaitingMax)
            return;
        _waiting++;
        if (_works.TryGetValue(request.Decision, out DecisionWork? work))
        {
            work.Requests.Enqueue(request);
            return;
        }

        work = new DecisionWork(request.Decision);
        work.Requests.Enqueue(request);
        _works.Add(request.Decision, work);
        context.SendToStore(new FactReadRequest(FactOf(request.Decision), TicketOf(work), context.Self));
    }

    private void OnRead(IActorContext context, FactReadResponse done)
    {
        if (!_tickets.Remove(done.Ticket, out DecisionWork? work))
            return;
        AcceptorState state = AcceptorState.Empty;
        work.IsReadable = done.Value.IsEmpty || AcceptorState.TryRead(done.Value, out state);
        work.State = state;
        Continue(context, work);
    }

    private void OnWritten(IActorContext context, FactWriteResponse done)
    {
        if (!_tickets.Remove(done.Ticket, out DecisionWork? work))
            return;
        if (done.IsDone)
        {
            work.State = work.Staged.State;
            _cleaner.Note(work.Decision);
        }

        Close(context, work, done.IsDone ? work.Staged : new AcceptorStep(work.State, VoteOutcome.Unable));
        Continue(context, work);
    }

    // Replies until a request needs the disk, or none is left. When the decision was closed meanwhile, its state may be removed
    // already: a vote could contradict an earlier one.
    private void Continue(IActorContext context, DecisionWork work)
    {
        while (work.Requests.TryPeek(out VoteRequest request))
        {
            if (!MayVote(request, work.State))
            {
                _waiting--;
                work.Requests.Dequeue();
                continue;
            }

            AcceptorStep step = work.StepOf(request);
            if (!ReferenceEquals(step.State, work.State))
            {
                work.Staged = step;
                var write = new FactWriteRequest(FactOf(work.Decision), step.State.ToBytes(), TicketOf(work), context.Self);
                context.SendToStore(write);
                return;
            }

            Close(context, work, step);
        }

        _works.Remove(work.Decision);
    }

    /// <param name="state">The state of the decision; null while it is not known.</param>
    private bool MayVote(in VoteRequest request, AcceptorState? state) => _rules.StageOf(request.Decision) switch
    {
        DecisionStage.Open => request.Value is not { } value || _rules.IsPossible(value),
        DecisionStage.Settled => request.Value is not { } value || state is null
            || (state.AcceptedAt != Ballot.None && value.Span.SequenceEqual(state.AcceptedValue.Span)),
        _ => false,
    };

    private void Close(IActorContext context, DecisionWork work, AcceptorStep step)
    {
        _waiting--;
        Reply(context, work.Requests.Dequeue(), step);
    }

    private static void Reply(IActorContext context, in VoteRequest request, AcceptorStep step)
    {
        NodeId self = context.Self.Node;
        AcceptorState state = step.State;
        context.Send(request.ReplyTo, request.Value is null
            ? new AgreementPromised(
                request.Decision, request.Ballot, self, step.Outcome, state.Promised, state.AcceptedAt, state.AcceptedValue)
            : new AgreementAccepted(request.Decision, request.Ballot, self, step.Outcome, state.Promised));
    }

    private ulong TicketOf(DecisionWork work)
    {
        _tickets.Add(_nextTicket, work);
        return _nextTicket++;
    }

    /// <param name="Value">Null for the first phase.</param>
    private readonly record struct VoteRequest(string Decision, ulong StoreId, Ballot Ballot, ReadOnlyMemory<byte>? Value, Address ReplyTo)
    {
        public bool IsValid =>
            DecisionBounds.IsName(Decision) && Ballot.IsAttempt && !(Value?.Length > DecisionBounds.ValueBytesMax);

        public static VoteRequest Of(AgreementPrepare prepare) =>
            new(prepare.Decision, prepare.StoreId, prepare.Ballot, null, prepare.ReplyTo);

        public static VoteRequest Of(AgreementAccept accept) =>
            new(accept.Decision, accept.StoreId, accept.Ballot, accept.Value, accept.ReplyTo);
    }

    /// <summary>One decision while requests about it wait.</summary>
    private sealed class DecisionWork(string decision)
    {
        public string Decision => decision;

        /// <summary>The first is the one being handled.</summary>
        public Queue<VoteRequest> Requests { get; } = new();

        /// <summary>The state on the disk.</summary>
        public AcceptorState State { get; set; } = AcceptorState.Empty;

        /// <summary>False when the fact on the disk is not understood; then the node does not vote.</summary>
        public bool IsReadable { get; set; }

        /// <summary>The step that is being written.</summary>
        public AcceptorStep Staged { get; set; }

        public AcceptorStep StepOf(in VoteRequest request)
        {
            if (!IsReadable)
                return new AcceptorStep(State, VoteOutcome.Unable);
            return request.Value is { } value ? State.OnAccept(request.Ballot, value) : State.OnPrepare(request.Ballot);
        }
    }
}
