using AkkaKv.Api;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Leaders;

/// <summary>Keeps a leader <see cref="Leader.IsBusy"/> while it has a large transaction.</summary>
/// <remarks>
/// Such a transaction pauses a node for longer than the election timeout. Holds end with their term, so each attempt would depose its
/// own leader, and fail.
/// </remarks>
internal sealed class LargeTransactions(Leader leader, RaftLog log, HeldKeys holds)
{
    /// <summary>Transactions with fewer steps and bytes pause a node for some milliseconds.</summary>
    public const int StepsMin = TransactionLimits.RoundCommandsMax;

    /// <inheritdoc cref="StepsMin"/>
    public const long BytesMin = 16 << 20;

    /// <summary>The holds of a large transaction last so much longer, because its coordinator pauses too.</summary>
    public static readonly TimeSpan LeaseMargin = 2 * RenewTask.Lease;

    // The reply and the followers' applying come after the end, and so may the client's next transaction.
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(1);

    // The round that announces the present busy time.
    private ulong _round;

    // The last entry of the newest large transaction, and when the leader last had one.
    private long _lastIndex;
    private TimeSpan _seenAt;

    /// <summary>A majority is patient with the leader.</summary>
    public bool IsAnnounced => leader.IsBusy && leader.ConfirmedRound >= _round;

    /// <returns>False while a task must wait, because the followers would not bear its pause yet.</returns>
    public bool Admits(LeaderTask task, TimeSpan now)
    {
        bool isLarge = task is ExecuteTask or TransactionTask && ((StepsTask)task).Steps.Length >= StepsMin;
        if (!isLarge && !(task is CommitTask commit && holds.Find(commit.Transaction.Number) is { IsLarge: true }))
            return true;
        Note(now);
        return IsAnnounced;
    }

    /// <summary>The leader has proposed parts, and the entry that ends them.</summary>
    public void OnParts(long index) => _lastIndex = index;

    public void OnTick(TimeSpan now)
    {
        if (holds.HasLarge || (leader.IsBusy && log.Applied.Last.Index < _lastIndex))
            Note(now);
        else if (leader.IsBusy && now - _seenAt >= Linger)
            leader.SetBusy(false);
    }

    private void Note(TimeSpan now)
    {
        _seenAt = now;
        if (!leader.IsBusy)
            _round = leader.SetBusy(true);
    }
}
