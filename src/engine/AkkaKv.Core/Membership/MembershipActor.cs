using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Membership;

/// <summary>
/// Decides which members this node considers reachable. A member is reachable when the host has connections to it and new
/// heartbeats of it arrive, directly or through others. Heartbeats spread by gossip of bounded size; see docs/internals/topology.md.
/// Changes are pushed to subscribers, so that no actor has to query in the middle of a request. Invalid gossip is ignored.
/// </summary>
public sealed class MembershipActor : Actor
{
    /// <summary>Limit of remembered connections to non-members: a joining node may connect before this node has heard of it.</summary>
    private const int NonMembersMax = 2048;

    private readonly MembershipOptions _options;
    private readonly SortedSet<NodeId> _nonMembers = [];
    private readonly ReachabilityPublisher _reachability = new();
    private readonly PeerClockPublisher _clocks = new();
    private readonly SortedDictionary<NodeId, int> _indexes = [];
    private readonly List<int> _doubtful = [];
    private NodeId[] _members = [];
    private IReadOnlyList<NodeId> _joiners = [];
    private MemberOpinion?[] _opinions = [];
    private GossipTable? _table;
    private GossipTargets? _targets;
    private DateTimeOffset _startedAt;
    private TimeSpan _tickDue;
    private int _beatTicks;
    private int _ticksToBeat;

    /// <exception cref="InvariantException">When an option is out of its bounds.</exception>
    public MembershipActor(IReadOnlyList<NodeId> members, MembershipOptions options)
    {
        options.Require();
        _options = options;
        SetMembers([.. members.Order()]);
    }

    private GossipTable Table => _table ?? throw new InvariantException("membership is started before its first message");

