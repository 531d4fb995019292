using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Raft;

/// <summary>One member of one replicated log. docs/internals/log.md has the protocol.</summary>
/// <remarks>
/// The host works in passes. It calls <see cref="BeginPass"/>, reports what has happened, and then carries out the effects of
/// <see cref="EndPass"/>. It also makes a pass at the <see cref="Deadline"/>.
/// Source: Ongaro, "Consensus: Bridging Theory and Practice", 2014.
/// </remarks>
internal sealed class RaftMember
{
    private readonly MemberState _state;
    private readonly Elector _elector;
    private readonly Func<ulong> _estimateTerm;

    // That of the present term. It has no leader while this member campaigns or leads.
    private Follower _follower;

    /// <param name="estimateTerm">A term above all that the cluster can have used. It is needed only after most disks were lost.</param>
    public RaftMember(RaftOptions options, StoredLog stored, RandomSource random, Func<ulong> estimateTerm)
    {
        _estimateTerm = estimateTerm;
        _state = new MemberState(options, stored, incarnation: random.NextUInt64() | 1);
        (_elector, _follower) = (new Elector(_state, random), new Follower(_state));
    }

    /// <summary>Null unless this member leads. The object serves one term.</summary>
    public Leader? Leader { get; private set; }

    /// <summary>The leader of <see cref="Term"/>, as far as this member knows.</summary>
    public int? LeaderRank => Leader is null ? _follower.Leader : Options.Self;

    public ulong Term => _state.Term;

    public bool IsRecovering => _state.IsRecovering;

    /// <summary>The member knows a leader, and would count for the majority of its next entry.</summary>
    public bool IsCaughtUp =>
        Leader is not null || (_follower is { Leader: not null, HasCommitted: true } && !_state.Responder.NeedsAdmission);

    public ulong Incarnation => _state.Responder.Incarnation;

    public bool ReachesMajority => IsMajority(_state.Reachable);

    /// <summary>Only to be read.</summary>
    public RaftLog Log => _state.Log;

    /// <summary>Null in an idle group, which has no timer and sends nothing.</summary>
    public TimeSpan? Deadline => Leader is { } leader ? leader.Deadline : LeaderRank is null ? _elector.Deadline : _follower.Deadline;

    private RaftOptions Options => _state.Options;

    public bool IsMajority(uint members) => Options.IsMajority(members);

    public void BeginPass(TimeSpan now) => _state.Now = now;

    /// <summary>False for a message that no correct member sends. <see cref="Receive"/> takes only the others.</summary>
    public bool Accepts(int from, RaftMessage message) => MessageRules.IsWellFormed(Options, from, message) && message switch
    {
        _ when message.Term < Term => true,
        LeaderMessage when message.Term == Term && LeaderRank is { } leader && leader != from => false,
        AppendRequest append => MessageRules.Fits(append, Log, matched: message.Term == Term ? _follower.Matched : 0),
        AppendResponse response => message.Term > Term || Leader is null || response.Written <= Log.Last.Index,
        _ => true,
    };

    public void Receive(int from, RaftMessage message)
    {
        Invariant.Require(from >= 0 && from < Options.Members && from != Options.Self, "another member sends a message", from);

        // A member that took its term from a vote's response could no longer vote in that term.
        if (message.Term > Term && message is not (VoteRequest or VoteResponse))
            BecomeFollower(message.Term);
        switch (message)
        {
            case LeaderMessage when message.Term < Term:
                _state.Output.Send(from, new AppendResponse(Term, Round: 0, _state.Responder, Written: 0, Synced: 0));
                break;
            case LeaderMessage order:
                OnLeaderMessage(from, order);
                break;
            case AppendResponse response when response.Term == Term:
                Leader?.OnResponse(from, response);
                break;
            case LeaderQuery:
                Leader?.BeginRound();
                break;
            case VoteRequest { IsPreVote: true } preVote:
                OnPreVote(from, preVote);
                break;
            case VoteRequest vote:
                OnVote(from, vote);
                break;
            case VoteResponse response:
                _elector.OnResponse(from, response);
                break;
            default:
                break; // A response to the leader of an earlier term.
        }
    }

    /// <summary>The host has the state from which the log begins. This does nothing if the member has got it from a leader.</summary>
    /// <param name="term">
    /// The highest term among the seals of the log's predecessors, so that ballots keep growing. It is at least 1.
    /// A member whose node can no longer get the start has 0, and becomes recovering. That empty start wins only if all voters have it.
    /// </param>
    public void OnStart(ulong term)
    {
        if (Log.HasStart)
            return;
        if (term == 0 && !IsRecovering)
            _state.BeginRecovery();
        if (term > Term)
            BecomeFollower(term);
        _state.ResetLog(new LogPrefix(new EntryId(term, EntryId.StartIndex)));
        _follower.OnStart();
        _elector.Hurry();
    }

    /// <summary>The view of the node's failure detector. It replaces the heartbeats of an idle group.</summary>
    public void OnReachable(uint members)
    {
        if ((members & ~_state.Reachable) != 0)
            _elector.Hurry();
        _state.Reachable = members | Options.SelfMask;
        if (_follower.Leader is { } leader && !_state.Reaches(leader))
            _follower.ForgetLeader();
    }

