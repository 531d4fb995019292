using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Raft;

/// <summary>Decides when a member without a leader campaigns, and runs its campaign.</summary>
internal sealed class Elector(MemberState state, RandomSource random)
{
    // The pause grows with each attempt, so that a member that cannot win sends little. The longest one is 16 timeouts.
    private const int DoublingsMax = 4;

    // A sync that has stalled once says little about the next.
    private const int SyncTimeoutsMax = 64;

    // A rival with a longer log campaigns in answer to each pre-vote, also if it cannot win. So a member yields only a few times.
    private const int YieldsMax = 8;

    // A majority with a forgetful voter waits so many timeouts for the others. An unreachable one may only be connecting.
    private const int UnreachableWaitTimeouts = 12;
    private const int ReachableWaitTimeouts = 40;

    private int _yields;

    // Since when each pre-vote has had such a majority; null for none.
    private TimeSpan? _waitingSince;

    // A rival has shown a longer log since this member last had a leader. It is awaited as if it were reachable.
    private bool _knowsLongerLog;

    // By voter: until when it is not awaited, because its own pre-vote has shown a log that is not longer. Its responses may be lost.
    private readonly TimeSpan[] _shownUntil = new TimeSpan[state.Options.Voters];

    // The highest term of any voter that has responded.
    private ulong _seenTerm;

    // The attempts since the member last had a leader, or a new view of the network.
    private int _attempts;

    // Zero for as soon as possible.
    private TimeSpan _nextAttemptAt;

    // When the sync of the hard state began; null while that is synced.
    private TimeSpan? _syncingSince;

    /// <summary>For the next term; null for none.</summary>
    public Campaign? PreVote { get; private set; }

    /// <summary>For the present term; null for none. It stays open beside the next pre-vote, so the votes of slow disks count.</summary>
    public Campaign? Vote { get; private set; }

    /// <summary>When the member must act without any input; null for never.</summary>
    public TimeSpan? Deadline => WaitEnd is { } end && !(AttemptAt < end) ? end : AttemptAt;

    /// <summary>The time of the next attempt; null while the member reaches no voter, or waits for its disk.</summary>
    public TimeSpan? AttemptAt =>
        state.Output.IsStateSynced && (MayCampaign || (state.Reachable & Options.VoterMask & ~Options.SelfMask) != 0)
            ? _nextAttemptAt
            : null;

    private RaftOptions Options => state.Options;

    // When the pre-vote wins without the voters that it awaits; null if it awaits none.
    private TimeSpan? WaitEnd => Awaited() is not 0 and var awaited
        ? _waitingSince
            + (Options.Timeout * (_knowsLongerLog || (awaited & state.Reachable) != 0 ? ReachableWaitTimeouts : UnreachableWaitTimeouts))
        : null;

    // A new attempt would depose this member just when it wins.
    private bool AwaitsVotes => Vote is not null && PreVote is null;

    private bool MayCampaign => state.IsVoter && state.Log.HasStart
        && (state.IsRecovering ? (~state.Reachable & Options.VoterMask) == 0 : Options.IsMajority(state.Reachable));

    /// <summary>The member has a leader. When it loses that one, it campaigns at once.</summary>
    public void OnLeader()
    {
        (PreVote, Vote, _attempts, _yields, _nextAttemptAt) = (null, null, 0, 0, TimeSpan.Zero);
        (_waitingSince, _knowsLongerLog) = (null, false);
    }

    /// <summary>Something has changed that may let the next attempt succeed.</summary>
    public void Hurry()
    {
        _attempts = 0;
        if (!AwaitsVotes)
            _nextAttemptAt = TimeSpan.Zero;
    }

    /// <summary>Ends the own campaign, and leaves time for that of another member.</summary>
    public void Yield() => (PreVote, Vote, _nextAttemptAt) = (null, null, state.Now + NextPause());

