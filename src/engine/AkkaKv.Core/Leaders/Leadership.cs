using AkkaKv.Api;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Transactions;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>Serves the requests of one group during one term of its leader.</summary>
/// <remarks>
/// A request is checked against the earlier ones, waits until it can begin, runs within one handler, and then waits for its quorum.
/// In each pass the host calls <see cref="Propose"/> before the member's pass ends, and <see cref="Respond"/> after that.
/// </remarks>
internal sealed class Leadership
{
    // The next entry is proposed before the end of the pass once it has so many bytes, so that it stays one small message.
    private const long EntryBytesMax = 256 << 10;

    // A larger reply is not stored. Its origin learns of an unknown outcome if it has to ask again.
    private const int StoredReplyBytesMax = 64 << 10;

    // The stored replies of a refusal, and of a request whose reply is too large. No task has either.
    private static readonly ReadOnlyMemory<byte> RefusedReply = default;
    private static readonly byte[] LostReply = [byte.MaxValue];

    private readonly Leaderships _node;
    private readonly Group _group;
    private readonly RaftMember _member;
    private readonly Leader _leader;
    private readonly GroupKeys _keys;
    private readonly Pipelines _pipelines;
    private readonly TransactionRuns _transactions;
    private readonly Prepares _prepares;
    private readonly ParkedRequests _parked;
    private readonly WaitingReplies _replies;
    private readonly Func<IActorContext, OpenRequest, bool> _tryEnd;

    // The requests of the next entry, and whether one of them needs a sync at every durability.
    private readonly List<RequestOutcome> _outcomes = [];
    private bool _needsSync;

    // The ranks of the reachable members.
    private uint _reachable;

    // A parked request may be able to continue.
    private bool _hasNews = true;
    private bool _couldRun;

    // An entry could not be made, so the newest state has writes that the log lacks. No further request runs.
    private bool _isBroken;

    public Leadership(Leaderships node, Group group, RaftMember member, NodeId self)
    {
        (_node, _group, _member, _leader, Term) = (node, group, member, member.Leader!, member.Term);
        _keys = new GroupKeys(node, group, member.Log, Term, self);
        (_pipelines, _transactions) = (new Pipelines(_keys), new TransactionRuns(_keys, node.Gateway.Transactions));
        _prepares = new Prepares(_keys, _transactions, group, node.Ring.Partitions);
        (_parked, _replies, _tryEnd) = (_keys.Parked, new WaitingReplies(node, group, member, _leader, Term), TryEnd);
    }

    public LogName Log => _group.Name;

    public ulong Term { get; }

    /// <summary>While true, no further transaction may prepare, so that the log can be sealed.</summary>
    public bool IsClosing { get; set; }

    /// <summary>The group has no prepare, and remembers no commit. False until the leader has read its records.</summary>
    public bool MaySeal => _prepares.IsLoaded && _prepares.IsEmpty;

    /// <summary>A response waits for these owners too, beside the quorum of its request. The default is none.</summary>
    public QuorumHalf FurtherHolders { get => _replies.FurtherHolders; set => _replies.FurtherHolders = value; }

    /// <summary>The ballots of the term are nearly used up, or a write was lost. The host must have a new term begin.</summary>
    public bool NeedsNewTerm => _isBroken || _keys.State.IsRunningOut;

    public bool NeedsTicks => _parked.Count > 0 || _keys.Holds.HasTransactions || !_keys.Blocked.IsEmpty || !_prepares.IsEmpty
        || (IsApplied && !_prepares.IsLoaded);

    // The replicas have all entries of earlier terms.
    private bool IsApplied => _member.Log.Applied.Last.Index >= _leader.FirstIndex;

    private bool CanRun => _prepares.IsLoaded && _leader.TakesProposals && !_isBroken;

    // The no-op commits a seal of an earlier term too.
    private bool IsSealed => IsApplied && _member.Log.Applied.SealTerm != 0;

    public void OnView()
    {
        _reachable = _group.RanksOf(_node.Reachable);
        _keys.Runner.MissesOwner = _group.Address.Voters.Any(voter => !_node.Reachable.Contains(voter));
    }

    public void OnNews() => _hasNews = true;

    /// <summary>Takes a request that names this term, at any time. It answers all, also those after a seal.</summary>
    public void Receive(IActorContext context, LeaderRequest request, Address replyTo)
    {
        switch (request.Task)
        {
            case ReleaseTask release: Release(release.Transaction); break;
            case RenewTask renew: _keys.Holds.Find(renew.Transaction)?.LeaseEnd = context.Now + RenewTask.Lease; break;
            case LocateTask: _replies.Send(new OpenRequest(request, replyTo, context.Now), TaskEnd.Empty); break;
            default: Begin(context, new OpenRequest(request, replyTo, context.Now)); break;
        }

        // Those that have waited come before the next request.
        Resume(context);
    }

