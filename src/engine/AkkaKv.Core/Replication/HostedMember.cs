using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Upgrades;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replication;

/// <summary>This node's member of one log: it connects the protocol with the store, the replicas, the peers and the requests.</summary>
/// <remarks>Invariant between calls: it has a leadership exactly while the protocol has a leader, and for the same term.</remarks>
internal sealed class HostedMember
{
    // An idle log stores its applied mark after this time, so that a restart applies little again.
    private static readonly TimeSpan MarkDelay = TimeSpan.FromSeconds(1);

    // A learner gives up its tail after this time. The pages of a change may have been on dead voters only.
    private static readonly TimeSpan TailPatience = TimeSpan.FromSeconds(30);

    // A member that reaches a majority expects a leader within this time. A cut link or a missing seal may keep it from getting one.
    private static readonly TimeSpan LeaderPatience = TimeSpan.FromSeconds(3);

    private readonly MemberServices _node;
    private readonly RaftOptions _options;

    // It serves the log since that many resets.
    private EntryApplier _applier;
    private int _resets;

    // Null unless the member leads.
    private (Leader Leader, Leadership Requests, Handover Handover)? _leading;

    private MemberPlan _plan;

    // The ranks that the failure detector trusts.
    private uint _reachable;

    // Null while these are no majority.
    private TimeSpan? _majoritySince;

    // The ranks whose last messages have reported a full store, and lagging evictions.
    private uint _full;
    private uint _filling;
    private bool _hasGivenUpTail;

    // What the node's origins have last heard.
    private (ulong Term, int? Leader, bool IsRecovering) _announced;

    // When the applied mark is stored; null while the newest head has it.
    private TimeSpan? _markAt;

    // An input has arrived since the last pass.
    private bool _hasNews = true;

    public HostedMember(IActorContext context, MemberServices node, Group group, DurableLog records, StoredLog stored)
    {
        (_node, Group, Records, _applier) = (node, group, records, EntryApplier.Begin(group, node.Leaderships));
        var options = new RaftOptions(group.RankOf(context.Self.Node), group.Voters, group.Members.Length - group.Voters);
        _options = options with { Timeout = options.Timeout + node.Ring.FarPatience };
        Raft = new RaftMember(_options, stored, context.Random, node.EstimateTerm);
    }

    public required OwnMembers Published { get; init; }

    public Group Group { get; }

    public RaftMember Raft { get; }

    public DurableLog Records { get; }

    public bool IsClosed { get; private set; }

    public bool IsLearner => _options.Self >= _options.Voters;

    /// <summary>All voters are declared dead, so the log gets no seal.</summary>
    public bool IsVoid => (_options.VoterMask & ~_plan.Dead) == 0;

    /// <summary>The replicas have all that the member's log can give them.</summary>
    public bool IsDrained => (Raft.Log.Commit >= Raft.Log.Last.Index && !Raft.Log.HasUnapplied) || _hasGivenUpTail;

    /// <summary>The term above which the successors begin; 0 until the state has all that the log will ever commit.</summary>
    public ulong EndTerm => Math.Max(Raft.Log.Applied.SealTerm, IsVoid && IsDrained ? 1u : 0u);

    /// <summary>When the member needs a pass without any input; null while it is idle.</summary>
    public TimeSpan? Deadline { get; private set; }

    /// <summary>The member leads, and another voter could take over.</summary>
    public bool MayHandOver => _leading is not null && (_reachable & _options.VoterMask & ~_options.SelfMask) != 0;

    // When a leader counts its applier as stuck; null while that has no work.
    private TimeSpan? StuckAt => _applier.BusySince + (Raft.Leader?.Patience ?? _options.QuorumTimeout);

    public static TimeSpan? Earlier(TimeSpan? one, TimeSpan? other) => one is null || other < one ? other : one;

    /// <param name="haveLeadersNews">A message for the leaderships has arrived, which does not name its group.</param>
    public bool NeedsPass(TimeSpan now, bool haveLeadersNews) => _hasNews || Records.HasNews || now >= Deadline
        || _applier.Merged > Raft.Log.Applied.Last.Index || (haveLeadersNews && _leading is not null);

    /// <summary>True for a voter that will soon count for the majorities of its log, and does not yet.</summary>
    public bool IsCatchingUp(TimeSpan now) =>
        !IsLearner && !Raft.IsCaughtUp && EndTerm == 0 && (Raft.LeaderRank is not null || now < _majoritySince + LeaderPatience);

    /// <summary>Follows <see cref="Adopt"/>.</summary>
    public void OnReachable(IReadOnlySet<NodeId> reachable, TimeSpan now)
    {
        _reachable = (Group.RanksOf(reachable) & ~_plan.Dead) | _options.SelfMask;
        Raft.OnReachable(_reachable);
        _majoritySince = Raft.ReachesMajority ? _majoritySince ?? now : null;
        Wake();
    }

    public void Adopt(MemberPlan plan)
    {
        _plan = plan;
        Raft.OnDead(plan.Dead);
        Wake();
    }

