using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Membership;

/// <summary>
/// Draws the gossip targets of a tick: random reachable members; sometimes an unreachable one, because an opinion that is
/// never tested would confirm itself; sometimes a seed.
/// </summary>
internal sealed class GossipTargets
{
    private readonly MembershipOptions _options;
    private readonly MemberOpinion[] _peers;
    private readonly MemberOpinion[] _seeds;
    private readonly List<MemberOpinion> _drawn = [];

    public GossipTargets(IReadOnlyList<MemberOpinion?> opinions, MembershipOptions options)
    {
        _options = options;
        _peers = [.. opinions.OfType<MemberOpinion>()];
        _seeds = Array.FindAll(_peers, peer => options.Seeds.Count == 0 || options.Seeds.Contains(peer.Node));
    }

    /// <returns>Distinct members; valid until the next call.</returns>
    public IReadOnlyList<MemberOpinion> Draw(RandomSource random)
    {
        _drawn.Clear();
        MemberOpinion? unreachable = null;
        for (int i = 0; i < _peers.Length && _drawn.Count < _options.FanOut; i++)
        {
            int other = i + random.Next(_peers.Length - i);
            (_peers[i], _peers[other]) = (_peers[other], _peers[i]);
            if (_peers[i].IsReachable)
                _drawn.Add(_peers[i]);
            else
                unreachable = _peers[i];
        }

        unreachable ??= AnyUnreachable(random);
        if (unreachable is not null && random.Next(_options.UnreachableOneIn) == 0)
            _drawn.Add(unreachable);
        if (_seeds.Length > 0 && random.Next(_options.SeedOneIn) == 0)
            AddSeed(_seeds[random.Next(_seeds.Length)]);
        return _drawn;
    }

    private MemberOpinion? AnyUnreachable(RandomSource random)
    {
        int from = _peers.Length == 0 ? 0 : random.Next(_peers.Length);
        return _peers.Skip(from).Concat(_peers.Take(from)).FirstOrDefault(static peer => !peer.IsReachable);
    }

    private void AddSeed(MemberOpinion seed)
    {
        if (!_drawn.Contains(seed))
            _drawn.Add(seed);
    }
}
