using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>What the other owners have of earlier terms, as far as that saves the primary a read. See ADR 102 and ADR 84.</summary>
/// <remarks>
/// A SET needs no read if its key has no intent. The race that this prevents:
/// 1. a transaction reads A, and stores its intent for A on a majority, while that for B is delayed;
/// 2. the owner without the intent becomes the primary of A, and its SET replaces the intent, so it follows the transaction;
/// 3. the client of the SET reads the old B, so it precedes the transaction, which then commits.
/// No command needs a read if the primary has no record of its key, and lacks no key that a majority has.
/// Invariant: it knows only what a majority has reported after promising the term. No earlier term gets their votes any more.
/// </remarks>
internal sealed class InheritedKeys(PartitionView view)
{
    // Some keys stay unsure in the index without an intent, so the questions get rarer.
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(16);

    // The answers of the owners in one round, by their ranks.
    private (ulong Filter, ulong Keys)[] _reported = [];
    private (ulong Ticket, long Epoch) _round;
    private (ulong Term, ulong Filter, bool HasAllKeys) _proven;
    private TimeSpan _pause;
    private TimeSpan _asksAt;

    /// <summary>If it cannot, it asks the owners again for later writes: intents are settled soon.</summary>
    public bool RulesOutIntent(IActorContext context, StoreKey key, ulong term)
    {
        if (_proven.Term == term && (_proven.Filter & IntentFilter.BitOf(key)) != 0)
            return true;
        AskIfDue(context, term);
        return false;
    }

    /// <summary>True when the own copy shows that no committed write has left a value in its key.</summary>
    /// <remarks>The <see cref="KeyDigest"/> leaves out the cluster's own records.</remarks>
    public bool IsNew(StoreKey key, SiblingSet own, ulong term) =>
        own.Seen.IsEmpty && !key.IsSystem && _proven.Term == term && _proven.HasAllKeys;

    /// <summary>Call it when a write has needed a read. Repair brings missing keys soon, so later ones may not.</summary>
    public void AskIfDue(IActorContext context, ulong term)
    {
        if (context.Now < _asksAt)
            return;
        (_asksAt, _pause) = (context.Now + _pause, _pause < PauseMax ? 2 * _pause : PauseMax);
        Open(view.NextRound(context));
        StoreKey promise = RegisterState.TermKeyOf((int)context.Self.Number, view.Ring.Partitions);
        view.Ask(context, view.All, new OrderVoteRequest(promise, VoteKind.Read, term, default, _round.Ticket, context.Self, _round.Epoch));
    }

    /// <summary>Takes the promises of an election, and the answers to its own questions. It ignores other votes.</summary>
    public void OnVote(OrderVoteResponse vote, bool isPromise)
    {
        (ulong Ticket, long) round = (PartitionView.RoundOf(vote.Ticket), view.Ring.Epoch);
        if (isPromise && round != _round)
            Open(round.Ticket);
        int rank = PartitionView.RankOf(vote.Ticket);
        if (round != _round || vote.Outcome != RegisterOutcome.Granted || rank >= _reported.Length)
            return;
        if (_proven.Term != vote.Promised)
            (_proven, _pause, _asksAt) = ((vote.Promised, 0, false), PauseMin, TimeSpan.Zero);
        _reported[rank] = (vote.Version, vote.Keys);
        for (ulong bit = 1; bit != 0; bit <<= 1)
            _proven.Filter |= view.Owners.Majorities.IsReachedBy(RanksWith(bit)) ? bit : 0;
        if (view.OwnRank >= 0 && _reported[view.OwnRank].Keys is not KeyDigest.Unknown and var own)
            _proven.HasAllKeys |= view.Owners.Majorities.IsReachedBy(RanksWithKeys(own));
    }

    private uint RanksWith(ulong bit)
    {
        uint ranks = 0;
        for (int rank = 0; rank < _reported.Length; rank++)
            ranks |= (_reported[rank].Filter & bit) != 0 ? 1u << rank : 0;
        return ranks;
    }

    private uint RanksWithKeys(ulong digest)
    {
        uint ranks = 0;
        for (int rank = 0; rank < _reported.Length; rank++)
            ranks |= _reported[rank].Keys == digest ? 1u << rank : 0;
        return ranks;
    }

    private void Open(ulong ticket) => (_round, _reported) = ((ticket, view.Ring.Epoch), new (ulong, ulong)[view.Owners.Count]);
}
