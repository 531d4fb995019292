using AkkaKv.Api;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Replication;

/// <summary>Collects what the node knows of its cluster and of its directory, and makes the members follow it.</summary>
/// <param name="directory">The id of the data directory.</param>
internal sealed class NodeView(MemberTable members, Leaderships leaderships, ClusterConfiguration first, ulong directory)
{
    private static readonly TimeSpan WriteRetry = TimeSpan.FromSeconds(1);

    private readonly LogHistory _history = new(directory);

    // The configurations that have arrived before the history was read; null after that.
    private List<ClusterConfiguration>? _early = [first];

    // The newest on the node's disk. Its ring follows it, unless that is held back.
    private ClusterConfiguration _configuration = first;
    private RingSnapshot? _ring;
    private IReadOnlySet<NodeId> _reachable = new SortedSet<NodeId>();

    // The ring manager waits for the confirmation of the ring.
    private bool _isUnconfirmed;

    // A write of the history has failed, and its timer runs.
    private bool _isResting;

    /// <summary>Null until the cluster is founded, and the history is stored.</summary>
    public MemberServices? Node { get; private set; }

    /// <summary>When the node began to stop; null before.</summary>
    public TimeSpan? DrainingSince { get; set; }

    /// <summary>The members have not seen the newest state yet.</summary>
    public bool HasChanged { get; set; }

    public void Start(IActorContext context)
    {
        _history.Read(context);
        context.Send(context.Self with { Role = ActorRole.RingManager }, new RingSubscribe(context.Self));
        context.Send(context.Self with { Role = ActorRole.Membership }, new SubscribeReachability(context.Self));
    }

    /// <returns>False for a message that is not for the view.</returns>
    public bool TryReceive(IActorContext context, Message message)
    {
        switch (message)
        {
            case RingChanged changed: (_ring, _isUnconfirmed) = (changed.Ring, true); break;
            case ReachabilityChanged changed: _reachable = changed.Snapshot.Reachable; break;
            case ConfigurationResponse stored: OnConfiguration(context, stored.Configuration); break;
            case EpochEntered { AllEntered: true, Configuration: { Phase: not TopologyPhase.Settled } changing }:
                members.CloseBefore(context, (ulong)changing.Generation);
                break;
            case FloorsRaised raised: leaderships.OnFloors(raised); break;
            case FactReadResponse done: OnRead(context, done); break;
            case FactWriteResponse done: OnWritten(context, done); break;
            case WriteDue: _isResting = false; break;
            default: return false;
        }

        return HasChanged = true;
    }

    /// <summary>Begins each pass.</summary>
    public void Apply(IActorContext context)
    {
        if (!HasChanged || _early is not null)
            return;
        HasChanged = false;
        if (_ring is { IsFounded: true } ring && _history.Loss is { } loss && _configuration.RingRevision == ring.Revision)
            Adopt(context, ring, loss);
        if (!_isResting && _configuration.ClusterId != 0)
            _history.Store(context, members.FirstOpen);
        if (Node is not { } node)
            return;

        (node.LossFloor, node.IsDraining) = (leaderships.LossFloors.Term, DrainingSince is not null);
        leaderships.Adopt(node.Ring, _reachable);
        foreach (HostedMember member in members.All)
            member.OnReachable(_reachable, context.Now);
    }

    /// <summary>Ends each pass. During a change, the node enters a phase only when the logs of that phase have begun here.</summary>
    public void Confirm(IActorContext context)
    {
        if (!_isUnconfirmed || _configuration.RingRevision != _ring!.Revision
            || (_configuration is { Phase: not TopologyPhase.Settled, LacksLogs: false } && !members.HasBegun(_configuration.Generation)))
            return;
        _isUnconfirmed = false;
        context.Send(context.Self with { Role = ActorRole.RingManager }, new RingConfirmed(_ring.Revision, context.Self));
    }

    private void OnConfiguration(IActorContext context, ClusterConfiguration configuration)
    {
        _configuration = configuration;
        if (_early is null)
            _history.Follow(context.Self.Node, configuration);
        else
            _early.Add(configuration);
    }

    private void OnRead(IActorContext context, FactReadResponse done)
    {
        _history.OnRead(done);
        foreach (ClusterConfiguration configuration in _early!)
            _history.Follow(context.Self.Node, configuration);
        _early = null;
    }

    private void OnWritten(IActorContext context, FactWriteResponse done)
    {
        _isResting = !_history.OnWritten(done);
        if (_isResting)
            context.StartTimer(WriteRetry, new WriteDue());
    }

    private void Adopt(IActorContext context, RingSnapshot ring, DiskLoss loss)
    {
        Node ??= new MemberServices(new GroupStore(context.Self, MemberTable.KeptBytesMax, loss), leaderships, ring);
        (Node.Ring, Node.Store.Loss) = (ring, loss);
        if (Node.Store.State != LoadState.Loaded || _configuration.LacksLogs)
            return;
        members.CloseBefore(context, _history.FirstKept);
        Node.Store.RemoveBefore(_history.FirstKept);
        members.Adopt(context, Node, _configuration);
    }

    private sealed record WriteDue : Message;
}
