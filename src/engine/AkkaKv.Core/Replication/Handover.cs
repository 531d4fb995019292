using AkkaKv.Core.Groups;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Replication;

/// <summary>Decides when the leader of one term hands its log over, and to which voter.</summary>
/// <param name="began">When the term's leader was elected.</param>
internal sealed class Handover(Group group, RaftOptions options, TimeSpan began)
{
    // A leader takes no proposal during an attempt, so the pause doubles after each one that fails.
    private const int DoublingsMax = 6;

    // A far leader stays so long, so that a flapping link causes few elections.
    private static readonly TimeSpan TenureMin = TimeSpan.FromSeconds(2);

    private int _attempts;
    private TimeSpan _notBefore;

    // The rank after which the search for a successor continues, so that each voter gets its turn.
    private int _tried = -1;

    /// <summary>When the next attempt is due; null while the leader stays, or has no successor.</summary>
    public TimeSpan? Deadline { get; private set; }

    /// <param name="isUnfit">The leader cannot serve well, so any voter is better.</param>
    /// <param name="candidates">The ranks that are reachable, and have all committed entries.</param>
    /// <returns>The voter that should take over now; null for none.</returns>
    public int? Choose(TimeSpan now, RingSnapshot ring, bool isUnfit, uint candidates)
    {
        candidates &= options.VoterMask & ~options.SelfMask & (isUnfit ? uint.MaxValue : Preferred(ring));
        Deadline = candidates == 0 ? null : isUnfit || _notBefore > began + TenureMin ? _notBefore : began + TenureMin;
        if (!(now >= Deadline))
            return null;

        do
            _tried = (_tried + 1) % options.Voters;
        while ((candidates & (1u << _tried)) == 0);
        Deadline = _notBefore = now + (options.QuorumTimeout * (1 << Math.Min(_attempts++, DoublingsMax)));
        return _tried;
    }

    // The voters of the first datacenter, if the leader is in another one.
    private uint Preferred(RingSnapshot ring)
    {
        if (ring.AreNear(group.Members[0], group.Members[options.Self]))
            return 0;
        uint ranks = 0;
        for (int rank = 0; rank < options.Voters; rank++)
            ranks |= ring.AreNear(group.Members[0], group.Members[rank]) ? 1u << rank : 0;
        return ranks;
    }
}
