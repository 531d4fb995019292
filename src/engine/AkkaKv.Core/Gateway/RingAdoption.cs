using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Gateway;

/// <summary>
/// A gateway's ring. Counts the requests in flight under it and under older rings, keeps the requests that wait for a newer
/// one, and confirms a ring as soon as no request of an older ring is in flight.
/// </summary>
/// <remarks>The transactions of its event loop share it, because their steps do not pass the gateway.</remarks>
/// <param name="waitersMax">The maximum number of waiting requests. Further ones get no response and end at their deadline.</param>
internal sealed class RingAdoption(int waitersMax)
{
    // Often enough for a request of two seconds; a member's response takes one round trip.
    private static readonly TimeSpan CatchUpPause = TimeSpan.FromMilliseconds(200);

    private readonly Queue<Waiter> _waiters = new();
    private int _ofThisRing;
    private int _ofOlderRings;
    private bool _isCatchingUp;
    private NodeId _seenAt;

    /// <summary>The newest ring; null before the first.</summary>
    public RingSnapshot? Ring { get; private set; }

    public int UnderWay => _ofThisRing + _ofOlderRings;

    /// <summary>Whether this node was a member of any ring since this process started.</summary>
    public bool WasMember { get; private set; }

    /// <summary>Whether this node is in the ring or in the other ring, which receives writes as well.</summary>
    public bool IsMember { get; private set; }

    /// <inheritdoc cref="RemovalChanged"/>
    public bool IsRemoved { get; set; }

    /// <inheritdoc cref="DirectoryOutdated"/>
    public bool IsOutdated { get; set; }

    /// <summary>The copies of an earlier release may differ, so a value that a client reads now could change by itself.</summary>
    public bool IsUpgrading => Ring is { Topology.LacksLogs: true };

    /// <summary>Why this node takes no request; null when it does.</summary>
    /// <remarks>
    /// The members connect to a node once its join is staged, and it then forwards like a member that owns nothing. No change waits for
    /// its requests before its commit, but the replicas refuse those of an older ring.
    /// </remarks>
    public KvError? RefusalOf(IReadOnlySet<NodeId> reachable) => IsOutdated ? NodeErrors.OutdatedDirectory()
        : IsUpgrading && !IsRemoved ? UpgradeRefusalOf(reachable)
        : IsMember && !IsRemoved ? null
        : WasMember ? NodeErrors.HasLeft()
        : ReachesMember(reachable) ? null : NodeErrors.NotMemberYet();

    public void Adopt(IActorContext context, RingSnapshot ring)
    {
        if (Ring is { } known && ring.Revision < known.Revision)
            return;
        if (Ring is { } older && ring.Epoch > older.Epoch)
        {
            _ofOlderRings += _ofThisRing;
            _ofThisRing = 0;
        }

        Ring = ring;
        IsMember = ring.HasInEitherHalf(context.Self.Node);
        WasMember |= IsMember;
        ConfirmWhenAlone(context);
        for (int left = _waiters.Count; left > 0; left--)
        {
            Waiter waiter = _waiters.Dequeue();
            if (waiter.OlderEpoch < ring.Revision)
                context.Send(waiter.ReplyTo, new RingChanged(ring));
            else
                _waiters.Enqueue(waiter);
        }
    }

    /// <summary>Counts a request until its <see cref="RequestEnded"/>.</summary>
    public void Begin() => _ofThisRing++;

    public void Begin(IActorContext context, Actor coordinator)
    {
        Begin();
        context.Spawn(ActorRole.Request, coordinator);
    }

    public void End(IActorContext context, long epoch)
    {
        if (epoch == Ring!.Epoch)
        {
            _ofThisRing--;
            return;
        }

        _ofOlderRings--;
        ConfirmWhenAlone(context);
    }

    /// <summary>Sends the newer ring at once or when it arrives. Until then the topology actor is asked to fetch it.</summary>
    public void OnNewer(IActorContext context, RingNewer newer)
    {
        if (Ring is { } ring && ring.Revision > newer.OlderEpoch)
        {
            context.Send(newer.ReplyTo, new RingChanged(ring));
            return;
        }

        ForgetEnded(context);
        if (_waiters.Count >= waitersMax)
            return;
        _waiters.Enqueue(new Waiter(context.Now, newer.OlderEpoch, newer.ReplyTo));
        _seenAt = newer.SeenAt;
        if (!_isCatchingUp)
            CatchUp(context);
    }

    public void OnCatchUpDue(IActorContext context)
    {
        _isCatchingUp = false;
        ForgetEnded(context);
        if (_waiters.Count > 0)
            CatchUp(context);
    }

    private KvError UpgradeRefusalOf(IReadOnlySet<NodeId> reachable) => NodeErrors.Upgrading(
        [.. Ring!.MembersInOrder.Where(member => !reachable.Contains(member.Node)).Select(static member => member.Node.Name)]);

    private bool ReachesMember(IReadOnlySet<NodeId> reachable) => Ring!.MembersInOrder.Any(member => reachable.Contains(member.Node));

    private void CatchUp(IActorContext context)
    {
        _isCatchingUp = true;
        context.Send(new Address(context.Self.Node, ActorRole.Topology, 0), new TopologyCatchUp(_seenAt));
        context.StartTimer(CatchUpPause, new CatchUpDue());
    }

    private void ConfirmWhenAlone(IActorContext context)
    {
        if (_ofOlderRings == 0)
            context.Send(new Address(context.Self.Node, ActorRole.RingManager, 0), new RingConfirmed(Ring!.Revision, context.Self));
    }

    // No request outlives the maximum timeout.
    private void ForgetEnded(IActorContext context)
    {
        while (_waiters.TryPeek(out Waiter waiter) && context.Now - waiter.Since > QuorumRules.TimeoutMax)
            _waiters.Dequeue();
    }

    private readonly record struct Waiter(TimeSpan Since, long OlderEpoch, Address ReplyTo);
}

/// <summary>From the host: the peers say that this node was removed while it was away, so its ring and its data are outdated.</summary>
internal sealed record RemovalChanged(bool IsRemoved) : Message;

/// <summary>Timer: request a newer ring again if any request still waits for one.</summary>
internal sealed record CatchUpDue : Message;
