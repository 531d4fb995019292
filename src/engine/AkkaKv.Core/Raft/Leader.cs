using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Raft;

/// <summary>A member's part as the leader of one term. The host runs requests on its newest state, and proposes their effects.</summary>
/// <remarks>
/// Invariants: the leader has every entry that an earlier term has committed, and never drops an entry. It counts copies only for
/// entries of its own term, which then commit all before them (Ongaro and Ousterhout 2014, figure 8). A recovering member counts for
/// nothing.
/// </remarks>
internal sealed class Leader
{
    private readonly MemberState _state;
    private readonly Replicator _replicator;

    // Of all other members, in the order of their ranks.
    private readonly Progress[] _others;

    // The unanimous election that has made this leader; else null.
    private readonly Campaign? _unanimous;

    // The round that the latest read needs, and whether its heartbeats must still be sent.
    private ulong _readRound;
    private bool _isRoundDue;

    // While a majority has written more than the leader: its own index, and since when it has that. Else null.
    private (long Index, TimeSpan Since)? _lag;
    private bool _isDeposed;

    // The member that takes over, and when the leader gives that up; null for none.
    private (Progress To, TimeSpan Until)? _transfer;
    private bool _hasSentTimeoutNow;

    public Leader(MemberState state, Campaign won)
    {
        (_state, _replicator, _unanimous) = (state, new Replicator(state), won.Result == CampaignResult.Unanimous ? won : null);
        _others = [.. Enumerable.Range(0, Options.Members).Except([Options.Self]).Select(rank => new Progress(rank, Log.Last))];
        Requests = state.Requests.Copy();
        foreach (LogEntry entry in Log.Tail)
            Requests.Add(entry);
        Invariant.Require(_unanimous is not null || !state.IsRecovering, "a recovering member needs all votes", Options.Self);
        state.EndRecovery();
        FirstIndex = Append(EntryKind.NoOp);
    }

    /// <summary>The no-op that begins the term. Until it is committed, a later leader may lack any entry of the tail.</summary>
    public long FirstIndex { get; }

    /// <summary>Has the requests of the whole log. The host adds each request that it runs, also one that changes nothing.</summary>
    public RequestTable Requests { get; }

    /// <summary>False after the term or the seal, during a transfer, and while too many bytes wait for their commit.</summary>
    public bool TakesProposals => IsOpen && Log.TailBytes < Options.TailBytesMax;

    /// <summary>Up to this index a majority has written the log. Only a power cut can still lose these entries.</summary>
    public long Acknowledged { get; private set; }

    /// <summary>No later term had committed anything when this round began.</summary>
    public ulong ConfirmedRound { get; private set; }

    /// <summary>All other members have synced the log up to this index, and it is committed.</summary>
    public long HeldByAll
    {
        get
        {
            long index = Log.Commit;
            foreach (Progress progress in _others)
                index = Math.Min(index, progress.Synced);
            return index;
        }
    }

    /// <summary>Null while the leader waits for nothing.</summary>
    public TimeSpan? Deadline { get; private set; }

    /// <summary>The host has work that may pause the members, and that a new leader would begin again. So all wait longer.</summary>
    public bool IsBusy { get; private set; }

    /// <summary>A member has restarted or copied a snapshot, so it knows nothing of the applied entries. The host resets this.</summary>
    public bool HasRestartedMember { get; set; }

    /// <summary>The end of this pass may append a no-op, so the host must first propose all that it has.</summary>
    public bool OwesNoOp => Array.Exists(_others, static one => one is { Responder.NeedsAdmission: true, AdmissionIndex: 0 });

    /// <summary>The leader gives up after waiting so long for a majority, for its disk, or for its replicas.</summary>
    public TimeSpan Patience => IsBusy ? Options.BusyTimeout : Options.QuorumTimeout;

    /// <summary>The leader cannot serve. While it leads, the members that still hear it would elect no other.</summary>
    public bool MustStepDown => !HasQuorum || _state.Now >= HungDiskAt;

    // The followers commit without the leader's disk, but the leader cannot apply and free these entries.
    private TimeSpan? HungDiskAt => Log.TailBytes >= Options.TailBytesMax ? _lag?.Since + Patience : null;

    private bool HasQuorum =>
        Options.IsMajority(MaskOf(this, static (self, one) => self._state.Reaches(one.Member)
            && !(self._state.Now - one.SilentSince >= self.Patience)
            && (!one.Responder.IsRecovering || self.AdmissionOf(one) is not null)) | Options.SelfMask);

    // A request that has begun may pass the bound of the tail.
    private bool IsOpen => !_isDeposed && !Log.HasSeal && _transfer is null;

    private RaftLog Log => _state.Log;

    private RaftOptions Options => _state.Options;

