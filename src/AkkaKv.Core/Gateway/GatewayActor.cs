using System.Collections.Frozen;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Gateway;

/// <summary>
/// The entry point of all client requests: checks them, finds the key's owners, and starts a coordinator for each batch.
/// Receives the newest ring and reachability by subscription.
/// </summary>
public sealed class GatewayActor(GatewayOptions options) : Actor
{
    private readonly ContextSeal _seal = new(options.ContextSecret.Span);
    private readonly RingAdoption _adoption = new(options.RequestsMax);
    private readonly PeerClocks _clocks = new();
    private readonly FullNodes _full = new();
    private ReachabilitySnapshot? _reachability;
    private readonly RequestLatencies _late = new(options.Lateness);
    private readonly ForegroundReport _foreground = new();
    private GatewayOptions _options = options;
    private RunPlan? _runs;
    private readonly WriteOffers _offers = new();
    private readonly QuorumBatch _batch = new();
    private UnorderedTurns _turns = null!;

    public override void Start(IActorContext context)
    {
        (NodeId self, _turns) = (context.Self.Node, new UnorderedTurns(_options.RequestsMax, _offers));
        context.Send(new Address(self, ActorRole.RingManager, 0), new RingSubscribe(context.Self));
        context.Send(new Address(self, ActorRole.Membership, 0), new SubscribeReachability(context.Self));
        context.Send(new Address(self, ActorRole.Membership, 0), new SubscribePeerClocks(context.Self));
    }

    public override void Receive(IActorContext context, Message message)
    {
        foreach (Message one in message is GatewayBatchRequest batch ? batch.Requests : new ReadOnlySpan<Message>(in message))
            Dispatch(context, one);
        _batch.Start(context);
    }

    private void Dispatch(IActorContext context, Message message)
    {
        switch (message)
        {
            case GatewayRunRequest run: OnRun(context, run); break;
            case GatewayGetRequest get: OnGet(context, get); break;
            case GatewayPutRequest put: OnPut(context, put); break;
            case GatewayDeleteRequest delete: OnDelete(context, delete); break;
            case GatewayOperationRequest operation: OnOperation(context, operation); break;
            case GatewayStrongRequest strong: OnStrong(context, strong); break;
            case GatewayScanRequest scan: OnScan(context, scan); break;
            case GatewayForwardedPutRequest forwarded: OnForwardedPut(context, forwarded); break;
            case GatewayOfferRequest offer: _offers.OnOffer(context, offer, RingIfOpen); break;
            case OfferDue due: WriteOffers.Accept(context, due.Offer, RingIfOpen); break;
            case GatewayDrainRequest drain: _offers.OnDrain(context, drain, _adoption.UnderWay + _turns.Count); break;
            case TurnRequest turn: _turns.OnRequest(context, turn); break;
            case TurnsDue due: _turns.OnDue(context, due); break;
            case WriteHandBack back: OnHandBack(context, back); break;
            case DiskWasFull full: _full.Note(full.Node, context.Now); break;
            case StoreRecordDamaged damaged: OnDamaged(context, damaged); break;
            case RequestEnded ended: OnEnded(context, ended); break;
            case ForegroundDue: _foreground.OnDue(context); break;
            case GatewayMembersRequest or GatewayRingRequest or GatewayReportRequest: OnInquiry(context, message); break;
            case GatewayPlacementRequest placement: OnPlacement(context, placement); break;
            case RingChanged changed: _adoption.Adopt(context, changed.Ring); _options = _options.With(Ring.Buckets); break;
            case RingNewer newer: _adoption.OnNewer(context, newer); break;
            case DirectoryOutdated: _adoption.IsOutdated = true; break;
            case RemovalChanged removal: _adoption.IsRemoved = removal.IsRemoved; break;
            case CatchUpDue: _adoption.OnCatchUpDue(context); break;
            case ReachabilityChanged changed: _reachability = changed.Snapshot; break;
            case PeerClocksChanged changed: _clocks.Take(changed); break;
            default: throw new InvariantException($"a gateway does not handle {message.GetType().Name}");
        }
        if (message is RingChanged or ReachabilityChanged)
            _turns.OnView(context, _adoption.Ring, _reachability);
    }

