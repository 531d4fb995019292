using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Registers;

/// <summary>
/// The conversation of a <see cref="Proposal"/> with the owners of its register. Each phase sends one request, and counts the votes on it.
/// </summary>
/// <remarks>
/// A ticket holds the number of its phase and the rank of its owner. The proposer drops the votes of a closed phase.
/// A mutable part of its proposal: never copy it.
/// </remarks>
[StructLayout(LayoutKind.Auto)]
internal struct ProposalVotes
{
    private VoteTally _tally;
    private uint _responsiveRanks;

    /// <summary>The owners by the ring with which the attempt has begun.</summary>
    public JointOwners Owners { get; set; }

    public ulong Phase { get; private set; }

    /// <summary>The request of the latest phase.</summary>
    public RegisterVoteRequest Request { get; private set; }

    public readonly bool HasWon => _tally.HasWon(Owners.Majorities);

    public readonly bool HasLost => _tally.HasLost(Owners.Majorities);

    public static int RankOf(RegisterVoteResponse vote) => (int)(vote.Ticket % JointQuorum.RanksMax);

    public readonly int OwnRank(IActorContext context) => Owners.RankOf(context.Self.Node);

    public void Open(ulong phase, RegisterVoteRequest request) => (Phase, Request, _tally) = (phase, request, default);

    public readonly void AskSelf(IActorContext context) => Ask(context, OwnRank(context), Request.Known);

    /// <param name="known">An owner leaves its value out unless it has accepted a later ballot.</param>
    public readonly void AskOthers(IActorContext context, ulong known)
    {
        int own = OwnRank(context);
        for (int rank = 0; rank < Owners.Count; rank++)
        {
            if (rank != own)
                Ask(context, rank, known);
        }
    }

    public void Grant(int rank) => _tally.Grant(rank);

    public void Refuse(int rank) => _tally.Refuse(rank);

    /// <summary>Remembers, beyond the phase, that the owner is able to vote.</summary>
    public void NoteResponsive(int rank) => _responsiveRanks |= 1u << rank;

    public void ForgetResponsive() => _responsiveRanks = 0;

    /// <summary>The other owners, for the error of a request that has run out of time.</summary>
    public readonly string[] UnresponsiveNames()
    {
        (JointOwners owners, uint responsive) = (Owners, _responsiveRanks);
        return [.. Enumerable.Range(0, owners.Count).Where(rank => (responsive & (1u << rank)) == 0).Select(rank => owners[rank].Name)];
    }

    private readonly void Ask(IActorContext context, int rank, ulong known) => context.Send(
        context.Self with { Node = Owners[rank] },
        Request with { Known = known, Ticket = (Phase * JointQuorum.RanksMax) + (ulong)rank });
}
