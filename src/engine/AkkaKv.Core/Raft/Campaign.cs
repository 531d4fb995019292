using System.Numerics;

namespace AkkaKv.Core.Raft;

internal enum CampaignStage : byte
{
    /// <summary>The member asks who would vote. No term has changed, so a member that is cut off deposes no leader.</summary>
    PreVote,

    /// <summary>The member has raised its term, and so has each voter that grants.</summary>
    Vote,
}

internal enum CampaignResult : byte
{
    Open,

    /// <summary>A majority has granted, without the recovering voters. So the candidate has every committed entry.</summary>
    Majority,

    /// <summary>All voters have granted. So the candidate has every committed entry that any of them remembers.</summary>
    Unanimous,
}

/// <summary>Counts the votes of one stage of an election.</summary>
/// <remarks>
/// A unanimous vote counts only the processes that have answered the pre-vote. Otherwise, with five voters:
/// 1. A is recovering, and gets the votes of B, D and E for term 5.
/// 2. C wins term 6 with D and E, commits an entry, and loses its disk.
/// 3. The late request reaches C, which has forgotten term 6. A would lead, and A, B and C would replace that entry.
/// </remarks>
/// <param name="preVote">The stage before this one; null for a pre-vote, and after a <see cref="TimeoutNow"/>.</param>
internal sealed class Campaign(RaftOptions options, CampaignStage stage, ulong term, ulong attempt, Campaign? preVote = null)
{
    // Of each voter that has granted; 0 for the others.
    private readonly ulong[] _incarnations = new ulong[options.Voters];

    // The voters that count for a majority, and those that count for unanimity.
    private uint _remembering;
    private uint _steady;
    private uint _forgetful;

    /// <summary>The term that the candidate wants to lead.</summary>
    public ulong Term => term;

    public ulong Attempt => attempt;

    public CampaignResult Result =>
        (_remembering & options.SelfMask) != 0 && options.IsMajority(_remembering) ? CampaignResult.Majority
        : _steady == options.VoterMask ? CampaignResult.Unanimous
        : CampaignResult.Open;

    /// <summary>Most voters are recovering or dead, so they may have had an entry or a term that no other remembers.</summary>
    public bool HasLostMajority => options.Voters - BitOperations.PopCount(_remembering) > options.Voters / 2;

    /// <summary>The voters that have not granted, if the majority needs a forgetful one; else none.</summary>
    /// <remarks>They may have the only copies of acknowledged entries.</remarks>
    public uint Awaited =>
        Result == CampaignResult.Majority && !options.IsMajority(_remembering & ~_forgetful) ? options.VoterMask & ~_steady : 0;

    public ulong IncarnationOf(int voter) => _incarnations[voter];

    public void Grant(int voter, Responder responder)
    {
        _incarnations[voter] = responder.Incarnation;
        _remembering = responder.IsRecovering ? _remembering & ~(1u << voter) : _remembering | (1u << voter);
        _forgetful = responder.IsForgetful ? _forgetful | (1u << voter) : _forgetful & ~(1u << voter);
        bool isSteady = stage == CampaignStage.PreVote || preVote?.IncarnationOf(voter) == responder.Incarnation;
        _steady = isSteady ? _steady | (1u << voter) : _steady & ~(1u << voter);
    }
}
