using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Agreement;

/// <summary>The phase of an attempt.</summary>
public enum ProposalPhase : byte
{
    /// <summary>Collects promises.</summary>
    Preparing = 0,

    /// <summary>A quorum has promised; asks the voters to accept <see cref="ProposalTally.Value"/>.</summary>
    Accepting = 1,

    /// <summary>A quorum has accepted: the value is decided permanently.</summary>
    Decided = 2,
}

/// <summary>
/// Counts the votes of one proposal's attempts, each voter once, and knows the value that may be proposed. Pure.
/// Source: Lamport 2001, "Paxos Made Simple".
/// </summary>
/// <remarks>
/// If promises of a majority report accepted values, the one with the highest ballot replaces the proposal's own value for this
/// attempt, because it may be decided already. If they report none, the own value may be proposed.
/// </remarks>
public sealed class ProposalTally
{
    private readonly ReadOnlyMemory<byte> _own;
    private readonly VoteOutcome?[] _votes;
    private Ballot _highest;
    private Ballot _adoptedAt;

    /// <param name="quorum">Votes that decide: more than half, so that any two quorums have a voter in common.</param>
    /// <exception cref="InvariantException">When it is not more than half, or a voter is in the list twice.</exception>
    public ProposalTally(IReadOnlyList<Voter> voters, int quorum, ReadOnlyMemory<byte> value)
    {
        var names = new HashSet<NodeId>();
        foreach (Voter voter in voters)
            Invariant.Require(names.Add(voter.Node), "a voter has one vote", voter.Node);
        Invariant.Require(quorum <= voters.Count, "a quorum is no more than all voters", (quorum, voters.Count));
        Invariant.Require(quorum > voters.Count / 2, "a quorum is more than half of the voters", (quorum, voters.Count));
        Voters = voters;
        Quorum = quorum;
        _own = value;
        _votes = new VoteOutcome?[voters.Count];
        Value = value;
    }

    public IReadOnlyList<Voter> Voters { get; }

    public int Quorum { get; }

    public ProposalPhase Phase { get; private set; }

    /// <summary>The ballot of the present attempt.</summary>
    public Ballot Ballot { get; private set; }

    /// <summary>The value that is proposed; final from <see cref="ProposalPhase.Accepting"/> on.</summary>
    public ReadOnlyMemory<byte> Value { get; private set; }

    /// <summary>A voter has promised a higher ballot: this attempt should end if it does not succeed at once.</summary>
    public bool IsOutbid => _highest > Ballot;

    /// <summary>Too many voters have refused for this attempt to succeed.</summary>
    public bool IsLost => Voters.Count - Count(VoteOutcome.Outbid) < Quorum;

    /// <summary>Votes for the present phase of the present attempt.</summary>
    public int Granted => Count(VoteOutcome.Granted);

    /// <summary>A voter's last vote in this phase; null for none.</summary>
    public VoteOutcome? VoteOf(int voter) => _votes[voter];

    /// <summary>
    /// Starts an attempt with a ballot above every ballot received, but not further ahead than a voter follows at once: one faulty
    /// voter must not drive the others to a ballot that cannot be outbid.
    /// </summary>
    /// <returns>False when no ballot is left, and no attempt can succeed.</returns>
    public bool TryBegin(Address proposal)
    {
        Invariant.Require(Phase != ProposalPhase.Decided, "a proposal that is decided makes no further attempt");
        long round = Math.Max(Ballot.Round, Math.Min(_highest.Round, Ballot.Round + Ballot.RoundsAheadMax)) + 1;
        if (round > Ballot.RoundMax)
            return false;
        Ballot = new Ballot(round, proposal.Node, proposal.Number);
        Phase = ProposalPhase.Preparing;
        _adoptedAt = Ballot.None;
        Value = _own;
        Array.Clear(_votes);
        return true;
    }

    /// <returns>True when this vote completed a quorum of promises: now ask all voters to accept.</returns>
    public bool OnPromised(AgreementPromised promised)
    {
        int voter = Note(promised.From, promised.Ballot, promised.Outcome, promised.Promised, ProposalPhase.Preparing);
        if (voter < 0 || promised.Outcome != VoteOutcome.Granted)
            return false;
        if (promised.AcceptedAt > _adoptedAt)
        {
            _adoptedAt = promised.AcceptedAt;
            Value = promised.AcceptedValue;
        }

        return Advance(ProposalPhase.Accepting);
    }

    /// <returns>True when this vote decided.</returns>
    public bool OnAccepted(AgreementAccepted accepted)
    {
        int voter = Note(accepted.From, accepted.Ballot, accepted.Outcome, accepted.Promised, ProposalPhase.Accepting);
        return voter >= 0 && accepted.Outcome == VoteOutcome.Granted && Advance(ProposalPhase.Decided);
    }

    private bool Advance(ProposalPhase next)
    {
        if (Granted < Quorum)
            return false;
        Phase = next;
        if (next == ProposalPhase.Accepting)
            Array.Clear(_votes);
        return true;
    }

    // The index of the voter; −1 when the vote does not count: from no voter, of another attempt or phase, or a second one.
    private int Note(NodeId from, Ballot ballot, VoteOutcome outcome, Ballot promised, ProposalPhase phase)
    {
        int voter = IndexOf(from);
        if (voter < 0)
            return -1;
        if (outcome == VoteOutcome.Outbid && promised > _highest)
            _highest = promised;
        if (ballot != Ballot || phase != Phase || _votes[voter] == VoteOutcome.Granted)
            return -1;
        _votes[voter] = outcome;
        return voter;
    }

    private int IndexOf(NodeId node)
    {
        for (int i = 0; i < Voters.Count; i++)
        {
            if (Voters[i].Node == node)
                return i;
        }

        return -1;
    }

    private int Count(VoteOutcome outcome) => _votes.Count(vote => vote == outcome);
}