    /// <inheritdoc cref="Leaderships.TryHold"/>
    public KvResult<OperationResult[]>? TryHold(IActorContext context, HoldTask task)
    {
        _keys.State.BeginRequest();
        if (!CanRun || !HasKeysOf(task.Steps) || _transactions.Continue(context, request: null, task) is not { } held)
            return null;
        return held.Error ?? (KvResult<OperationResult[]>)_transactions.Results.ToArray();
    }

    /// <summary>Runs the requests that can continue, and proposes one entry with all changes since the last one.</summary>
    /// <remarks>The host seals the log or begins a transfer only right after this call.</remarks>
    public void Propose(IActorContext context)
    {
        Observe(context);
        Resume(context);
        ProposeEntry(context);
    }

    /// <summary>Adds the responses whose entries and rounds have their quorums.</summary>
    public void Respond(IActorContext context)
    {
        _replies.Release(context.Now);
        Observe(context);
        if (_hasNews && (_parked.Count > 0 || !_keys.Blocked.IsEmpty))
            context.Send(context.Self, PassDue.Instance);
    }

    public void OnTick(IActorContext context)
    {
        _hasNews = true;
        _keys.Stored.OnTick();
        _keys.Holds.OnTick(context.Now, context.Self.Node, _node.Reachable);
        _keys.Blocked.OnTick(context.Now, context.Self.Node, _node.Reachable);
        _parked.Wound(context.Now);
        _prepares.OnTick(context);
    }

    public void OnProgramEnded(IActorContext context, OpenRequest open, ProgramEnded ended)
    {
        _parked.Close(open.Request.Id);

        // Its origin asks again, and the log then shows whether it has committed.
        if (ended.State == ProgramState.Unknown)
            return;
        ReadOnlyMemory<byte> reply = ProgramReplyOf(ended.State, ended.Result);
        _leader.Requests.Add(new RequestOutcome(open.Request.Id, Bounded(reply)), new EntryId(Term, 0));
        _replies.Send(open, new TaskEnd(reply));
    }

    /// <summary>The term has ended. It answers all open requests.</summary>
    public void End(IActorContext context)
    {
        _replies.End(context.Now);
        _parked.TakeAll().ForEach(open => _replies.Send(open, LeaderOutcome.NotLeader));
        _node.Programs.End(this).ForEach(open => _replies.Send(open, LeaderOutcome.Deposed));
        _node.OnEnded(this);
    }

    private static ReadOnlyMemory<byte> ProgramReplyOf(ProgramState state, ReadOnlyMemory<byte> result) => (byte[])[(byte)state, .. result.Span];

    private static ReadOnlyMemory<byte> Bounded(ReadOnlyMemory<byte> reply) => reply.Length > StoredReplyBytesMax ? LostReply : reply;

    // Running any other task twice does no harm.
    private static bool MustRunOnce(LeaderTask task) => task switch
    {
        ProgramTask or TransactionTask => true,
        RegisterTask register => !register.Request.IsRead,
        StepsTask steps => !Array.TrueForAll(steps.Steps, static step => step.Operation is null or CommandOperation { IsRead: true }),
        _ => false,
    };

    private bool IsOfGroup(LeaderTask task) => task switch
    {
        PipelineTask pipeline => HasKeysOf(pipeline.Steps) && !Array.Exists(pipeline.Steps, static step => step.Key.IsStrong),
        StepsTask steps => HasKeysOf(steps.Steps),
        BlockTask block => HasKeysOf(block.Steps),
        RegisterTask register => register.Key.IsStrong && _keys.Has(register.Key),
        _ => true,
    };

    private bool HasKeysOf(LogStep[] steps)
    {
        foreach (LogStep step in steps)
        {
            if (!_keys.Has(step.Key))
                return false;
        }

        return true;
    }

    private void Begin(IActorContext context, OpenRequest open)
    {
        LeaderRequest request = open.Request;
        if (_parked.Has(request.Id))
            _replies.Send(open, LeaderOutcome.Pending);
        else if (!IsOfGroup(request.Task))
            _replies.Send(open, TaskEnd.Refusal(TransactionErrors.Unreadable()));
        else if (TryEnd(context, open))
            return;
        else if (_parked.Count < _node.Gateway.RequestsMax)
            _parked.Add(open);
        else if (request.First is null)
            Refuse(open, ReplicaErrors.Busy(context.Self.Node.Name));
    }