    /// <summary>The term of the start of a log without predecessors.</summary>
    public ulong FirstTerm(IActorContext context) =>
        Math.Max(1, EarlierTerms.HighestOf(context.Store, Group.Partitions, _node.Ring.Partitions) ?? _node.EstimateTerm());

    /// <param name="term">See <see cref="RaftMember.OnStart"/>.</param>
    /// <param name="followsLoss">A predecessor has no seal, so its terms are unknown.</param>
    public void OnStart(IActorContext context, ulong term, bool followsLoss)
    {
        BeginInput(context);
        Raft.RaiseTerm(followsLoss ? _node.EstimateTerm() : 0);
        Raft.OnStart(term);
    }

    public void OnEnvelope(IActorContext context, NodeId sender, in RaftEnvelope envelope)
    {
        (int from, RaftMessage message) = (Group.RankOf(sender), envelope.Message);
        if (message.Term >= OrderBallot.TermMax || !Raft.Accepts(from, message) || (message is TimeoutNow && IsUnfit(context.Now))
            || (message is AppendRequest append && !HasBodies(append)))
            return;

        // A learner applies its tail when it learns that most voters are dead. Their successor must not replace that tail before.
        if (IsLearner && (envelope.Dead & ~_plan.Dead) != 0)
            return;

        // A full member that was spared keeps the rest of its reserve for the deletes of repairs. A rejection would cause a repetition.
        if (message is AppendRequest late && Raft.Log.Last.Index < late.Commit && context.Store.IsReserveLow)
            return;
        _full = envelope.IsFull ? _full | (1u << from) : _full & ~(1u << from);
        _filling = envelope.IsFilling ? _filling | (1u << from) : _filling & ~(1u << from);
        BeginInput(context);
        Raft.Receive(from, message);
        if (message is AppendRequest received)
            _applier.OnAppend(received);
        _leading?.Requests.OnSpace(_full & _reachable, _filling & _reachable);
        if (message is LeaderMessage && message.Term == Raft.Term)
            Records.Release(envelope.HeldByAll);
        FollowRole(context);
    }

    /// <returns>Null when the leadership has taken the request, and else the response.</returns>
    public LeaderResponse? OnRequest(IActorContext context, LeaderRequest request, Address replyTo)
    {
        BeginInput(context);
        if (_leading is { } leading && request.Term == Raft.Term)
        {
            leading.Requests.Receive(context, request, replyTo);
            return null;
        }

        if (request.Task is LocateTask { Suspects: true })
            Raft.SuspectLeader();

        // Only the leader can tell whether an earlier sending has run.
        LeaderOutcome outcome = Raft.Log.Applied.SealTerm != 0 && !Refusals.MayHaveRun(request) ? LeaderOutcome.Sealed
            : Raft.LeaderRank is null && !Raft.ReachesMajority ? LeaderOutcome.CutOff
            : LeaderOutcome.NotLeader;
        ulong term = outcome == LeaderOutcome.Sealed && request.Task is not LocateTask ? 0 : Raft.Term;
        return new LeaderResponse(request.Id.Number, outcome, term) { Leader = NodeOf(Raft.LeaderRank), Commit = Raft.Log.Commit };
    }

    /// <summary>False when the copy's source may have lost its state since, or the member no longer waits for it.</summary>
    public bool MayCopy(CopySnapshot copy) => !IsClosed && copy.Term == Raft.Term && (_reachable & (1u << copy.From)) != 0;

    public void OnSnapshotCopied(CopySnapshot copy, bool isComplete)
    {
        Raft.OnSnapshotCopied(copy, isComplete);
        Wake();
    }

    /// <returns>True when the pass has made work for another one.</returns>
    public bool Pass(IActorContext context)
    {
        _hasNews = false;
        Raft.BeginPass(context.Now);
        Records.Report(Raft);
        RenewApplier(context);
        Raft.OnApplied(_applier.Merged);
        Raft.RaiseTerm(_node.TermFloor);
        FollowRole(context);
        Propose(context);

        bool tookProposals = Raft.Leader is { TakesProposals: true };
        RunEffects(context, Raft.EndPass());
        FollowRole(context);
        RenewApplier(context);
        _applier.Follow(context, Raft.Log, Records.Marked, NodeOf(Raft.LeaderRank));
        _leading?.Requests.Respond(context);
        Mark(context.Now);

        TimeSpan? stuckAt = _leading is not null && StuckAt > context.Now ? StuckAt : null;
        TimeSpan? giveUpAt = IsLearner ? _applier.BusySince + TailPatience : null;
        _hasGivenUpTail = context.Now >= giveUpAt;
        Deadline = Earlier(Earlier(Raft.Deadline, _markAt), Earlier(stuckAt, _leading?.Handover.Deadline));
        Deadline = Earlier(Deadline, _hasGivenUpTail ? null : giveUpAt);
        return _hasNews |= Records.HasNews || (!tookProposals && Raft.Leader is { TakesProposals: true });
    }

    /// <summary>Ends the member. Its records stay.</summary>
    public void Close(IActorContext context)
    {
        _leading?.Requests.End(context);
        _applier.End(context);
        (_leading, IsClosed) = (null, true);
    }

