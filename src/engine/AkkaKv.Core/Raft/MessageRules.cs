namespace AkkaKv.Core.Raft;

/// <summary>What every message of a correct member satisfies. The invariants of a member are only for faults of its own node.</summary>
internal static class MessageRules
{
    // No log reaches it, and sums of indexes do not overflow.
    private const long IndexMax = long.MaxValue / 4;

    /// <summary>The rules that need no state of the receiver.</summary>
    public static bool IsWellFormed(RaftOptions receiver, int from, RaftMessage message)
    {
        if (from < 0 || from >= receiver.Members || from == receiver.Self || (receiver.Dead & (1u << from)) != 0)
            return false;
        return message switch
        {
            AppendResponse response => response.Synced >= 0 && response.Synced <= response.Written && response.Responder.Incarnation != 0
                && response.ContinueAfter is not { Index: < 0 or > IndexMax },
            LeaderQuery => true,
            _ when from >= receiver.Voters || (message is LeaderMessage && message.Term == 0) => false,
            AppendRequest append => IsChain(append),
            SnapshotRequest { Prefix: var prefix } => IsOfLeader(prefix.Last, message.Term) && prefix.SealTerm <= prefix.Last.Term,
            TimeoutNow => receiver.Self < receiver.Voters,
            _ => true,
        };
    }

    /// <summary>False when the entries would follow a seal of this log, or replace entries that their own leader has sent.</summary>
    /// <param name="matched">Up to this index the log is that of the sender.</param>
    public static bool Fits(AppendRequest append, RaftLog log, long matched)
    {
        // The follower rejects such a request.
        if (append.Previous.Index < log.Commit || !log.Contains(append.Previous))
            return true;
        bool isSealed = log.HasSealUpTo(append.Previous.Index);
        foreach (LogEntry entry in append.Entries)
        {
            if ((isSealed && entry.Kind != EntryKind.NoOp) || (entry.Id.Index <= matched && !log.Contains(entry.Id)))
                return false;
            isSealed |= entry.Kind == EntryKind.Seal || (log.HasSealUpTo(entry.Id.Index) && log.Contains(entry.Id));
        }

        return true;
    }

    private static bool IsOfLeader(EntryId id, ulong term) => id.Index is >= EntryId.StartIndex and <= IndexMax && id.Term <= term;

    private static bool IsChain(AppendRequest append)
    {
        EntryId last = append.Previous;
        foreach (LogEntry entry in append.Entries)
        {
            if (entry.Id.Index != last.Index + 1 || entry.Id.Term < last.Term || entry.Kind > EntryKind.Part)
                return false;
            last = entry.Id;
        }

        return append.Previous.Index >= 0 && append.Previous.Index <= IndexMax && IsOfLeader(last, append.Term);
    }
}