    /// <summary>An operator has given up these members. No quorum needs them, so the entries that only they have are lost.</summary>
    /// <remarks>A member that is itself among them keeps its quorums. The others ignore it.</remarks>
    public void OnDead(uint members)
    {
        if ((members & ~Options.Dead) == 0 || (members & Options.SelfMask) != 0)
            return;
        _state.Options = Options with { Dead = Options.Dead | members };
        _elector.Yield();
        _elector.Hurry();

        // Any entry may have been acknowledged, and the living voters may all lack it, unless one of them leads.
        bool hasLivingLeader = LeaderRank is { } leader && (Options.Dead & (1u << leader)) == 0;
        if (!_state.IsVoter && Options.HasDeadMajority && !hasLivingLeader)
            Log.CommitUpTo(Log.Last.Index);
    }

    /// <summary>A request has waited too long for the leader, which may hang.</summary>
    public void SuspectLeader() => _follower.Suspect();

    /// <summary>The tickets up to which the store has written this member's writes, and up to which it has synced them.</summary>
    public void OnStored(ulong writtenTicket, ulong syncedTicket)
    {
        Log.OnStored(writtenTicket, syncedTicket);
        _state.Output.OnSynced(syncedTicket);
    }

    /// <summary>The host has merged the entries up to an index into the state: only <see cref="RaftLog.Applicable"/> ones.</summary>
    public void OnApplied(long index)
    {
        Invariant.Require(index <= Math.Max(Log.Applicable, Log.Applied.Last.Index), "only applicable entries are applied", index);
        _state.ApplyUpTo(index);
    }

    /// <summary>Ends all terms up to a floor, so that the next leader has a higher one.</summary>
    public void RaiseTerm(ulong floor)
    {
        if (Term > floor || (Term == floor && Leader is null))
            return;
        if (Term < floor)
            BecomeFollower(floor);
        Resign();
    }

    /// <summary>The leader ends its term. It may be elected again.</summary>
    public void Resign()
    {
        StepDown();
        _elector.Hurry();
    }

    /// <inheritdoc cref="Replicator.OnEntriesRead"/>
    public void OnEntriesRead(ReadEntries request, EntriesRead? read) => Leader?.OnEntriesRead(request, read);

    /// <param name="isComplete">False after a failure. The leader then asks again.</param>
    public void OnSnapshotCopied(CopySnapshot copy, bool isComplete) => _follower.OnSnapshotCopied(copy, isComplete);

    /// <returns>The effects of the pass, which are valid until the next one ends.</returns>
    public IReadOnlyList<RaftEffect> EndPass()
    {
        _follower.Flush();
        Leader?.Advance();
        if (Leader is { MustStepDown: true })
            StepDown();
        _elector.CountSync();
        if (LeaderRank is null)
            ContinueElection();
        _elector.CountSync();
        if (Leader is { } leader)
            leader.Flush();
        else
            Log.Trim(Log.Applied.Last.Index, cachedBytesMax: 0);
        return _state.Output.Take();
    }

    private void OnLeaderMessage(int from, LeaderMessage message)
    {
        Invariant.Require(Leader is null, "a term has one leader", Term);
        _follower.Receive(from, message);
        _elector.OnLeader();
        if (message is TimeoutNow && Log.HasStart && !IsRecovering)
            BecomeCandidate(preVote: null);
    }

    // A member with a leader refuses, so one cut link deposes no leader. But it checks that leader, which may hang.
    private void OnPreVote(int from, VoteRequest preVote)
    {
        // The last message of a leader may arrive after the report of its death.
        if (_follower.Leader is { } leader && ((leader == from && preVote.Term > Term) || !_state.Reaches(leader)))
            _follower.ForgetLeader();
        _follower.Suspect();
        Leader?.BeginRound();
        bool isGranted = LeaderRank is null && MayVoteFor(preVote);
        if (LeaderRank is null)
            _elector.OnRival(from, preVote, isGranted);
        _state.Output.Send(from, new VoteResponse(Term, preVote.Attempt, _state.Responder, isGranted));
    }

    private void OnVote(int from, VoteRequest vote)
    {
        bool isGranted = MayVoteFor(vote);
        if (vote.Term > Term)
            BecomeFollower(vote.Term);
        else if (vote.Term == Term)
            _elector.OnSplit(from, vote);
        _state.Output.Send(from, new VoteResponse(Term, vote.Attempt, _state.Responder, isGranted));
    }

    // A voter that still waits for its start may get a real one, so it supports no empty one.
    private bool MayVoteFor(VoteRequest request) =>
        _state.IsVoter && request.Term > Term && !request.Last.Precedes(Log.Last) && (request.Last.Term > 0 || Log.HasStart);

    private void ContinueElection()
    {
        if (_elector.Vote is { Result: not CampaignResult.Open } vote && _state.Output.IsStateSynced)
        {
            BecomeLeader(vote);
            return;
        }

        if (_elector.WonPreVote() is null && _state.Now >= _elector.AttemptAt)
            _elector.BeginPreVote();
        if (_elector.WonPreVote() is { } preVote)
            BecomeCandidate(preVote);
    }

    private void BecomeFollower(ulong term)
    {
        _state.RaiseTerm(term);
        _follower = new Follower(_state);
        StepDown();
    }

    private void BecomeCandidate(Campaign? preVote)
    {
        bool mayRepeatTerm = preVote is { HasLostMajority: true };
        BecomeFollower(Math.Max(preVote?.Term ?? Term + 1, mayRepeatTerm ? _estimateTerm() : 0));
        _elector.BeginVote(preVote);
    }

    private void BecomeLeader(Campaign won)
    {
        Leader = new Leader(_state, won);
        _elector.OnLeader();
    }

    private void StepDown()
    {
        Leader?.Depose();
        Leader = null;
        _elector.Yield();
    }
}
