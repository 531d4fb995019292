using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>This node's way into the epoch of its configuration, and its work there.</summary>
/// <remarks>
/// A node has entered an epoch when 1. the configuration is on its disk, 2. its ring was pushed, and 3. all confirmers have
/// adopted that ring. Then no request of an older epoch is in flight on the node, and none can begin after a restart.
/// </remarks>
/// <param name="storeId">The id of the node's data directory; 0 when it has none.</param>
internal sealed class EpochEntry(TopologyOptions options, ulong storeId, ConfigurationStore store, MemberStatuses statuses)
{
    private RingSnapshot? _ring;
    private TimeSpan _startedAt;
    private RingTopology? _pushed;
    private long _ringAdopted;
    private EpochEntered? _sentToTransfer;

    /// <summary>The epoch that was entered last.</summary>
    public long Epoch { get; private set; }

    /// <summary>Whether all members have entered the work epoch of this configuration.</summary>
    public bool HaveAllEntered { get; private set; }

    /// <summary>The last progress that the transfer actor reported. Before the founding, the work is to catch up.</summary>
    public EpochWork Work
    {
        get => Current.ClusterId == 0 ? field with { IsDone = HasCaughtUp } : field;
        set;
    } = new(0, false, 0, 0, 0, 0, 0, Reason.None);

    /// <inheritdoc cref="FounderCaughtUp"/>
    public bool HasCaughtUp { get; set; } = !options.Recovers;

    /// <inheritdoc cref="LateDirectoryReverted"/>
    public bool IsReverted { get; set; }

    /// <summary>Whether the ring is held back because the configuration may be outdated.</summary>
    public bool IsHeldBack => _pushed is null || _pushed.Revision < Current.RingRevision;

    public bool HasEntered => Epoch == Current.Epoch;

    private ClusterConfiguration Current => store.Current;

    public void Start(IActorContext context)
    {
        _startedAt = context.Now;
        _pushed = Current.KnowsOther(context.Self.Node, storeId) ? null : Current.Ring;
    }

    /// <summary>False while the members must not accept this node's directory.</summary>
    public bool OffersDirectory(IActorContext context) => IsReverted || !UpgradeRules.HasMissedStart(Current, context.Self.Node);

    public void Take(RingSnapshot ring) => _ring = ring;

    public void Take(RingAdoptedByAll adopted) => _ringAdopted = Math.Max(_ringAdopted, adopted.Epoch);

    /// <summary>The configuration has changed.</summary>
    public void Follow(IActorContext context, ClusterConfiguration before)
    {
        if (options.Subscriber is { } follower)
            context.Send(follower, new ConfigurationResponse(Current));
        if (options.Logs is { } logs)
            context.Send(logs, new ConfigurationResponse(Current));
        if (options.Logs is not null && (before.LacksLogs || Current.LacksLogs || UpgradeRules.IsLate(Current, context.Self.Node)))
            context.Send(UpgradeOf(context), new ConfigurationResponse(Current));
        foreach (Address subscriber in Current.Floors == before.Floors ? [] : options.FloorSubscribers)
            context.Send(subscriber, new FloorsRaised(Current.Floors));
        bool isReplaced = Current.KnowsOther(context.Self.Node, storeId);
        if (options.Recovers && Current.ClusterId != 0 && (isReplaced || before.ClusterId == 0))
            context.Send(new Address(context.Self.Node, ActorRole.AntiEntropy, 0), new DirectoryChecked(isReplaced, Current.RingEpoch));
        PushRing(context);
        HaveAllEntered &= Current.WorkEpoch == before.WorkEpoch;
    }

    /// <summary>Pushes the ring of the configuration unless that was done, or the ring is held back.</summary>
    /// <remarks>
    /// A node that lost its disk, and with it newer configurations, would serve by an outdated ring; entering an epoch requires
    /// that nodes never return to an older one. So it waits until the members have decided on its new data directory, and then
    /// knows everything that was decided before. A node that serves already need not wait for a ring with the same owners.
    /// </remarks>
    public void PushRing(IActorContext context)
    {
        bool isLate = options.Logs is not null && UpgradeRules.IsLate(Current, context.Self.Node);
        if (_pushed?.Revision == Current.RingRevision || !store.IsDurable || isLate)
            return;
        bool isOther = (_pushed?.Epoch ?? 0) < Current.OwnersEpoch && Current.KnowsOther(context.Self.Node, storeId);
        bool isEarly = context.Now - _startedAt < options.MemoryPatience;
        if (isOther && (isEarly || !DriverRules.IsMemoryLost(Current, context.Self.Node, storeId, statuses)))
            return;
        _pushed = Current.Ring;
        context.Send(new Address(context.Self.Node, ActorRole.RingManager, 0), new RingTopologyAdopted(_pushed));
    }

    /// <returns>True when the node has entered the epoch just now.</returns>
    public bool TryEnter(IActorContext context)
    {
        bool isAdopted = _ring is { } ring && ring.Revision == Current.RingRevision && _ringAdopted >= Current.RingRevision;
        if (!store.IsDurable || !isAdopted || IsHeldBack || HasEntered)
            return false;
        Epoch = Current.Epoch;
        NotifyTransfer(context);
        return true;
    }

    /// <summary>All members have entered the work epoch.</summary>
    public void SetAllEntered(IActorContext context)
    {
        if (HaveAllEntered)
            return;
        HaveAllEntered = true;
        NotifyTransfer(context);
    }

    public void AskForWork(IActorContext context)
    {
        if (HasEntered)
            context.Send(WorkerOf(context), new EpochWorkRequest(context.Self));
    }

    private void NotifyTransfer(IActorContext context)
    {
        if (!HasEntered || _ring is not { } ring || ring.Revision != Current.RingRevision)
            return;
        if (_sentToTransfer is { } sent && sent.Configuration.Epoch == Current.Epoch && sent.AllEntered == HaveAllEntered)
            return;
        _sentToTransfer = new EpochEntered(Current, ring, HaveAllEntered);

        // First, so that no old log applies an entry to a partition that is being cleared.
        if (options.Logs is { } logs)
            context.Send(logs, _sentToTransfer);
        context.Send(WorkerOf(context), _sentToTransfer);
    }

    private static Address UpgradeOf(IActorContext context) => new(context.Self.Node, ActorRole.Upgrade, 0);

    private Address WorkerOf(IActorContext context) =>
        options.Logs is not null && UpgradeRules.IsComparing(Current) ? UpgradeOf(context) : new(context.Self.Node, ActorRole.Transfer, 0);
}