    private void Release(ulong transaction)
    {
        _keys.Holds.Release(transaction);
        _keys.Blocked.Remove(transaction);
        _parked.Cancel(transaction);
    }

    private void Observe(IActorContext context)
    {
        _hasNews |= _keys.State.DropApplied();
        if (!_prepares.IsLoaded && IsApplied)
            _prepares.Load(context);
        (_hasNews, _couldRun) = (_hasNews || _couldRun != (CanRun || IsSealed), CanRun || IsSealed);
    }

    private void Resume(IActorContext context)
    {
        while (_hasNews || _keys.Holds.HasNews || _keys.Stored.HasNews || _keys.Blocked.AreDue)
        {
            if (_hasNews || _keys.Stored.HasNews)
                _keys.Blocked.OnNews();
            (_hasNews, _keys.Holds.HasNews, _keys.Stored.HasNews) = (false, false, false);
            _keys.Blocked.Serve(context);
            _parked.Resume(context, _tryEnd);
        }

        if (_parked.Count == 0)
            _keys.Stored.Clear();
    }

    /// <returns>False when the request must wait.</returns>
    private bool TryEnd(IActorContext context, OpenRequest open)
    {
        LeaderRequest request = open.Request;
        bool runsOnce = MustRunOnce(request.Task);

        // Until the no-op is applied, a later leader may still commit an earlier sending that this log lacks.
        if (!CanRun && !IsSealed)
            return context.Now >= open.Deadline && (request.First is not null || Refuse(open, OrderErrors.NotBegun()));
        if (runsOnce && TryAnswerRepetition(open))
            return true;
        if (IsSealed)
        {
            _replies.Send(open, LeaderOutcome.Sealed);
            return true;
        }

        if (request.Task is ProgramTask && _prepares.Awaits(request.Id))
            return context.Now >= open.Deadline;
        if (RefusalOf(context, open, runsOnce) is { } refusal)
        {
            Release((request.Task as TransactionTask)?.Transaction.Number ?? 0);
            return Refuse(open, refusal);
        }

        _keys.State.BeginRequest();
        if (request.Task is ProgramTask program && _node.Programs.TryBegin(context, this, open, program))
            _parked.Open(request.Id);
        else if (Run(context, open) is { } end)
            Finish(context, open, end, runsOnce);
        else
            return false;
        return true;
    }

    private KvError? RefusalOf(IActorContext context, OpenRequest open, bool mayWrite)
    {
        bool isOfTransaction = open.Request.Task is TransactionTask;
        if (open.HasFailed)
            return open.OpenReads is null ? TransactionErrors.Conflict : OrderErrors.NoMajority();
        if (context.Now >= open.Deadline && context.Now > open.ArrivedAt)
            return open.Obstacle ?? (isOfTransaction ? TransactionErrors.Conflict : OrderErrors.NotBegun());
        return mayWrite && open.Request.Task is not (HoldTask or ProgramTask) ? _replies.RefusalOf(open.Request, _reachable) : null;
    }

    private bool TryAnswerRepetition(OpenRequest open)
    {
        (RequestVerdict verdict, long index, ReadOnlyMemory<byte> reply) = _leader.Requests.Find(open.Request.Id, open.Request.First);
        if (verdict == RequestVerdict.Unknown || (verdict == RequestVerdict.Repeated && reply.Span.SequenceEqual(LostReply)))
        {
            _replies.Send(open, LeaderOutcome.Unknown);
        }
        else if (verdict == RequestVerdict.Repeated)
        {
            KvError refusal = open.Request.Task is TransactionTask ? TransactionErrors.Conflict : OrderErrors.NotBegun();
            TaskEnd end = reply.IsEmpty ? TaskEnd.Refusal(refusal) : new TaskEnd(reply);
            _replies.Add(new WaitingReply(open, end, index, _leader.BeginRead(), HasWritten: index > 0 && !reply.IsEmpty, NeedsCommit: true));
        }

        return verdict != RequestVerdict.New;
    }

    private TaskEnd? Run(IActorContext context, OpenRequest open)
    {
        switch (open.Request.Task)
        {
            case PipelineTask pipeline: return _pipelines.Run(context, open, pipeline);
            case RegisterTask register: return _keys.Registers.Run(context, open, register);
            case ExecuteTask execute: return _transactions.Execute(context, open, execute);
            case CommitTask commit: return Commit(context, open, commit);
            case HoldTask hold:
                return _transactions.Continue(context, open, hold) is not { } held ? null
                    : held.Error is { } error ? TaskEnd.Refusal(error) : _transactions.ReplyOf(finished: null);
            case BlockTask block: _keys.Blocked.Add(block, context.Now); break;
            case InquireTask inquiry: _parked.Cancel(inquiry.Transaction); return _prepares.Inquire(inquiry.Transaction);
            case DecideTask decision: Record(_prepares.Decide(context, decision)); break;
            case ForgetTask forget: _prepares.Forget(context, forget.Transaction); break;
            case ProgramTask: return new TaskEnd(ProgramReplyOf(ProgramState.Declined, default));
            default: throw new InvariantException($"a leader does not run {open.Request.Task.GetType().Name}");
        }

        return TaskEnd.Empty;
    }