    /// <summary>Appends the effects of the requests of one pass.</summary>
    /// <param name="parts">The bodies of the <see cref="EntryKind.Part"/> entries before it.</param>
    /// <returns>The index for which their replies wait.</returns>
    public long Propose(
        ReadOnlyMemory<byte> body, RequestOutcome[] outcomes, bool needsSync, ReadOnlySpan<ReadOnlyMemory<byte>> parts = default)
    {
        Invariant.Require(IsOpen, "the host asks before it runs requests", Log.Last);
        foreach (ReadOnlyMemory<byte> part in parts)
            Log.Append([new LogEntry(NextId(), EntryKind.Part, part, Outcomes: []) { NeedsSync = false }]);
        Log.Append([new LogEntry(NextId(), EntryKind.Data, body, outcomes) { NeedsSync = needsSync }]);
        return Log.Last.Index;
    }

    /// <summary>Ends the log. The host then refuses reads too, because a successor may have begun.</summary>
    public void Seal()
    {
        if (!Log.HasSeal)
            Append(EntryKind.Seal);
    }

    /// <summary>Confirms the term for a read that has just arrived. All reads of a pass share one round (Ongaro 2014, 6.4).</summary>
    /// <param name="witnesses">Members that had this term after the read began, and were not recovering: the sender, if it is one.</param>
    /// <returns>The <see cref="ConfirmedRound"/> for which the reply waits. It also waits for the entries that the read has seen.</returns>
    public ulong BeginRead(uint witnesses = 0)
    {
        Invariant.Require(!_isDeposed, "only a leader reads", _state.Term);
        if (Options.IsMajority(witnesses | Options.SelfMask))
            return 0;
        BeginRound();
        return _readRound;
    }

    /// <summary>Has the next flush send a heartbeat to all members.</summary>
    public void BeginRound() => (_readRound, _isRoundDue) = (_replicator.Round + 1, true);

    /// <returns>Once that is the <see cref="ConfirmedRound"/>, a majority has heard of the change.</returns>
    public ulong SetBusy(bool isBusy)
    {
        IsBusy = isBusy;
        BeginRound();

        // The shorter patience begins now.
        _lag = null;
        foreach (Progress progress in _others)
            progress.SilentSince = null;
        return _readRound;
    }

    /// <summary>The members that have stored an entry, for a reply that asks for more than a majority.</summary>
    public uint HoldersOf(long index, bool isSynced) =>
        MaskOf((index, isSynced), static (ask, one) =>
            !one.Responder.IsRecovering && (ask.isSynced ? one.Synced : one.Written) >= ask.index)
        | ((isSynced ? Log.Synced : Log.Written) >= index ? Options.SelfMask : 0);

    /// <summary>These members continue after this index or a later one, also those that copy a snapshot first.</summary>
    public long NeededAfter(uint members)
    {
        long index = long.MaxValue;
        foreach (Progress one in _others)
        {
            if ((members & (1u << one.Member)) != 0)
                index = Math.Min(index, one.State == ProgressState.Snapshot ? one.Snapshot.Last.Index : one.Written);
        }

        return index;
    }

    /// <summary>Hands the log over to another voter once that has all entries. The leader continues if that takes too long.</summary>
    public void TransferTo(int voter)
    {
        Invariant.Require(voter != Options.Self && voter < Options.Voters, "another voter takes over", voter);
        if (_transfer is null)
            (_transfer, _hasSentTimeoutNow) = ((ProgressOf(voter), _state.Now + (2 * Options.Timeout)), false);
    }

    public void OnResponse(int from, AppendResponse response)
    {
        Invariant.Require(response.Written <= Log.Last.Index, "a follower acknowledges only the leader's entries", response);
        Progress progress = ProgressOf(from);
        (ulong process, bool wasCopying) = (progress.Responder.Incarnation, progress.State == ProgressState.Snapshot);
        if (progress.OnResponse(response))
            progress.RetryAt = null;
        _replicator.OnResponse(progress, response);
        HasRestartedMember |= (process != 0 && process != response.Responder.Incarnation)
            || (wasCopying && progress.State != ProgressState.Snapshot);
    }

    public void OnEntriesRead(ReadEntries request, EntriesRead? read) =>
        _replicator.OnEntriesRead(ProgressOf(request.Member), request, read);