    private static bool HasBodies(AppendRequest append) =>
        Array.TrueForAll(append.Entries, static entry => !entry.HasBody || EntryBody.Of(entry) is not null);

    private NodeId? NodeOf(int? rank) => rank is { } known ? Group.Members[known] : null;

    private bool IsUnfit(TimeSpan now) => _node.IsDraining || _node.Store.Writes.State >= SequenceState.Full || now >= StuckAt;

    private void Wake() => _hasNews = true;

    private void BeginInput(IActorContext context)
    {
        Raft.BeginPass(context.Now);
        Wake();
    }

    // After a reset the same indexes may name other entries.
    private void RenewApplier(IActorContext context)
    {
        if (_resets == Raft.Log.Resets)
            return;
        (EntryApplier ended, _applier, _resets) = (_applier, EntryApplier.Begin(Group, _node.Leaderships), Raft.Log.Resets);
        ended.End(context);
    }

    private void FollowRole(IActorContext context)
    {
        if (_leading?.Leader != Raft.Leader)
        {
            _leading?.Requests.End(context);
            _leading = Raft.Leader is { } leader
                ? (leader, _node.Leaderships.Begin(context, Group, Raft), new Handover(Group, _options, context.Now))
                : null;
            _leading?.Requests.FurtherHolders = _plan.FurtherHolders;
        }

        if (_announced == (Raft.Term, Raft.LeaderRank, Raft.IsRecovering))
            return;
        _announced = (Raft.Term, Raft.LeaderRank, Raft.IsRecovering);
        Published.Set(new OwnMember(Group, Raft.Term, Raft.LeaderRank, Raft.IsRecovering));
        var changed = new LeaderChanged(Group.Name, Raft.Term, NodeOf(Raft.LeaderRank));
        for (int loop = 0; loop < _node.Leaderships.Gateway.Gateways; loop++)
            context.Send(new Address(context.Self.Node, ActorRole.Origin, (ulong)loop), changed);
    }

    private void Propose(IActorContext context)
    {
        if (_leading is not var (leader, requests, handover))
            return;
        (requests.IsClosing, requests.FurtherHolders, requests.Gone) = (_plan.IsEnding, _plan.FurtherHolders, _plan.Gone ?? []);
        requests.OnSpace(_full & _reachable, _filling & _reachable);
        requests.Propose(context);
        if (_plan.IsEnding && leader.TakesProposals && requests is { MaySeal: true, NeedsNewTerm: false })
            leader.Seal();

        // A full leader refuses all new data, so it yields to voters that can commit without it.
        (bool isUnfit, uint withSpace) = (IsUnfit(context.Now) || requests.LacksCopies, _reachable & ~_full & ~_options.SelfMask);
        uint candidates = leader.HoldersOf(Raft.Log.Commit, isSynced: false) & (isUnfit ? _reachable : withSpace);
        isUnfit |= context.Store.IsFull && Raft.IsMajority(withSpace);
        if (requests.NeedsNewTerm)
        {
            Raft.Resign();
        }
        else if (handover.Choose(context.Now, _node.Ring, isUnfit, candidates) is { } successor)
        {
            requests.ProposeEntry(context);
            leader.TransferTo(successor);
        }
    }

    private void RunEffects(IActorContext context, IReadOnlyList<RaftEffect> effects)
    {
        long heldByAll = Raft.Leader?.HeldByAll ?? 0;
        uint spared = _leading?.Requests.Spared ?? 0;
        Records.Release(heldByAll);
        Records.NeededAfter = Raft.Leader?.NeededAfter(_reachable & ~_full) ?? long.MaxValue;
        for (int at = 0; at < effects.Count; at++)
        {
            switch (effects[at])
            {
                case SendMessage { Message: AppendRequest or SnapshotRequest } send when (spared & (1u << send.To)) != 0: break;
                case SendMessage send: Send(context, send, heldByAll); break;
                case StoreWrite write: Records.Write(write); break;
                case MarkApplied applied: Records.OnApplied(applied.Entry); break;
                case ReadEntries read: Records.Read(read); break;
                case CopySnapshot copy: Copy(copy); break;
                default: throw new InvariantException($"a member's host does not handle {effects[at].GetType().Name}");
            }
        }
    }

    private void Send(IActorContext context, SendMessage send, long heldByAll) => _node.Envelopes.Add(
        context,
        Group.Members[send.To],
        new(Group.Name, send.Message)
        {
            HeldByAll = heldByAll,
            Dead = _plan.Dead,
            IsFull = context.Store.IsFull,
            IsFilling = context.Store.IsFilling,
        });

    // A new owner needs no copy here, because its transfer compares with the leader once the log has begun. So the replies wait for
    // no transfer, although they need the new owners.
    private void Copy(CopySnapshot copy)
    {
        if (IsLearner && _plan.IsFetching && !Raft.Log.HasStart)
            OnSnapshotCopied(copy, isComplete: true);
        else
            _node.Snapshots.Begin(this, copy);
    }

    private void Mark(TimeSpan now)
    {
        if (now >= _markAt)
            Records.Mark();
        _markAt = Records.IsMarkDue ? _markAt ?? now + MarkDelay : null;
    }
}
