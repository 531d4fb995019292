namespace AkkaKv.Core.Raft;

/// <summary>A message between two members of one log. It may be lost, late, repeated or overtaken.</summary>
/// <param name="Term">The sender's term. A higher one ends the receiver's own, except in a pre-vote and a vote's response.</param>
internal abstract record RaftMessage(ulong Term);

/// <summary>A message that only the leader of its term sends.</summary>
/// <param name="Round">Never falls within a term. A response repeats it, and so shows how recent it is.</param>
internal abstract record LeaderMessage(ulong Term, ulong Round) : RaftMessage(Term);

/// <summary>Entries for a member. Without entries it only asks whether earlier ones were lost.</summary>
/// <param name="Previous">The entry before them. A member that lacks it rejects the request.</param>
/// <param name="Commit">The leader's commit index.</param>
internal sealed record AppendRequest(ulong Term, ulong Round, EntryId Previous, LogEntry[] Entries, long Commit)
    : LeaderMessage(Term, Round);

/// <summary>Confirms the term or reports a commit. It names no entry, so it may overtake a large append.</summary>
internal sealed record Heartbeat(ulong Term, ulong Round, long Commit, bool NeedsResponse) : LeaderMessage(Term, Round)
{
    public Admission? Admission { get; init; }

    /// <inheritdoc cref="Leader.IsBusy"/>
    public bool IsBusy { get; init; }
}

/// <summary>Lets one process of a recovering or forgetful member count fully, once it has synced the leader's log up to an index.</summary>
internal readonly record struct Admission(ulong Incarnation, long Index);

/// <summary>The leader lacks the entries that a member needs, so that member must copy the leader's state.</summary>
internal sealed record SnapshotRequest(ulong Term, ulong Round, LogPrefix Prefix) : LeaderMessage(Term, Round);

/// <summary>The leader hands over to a member that has its whole log. That member campaigns without a pre-vote.</summary>
internal sealed record TimeoutNow(ulong Term, ulong Round) : LeaderMessage(Term, Round);

/// <summary>The process that sends a response.</summary>
/// <param name="Incarnation">Drawn at each start, and never 0.</param>
/// <param name="IsRecovering">See <see cref="HardState"/>.</param>
internal readonly record struct Responder(ulong Incarnation, bool IsRecovering)
{
    /// <inheritdoc cref="StoredLog.IsForgetful"/>
    public bool IsForgetful { get; init; }

    /// <summary>It waits for an <see cref="Admission"/>.</summary>
    public bool NeedsAdmission => IsRecovering || IsForgetful;
}

/// <summary>The state of a follower, in response to any <see cref="LeaderMessage"/>.</summary>
/// <param name="Round">That of a rejected request, and else the highest that the follower has received in this term.</param>
/// <param name="Written">Up to this index, the follower's files have the leader's log.</param>
/// <param name="Synced">Up to this index, they keep it through a power cut.</param>
internal sealed record AppendResponse(ulong Term, ulong Round, Responder Responder, long Written, long Synced) : RaftMessage(Term)
{
    /// <summary>Set in a rejection: the entry after which the leader should continue.</summary>
    public EntryId? ContinueAfter { get; init; }
}

/// <summary>Asks for a heartbeat. A member that does not lead ignores it.</summary>
internal sealed record LeaderQuery(ulong Term) : RaftMessage(Term);

/// <param name="Term">The term for which the sender campaigns. A pre-vote changes no member's term.</param>
/// <param name="Attempt">Drawn for each round of requests, so that no response to an earlier one counts.</param>
/// <param name="Last">The end of the sender's log.</param>
/// <param name="IsRecovering">The sender needs all votes, so no rival waits for it.</param>
internal sealed record VoteRequest(ulong Term, ulong Attempt, EntryId Last, bool IsPreVote, bool IsRecovering) : RaftMessage(Term);

internal sealed record VoteResponse(ulong Term, ulong Attempt, Responder Responder, bool IsGranted) : RaftMessage(Term);
