using AkkaKv.Api;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Leaders;

/// <summary>Keeps a leader <see cref="Leader.IsBusy"/> while it has a large transaction.</summary>
/// <remarks>
/// Its commit, and the garbage collections beside its copies, pause a node for longer than the election timeout. Holds end with their
/// term, so each attempt would depose its own leader.
/// </remarks>
internal sealed class LargeTransactions(Leader leader, RaftLog log, HeldKeys holds)
{
    // Smaller transactions pause a node for some milliseconds.
    private const int StepsMin = TransactionLimits.RoundCommandsMax;
    private const long BytesMin = 16 << 20;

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
        if (!isLarge && !(task is CommitTask commit && holds.Find(commit.Transaction.Number) is { } held && IsLarge(held)))
            return true;
        Note(now);
        return IsAnnounced;
    }

    /// <summary>The leader has proposed parts, and the entry that ends them.</summary>
    public void OnParts(long index) => _lastIndex = index;

    public void OnTick(TimeSpan now)
    {
        if (holds.Has(IsLarge) || (leader.IsBusy && log.Applied.Last.Index < _lastIndex))
            Note(now);
        else if (leader.IsBusy && now - _seenAt >= Linger)
            leader.SetBusy(false);
    }

    private static bool IsLarge(LeaderTransaction transaction) =>
        transaction.Steps >= StepsMin || transaction.ChangeBytes + transaction.FilledBytes >= BytesMin;

    private void Note(TimeSpan now)
    {
        _seenAt = now;
        if (!leader.IsBusy)
            _round = leader.SetBusy(true);
    }
}
