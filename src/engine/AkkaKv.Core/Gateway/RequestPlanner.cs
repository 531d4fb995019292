using System.Collections.Frozen;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Gateway;

/// <summary>A gateway's knowledge of the cluster, by which it refuses a request or plans its key, quorum and owners.</summary>
internal sealed class RequestPlanner(GatewayOptions options)
{
    public GatewaySeal Seals { get; } = new(options);

    /// <summary>They include the agreed settings of the buckets.</summary>
    public GatewayOptions Options { get; private set; } = options;

    public ContextSeal Seal => Seals.Current;

    public RingAdoption Adoption { get; } = new(options.RequestsMax);

    public PeerClocks Clocks { get; } = new();

    public FullNodes Full { get; } = new();

    /// <summary>Null before the first report of membership.</summary>
    public ReachabilitySnapshot? Reachability { get; set; }

    /// <summary>Valid only when <see cref="NotReady"/> has no error.</summary>
    public RingSnapshot Ring => Adoption.Ring!;

    public bool HasRoom => Adoption.UnderWay < Options.RequestsMax;

    public RingSnapshot? RingIfOpen => NotCoordinating() is null && HasRoom ? Ring : null;

    public void Adopt(IActorContext context, RingSnapshot ring)
    {
        Adoption.Adopt(context, ring);
        Options = Options.With(Ring.Buckets);
        Seals.Adopt(Ring.Topology, context.Now);
    }

    public KvError? NotReady() => Adoption.Ring is not null && Reachability is not null ? null : NodeErrors.NoRing();

    /// <summary>Why this node takes no write from another one; null when it does.</summary>
    public KvError? NotCoordinating() => Adoption.IsUpgrading ? NotServing() : NotReady();

    /// <summary>Why this node takes no request from its clients; null when it does.</summary>
    public KvError? NotServing() => NotReady() ?? Adoption.RefusalOf(Reachability!.Reachable);

    /// <inheritdoc cref="FoundingPolicy.RefusalOf"/>
    public KvError? NotFounded() => FoundingPolicy.RefusalOf(Ring, Reachability!);

    public KvError? Shed(IActorContext context)
    {
        if (HasRoom)
            return null;
        context.Count(Counter.ShedRequests);
        return NodeErrors.Busy(context.Self.Node.Name, Adoption.UnderWay);
    }

    /// <summary>A lifetime was turned into a time by this node's clock, and all replicas keep that time.</summary>
    public KvError? CheckClock(IActorContext context, DateTimeOffset? expiry) =>
        expiry is not null && IsClockAhead(context, out TimeSpan ahead) ? NodeErrors.ClockAhead(context.Self.Node.Name, ahead) : null;

    public bool IsClockAhead(IActorContext context, out TimeSpan ahead)
    {
        ahead = TimeSpan.FromMilliseconds(Clocks.AheadOfAll(context.WallNow.ToUnixTimeMilliseconds(), context.Now));
        return ahead > Options.ClockAheadMax;
    }

    /// <summary>This node's clock is far ahead of all others and has set the cluster's time, which no majority confirms.</summary>
    /// <remarks>Otherwise any member would use the same time, so strong keys may expire by it.</remarks>
    public bool IsClusterTimeAhead(IActorContext context)
    {
        if (!IsClockAhead(context, out _) || context.WallNow - context.ClusterNow > Options.ClockAheadMax)
            return false;
        long passed = context.Clock.PassedByMajority(context.WallNow, context.Now);
        return context.ClusterNow.ToUnixTimeMilliseconds() - passed > Options.ClockAheadMax.TotalMilliseconds;
    }

    public OrderPolicy PolicyOf(IKeyRequest request) => OrderPolicy.Of(Options, Ring, request.Key.Bucket, request.Options);

    /// <summary>Only the ring's owners vote, so a request with another N has no leader.</summary>
    public bool HasLeaderFor(Quorum quorum) => Options.Votes && Ring.IsFounded && quorum.N == Ring.ReplicaCount;

    /// <returns>Null when the request is valid, and this node serves.</returns>
    public KvError? Resolve(IKeyRequest request, out StoreKey key, out Quorum quorum)
    {
        (key, quorum) = (null!, default);
        bool stores = request is GatewayPutRequest or GatewayRunRequest
            or GatewayOperationRequest { Operation: CommandOperation { Deletes: false, IsRead: false } };

        // Check the key first: an invalid key is invalid on every node, and a retry would not help.
        KvError? invalid = RequestChecks.CheckKey(request.Key, Options.Limits, stores);
        if ((invalid ?? NotServing()) is { } error)
            return error;
        key = request.Hashed ?? StoreKey.Holding(request.Key.Bucket, request.Key.Name.Span);
        quorum = CommandQuorums.Of(Options, Ring, request.Key.Bucket, request);
        return QuorumRules.Check(request.Options, quorum, Ring.MembersInOrder.Count);
    }

    /// <summary>As <see cref="Resolve"/>, if the gateway has room for another request.</summary>
    public KvError? Admit(IActorContext context, IKeyRequest request, out StoreKey key, out Quorum quorum)
    {
        (key, quorum) = (null!, default);
        Seals.EndGraceIfDue(context.Now);
        return Shed(context) ?? Resolve(request, out key, out quorum);
    }

    /// <summary>The same for a put or a delete. One that must be ordered takes the quorum of a command.</summary>
    public KvError? Admit(IActorContext context, IKeyRequest request, WriteWay way, out StoreKey key, out Quorum quorum)
    {
        KvError? error = Admit(context, request, out key, out quorum);
        if (error is not null || way < WriteWay.Command || quorum.N == Ring.ReplicaCount)
            return error;

        // The voters meet only the plain requests that have the bucket's N. No other owner gets the write before the reply.
        if (request.Options.N is { } named && named != Options.DefaultsOf(request.Key.Bucket).N)
            return OrderErrors.OtherN(named);
        quorum = CommandQuorums.OfCommand(Options, Ring, request.Key.Bucket, request.Options);
        return request.Options.W > Ring.ReplicaCount ? OrderErrors.MoreThanVoters(request.Options.W.Value, Ring.ReplicaCount) : null;
    }

    /// <param name="content">The content of a write; null for a read.</param>
    public RequestPlan PlanOf(
        IActorContext context, StoreKey key, Quorum quorum, Address replyTo, ulong ticket = 0, ValueContent? content = null) =>
        new(key, quorum, Ring, Reachability!.Reachable)
        {
            Seal = Seal,
            ReplyTo = replyTo,
            ReplyTicket = ticket,
            Gateway = context.Self,
            Full = content is null or { IsTombstone: true } ? FrozenSet<NodeId>.Empty : Full.At(context.Now),
        };
}