    private void OnGet(IActorContext context, GatewayGetRequest get)
    {
        if (Shed(context) is { } busy)
            context.Send(get.ReplyTo, new GetResponse(busy));
        else if (!TryResolve(get, out StoreKey? key, out Quorum quorum, out KvError? error))
            context.Send(get.ReplyTo, new GetResponse(error!));
        else if (get is { IsCommand: true, Options.Part: not { Snapshot: not null } } && OrderOf(get, quorum).Reads == OrderNeed.Required)
            context.Spawn(ActorRole.Request, new ConfirmedRead(get, PlanOf(context, key!, quorum, get.ReplyTo), Ring.Formats));
        else
            Begin(_options.ReadOf(get, PlanOf(context, key!, quorum, get.ReplyTo), _late.ReadsLate));
    }

    private void OnStrong(IActorContext context, GatewayStrongRequest strong)
    {
        StrongRequest request = _offers.IsDraining ? strong.Request.WaitingAtMost(TimeSpan.Zero) : strong.Request;
        request = DefaultExpiry.AddTo(request, _options.Agreed, context.ClusterNow);
        KvError? error = StrongChecks.Check(request, _options.LimitsAt(_adoption.Ring)) ?? NotReady() ?? NotMember() ?? Shed(context)
            ?? CheckClock(context, request.Steps.Max(static step => step.ExpiresAt));
        if (error is not null)
        {
            context.Send(strong.ReplyTo, new RegisterResponse(error, strong.Ticket));
            return;
        }

        var all = new Quorum(Ring.ReplicaCount, Ring.ReplicaCount, Ring.ReplicaCount, Strict: true, request.Timeout ?? _options.Timeout);
        StoreKey key = strong.Hashed ?? StoreKey.Holding(request.Bucket, request.Steps[0].Key.Span);
        RequestPlan plan = PlanOf(context, key, all, strong.ReplyTo, strong.Ticket);
        Begin(context, new StrongCoordinator(plan, request, IsClockAhead(context, out _), _options.Lateness.Initial)
        {
            UsesPrimary = _options.Votes && Ring.Formats >= FormatLevel.OrderedWrites, Operation = strong.Operation,
            IsPassedOn = strong.IsPassedOn,
        });
    }

    private void OnScan(IActorContext context, GatewayScanRequest scan)
    {
        KvError? invalid = scan.Bucket is null ? null : RequestChecks.CheckBucket(scan.Bucket);
        if ((invalid ?? NotReady() ?? NotMember() ?? Shed(context)) is { } refusal)
        {
            context.Send(scan.ReplyTo, new ScanResponse(refusal));
            return;
        }

        Begin(context, new ScanCoordinator(_options.PlanOf(scan, Ring, _reachability!.Reachable, context.Self)));
    }

    private void OnPut(IActorContext context, GatewayPutRequest put)
    {
        put = DefaultExpiry.AddTo(ClientWrites.WithNewItemVersion(put), _options.Agreed, context);
        if ((RequestChecks.CheckPut(put.Put, _options.LimitsAt(_adoption.Ring), context.ClusterNow)
            ?? CheckClock(context, put.Put.ExpiresAt)) is { } fault)
        {
            context.Send(put.ReplyTo, new PutResponse(fault));
            return;
        }

        ValueContent content = ClientWrites.ContentOf(put, _adoption.Ring, context.ClusterNow);
        Write(context, put, put.Put.Context, content, ClientWrites.ReplacesAll(put, _options));
    }

    // A lifetime was turned into a time by this node's clock, and all replicas keep that time.
    private KvError? CheckClock(IActorContext context, DateTimeOffset? expiry) =>
        expiry is not null && IsClockAhead(context, out TimeSpan ahead) ? NodeErrors.ClockAhead(context.Self.Node.Name, ahead) : null;