    private TaskEnd? Commit(IActorContext context, OpenRequest open, CommitTask task)
    {
        // The origin of a program that no longer runs here may have sent it again.
        OpenRequest? program = task.Program == 0 ? null : _node.Programs.Find(this, task.Program);
        if ((task.Program != 0 && program is null) || (task.Participants.Length > 0 && (IsClosing || !task.Continues)))
        {
            _keys.Holds.Release(task.Transaction.Number);
            return TaskEnd.Refusal(TransactionErrors.Conflict);
        }

        if (_transactions.Continue(context, open, task) is not { } finished)
            return null;
        if (!finished.TryGetValue(out LeaderTransaction? transaction, out KvError? error))
            return TaskEnd.Refusal(error);
        RequestOutcome? outcome = program is null ? null : new(program.Request.Id, Bounded(ProgramReplyOf(ProgramState.Done, task.Result)));
        if (task.Participants.Length > 0)
            return _prepares.Prepare(context, transaction, task.Participants, outcome);
        TaskEnd end = _transactions.Commit(context, transaction);
        Record(_keys.State.HasWritten || task.HasEffects ? outcome : null);
        return end;
    }

    // The outcome travels in the next entry, so every later leader can repeat its reply.
    private void Record(RequestOutcome? outcome)
    {
        if (outcome is not { } known)
            return;
        (_keys.State.SeenIndex, _keys.State.HasWritten) = (_keys.State.OpenIndex, true);
        _outcomes.Add(known);
        _leader.Requests.Add(known, new EntryId(Term, _keys.State.OpenIndex));
    }

    private void Finish(IActorContext context, OpenRequest open, in TaskEnd end, bool runsOnce)
    {
        (LeaderTask task, NewestState state) = (open.Request.Task, _keys.State);
        var outcome = new RequestOutcome(open.Request.Id, end.IsRefused ? RefusedReply : Bounded(end.Reply));
        if (runsOnce && state.HasWritten)
            Record(outcome);
        else if (runsOnce)
            _leader.Requests.Add(outcome, new EntryId(Term, state.SeenIndex));

        // No power cut may undo a step of a transaction in one group, while another group keeps its next step.
        bool needsCommit = state.NeedsCommit || task is InquireTask or DecideTask or CommitTask { Participants.Length: > 0 };
        long index = task is InquireTask or DecideTask && !state.HasWritten ? NewestIndex : state.SeenIndex;
        _needsSync |= needsCommit && index == state.OpenIndex;

        // The commit of its own entry confirms the term for a write. The replies of a hold count only after a commit.
        if (task is HoldTask or BlockTask or ProgramTask)
            _replies.Send(open, end);
        else if (task is not ForgetTask)
            _replies.Add(new WaitingReply(open, end, index, state.HasWritten ? 0 : BeginRead(open), state.HasWritten, needsCommit));
        _keys.Blocked.Serve(context);
        if (state.OpenBytes >= EntryBytesMax)
            ProposeEntry(context);
    }

    private long NewestIndex => _keys.State.HasOpenWrites || _outcomes.Count > 0 ? _keys.State.OpenIndex : _member.Log.Last.Index;

    private ulong BeginRead(OpenRequest open) =>
        _leader.BeginRead(open.Request.IsWitness && _group.RankOf(open.ReplyTo.Node) is >= 0 and var rank ? 1u << rank : 0);

    // The record keeps a late repetition from running.
    private bool Refuse(OpenRequest open, KvError error)
    {
        if (MustRunOnce(open.Request.Task))
            _leader.Requests.Add(new RequestOutcome(open.Request.Id, RefusedReply), new EntryId(Term, 0));
        _replies.Send(open, TaskEnd.Refusal(error));
        return true;
    }

    private void ProposeEntry(IActorContext context)
    {
        if (_isBroken || (!_keys.State.HasOpenWrites && _outcomes.Count == 0))
            return;
        try
        {
            _leader.Propose(_keys.State.TakeBody(context), [.. _outcomes], _needsSync);
            _outcomes.Clear();
            _needsSync = false;
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            _isBroken = true;
            _replies.Abandon(_keys.State.OpenIndex);
        }
    }
}
