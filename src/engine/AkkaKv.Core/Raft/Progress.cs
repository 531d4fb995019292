namespace AkkaKv.Core.Raft;

internal enum ProgressState : byte
{
    /// <summary>The leader sends the entries after <see cref="Progress.Sent"/>, without waiting for responses.</summary>
    Replicate,

    /// <summary>These entries are no longer in memory, and the leader's store is reading them.</summary>
    Read,

    /// <summary>The leader lacks these entries. It sends none until the member has copied <see cref="Progress.Snapshot"/>.</summary>
    Snapshot,
}

/// <summary>What a leader knows of one other member, in one term.</summary>
/// <remarks>Invariant: <c>Synced ≤ Written</c>. These and <see cref="Round"/> fall only when another process responds.</remarks>
/// <param name="sent">The leader assumes that the member has this entry. A rejection corrects that.</param>
internal sealed class Progress(int member, EntryId sent)
{
    // The last index and the bytes of each request whose entries are not written yet.
    private readonly Queue<(long Last, long Bytes)> _inFlight = new();

    public int Member => member;

    public ProgressState State { get; private set; }

    /// <summary>The entry after which the next request continues.</summary>
    public EntryId Sent { get; private set; } = sent;

    /// <summary>Only in the state <see cref="ProgressState.Snapshot"/>.</summary>
    public LogPrefix Snapshot { get; private set; }

    /// <inheritdoc cref="AppendResponse.Written"/>
    public long Written { get; private set; }

    /// <inheritdoc cref="AppendResponse.Synced"/>
    public long Synced { get; private set; }

    /// <summary>The member still had the leader's term when it received this round.</summary>
    public ulong Round { get; private set; }

    /// <summary>The process that has responded last; the default before the first response.</summary>
    public Responder Responder { get; private set; }

    /// <summary>For a recovering member: the entry that it needs to count again. It was made after its process had started.</summary>
    /// <remarks>For one that is only forgetful: the leader's last entry at the first response of that process.</remarks>
    public long AdmissionIndex { get; set; }

    /// <summary>The first round since the leader last changed its plan. A rejection of an earlier one is outdated.</summary>
    public ulong PlanRound { get; private set; }

    /// <summary>The highest commit index that was sent to the member. A member that misses it asks.</summary>
    public long CommitSent { get; set; }

    /// <summary>When the oldest request without any later response was sent; null for none.</summary>
    public TimeSpan? SilentSince { get; set; }

    /// <summary>When the leader asks again; null while it waits for nothing.</summary>
    public TimeSpan? RetryAt { get; set; }

    public long InFlightBytes { get; private set; }

    public void OnSent(LogEntry[] entries)
    {
        long bytes = LogEntry.BytesOf(entries);
        _inFlight.Enqueue((entries[^1].Id.Index, bytes));
        (State, Sent, InFlightBytes) = (ProgressState.Replicate, entries[^1].Id, InFlightBytes + bytes);
    }

    /// <returns>True when the member has stored more than the leader knew.</returns>
    public bool OnResponse(AppendResponse response)
    {
        // The last process may have had entries that this one has lost.
        if (response.Responder.Incarnation != Responder.Incarnation)
            (Responder, Written, Synced, Round, AdmissionIndex) = (response.Responder, 0, 0, 0, 0);
        Responder = response.Responder.NeedsAdmission ? Responder : response.Responder;
        bool hasAdvanced = response.Written > Written || response.Synced > Synced;
        (Written, Synced) = (Math.Max(Written, response.Written), Math.Max(Synced, response.Synced));
        (Round, SilentSince) = (Math.Max(Round, response.Round), null);
        while (_inFlight.TryPeek(out (long Last, long Bytes) oldest) && oldest.Last <= Written)
            InFlightBytes -= _inFlight.Dequeue().Bytes;
        return hasAdvanced;
    }

    public void BecomeReplicate(EntryId after, ulong round)
    {
        _inFlight.Clear();
        (State, Sent, PlanRound, InFlightBytes) = (ProgressState.Replicate, after, round, 0);
    }

    public void BecomeRead() => State = ProgressState.Read;

    public void BecomeSnapshot(LogPrefix prefix, ulong round) => (State, Snapshot, PlanRound) = (ProgressState.Snapshot, prefix, round);
}