    private bool IsClockAhead(IActorContext context, out TimeSpan ahead)
    {
        ahead = TimeSpan.FromMilliseconds(_clocks.AheadOfAll(context.WallNow.ToUnixTimeMilliseconds(), context.Now));
        return ahead > _options.ClockAheadMax;
    }

    private void OnDelete(IActorContext context, GatewayDeleteRequest delete) =>
        Write(context, delete, delete.Context, ClientWrites.TombstoneAt(context.ClusterNow), ClientWrites.ReplacesAll(delete, _options));

    private void Write(IActorContext context, IKeyRequest request, CausalContext? token, ValueContent content, bool lastWriteWins)
    {
        KvError? error = Shed(context);
        if (error is not null || !TryResolve(request, out StoreKey? key, out Quorum quorum, out error))
        {
            context.Send(request.ReplyTo, new PutResponse(error!));
            return;
        }

        if (!_seal.TryOpen(key!, token, out VersionVector seen, out KvError? fault)
            || (ContextSeal.IsOnlyForUpdates(token) && content.ContentType != ContentTypes.Update))
        {
            context.Send(request.ReplyTo, new PutResponse(fault ?? ReplicaErrors.ContextOfUpdate()));
            return;
        }

        RequestPlan plan = PlanOf(context, key!, quorum, request.ReplyTo, content: content);
        if (OrderedCall.OperationOf(request.Options, content, seen) is { } ordered)
        {
            Order(context, request, ordered, plan);
            return;
        }

        var write = new WriteContent(seen, content, lastWriteWins)
        {
            IsClockAhead = IsClockAhead(context, out _),
            WithoutContext = request.Options.WithoutContext,
            ReplacesOlder = request.Options.ReplacesOlder,
            CopiedAtMillis = request is GatewayPutRequest { Put.WrittenAt: not null } ? CopyDots.MillisOf(context) : 0,
        };
        if (RemovalPolicy.OrderOf(_options, request, plan, write, ContextSeal.IsOfRead(token)) is var (removal, atPrimary))
            Order(context, request, removal, atPrimary, new PlainWrite(plan, write));
        else if (CopyCheckCoordinator.Serves(plan, write))
            Begin(context, new CopyCheckCoordinator(request.Key, plan, write));
        else
            Route(context, plan, write);
    }

    private void OnOperation(IActorContext context, GatewayOperationRequest request)
    {
        KvError? error = Shed(context);
        if (error is null && TryResolve(request, out StoreKey? key, out Quorum quorum, out error))
            Order(context, request, request.Operation, PlanOf(context, key!, quorum, request.ReplyTo, request.Ticket));
        else
            context.Send(request.ReplyTo, new GatewayOperationResponse(error!) { Ticket = request.Ticket });
    }

    // A command that runs alone gets the error that applies to it.
    private void OnRun(IActorContext context, GatewayRunRequest run)
    {
        if (_runs?.Fits(run, Ring) is not true || _adoption.IsRemoved || _adoption.IsOutdated)
            _runs = TryResolve(run, out _, out var own, out _) ? new(run.Bucket, run.Options, Ring, own, OrderOf(run, own), _seal) : null;
        if (_adoption.UnderWay >= _options.RequestsMax || _runs is null or { Policy.Writes: OrderNeed.None } || !Ring.HasPrimaries)
        {
            context.Send(run.ReplyTo, new GatewayRunResponse([default]));
            return;
        }

        _adoption.Begin();
        context.Send(context.Self with { Role = ActorRole.Runs }, new OrderedRun(run, _runs));
    }

    private OrderPolicy OrderOf(IKeyRequest request, Quorum quorum) => _options.OrderOf(request, Ring, quorum);

