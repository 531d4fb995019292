using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Coordination;

/// <summary>Judges a read that has R replies, some of which may come from replicas that lack the key. See ADR 88.</summary>
internal readonly struct ReadEvidence(RequestPlan plan, ReadTally tally, ReadPolicy policy)
{
    // A fallback replaces an owner, except the last one.
    private QuorumHalf Owners =>
        QuorumHalf.OfFirst(plan.Owners.Count, Math.Max(1, plan.Quorum.R - (tally.Got - tally.Owners)));

    // The further owners of a larger N lack the keys that were written with the ring's N.
    private QuorumHalf RingOwners => policy.ProvesAbsence && plan.Owners.Count > plan.RingOwners
        ? QuorumHalf.OfFirst(plan.RingOwners, Math.Min(plan.Quorum.R, (plan.RingOwners + 1) / 2))
        : QuorumHalf.Empty;

    /// <summary>True when the read should hear the other owners too.</summary>
    public bool IsDoubtful => !tally.Witnesses.AreCertain(Owners) || !tally.Witnesses.AreCertain(RingOwners);

    /// <summary>All owners of a local read may lack any key, as after the loss of their datacenter's disks.</summary>
    public bool NeedsOtherDatacenters => plan.IsLocalRead && tally.Witnesses.Refilling == Owners.Ranks && tally.IsNothing;

    /// <summary>True when the read has a value, or may say that there is none.</summary>
    public bool IsEnough(DateTimeOffset now)
    {
        (Witnesses heard, uint reachable) = (tally.Witnesses, plan.ReachableRanks());
        bool hasRingOwners = plan.Quorum.Strict
            ? heard.ProveAbsence(RingOwners, reachable)
            : heard.AreCertain(RingOwners) || heard.Include(RingOwners.Ranks & reachable);
        return tally.Merged.VisibleAt(now.ToUnixTimeMilliseconds()) > 0 || tally.Paged is { HasValue: true }
            || (hasRingOwners && heard.ProveAbsence(Owners, reachable));
    }
}
