using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Raft;

/// <summary>A member's part as a follower, in one term. It copies the leader's log, and notices when that leader has gone.</summary>
/// <remarks>An idle leader is silent. So a follower doubts it only while it lacks something, or when the host asks.</remarks>
internal sealed class Follower(MemberState state)
{
    // The highest round and the highest commit index that the leader has sent.
    private ulong _round;
    private long _leaderCommit;

    // Up to this index the leader's messages have shown that the two logs are equal.
    private long _checked;

    // The indexes of the last response. A further one is due when they have risen, or when the leader has asked.
    private (long Written, long Synced) _reported;
    private bool _isAsked;

    private Admission? _admission;

    // As the leader's newest heartbeat has said.
    private bool _isLeaderBusy;

    // The copy that the host is making; null for none.
    private CopySnapshot? _copy;

    private TimeSpan _heardAt;

    // When the leader was asked for a heartbeat; null unless it has been silent since.
    private TimeSpan? _queriedAt;

    /// <summary>Null before the leader's first message, and after it was given up. Only then does this member support a rival.</summary>
    public int? Leader { get; private set; }

    /// <summary>When the leader is asked or given up; null while there is no reason for either.</summary>
    public TimeSpan? Deadline => Leader is not { } leader ? null
        : _queriedAt is { } queriedAt ? queriedAt + (_isLeaderBusy ? state.Options.BusyTimeout : state.Options.Timeout)
        : Doubts(leader) ? _heardAt + state.Options.Timeout
        : null;

    /// <summary>Up to this index the log is the leader's. An entry of this term is the leader's, and so are all before it.</summary>
    public long Matched => Log.Last.IsEntry && Log.Last.Term == state.Term ? Log.Last.Index : _checked;

    /// <summary>The log has all entries that the leader has reported as committed.</summary>
    public bool HasCommitted => Matched >= _leaderCommit;

    private RaftLog Log => state.Log;

    private (long Written, long Synced) Stored => (Math.Min(Matched, Log.Written), Math.Min(Matched, Log.Synced));

    public void Receive(int from, LeaderMessage message)
    {
        Invariant.Require(Leader is null || Leader == from, "a term has one leader", message.Term);
        (Leader, _heardAt, _queriedAt, _round) = (from, state.Now, null, Math.Max(_round, message.Round));
        switch (message)
        {
            case AppendRequest append:
                OnAppend(from, append);
                break;
            case Heartbeat heartbeat:
                OnHeartbeat(heartbeat);
                break;
            case SnapshotRequest snapshot:
                OnSnapshot(from, snapshot);
                break;
            default:
                break;
        }

        Log.CommitUpTo(Math.Min(_leaderCommit, Matched));
    }

    public void OnSnapshotCopied(CopySnapshot copy, bool isComplete)
    {
        if (!ReferenceEquals(copy, _copy))
            return;
        _copy = null;
        if (!isComplete || !Lacks(copy.Prefix))
            return;
        state.ResetLog(copy.Prefix);
        _checked = copy.Prefix.Last.Index;
    }

    /// <summary>The member has got the start from its host. The leader's entries now cost less than a snapshot.</summary>
    public void OnStart()
    {
        _copy = null;
        if (Leader is { } leader)
            Respond(leader, _round, continueAfter: Log.Last);
    }

    /// <summary>Asks the leader for a heartbeat, and gives it up unless one arrives in time.</summary>
    public void Suspect()
    {
        if (Leader is not { } leader || _queriedAt is not null)
            return;
        _queriedAt = state.Now;
        state.Output.Send(leader, new LeaderQuery(state.Term));
    }

    public void ForgetLeader() => (Leader, _queriedAt) = (null, null);

    public void Flush()
    {
        if (_admission is { } admission && Stored.Synced >= admission.Index)
            state.EndRecovery();
        if (Leader is { } leader && (_isAsked || Stored != _reported))
            Respond(leader, _round, continueAfter: null);
        if (state.Now >= Deadline && _queriedAt is not null)
            ForgetLeader();
        else if (state.Now >= Deadline)
            Suspect();
    }

    // The leader may believe that this member has everything, because an earlier process had.
    private bool Doubts(int leader) =>
        Log.Commit < Math.Max(Log.Last.Index, _leaderCommit) || state.Responder.NeedsAdmission || !state.Reaches(leader);

    private void OnAppend(int leader, AppendRequest append)
    {
        _leaderCommit = Math.Max(_leaderCommit, append.Commit);

        // The disk or the replicas lag, so the request is lost as in a network. A tail without a commit has the leader's own bound.
        if (Log.TailBytes >= state.Options.TailBytesMax && Log.HasUnapplied)
            return;
        if (append.Previous.Index < Log.Commit || !Log.Contains(append.Previous))
        {
            Reject(leader, append);
            return;
        }

        // A late request must not drop the entries that have followed it.
        int known = 0;
        while (known < append.Entries.Length && Log.Contains(append.Entries[known].Id))
            known++;
        if (known < append.Entries.Length)
        {
            Invariant.Require(append.Previous.Index + known >= Matched, "a leader never replaces its own entries", append.Previous);
            Log.Append(known == 0 ? append.Entries : append.Entries[known..]);
        }

        _isAsked |= known == append.Entries.Length;
        _checked = Math.Max(_checked, append.Previous.Index + append.Entries.Length);
    }

    private void OnHeartbeat(Heartbeat heartbeat)
    {
        (_leaderCommit, _isAsked) = (Math.Max(_leaderCommit, heartbeat.Commit), _isAsked || heartbeat.NeedsResponse);
        if (heartbeat.Round == _round)
            _isLeaderBusy = heartbeat.IsBusy;
        if (heartbeat.Admission?.Incarnation == state.Responder.Incarnation)
            _admission = heartbeat.Admission;
    }

    // The copy puts keys ahead of this log. The member still votes by its log, and cannot win while that lacks a committed entry.
    private void OnSnapshot(int leader, SnapshotRequest snapshot)
    {
        _leaderCommit = Math.Max(_leaderCommit, snapshot.Prefix.Last.Index);
        if (Log.Contains(snapshot.Prefix.Last))
            (_checked, _isAsked) = (Math.Max(_checked, snapshot.Prefix.Last.Index), true);
        else if (!Lacks(snapshot.Prefix))
            Reject(leader, snapshot);
        else if (_copy is null)
            state.Output.Add(_copy = new CopySnapshot(leader, state.Term, snapshot.Prefix));
    }

    // Committed entries have the same order by index and by name. But after most disks were lost, a learner may have committed
    // entries that no voter remembers. Their terms are below the new leader's, so the comparison of names lets it start again.
    // The members may also have different starts then, and the leader's counts.
    private bool Lacks(LogPrefix prefix) =>
        !Log.Contains(prefix.Last) && (Log.Commit <= EntryId.StartIndex || Log.IdAt(Log.Commit)!.Value.Precedes(prefix.Last));

    // The leader has every committed entry, so it needs no search backwards. At worst it sends the uncommitted ones again.
    private void Reject(int leader, LeaderMessage request) => Respond(leader, request.Round, Log.IdAt(Math.Max(Matched, Log.Commit)));

    private void Respond(int leader, ulong round, EntryId? continueAfter)
    {
        (_reported, _isAsked) = (Stored, _isAsked && round < _round);
        state.Output.Send(
            leader,
            new AppendResponse(state.Term, round, state.Responder, _reported.Written, _reported.Synced) { ContinueAfter = continueAfter });
    }
}