    private void Order(IActorContext context, IKeyRequest request, OrderedOperation operation, RequestPlan plan, PlainWrite? plain = null)
    {
        var call = new OrderedCall(request, operation, plan, OrderOf(request, plan.Quorum).NeedOf(operation)) { Plain = plain };
        _adoption.Begin();
        TimeSpan deadline = context.Now + call.Plan.Quorum.Timeout;
        if (call.Need != OrderNeed.None && Ring.HasPrimaries && operation is not UnorderedHold)
            context.Send(context.Self with { Role = ActorRole.Runs }, call);
        else
            context.Spawn(ActorRole.Request, new UnorderedCoordinator(call, _options.Limits.ValueBytesMax, deadline));
    }

    private void Route(IActorContext context, RequestPlan plan, WriteContent write)
    {
        plan = plan.ForPlainWrite();

        // While the nodes agree on who is reachable, one replica runs all updates of a key, and each sees the ones before it.
        NodeId self = context.Self.Node;
        bool choosesOwner = write is { IsStructured: true, IsForwarded: false };
        if (choosesOwner ? !_offers.IsDraining && plan.IsFirstReachableOwner(self) : plan.Owners.Contains(self))
            Begin(new QuorumWrite(plan, write, _late.WritesLate + plan.FarPatience));
        else if (write.IsForwarded)
            context.Send(plan.ReplyTo, NotOwner.Of(plan, write.PassedOnBy, self));
        else
            Forward(context, plan, write);
    }

    private void Forward(IActorContext context, RequestPlan plan, WriteContent write)
    {
        // Refuse here what the owner would refuse: a write that was not sent was certainly not attempted.
        if (plan.WriteShortage()?.WithShortageOf(context) is { } shortage)
        {
            context.Count(Counter.Shortages);
            context.Send(plan.ReplyTo, new PutResponse(shortage));
            return;
        }

        TimeSpan patience = write.IsStructured ? ForwardCoordinator.UpdatePatienceOf(plan) : _options.Lateness.Initial;
        Begin(context, new ForwardCoordinator(plan, write, patience));
    }

    private void OnHandBack(IActorContext context, WriteHandBack back)
    {
        Quorum quorum = back.Plan.Quorum;
        TimeSpan left = quorum.Timeout - back.Spent;
        quorum = quorum with { Timeout = left > TimeSpan.Zero ? left : TimeSpan.Zero };
        RequestPlan plan = PlanOf(context, back.Plan.Key, quorum, back.Plan.ReplyTo, back.Plan.ReplyTicket, back.Write.Value);
        if (back.IsElsewhere)
            Forward(context, plan.ForPlainWrite(), back.Write);
        else
            Route(context, plan, back.Write);
    }

    private void OnDamaged(IActorContext context, StoreRecordDamaged damaged)
    {
        ActorRole role = damaged.Space == StoreSpace.Hints ? ActorRole.Hints : ActorRole.Replica;
        if (_adoption.Ring is { } ring)
            context.Send(new Address(context.Self.Node, role, (ulong)ring.PartitionOf(damaged.Key)), damaged);
    }

    private void OnForwardedPut(IActorContext context, GatewayForwardedPutRequest forwarded)
    {
        if ((NotReady() ?? Shed(context)) is { } refusal)
        {
            context.Send(forwarded.ReplyTo, new PutResponse(refusal, forwarded.Ticket));
            return;
        }

        // Other nodes know only gateway 0 of this node. Pass the write to the gateway on the partition's event loop.
        ulong gateway = (ulong)(Ring.PartitionOf(forwarded.Key) % _options.Gateways);
        if (context.Self.Number != gateway)
        {
            context.Send(context.Self with { Number = gateway }, forwarded);
            return;
        }

        Quorum quorum = _options.QuorumOf(forwarded);
        RequestPlan plan = PlanOf(context, forwarded.Key, quorum, forwarded.ReplyTo, forwarded.Ticket, forwarded.Content);
        if ((forwarded.Epoch > plan.Epoch && !plan.Owners.Contains(context.Self.Node)) || plan.Key.Generation > plan.Revision)
            Begin(context, new LateRingCoordinator(forwarded, context.Self, plan.Epoch));
        else
            Route(context, plan, new WriteContent(
                forwarded.Context, forwarded.Content, forwarded.LastWriteWins, IsForwarded: true, forwarded.Epoch)
            {
                IsClockAhead = IsClockAhead(context, out _),
                ReplacesOlder = forwarded.ReplacesOlder,
                CopiedAtMillis = forwarded.CopiedAtMillis,
            });
    }