    /// <summary>Counts the responses of the pass.</summary>
    public void Advance()
    {
        // A recovering member may have voted for a rival before its loss. A commit of an entry that is newer than the loss, by a
        // majority without that member, shows that no such rival has won, and that none can still win.
        foreach (Progress progress in _others)
        {
            if (progress is { Responder.NeedsAdmission: true, AdmissionIndex: 0 })
                progress.AdmissionIndex = progress.Responder.IsRecovering ? Append(EntryKind.NoOp) : Log.Last.Index;
        }

        if (QuorumOf(Log.Synced, static one => one.Synced) is var synced && synced >= FirstIndex)
            Log.CommitUpTo(synced);
        if (QuorumOf(Log.Written, static one => one.Written) is var written && written >= FirstIndex)
            Acknowledged = Math.Max(Acknowledged, written);
        ConfirmedRound = Math.Max(ConfirmedRound, (ulong)QuorumOf((long)_replicator.Round, static one => (long)one.Round));
        _lag = Log.Written >= Acknowledged ? null : _lag?.Index == Log.Written ? _lag : (Log.Written, _state.Now);
    }

    public void Depose() => _isDeposed = true;

    /// <summary>Sends the messages of the pass.</summary>
    public void Flush()
    {
        if (_isRoundDue)
            _replicator.BeginRound();
        ContinueTransfer();
        (Deadline, long neededAfter) = (_transfer?.Until ?? HungDiskAt, long.MaxValue);
        foreach (Progress progress in _others)
        {
            if (!_state.Reaches(progress.Member))
            {
                (progress.RetryAt, progress.SilentSince) = (null, null);
                continue;
            }

            Flush(progress);
            Deadline = Deadline is null || progress.RetryAt < Deadline ? progress.RetryAt : Deadline;
            neededAfter = progress.State == ProgressState.Snapshot ? neededAfter : Math.Min(neededAfter, progress.Written);
        }

        _isRoundDue = false;
        Log.Trim(neededAfter, Options.CacheBytesMax);
    }

    private void Flush(Progress progress)
    {
        _replicator.SendEntries(progress);
        bool isWaiting = progress.Synced < Log.Last.Index || progress.Round < _readRound || progress.Responder.NeedsAdmission
            || progress.SilentSince is not null;
        bool isLate = isWaiting && _state.Now >= progress.RetryAt;
        if (isLate)
            _replicator.Retry(progress);

        // While later entries wait for their commit, another message follows soon. So a busy log sends no message for a commit alone.
        if (isLate || _isRoundDue || (progress.CommitSent < Log.Commit && Log.Commit == Log.Last.Index))
            _replicator.SendHeartbeat(progress, needsResponse: isLate || _isRoundDue, AdmissionOf(progress), IsBusy);
        isWaiting |= _isRoundDue;
        progress.RetryAt = !isWaiting ? null : isLate || progress.RetryAt is null ? _state.Now + Options.RetryPeriod : progress.RetryAt;
    }

    // A unanimous election has ended every earlier campaign, so the processes that have voted in it need no commit.
    private Admission? AdmissionOf(Progress progress)
    {
        (ulong incarnation, bool isRecovering) = progress.Responder;
        bool hasVoted = progress.Member < Options.Voters && _unanimous?.IncarnationOf(progress.Member) == incarnation;
        bool isDue = isRecovering ? hasVoted || Log.Commit >= progress.AdmissionIndex : progress.Responder.IsForgetful;
        return isDue ? new(incarnation, progress.AdmissionIndex) : null;
    }

    private void ContinueTransfer()
    {
        _transfer = _state.Now >= _transfer?.Until ? null : _transfer;
        if (_transfer is not { To: var next } || _hasSentTimeoutNow || next.Written < Log.Last.Index || next.Responder.IsRecovering)
            return;
        _hasSentTimeoutNow = true;
        _state.Output.Send(next.Member, new TimeoutNow(_state.Term, _replicator.Round));
    }

    /// <summary>The highest number that a majority of the voters has reached.</summary>
    private long QuorumOf(long own, Func<Progress, long> numberOf)
    {
        Span<long> numbers = stackalloc long[Options.Voters];
        numbers[Options.Self] = own;
        foreach (Progress voter in _others.AsSpan(0, Options.Voters - 1))
            numbers[voter.Member] = voter.Responder.IsRecovering || (Options.Dead & (1u << voter.Member)) != 0 ? 0 : numberOf(voter);
        numbers.Sort();
        return numbers[^Options.Majority];
    }

    private uint MaskOf<TState>(TState argument, Func<TState, Progress, bool> includes)
    {
        uint members = 0;
        foreach (Progress progress in _others)
            members |= includes(argument, progress) ? 1u << progress.Member : 0;
        return members;
    }

    private Progress ProgressOf(int member) => _others[member < Options.Self ? member : member - 1];

    private EntryId NextId()
    {
        Invariant.Require(!_isDeposed, "only a leader makes entries", _state.Term);
        return new EntryId(_state.Term, Log.Last.Index + 1);
    }

    private long Append(EntryKind kind)
    {
        Log.Append([new LogEntry(NextId(), kind, Body: default, Outcomes: [])]);
        return Log.Last.Index;
    }
}
