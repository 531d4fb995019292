using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Coordination;

/// <summary>The owners that have answered a read or a scan, and what their answers prove. See ADR 88.</summary>
/// <remarks>Sets of owners are masks of their ranks.</remarks>
/// <param name="Doubtful">The owners that are not complete.</param>
/// <param name="Refilling">Those of them that may lack any key.</param>
internal readonly record struct Witnesses(uint Answered, uint Doubtful, uint Refilling)
{
    public Witnesses WithAnswer(int rank) => this with { Answered = Answered | (1u << rank) };

    public Witnesses WithClaim(int rank, Completeness claim) => new(
        Answered,
        Doubtful | (claim == Completeness.Complete ? 0 : 1u << rank),
        Refilling | (claim == Completeness.Refilling ? 1u << rank : 0));

    /// <summary>True when enough complete owners have answered, or all owners.</summary>
    public bool AreCertain(QuorumHalf owners) => AreEnoughWithout(Doubtful, owners);

    /// <summary>True when a key that none of them has is absent. Doubtful owners count once no other owner can be asked.</summary>
    public bool ProveAbsence(QuorumHalf owners, uint reachable) =>
        AreCertain(owners) || (Include(owners.Ranks & reachable) && AreEnoughWithout(Refilling, owners));

    public bool Include(uint ranks) => (ranks & ~Answered) == 0;

    private bool AreEnoughWithout(uint ranks, QuorumHalf owners) => Include(owners.Ranks) || owners.IsReachedBy(Answered & ~ranks);
}