    private void Begin(IActorContext context, Actor coordinator)
    {
        _adoption.Begin();
        context.Spawn(ActorRole.Request, coordinator);
    }

    private void Begin(KeyQuorum key)
    {
        _adoption.Begin();
        _batch.Add(key);
    }

    private void OnEnded(IActorContext context, RequestEnded ended)
    {
        _adoption.End(context, ended.Epoch);
        _late.Add(ended);
        if (ended.Latency is { } latency)
            _foreground.Record(context, ended.Kind, latency);
    }

    private KvError? Shed(IActorContext context)
    {
        if (_adoption.UnderWay < _options.RequestsMax)
            return null;
        context.Count(Counter.ShedRequests);
        return NodeErrors.Busy(context.Self.Node.Name, _adoption.UnderWay);
    }

    private void OnInquiry(IActorContext context, Message request) => GatewayInquiries.Answer(
        context,
        request,
        NotReady() is null ? (View(context), Ring.Partitions) : null,
        IsClockAhead(context, out TimeSpan ahead) ? ahead : TimeSpan.Zero);

    private void OnPlacement(IActorContext context, GatewayPlacementRequest placement)
    {
        bool fits = TryResolve(placement, out StoreKey? key, out Quorum quorum, out KvError? error);
        KvResult<PlacementInfo> result = fits ? View(context).Placement(placement.Key, key!, quorum.N) : error!;
        context.Send(placement.ReplyTo, new GatewayPlacementResponse(result));
    }

    private bool TryResolve(IKeyRequest request, out StoreKey? key, out Quorum quorum, out KvError? error)
    {
        (key, quorum) = (null, default);
        var step = (request as GatewayOperationRequest)?.Operation as TransactionOperation;
        bool stores = request is GatewayPutRequest or GatewayRunRequest
            or GatewayOperationRequest { Operation: CommandOperation { Deletes: false, IsRead: false } };

        // Check the key first: an invalid key is invalid on every node, and a retry would not help.
        error = (step is { IsOnRecord: true } ? null : RequestChecks.CheckKey(request.Key, _options.Limits, stores))
            ?? NotReady() ?? NotMember();
        if (error is not null)
            return false;
        key = request.Hashed ?? StoreKey.Holding(request.Key.Bucket, request.Key.Name.Span);
        quorum = RefusingQuorums.Of(_options, Ring, request.Key.Bucket, request);
        quorum = step is null || OrderOf(request, quorum).Writes != OrderNeed.None ? quorum : OrderedCall.MajorityOf(Ring, quorum.Timeout);
        error = QuorumRules.Check(request.Options, quorum, Ring.MembersInOrder.Count);
        return error is null;
    }

    /// <param name="content">The content of a write; null for a read.</param>
    private RequestPlan PlanOf(
        IActorContext context, StoreKey key, Quorum quorum, Address replyTo, ulong ticket = 0, ValueContent? content = null) =>
        new(key, quorum, Ring, _reachability!.Reachable)
        {
            Seal = _seal,
            ReplyTo = replyTo,
            ReplyTicket = ticket,
            Gateway = context.Self,
            Full = content is null or { IsTombstone: true } ? FrozenSet<NodeId>.Empty : _full.At(context.Now),
        };

    private ClusterView View(IActorContext context) => new(Ring, _reachability!, _options.Places, context.Self.Node);

    private RingSnapshot Ring => _adoption.Ring!;

    private RingSnapshot? RingIfOpen => NotReady() is null && _adoption.UnderWay < _options.RequestsMax ? Ring : null;

    private KvError? NotReady() => _adoption.Ring is not null && _reachability is not null ? null : NodeErrors.NoRing();

    private KvError? NotMember() => _adoption.RefusalOf(_reachability!.Reachable);
}