    public override void Start(IActorContext context)
    {
        NodeId self = context.Self.Node;
        _table = new GossipTable(_members, self, _options.GossipBytesMax);
        _startedAt = context.WallNow;
        _beatTicks = _options.BeatTicks(_members.Length);

        // A random phase, so that nodes that start together do not beat together.
        _ticksToBeat = _beatTicks == 1 ? 1 : 1 + context.Random.Next(_beatTicks);
        PhiOptions phi = _options.PhiAmong(_members.Length);
        _opinions = Array.ConvertAll(_members, member => member == self ? null : new MemberOpinion(member, phi) { Since = _startedAt });
        _targets = new GossipTargets(_opinions, _options);
        SetClock(context);
        StartTick(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        ForgiveOwnSleep(context);
        switch (message)
        {
            case PeerConnected connected: OnConnected(context, connected.Peer); break;
            case PeerDisconnected disconnected: OnDisconnected(context, disconnected.Peer); break;
            case SubscribeReachability subscribe: _reachability.Subscribe(context, subscribe.Subscriber, _opinions); break;
            case SubscribePeerClocks subscribe: _clocks.Subscribe(context, subscribe.Subscriber, _opinions); break;
            case MembersChanged changed: OnMembers(context, changed); break;
            case Tick: OnTick(context); break;
            case GossipDigest digest: OnDigest(context, digest); break;
            case GossipDelta delta: OnDelta(context, delta); break;
            case MembershipStatusRequest request: OnStatusRequest(context, request.ReplyTo); break;
            default: throw new InvariantException($"membership does not handle {message.GetType().Name}");
        }
    }

    private void OnConnected(IActorContext context, NodeId peer)
    {
        Invariant.Require(peer != context.Self.Node, "a node reaches others, not itself", peer);
        if (IndexOf(peer) < 0)
        {
            if (_nonMembers.Count < NonMembersMax)
                _nonMembers.Add(peer);
            return;
        }

        MemberOpinion opinion = _opinions[IndexOf(peer)]!;
        Settle(context, opinion, opinion.Connected(context.Now));

        // Send at once, so that new processes on either side are accepted within a round trip.
        SendDigest(context, peer);
    }

    private void OnDisconnected(IActorContext context, NodeId peer)
    {
        MemberOpinion? opinion = IndexOf(peer) < 0 ? null : _opinions[IndexOf(peer)];
        _nonMembers.Remove(peer);
        if (opinion is not null)
            Settle(context, opinion, opinion.Disconnected());
    }

    private void OnMembers(IActorContext context, MembersChanged changed)
    {
        NodeId self = context.Self.Node;
        NodeId[] members = [.. new SortedSet<NodeId>(changed.Members) { self }];
        _joiners = [.. changed.Joiners.Except([self])];
        if (members.AsSpan().SequenceEqual(_members))
        {
            SetClock(context);
            return;
        }

        var known = new SortedDictionary<NodeId, MemberOpinion>(_opinions.OfType<MemberOpinion>().ToDictionary(static one => one.Node));
        SetMembers(members);
        _beatTicks = _options.BeatTicks(members.Length);
        _ticksToBeat = Math.Min(_ticksToBeat, _beatTicks);
        PhiOptions phi = _options.PhiAmong(members.Length);
        foreach (MemberOpinion opinion in known.Values)
            opinion.Detector.Adapt(phi);
        _opinions = Array.ConvertAll(members, OpinionOf);
        _table = new GossipTable(members, self, _options.GossipBytesMax, Table);
        _targets = new GossipTargets(_opinions, _options);
        bool losesOne = false;
        foreach (MemberOpinion opinion in known.Values)
        {
            if (IndexOf(opinion.Node) >= 0)
                continue;
            losesOne |= opinion.WasPushedReachable;
            if (opinion.IsConnected && _nonMembers.Count < NonMembersMax)
                _nonMembers.Add(opinion.Node);
        }

        Push(context, losesOne);
        SetClock(context);
        foreach (NodeId member in members)
        {
            if (_nonMembers.Remove(member))
                OnConnected(context, member);
        }

        MemberOpinion? OpinionOf(NodeId member) => member == self
            ? null
            : known.GetValueOrDefault(member) ?? new MemberOpinion(member, phi) { Since = context.WallNow };
    }

    private void SetMembers(NodeId[] members)
    {
        _members = members;
        _indexes.Clear();
        for (int i = 0; i < members.Length; i++)
            _indexes.Add(members[i], i);
    }

    private void OnTick(IActorContext context)
    {
        if (--_ticksToBeat == 0)
        {
            _ticksToBeat = _beatTicks;
            Table.Beat();
        }

        // A node without peers gets no readings, but its own clock may leap.
        if (_options.SetsClusterClock)
            SetClock(context, context.Clock);
        JudgeAll(context);
        foreach (MemberOpinion target in _targets!.Draw(context.Random))
            SendDigest(context, target.Node);
        StartTick(context);
    }

    private void JudgeAll(IActorContext context)
    {
        bool changed = false;
        _doubtful.Clear();
        for (int i = 0; i < _opinions.Length; i++)
        {
            if (_opinions[i] is not { } opinion)
                continue;
            if (opinion.Judge(context.Now))
            {
                opinion.Since = context.WallNow;
                changed = true;
            }

            if (opinion.IsDoubtful(context.Now))
                _doubtful.Add(i);
        }

        Table.Doubt(_doubtful);
        if (changed)
            Push(context);
    }

    private void OnDigest(IActorContext context, GossipDigest digest)
    {
        if (IndexOf(digest.From) < 0 || digest.From == context.Self.Node)
            return;
        Take(context, digest.Entries);
        GossipEntry[] newer = Table.Delta(digest.Entries);
        context.Count(Counter.GossipSent);
        context.Send(
            At(digest.From),
            new GossipDelta(context.Self.Node, digest.SentAtMicros, context.WallNow.ToUnixTimeMilliseconds(), newer));
    }

    private void OnDelta(IActorContext context, GossipDelta delta)
    {
        MemberOpinion? opinion = IndexOf(delta.From) < 0 ? null : _opinions[IndexOf(delta.From)];
        if (opinion is null)
            return;
        if (WallClockSkew.Estimate(context.Now, context.WallNow, delta) is { } skew)
        {
            _clocks.Take(context, opinion, skew, _opinions);
            opinion.RoundTrip = context.Now - TimeSpan.FromMicroseconds(delta.SentAtMicros);
            if (WallClockSkew.ReadingOf(context.Now, delta) is { } reading)
                (opinion.ClockReading, opinion.IsClockCurrent) = (reading, true);
            SetClock(context);
        }

        if (Take(context, delta.Entries))
            SendDigest(context, delta.From);
    }

    private void OnStatusRequest(IActorContext context, Address replyTo)
    {
        var members = new MemberStatus[_members.Length];
        for (int i = 0; i < members.Length; i++)
        {
            ulong incarnation = Table[i].Incarnation;
            members[i] = _opinions[i]?.ToStatus(context.Now, incarnation)
                ?? new MemberStatus(_members[i], MemberState.Reachable, 0, TimeSpan.Zero, TimeSpan.Zero, incarnation, 0, _startedAt);
        }

        context.Send(replyTo, new MembershipStatusResponse(members));
    }

    // A very late tick means that this process slept and could not receive heartbeats meanwhile. A peer's queued message may
    // arrive before the tick, so every message checks.
    private void ForgiveOwnSleep(IActorContext context)
    {
        TimeSpan late = context.Now - _tickDue;
        if (late <= _options.LateTickMin)
            return;
        _tickDue = context.Now;
        foreach (MemberOpinion? opinion in _opinions)
            opinion?.Detector.Discount(late, context.Now);
    }

    // Returns true when a peer knew an earlier process of this node: it must receive the new incarnation.
    private bool Take(IActorContext context, IReadOnlyList<GossipEntry> entries)
    {
        bool changed = false;
        bool ofSelf = false;
        foreach (GossipEntry entry in entries)
        {
            GossipNews news = Table.Merge(entry);
            ofSelf |= news == GossipNews.OfSelf;
            if (news is not (GossipNews.Heartbeat or GossipNews.Incarnation))
                continue;
            MemberOpinion opinion = _opinions[Table.IndexOf(entry.Member)]!;
            if (!opinion.Heard(context.Now, news == GossipNews.Incarnation))
                continue;
            opinion.Since = context.WallNow;
            changed = true;
        }

        if (changed)
            Push(context);
        return ofSelf;
    }

    private void Settle(IActorContext context, MemberOpinion opinion, bool changed)
    {
        if (!changed)
            return;
        opinion.Since = context.WallNow;
        Push(context);
    }

    private void SendDigest(IActorContext context, NodeId peer)
    {
        context.Count(Counter.GossipSent);
        context.Send(At(peer), new GossipDigest(context.Self.Node, context.Now.Ticks / TimeSpan.TicksPerMicrosecond, Table.Digest()));
    }

    private void StartTick(IActorContext context)
    {
        double factor = 1 + (_options.TickJitter * ((2 * context.Random.NextDouble()) - 1));
        TimeSpan delay = _options.Tick * factor;
        _tickDue = context.Now + delay;
        context.StartTimer(delay, new Tick());
    }

    private void Push(IActorContext context, bool hasLostMember = false)
    {
        if (!_reachability.Push(context, _opinions, hasLostMember))
            return;
        _clocks.Push(context, _opinions);
        SetClock(context);
    }

    private static void SetClock(IActorContext context, ClusterClock clock) =>
        context.SetClock(clock.After(context.Clock, context.WallNow, context.Now));

    private void SetClock(IActorContext context)
    {
        if (!_options.SetsClusterClock)
        {
            // All members read the same clock, so this one is a majority by itself.
            context.SetClock(new ClusterClock([], [], members: 1, context.Now));
            return;
        }

        int voters = _members.Length - _joiners.Count;
        SetClock(context, new ClusterClock(Readings(reachable: true), Readings(reachable: false), voters, context.Now)
        {
            LacksMembers = _opinions.Any(static opinion => opinion is { WasPushedReachable: false } or { IsClockCurrent: false }),
            AwaitsReadings = _opinions.Any(static opinion => opinion is { WasPushedReachable: true, IsClockCurrent: false }),
        });

        IEnumerable<long> Readings(bool reachable) => _opinions
            .Where(opinion => opinion?.ClockReading is not null && opinion.WasPushedReachable == reachable)
            .Where(opinion => !_joiners.Contains(opinion!.Node))
            .Select(static opinion => opinion!.ClockReading!.Value);
    }

    private int IndexOf(NodeId member) => _indexes.TryGetValue(member, out int index) ? index : -1;

    private static Address At(NodeId node) => new(node, ActorRole.Membership, 0);

    private sealed record Tick : Message;
}
