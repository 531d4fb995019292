using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Gateway;

/// <summary>The entry point of all client requests: chooses the way of each one, and starts its coordinator.</summary>
/// <remarks>
/// <see cref="RequestPlanner"/> checks a request and finds its owners, <see cref="WriteRouter"/> brings a plain write to one of them,
/// and <see cref="WriteOffers"/> answers the nodes that look for one. The ring and the reachability arrive by subscription.
/// </remarks>
public sealed class GatewayActor : Actor
{
    private readonly ForegroundReport _foreground = new();
    private readonly WriteOffers _offers = new();
    private readonly RequestPlanner _planner;
    private readonly RequestLatencies _late;
    private readonly QuorumBatch _batch;
    private readonly WriteRouter _router;
    private RunPlan? _runs;
    private KeyUses _uses = null!;

    public GatewayActor(GatewayOptions options)
    {
        _planner = new RequestPlanner(options);
        _late = new RequestLatencies(options.Lateness);
        _batch = new QuorumBatch(Adoption);
        _router = new WriteRouter(_planner, _batch, _offers, _late);
    }

    private GatewayOptions Options => _planner.Options;

    private RingAdoption Adoption => _planner.Adoption;

    private RingSnapshot Ring => _planner.Ring;

    public override void Start(IActorContext context)
    {
        NodeId self = context.Self.Node;
        context.Shared.Add(Adoption);
        context.Shared.Add(_planner.Seals);
        _uses = KeyUses.Of(context);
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
            case GatewayDeleteRequest delete: Write(context, ClientWrite.Of(delete, Options, context.ClusterNow)); break;
            case GatewayOperationRequest operation: OnOperation(context, operation); break;
            case GatewayStrongRequest strong: OnStrong(context, strong); break;
            case GatewayTrialRequest trial: OnTrial(context, trial); break;
            case GatewayScanRequest scan: OnScan(context, scan); break;
            case GatewayForwardedPutRequest forwarded: _router.OnForwarded(context, forwarded); break;
            case GatewayOfferRequest offer: _offers.OnOffer(context, offer, _planner.RingIfOpen); break;
            case OfferDue due: WriteOffers.Accept(context, due.Offer, _planner.RingIfOpen); break;
            case GatewayDrainRequest drain: _offers.OnDrain(context, drain, Adoption.UnderWay); break;
            case WriteHandBack back: _router.OnHandBack(context, back); break;
            case DiskWasFull full: _planner.Full.Note(full.Node, context.Now); break;
            case StoreRecordDamaged damaged: OnDamaged(context, damaged); break;
            case RequestEnded ended: OnEnded(context, ended); break;
            case ForegroundDue: _foreground.OnDue(context); break;
            case GatewayMembersRequest or GatewayRingRequest or GatewayReportRequest or GatewayPlacementRequest:
                GatewayInquiries.Answer(context, message, _planner);
                break;
            case RingChanged changed: _planner.Adopt(context, changed.Ring); break;
            case RingNewer newer: Adoption.OnNewer(context, newer); break;
            case DirectoryOutdated: Adoption.IsOutdated = true; break;
            case RemovalChanged removal: Adoption.IsRemoved = removal.IsRemoved; break;
            case CatchUpDue: Adoption.OnCatchUpDue(context); break;
            case ReachabilityChanged changed: _planner.Reachability = changed.Snapshot; break;
            case PeerClocksChanged changed: _planner.Clocks.Take(changed); break;
            default: throw new InvariantException($"a gateway does not handle {message.GetType().Name}");
        }
    }

    private void OnGet(IActorContext context, GatewayGetRequest get)
    {
        if (_planner.Admit(context, get, out StoreKey key, out Quorum quorum) is { } error)
        {
            context.Send(get.ReplyTo, new GetResponse(error));
            return;
        }

        if (get is { ReplyTo.Role: ActorRole.Caller, Options: { WithoutValues: false, WithoutUse: false } })
            _uses.Note(context, key);

        // The first page of a snapshot decides its state.
        if (get.Options is { Mode: QuorumMode.Committed, Part: not { Snapshot: not null } })
        {
            context.Send(new Address(context.Self.Node, ActorRole.History, 0), get with { Hashed = key });
            return;
        }

        RequestPlan plan = _planner.PlanOf(context, key, quorum, get.ReplyTo);
        if (get is { IsCommand: true, Options.Part: not { Snapshot: not null } }
            && _planner.PolicyOf(get).Reads == OrderNeed.Required)
            context.Spawn(ActorRole.Request, new ConfirmedRead(get, plan));
        else
            _batch.Add(Options.ReadOf(get, plan, _late.ReadsLate));
    }

    private void OnStrong(IActorContext context, GatewayStrongRequest strong)
    {
        StrongRequest request = _offers.IsDraining ? strong.Request.WaitingAtMost(TimeSpan.Zero) : strong.Request;
        request = DefaultExpiry.AddTo(request, Options.Agreed, context.ClusterNow);
        KvError? error = StrongChecks.Check(request, Options.Limits) ?? _planner.NotServing() ?? _planner.Shed(context)
            ?? _planner.NotFounded() ?? _planner.CheckClock(context, request.Steps.Max(static step => step.ExpiresAt));
        if (error is not null)
        {
            context.Send(strong.ReplyTo, new RegisterResponse(error));
            return;
        }

        var all = new Quorum(Ring.ReplicaCount, Ring.ReplicaCount, Ring.ReplicaCount, Strict: true, request.Timeout ?? Options.Timeout);
        StoreKey key = strong.Hashed ?? StoreKey.Holding(request.Bucket, request.Steps[0].Key.Span);
        RequestPlan plan = _planner.PlanOf(context, key, all, strong.ReplyTo);
        if (RegisterSnapshots.NodeOf(request) is { } holder)
        {
            Adoption.Begin(context, new SnapshotCoordinator(plan, request, holder));
            return;
        }

        // A command makes its times of expiry by the cluster's clock.
        bool isAhead = strong.Operation is null && _planner.IsClusterTimeAhead(context);
        Adoption.Begin();
        context.Send(OriginOf(context), new CheckedStrongRequest(plan, request, isAhead, strong.Operation));
    }

    private void OnTrial(IActorContext context, GatewayTrialRequest trial)
    {
        if ((_planner.NotServing() ?? _planner.NotFounded()) is { } refusal)
            context.Send(trial.ReplyTo, new GatewayTrialResponse(refusal));
        else
            context.Spawn(ActorRole.Request, new TrialCoordinator(trial, Ring, _planner.Reachability!, context.Self));
    }

    private void OnScan(IActorContext context, GatewayScanRequest scan)
    {
        KvError? invalid = scan.Bucket is null ? null : RequestChecks.CheckBucket(scan.Bucket);
        if ((invalid ?? _planner.NotServing() ?? _planner.Shed(context)) is { } refusal)
        {
            context.Send(scan.ReplyTo, new ScanResponse(refusal));
            return;
        }

        Adoption.Begin(context, new ScanCoordinator(Options.PlanOf(scan, Ring, _planner.Reachability!.Reachable, context.Self)));
    }

    private void OnPut(IActorContext context, GatewayPutRequest put)
    {
        put = DefaultExpiry.AddTo(ClientWrite.WithNewItemVersion(put), Options.Agreed, context);
        if ((RequestChecks.CheckPut(put.Put, Options.Limits, context.ClusterNow)
            ?? _planner.CheckClock(context, put.Put.ExpiresAt)) is { } fault)
        {
            context.Send(put.ReplyTo, new PutResponse(fault));
            return;
        }

        Write(context, ClientWrite.Of(put, Options, context.ClusterNow));
    }

    private void Write(IActorContext context, ClientWrite write)
    {
        (IKeyRequest request, WriteWay way) = (write.Request, WritePolicy.WayOf(write));
        if (_planner.Admit(context, request, way, out StoreKey key, out Quorum quorum) is { } error)
        {
            context.Send(request.ReplyTo, new PutResponse(error));
            return;
        }

        if (!_planner.Seal.TryOpen(key, write.Context, out VersionVector seen, out KvError? fault)
            || (ContextSeal.IsOnlyForUpdates(write.Context) && !write.IsUpdate))
        {
            context.Send(request.ReplyTo, new PutResponse(fault ?? ReplicaErrors.ContextOfUpdate()));
            return;
        }

        Address replyTo = way == WriteWay.Plain ? ReceiverOfPlainWrite(context, request, key, quorum) : request.ReplyTo;
        RequestPlan plan = _planner.PlanOf(context, key, quorum, replyTo, content: write.Content);
        if (way != WriteWay.Plain)
        {
            OrderNeed need = OrderPolicy.NeedOf(Options, request, way, plan);
            Order(context, new OrderedCall(request, WritePolicy.OperationOf(write, seen), plan, need));
            return;
        }

        var plain = new WriteContent(seen, write.Content, write.ReplacesAll)
        {
            IsClockAhead = _planner.IsClockAhead(context, out _),
            WithoutContext = request.Options.WithoutContext,
            CopiedAtMillis = write.IsCopy ? CopyDots.MillisOf(context) : 0,
        };
        if (CopyCheckCoordinator.Serves(plan, plain))
            Adoption.Begin(context, new CopyCheckCoordinator(request.Key, plan, plain));
        else
            _router.Route(context, plan, plain);
    }

    private Address ReceiverOfPlainWrite(IActorContext context, IKeyRequest request, StoreKey key, Quorum quorum)
    {
        if (!Options.Votes || !Ring.IsFounded || !RedisDatabases.TakesCommands(request.Key.Bucket))
            return request.ReplyTo;
        (Address origin, TimeSpan deadline) = (OriginOf(context), context.Now + quorum.Timeout);
        var coordinator = new PlainWriteCoordinator(Ring.Buckets.Current(key), quorum, request.ReplyTo, origin, deadline);
        return context.Spawn(ActorRole.Request, coordinator);
    }

    private void OnOperation(IActorContext context, GatewayOperationRequest request)
    {
        if (_planner.Admit(context, request, out StoreKey key, out Quorum quorum) is { } error)
        {
            context.Send(request.ReplyTo, new GatewayOperationResponse(error));
            return;
        }

        if (request is { ReplyTo.Role: ActorRole.Caller, Operation: CommandOperation command })
            _uses.Note(context, key, command, request.Options);
        RequestPlan plan = _planner.PlanOf(context, key, quorum, request.ReplyTo);
        Order(context, new OrderedCall(request, request.Operation, plan, OrderPolicy.NeedOf(Options, request, plan)));
    }

    // A command that runs alone gets the error that applies to it.
    private void OnRun(IActorContext context, GatewayRunRequest run)
    {
        if (_runs?.Fits(run, Ring) is not true || Adoption.IsRemoved || Adoption.IsOutdated)
            _runs = _planner.Resolve(run, out _, out Quorum own) is null
                ? new(run.Bucket, run.Options, Ring, own, _planner.Seal)
                : null;
        if (!_planner.HasRoom || _runs is null || !_planner.HasLeaderFor(_runs.Quorum))
        {
            context.Send(run.ReplyTo, new GatewayRunResponse([default]));
            return;
        }

        foreach ((StoreKey key, CommandOperation command) in run.Commands)
            _uses.Note(context, key, command, run.Options);
        Adoption.Begin();
        context.Send(OriginOf(context), new OrderedRun(run, _runs));
    }

    private void Order(IActorContext context, OrderedCall call)
    {
        Adoption.Begin();
        if (_planner.NotFounded() is { } unfounded && FoundingPolicy.NeedsVotes(call.Operation, call.Need))
        {
            call.Fail(context, unfounded);
            return;
        }

        TimeSpan deadline = context.Now + call.Plan.Quorum.Timeout;
        if (call.Need != OrderNeed.None && _planner.HasLeaderFor(call.Plan.Quorum))
            context.Send(OriginOf(context), call);
        else
            context.Spawn(ActorRole.Request, new UnorderedCoordinator(call, Options, deadline));
    }

    private static Address OriginOf(IActorContext context) => context.Self with { Role = ActorRole.Origin };

    private void OnDamaged(IActorContext context, StoreRecordDamaged damaged)
    {
        // No replica can heal the record of a replicated log.
        if (damaged.Space == StoreSpace.Entries)
        {
            context.Send(new Address(context.Self.Node, ActorRole.Groups, 0), damaged);
            return;
        }

        ActorRole role = damaged.Space == StoreSpace.Hints ? ActorRole.Hints : ActorRole.Replica;
        if (Adoption.Ring is { } ring)
            context.Send(new Address(context.Self.Node, role, (ulong)ring.PartitionOf(damaged.Key)), damaged);
    }

    private void OnEnded(IActorContext context, RequestEnded ended)
    {
        Adoption.End(context, ended.Epoch);
        _late.Add(ended);
        if (ended.Latency is { } latency)
            _foreground.Record(context, ended.Kind, latency);
    }
}