    /// <summary>A member without a leader has got a pre-vote. Of two rivals only the better one continues, so no vote is split.</summary>
    public void OnRival(int rival, VoteRequest preVote, bool isGranted)
    {
        if (state.Log.Last.Precedes(preVote.Last))
            _knowsLongerLog = true;
        else
            _shownUntil[rival] = state.Now + Options.Timeout;
        if (AwaitsVotes)
            return;
        if (preVote.Last.Precedes(state.Log.Last))
            _nextAttemptAt = TimeSpan.Zero;
        else if (isGranted && !preVote.IsRecovering && IsBetter(rival, preVote) && _yields < YieldsMax)
            YieldToRival();
    }

    /// <summary>Two members campaign for this term, and neither may get a majority. The better one soon tries again.</summary>
    public void OnSplit(int rival, VoteRequest vote)
    {
        TimeSpan soon = state.Now + (Options.Timeout / 5);
        if (Vote is not null && !IsBetter(rival, vote) && soon < _nextAttemptAt)
            _nextAttemptAt = soon;
    }

    public void OnResponse(int from, VoteResponse response)
    {
        _seenTerm = Math.Max(_seenTerm, response.Term);
        Campaign? asked = PreVote?.Attempt == response.Attempt ? PreVote : Vote;
        if (response.IsGranted && asked?.Attempt == response.Attempt)
            asked.Grant(from, response.Responder);
    }

    /// <summary>Prolongs a pause by the own sync, and by that of the other side, which may first have to end an earlier one.</summary>
    public void CountSync()
    {
        if (state.Output.IsStateSynced && _syncingSince is { } since && _nextAttemptAt != TimeSpan.Zero)
            _nextAttemptAt += Options.Timeout * Math.Min(3 * (state.Now - since) / Options.Timeout, SyncTimeoutsMax);
        _syncingSince = state.Output.IsStateSynced ? null : _syncingSince ?? state.Now;
    }

    /// <returns>The pre-vote, if it lets the member become a candidate now; else null.</returns>
    public Campaign? WonPreVote()
    {
        if (PreVote is not { Result: not CampaignResult.Open })
            return null;
        if (PreVote.Awaited != 0)
            _waitingSince ??= state.Now;
        return state.Now < WaitEnd ? null : PreVote;
    }

    public void BeginPreVote()
    {
        if (PreVote is not { Awaited: not 0 })
            _waitingSince = null;
        if (MayCampaign)
            PreVote = Begin(CampaignStage.PreVote, Math.Max(state.Term, _seenTerm) + 1, preVote: null);
        else
            state.SendToVoters(new LeaderQuery(state.Term));
        _nextAttemptAt = state.Now + NextPause();
        _attempts++;
    }

    /// <summary>Asks for the votes of the term that the member has just begun.</summary>
    public void BeginVote(Campaign? preVote)
    {
        Invariant.Require(state.IsVoter && state.Log.HasStart, "a candidate is a voter with the start of its log", Options.Self);
        Vote = Begin(CampaignStage.Vote, state.Term, preVote);
    }

    private Campaign Begin(CampaignStage stage, ulong term, Campaign? preVote)
    {
        var campaign = new Campaign(Options, stage, term, random.NextUInt64(), preVote);
        campaign.Grant(Options.Self, state.Responder);
        state.SendToVoters(new VoteRequest(term, campaign.Attempt, state.Log.Last, stage == CampaignStage.PreVote, state.IsRecovering));
        return campaign;
    }

    private uint Awaited()
    {
        uint awaited = PreVote?.Awaited ?? 0;
        for (int voter = 0; voter < _shownUntil.Length; voter++)
            awaited &= state.Now < _shownUntil[voter] ? ~(1u << voter) : uint.MaxValue;
        return awaited;
    }

    private bool IsBetter(int rival, VoteRequest request) =>
        request.Last == state.Log.Last ? rival < Options.Self : state.Log.Last.Precedes(request.Last);

    private void YieldToRival()
    {
        _yields++;
        Yield();
    }

    private TimeSpan NextPause() => Options.Timeout * (1 << Math.Min(_attempts, DoublingsMax)) * (1 + (random.NextDouble() / 2));
}
