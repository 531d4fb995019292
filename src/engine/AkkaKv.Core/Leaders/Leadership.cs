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

    private readonly Leaderships _node;
    private readonly Group _group;
    private readonly RaftMember _member;
    private readonly Leader _leader;
    private readonly GroupKeys _keys;
    private readonly Outcomes _outcomes;
    private readonly TaskRuns _tasks;
    private readonly ParkedRequests _parked;
    private readonly WaitingReplies _replies;
    private readonly FurtherOwners _further;
    private readonly LargeTransactions _large;
    private readonly Func<IActorContext, OpenRequest, bool> _tryEnd;

    // A request of the next entry needs a sync at every durability.
    private bool _needsSync;

    // Set while the next entry has only the ends of prepares, for which no client waits: its index. It is proposed with the next write,
    // or at the next tick. Else 0.
    private long _lazyIndex;

    // The last entry that has needed a sync.
    private long _syncedIndex;

    // The ranks of the reachable members.
    private uint _reachable;

    // A parked request may be able to continue.
    private bool _hasNews = true;
    private (bool CanRun, bool IsAnnounced) _observed;

    // An entry could not be made, so the newest state has writes that the log lacks. No further request runs.
    private bool _isBroken;

    public Leadership(Leaderships node, Group group, RaftMember member, NodeId self)
    {
        (_node, _group, _member, _leader, Term) = (node, group, member, member.Leader!, member.Term);
        _keys = new GroupKeys(node, group, member.Log, Term, self) { ProposeEntry = ProposeEntry };
        _outcomes = new Outcomes(_leader, _keys.State, Term);
        _tasks = new TaskRuns(node, group, _keys, _outcomes, ticket => node.Programs.Find(this, ticket));
        (_parked, _replies, _tryEnd) = (_keys.Parked, new WaitingReplies(node, group, member, _leader, Term), TryEnd);
        (_further, _large) = (new FurtherOwners(node, group, member.Log), new LargeTransactions(_leader, member.Log, _keys.Holds));
    }

    public LogName Log => _group.Name;

    public ulong Term { get; }

    /// <summary>While true, no further transaction may prepare, so that the log can be sealed.</summary>
    public bool IsClosing { get => _tasks.IsClosing; set => _tasks.IsClosing = value; }

    /// <summary>The group has no prepare, and remembers no commit. False until the leader has read its records.</summary>
    public bool MaySeal => Prepares.IsLoaded && Prepares.IsEmpty;

    /// <summary>A response waits for these owners too, beside the quorum of its request. The default is none.</summary>
    public QuorumHalf FurtherHolders { get => _replies.FurtherHolders; set => _replies.FurtherHolders = value; }

    /// <summary>The full members that get no entries for now, because no quorum and no seal needs them.</summary>
    public uint Spared => Full.LaggingOf(_leader) is > 0 and var lagging && MaySpare
        && _member.IsMajority(_reachable & ~lagging & _leader.HoldersOf(_member.Log.Commit, isSynced: false)) && !_replies.AwaitsMore
            ? lagging
            : 0;

    /// <inheritdoc cref="Prepares.Gone"/>
    public IReadOnlyList<NodeId> Gone { get => Prepares.Gone; set => Prepares.Gone = value; }

    /// <summary>The ballots of the term are nearly used up, or a write was lost. The host must have a new term begin.</summary>
    public bool NeedsNewTerm => _isBroken || _keys.State.IsRunningOut;

    /// <summary>A request has failed because this node is refilling. Another voter may reach enough complete copies.</summary>
    public bool LacksCopies { get; private set; }

    public bool HasParked => _parked.Count > 0;

    public bool NeedsTicks => HasParked || _keys.Holds.HasTransactions || !_keys.Blocked.IsEmpty || !Prepares.IsEmpty
        || AwaitsSync || Full.NeedsPolls || (IsApplied && !IsLoaded) || _leader.IsBusy || _lazyIndex != 0;

    // During a change of the members, each of them needs all entries.
    private bool MaySpare => !IsClosing && FurtherHolders.IsEmpty;

    // The replicas have all entries of earlier terms.
    private bool IsApplied => _member.Log.Applied.Last.Index >= _leader.FirstIndex;

    private bool HasOpenEntry => _needsSync || _keys.State.HasOpenWrites || _outcomes.HasOpen;

    // Only synced entries are applied, and plain reads and hot keys wait for that. So a store that syncs rarely is asked at each tick.
    private bool AwaitsSync => _leader.Acknowledged > Math.Max(_member.Log.Commit, _syncedIndex) && CanRun;

    private long NewestIndex => HasOpenEntry ? _keys.State.OpenIndex : _member.Log.Last.Index;

    private FullMembers Full => _keys.State.Full;

    private Prepares Prepares => _tasks.Prepares;

    private bool IsLoaded => Prepares.IsLoaded && _keys.Clock.IsLoaded;

    private bool CanRun => IsLoaded && _leader.TakesProposals && !_isBroken;

    // The no-op commits a seal of an earlier term too.
    private bool IsSealed => IsApplied && _member.Log.Applied.SealTerm != 0;

    public void OnView()
    {
        _reachable = _group.RanksOf(_node.Reachable);
        _keys.Runner.MissesOwner = _group.Address.Voters.Any(voter => !_node.Reachable.Contains(voter));
    }

    public void OnNews() => _hasNews = true;

    /// <summary>Takes the ranks of the reachable members that have reported a full store, and lagging evictions.</summary>
    public void OnSpace(uint full, uint filling) =>
        (_hasNews, Full.Ranks, Full.AreFilling) = (_hasNews || (Full.AreFilling && filling == 0), full, filling != 0);

    /// <summary>Takes a request that names this term, at any time. It answers all, also those after a seal.</summary>
    public void Receive(IActorContext context, LeaderRequest request, Address replyTo)
    {
        switch (request.Task)
        {
            case ReleaseTask release: _tasks.Release(release.Transaction); break;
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
        return CanRun ? _tasks.TryHold(context, task) : null;
    }

    /// <summary>Runs the requests that can continue, and proposes one entry with all changes since the last one.</summary>
    /// <remarks>The host seals the log only right after this call, and begins a transfer only after <see cref="ProposeEntry"/>.</remarks>
    public void Propose(IActorContext context)
    {
        Observe(context);
        if (CanRun)
        {
            // An empty entry names the last ballot. Without it such a member would keep the tombstones of this term while the log is idle.
            (_needsSync, _leader.HasRestartedMember) = (_needsSync || _leader.HasRestartedMember, false);
            _keys.Clock.Correct(context);
            Prepares.DropOrphans(context);
        }

        Resume(context);
        if (_lazyIndex == 0 || IsClosing || _leader.OwesNoOp || _parked.MayAwaitEntry)
            ProposeEntry(context);
    }

    /// <summary>Proposes all changes since the last entry, also those that could wait.</summary>
    public void ProposeEntry(IActorContext context)
    {
        EndLaziness();
        if (_isBroken || !HasOpenEntry)
            return;
        try
        {
            (EntryBody body, ReadOnlyMemory<byte>[] parts) = _keys.State.TakeBodies(context);
            long index = _leader.Propose(EntryBody.Encode(body.LastBallot, body.Writes), _outcomes.TakeOpen(), _needsSync, parts);
            _member.Log.At(index).Decoded = body;
            (_syncedIndex, _needsSync) = (_needsSync ? index : _syncedIndex, false);
            if (parts.Length > 0)
                _large.OnParts(index);
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            _isBroken = true;
            _replies.Abandon(_keys.State.OpenIndex);
        }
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
        (_hasNews, _needsSync) = (true, _needsSync || AwaitsSync);
        EndLaziness();
        _keys.Stored.OnTick(context.Now);
        _keys.Bases.OnTick();
        Full.Poll(context.Now, _leader);
        var check = new CoordinatorCheck(context.Now, context.Self.Node, _node.Reachable);
        _keys.Holds.OnTick(check);
        _keys.Blocked.OnTick(check);
        _parked.Wound(context.Now);
        _large.OnTick(context.Now);
        Prepares.OnTick(context);
    }

    public void OnProgramEnded(IActorContext context, OpenRequest open, ProgramEnded ended)
    {
        _parked.Close(open.Request.Id);

        // Its origin asks again, and the log then shows whether it has committed.
        if (ended.State == ProgramState.Unknown)
            return;
        TaskEnd end = Outcomes.EndOf(ended.State, ended.Result);
        _outcomes.Remember(open.Request.Id, end, seenIndex: 0);
        _replies.Send(open, end);
    }

    /// <summary>The term has ended. It answers all open requests.</summary>
    public void End(IActorContext context)
    {
        _replies.End(context.Now);
        _parked.TakeAll().ForEach(open => _replies.Send(open, LeaderOutcome.NotLeader));
        _node.Programs.End(this).ForEach(open => _replies.Send(open, LeaderOutcome.Deposed));
        _node.OnEnded(this);
    }

    private void Begin(IActorContext context, OpenRequest open)
    {
        LeaderRequest request = open.Request;
        if (_parked.Has(request.Id))
            _replies.Send(open, LeaderOutcome.Pending);
        else if (!_tasks.IsOfGroup(request.Task))
            _replies.Send(open, TaskEnd.Refusal(TransactionErrors.Unreadable()));
        else if (TryEnd(context, open))
            return;
        else if (_parked.Count < _node.Gateway.RequestsMax)
            _parked.Add(open);
        else if (HasNeverRun(request))
            Refuse(open, ReplicaErrors.Busy(context.Self.Node.Name));
    }

    // A first sending may arrive after its repetition, which has taken a detour.
    private bool HasNeverRun(LeaderRequest request) => request.First is null && _outcomes.Find(request).Verdict == RequestVerdict.New;

    private void Observe(IActorContext context)
    {
        _hasNews |= _keys.State.DropApplied(context, CanRun) | _keys.Ranges.GrantApplied();
        _further.Follow(context);
        if (!IsLoaded && IsApplied)
        {
            Prepares.Load(context);
            _keys.Clock.Load(context);
        }

        (bool, bool) state = (CanRun || IsSealed, _large.IsAnnounced);
        (_hasNews, _observed) = (_hasNews || _observed != state, state);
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
        bool runsOnce = Outcomes.MustRunOnce(request.Task);

        // Until the no-op is applied, a later leader may still commit an earlier sending that this log lacks.
        if (!CanRun && !IsSealed)
            return context.Now >= open.Deadline && (!HasNeverRun(request) || Refuse(open, OrderErrors.NotBegun()));
        if (runsOnce && TryAnswerRepetition(open))
            return true;
        if (IsSealed)
        {
            _replies.Send(open, LeaderOutcome.Sealed);
            return true;
        }

        if (request.Task is ProgramTask && Prepares.Awaits(request.Id))
            return context.Now >= open.Deadline;
        if (RefusalOf(context, open, runsOnce) is { } refusal)
        {
            _tasks.Release((request.Task as TransactionTask)?.Transaction.Number ?? 0);
            return Refuse(open, refusal);
        }

        if (!_large.Admits(request.Task, context.Now))
            return false;
        _keys.State.BeginRequest();
        Full.Needed = Full.Ranks == 0 || (MaySpare && _replies.Suffice(request, _reachable & ~Full.Ranks))
            ? null
            : _group.NamesOf(Full.Ranks);
        bool mayWait = request.Task is ForgetTask or DecideTask { MayWait: true } && (_lazyIndex != 0 || !HasOpenEntry);
        if (request.Task is ProgramTask program && _node.Programs.TryBegin(context, this, open, program))
            _parked.Open(request.Id);
        else if ((request.Task is ProgramTask ? Outcomes.EndOf(ProgramState.Declined, default) : _tasks.Run(context, open)) is { } end)
            Finish(context, open, end, runsOnce, mayWait);
        else
            return false;
        return true;
    }

    private KvError? RefusalOf(IActorContext context, OpenRequest open, bool mayWrite)
    {
        bool isOfTransaction = open.Request.Task is TransactionTask;
        LacksCopies |= open.LacksOwnCopy;
        if (open.HasFailed)
            return open.OpenReads is null ? TransactionErrors.Conflict : OrderErrors.NoMajority();
        if (context.Now >= open.Deadline && context.Now > open.ArrivedAt)
            return open.Obstacle ?? (isOfTransaction ? TransactionErrors.Conflict : OrderErrors.NotBegun());
        return mayWrite && open.Request.Task is not (HoldTask or ProgramTask) ? _replies.RefusalOf(open.Request, _reachable) : null;
    }

    private bool TryAnswerRepetition(OpenRequest open)
    {
        (RequestVerdict verdict, TaskEnd end, long index) = _outcomes.Find(open.Request);
        if (verdict == RequestVerdict.Unknown)
            _replies.Send(open, LeaderOutcome.Unknown);
        else if (verdict == RequestVerdict.Repeated)
            _replies.Add(new WaitingReply(open, end, index, _leader.BeginRead(), index > 0 && !end.IsRefused));
        return verdict != RequestVerdict.New;
    }

    private void Finish(IActorContext context, OpenRequest open, in TaskEnd end, bool runsOnce, bool mayWait)
    {
        (LeaderTask task, NewestState state) = (open.Request.Task, _keys.State);

        // A write that changes nothing may repeat one that only a majority has. Its quorum applies to all that is committed.
        bool isWide = runsOnce && !end.IsRefused && (open.Request.W > 0 || open.Request.NeedsEachDatacenter);
        long seen = isWide ? Math.Max(state.SeenIndex, _member.Log.Commit) : state.SeenIndex;
        if (runsOnce && state.HasWritten)
            _outcomes.Log(_outcomes.Of(open.Request.Id, end));
        else if (runsOnce)
            _outcomes.Remember(open.Request.Id, end, seen);

        // No power cut may undo a step of a transaction in one group, while another group keeps its next step.
        bool needsSync = state.NeedsSync || task is InquireTask or DecideTask or CommitTask { Participants.Length: > 0 };
        long index = task is InquireTask or DecideTask && !state.HasWritten ? NewestIndex : seen;
        _needsSync |= needsSync && index == state.OpenIndex;
        if (index == state.OpenIndex && task is not HoldTask)
        {
            EndLaziness();
            _lazyIndex = mayWait && index == _member.Log.Last.Index + 1 ? index : 0;
        }

        // The commit of its own entry confirms the term for a write. The replies of a hold count only after a commit.
        if (task is HoldTask or BlockTask or ProgramTask)
            _replies.Send(open, end);
        else if (task is not ForgetTask)
            _replies.Add(new WaitingReply(open, end, index, state.HasWritten ? 0 : BeginRead(open), state.HasWritten || isWide));
        _keys.Blocked.Serve(context);
        if (state.OpenBytes >= EntryBytesMax)
            ProposeEntry(context);
    }

    private ulong BeginRead(OpenRequest open) =>
        _leader.BeginRead(open.Request.IsWitness && _group.RankOf(open.ReplyTo.Node) is >= 0 and var rank ? 1u << rank : 0);

    private bool Refuse(OpenRequest open, KvError error)
    {
        if (Outcomes.MustRunOnce(open.Request.Task))
            _outcomes.Remember(open.Request.Id, TaskEnd.Refusal(error), seenIndex: 0);
        _replies.Send(open, TaskEnd.Refusal(error));
        return true;
    }

    private void EndLaziness()
    {
        Invariant.Require(_lazyIndex == 0 || _lazyIndex == _member.Log.Last.Index + 1, "no entry overtakes one that waits", _lazyIndex);
        _lazyIndex = 0;
    }
}
