using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Ring;

/// <summary>
/// Computes the ring from the topology and pushes it to its confirmers and subscribers, so that no actor has to query it in
/// the middle of a request. Notifies the topology actor when all confirmers have adopted the ring.
/// </summary>
public sealed class RingManagerActor : Actor
{
    /// <summary>Limit of subscribers: the long-lived actors of a node, some for each partition. Requests never subscribe.</summary>
    public const int SubscribersMax = (5 * 65_536) + 1024;

    private readonly List<Address> _subscribers = [];
    private readonly HashSet<Address> _known = [];
    private readonly HashSet<Address> _confirmers = [];
    private readonly HashSet<Address> _confirmed = [];
    private RingSnapshot _ring;
    private bool _isHeldBack;

    /// <param name="confirmers">
    /// The actors that must adopt a ring before it counts as adopted by the node: its replicas and gateways.
    /// </param>
    /// <param name="isHeldBack">Whether to hold the first ring back until it, or a newer one, is adopted.</param>
    public RingManagerActor(RingTopology topology, IReadOnlyList<Address> confirmers, bool isHeldBack = false)
    {
        _ring = RingSnapshot.Of(topology);
        _isHeldBack = isHeldBack;
        foreach (Address confirmer in confirmers)
        {
            _confirmers.Add(confirmer);
            Add(confirmer);
        }
    }

    public override void Start(IActorContext context)
    {
        if (!_isHeldBack)
            Push(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case RingSubscribe subscribe: OnSubscribe(context, subscribe.Subscriber); break;
            case RingTopologyAdopted adopted: OnAdopted(context, adopted.Topology); break;
            case RingConfirmed confirmed: OnConfirmed(context, confirmed); break;
            default: throw new InvariantException($"the ring manager does not handle {message.GetType().Name}");
        }
    }

    private void OnSubscribe(IActorContext context, Address subscriber)
    {
        Add(subscriber);
        if (!_isHeldBack)
            context.Send(subscriber, new RingChanged(_ring));
    }

    private void OnAdopted(IActorContext context, RingTopology topology)
    {
        if (_isHeldBack && topology.Revision == _ring.Revision)
        {
            _isHeldBack = false;
            Push(context);
            return;
        }

        if (topology.Revision == _ring.Revision)
            TellIfAllConfirmed(context);
        if (topology.Revision <= _ring.Revision)
            return;
        Invariant.Require(topology.Partitions == _ring.Partitions, "the number of partitions never changes", topology.Partitions);
        bool isSameRing = !_isHeldBack && topology.Epoch == _ring.Epoch && topology.IsFounded == _ring.IsFounded;
        _ring = RingSnapshot.Of(topology, _ring);
        _isHeldBack = false;
        _confirmed.Clear();
        Push(context, isSameRing);
    }

    // A confirmation of an older ring may arrive after the newer one was pushed; ignore it.
    private void OnConfirmed(IActorContext context, RingConfirmed confirmed)
    {
        if (confirmed.Epoch == _ring.Revision && _confirmers.Contains(confirmed.Sender) && _confirmed.Add(confirmed.Sender))
            TellIfAllConfirmed(context);
    }

    private void TellIfAllConfirmed(IActorContext context)
    {
        if (_confirmed.Count == _confirmers.Count)
            context.Send(new Address(context.Self.Node, ActorRole.Topology, 0), new RingAdoptedByAll(_ring.Revision));
    }

    private void Add(Address subscriber)
    {
        if (!_known.Add(subscriber))
            return;
        _subscribers.Add(subscriber);
        Invariant.Require(_subscribers.Count <= SubscribersMax, "the subscribers of the ring are bounded", _subscribers.Count);
    }

    // Anti-entropy and recovery begin again with each ring, so a bucket that is emptied often would starve them.
    private void Push(IActorContext context, bool isSameRing = false)
    {
        var changed = new RingChanged(_ring);
        foreach (Address subscriber in _subscribers)
        {
            if (!isSameRing || subscriber.Role is not (ActorRole.AntiEntropy or ActorRole.Recovery))
                context.Send(subscriber, changed);
        }

        if (_confirmers.Count == 0)
            TellIfAllConfirmed(context);
    }
}
