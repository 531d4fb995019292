using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>
/// Holds the cluster's configuration as known to this node and runs membership changes. Each node adopts decided
/// configurations, notifies its own actors and reports its progress. One member drives: it founds the cluster and proposes
/// the next phase once all members are done. Two drivers at a time are harmless, because each epoch is decided once.
/// </summary>
/// <remarks><see cref="EpochPolls"/> talks to the other members, and <see cref="TopologyReports"/> answers operators.</remarks>
public sealed class TopologyActor : Actor
{
    /// <summary>The name of the durable fact with the node's newest configuration.</summary>
    public const string FactName = ConfigurationStore.FactName;

    private readonly TopologyOptions _options;
    private readonly ulong _storeId;
    private readonly ConfigurationStore _store;
    private readonly MemberStatuses _statuses;
    private readonly TopologyNeighbours _neighbours;
    private readonly OperatorRequestQueue _requests;
    private readonly Proposing _proposing;
    private readonly WorkerLeaseResponder _workers;
    private readonly ConfigurationNews _news;
    private readonly EpochEntry _entry;
    private readonly AbandonedDecision _abandoned;
    private readonly EpochPolls _polls;
    private readonly TopologyReports _reports;

    /// <param name="first">The configuration at the start.</param>
    /// <param name="isDurable">True when it need not be written, because it is on disk or comes from the settings at every start.</param>
    /// <param name="storeId">The id of the node's data directory; 0 when it has none, in which case the cluster is never founded.</param>
    /// <exception cref="InvariantException">When an option is out of its bounds.</exception>
    public TopologyActor(TopologyOptions options, ClusterConfiguration first, bool isDurable, ulong storeId)
    {
        options.Require();
        IReadOnlyList<Reason> problems = ConfigurationRules.Problems(first);
        Invariant.Require(problems.Count == 0, "a node starts from a sound configuration", Reason.Join(problems));
        _options = options;
        _storeId = storeId;
        _store = new ConfigurationStore(first, isDurable);
        _neighbours = new TopologyNeighbours(first, options.FarewellTime);
        _statuses = new MemberStatuses { ClockAheadMax = options.ClockAheadMax };
        _proposing = new Proposing(options);
        _news = new ConfigurationNews(options);
        _requests = new OperatorRequestQueue(options);
        _workers = new WorkerLeaseResponder(options.Workers, storeId);
        _entry = new EpochEntry(options, storeId, _store, _statuses);
        _abandoned = new AbandonedDecision(options.ProposalTimeout);
        _polls = new EpochPolls(options, storeId, _store, _neighbours, _entry, _workers);
        _reports = new TopologyReports(_store, _statuses, _neighbours, _entry, _news, _proposing);
    }

    private ClusterConfiguration Current => _store.Current;

    private IReadOnlyList<RingMember> Everyone => _neighbours.Everyone;

    private bool IsUpgrading => _options.Logs is not null && UpgradeRules.IsComparing(Current);

    // The members for which the work of the epoch waits.
    private IReadOnlyList<RingMember> Awaited =>
        IsUpgrading ? [.. Everyone.Where(static member => !UpgradeRules.IsLate(member))] : Everyone;

    /// <summary>The first configuration of a cluster, from the members in the settings.</summary>
    public static ClusterConfiguration FirstOf(RingTopology settings) =>
        new(1, 0, settings.Partitions, settings.ReplicaCount, [.. settings.Members.OrderBy(member => member.Node)])
        {
            Datacenters = settings.Datacenters,
        };

    public override void Start(IActorContext context)
    {
        NodeId self = context.Self.Node;
        _workers.Start(context);
        _entry.Start(context);
        context.Send(new Address(self, ActorRole.RingManager, 0), new RingSubscribe(context.Self));
        context.Send(new Address(self, ActorRole.Membership, 0), new SubscribeReachability(context.Self));
        _statuses.Watch(Everyone, context.Now);
        _neighbours.Push(context, Current);
        _store.Write(context);
        context.StartTimer(_options.PollInterval, new PollTick());
        StartDigestTick(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case RingChanged changed: OnRing(context, changed.Ring); break;
            case RingAdoptedByAll adopted: OnRingAdopted(context, adopted); break;
            case ReachabilityChanged changed: OnReachability(context, changed.Snapshot); break;
            case FactWriteResponse done: OnWritten(context, done); break;
            case EpochWorkResponse response: OnWork(context, response.Work); break;
            case FounderCaughtUp: OnCaughtUp(context); break;
            case LateDirectoryReverted: _entry.IsReverted = true; Evaluate(context); break;
            case TopologyCatchUp catchUp: _polls.SendDigest(context, EpochPolls.At(catchUp.From)); break;
            case TopologyDigest digest: _polls.OnDigest(context, digest); break;
            case TopologyNews news: OnNews(context, news.Configuration); break;
            case TopologyPollRequest poll: _polls.OnPoll(context, poll); break;
            case TopologyPollResponse status: OnStatus(context, status); break;
            case WorkerLeaseRequest request: _workers.Answer(context, request, Current, _statuses); break;
            case ReserveWorkersRequest request: OnChangeRequest(context, request, request.ReplyTo); break;
            case RaiseFloorsRequest request: OnChangeRequest(context, request, request.ReplyTo); break;
            case BucketDecisionRequest request: OnChangeRequest(context, request, request.ReplyTo); break;
            case FactReadResponse vote: OnOwnVote(context, vote); break;
            case ConfigurationRequest request: context.Send(request.ReplyTo, new ConfigurationResponse(Current)); break;
            case TopologyViewRequest request: OnViewRequest(context, request.ReplyTo); break;
            case RefoundRequest request: OnRefound(context, request); break;
            case TopologyPlanRequest request: context.Send(request.ReplyTo, _reports.Plan(context)); break;
            case TopologyStageRequest request: OnChangeRequest(context, request, request.ReplyTo); break;
            case TopologyCommitRequest request: OnChangeRequest(context, request, request.ReplyTo); break;
            case TopologyAbortRequest request: OnChangeRequest(context, request, request.ReplyTo); break;
            case Agreement.AgreementDecided decided: OnDecided(context, decided); break;
            case Agreement.AgreementUndecided undecided: OnUndecided(context, undecided); break;
            case PollTick: OnPollTick(context); break;
            case DigestTick: OnDigestTick(context); break;
            case PeersSubscribe subscribe: _neighbours.Subscribe(context, subscribe.Subscriber); break;
            case FarewellEnd end: _neighbours.EndFarewells(context, Current, end); break;
            case QuestionDeadline deadline: _requests.Expire(context, deadline, Current, _reports.Waiting(context)); break;
            case GatherDeadline deadline: _requests.EndGather(context, deadline, _reports.View(context)); break;
            default: throw new InvariantException($"the topology actor does not handle {message.GetType().Name}");
        }
    }

    private void OnRing(IActorContext context, RingSnapshot ring)
    {
        _entry.Take(ring);
        TryEnter(context);
    }

    private void OnRingAdopted(IActorContext context, RingAdoptedByAll adopted)
    {
        _entry.Take(adopted);
        TryEnter(context);
    }

    // A new cluster should reach its format level before it is ready, so the driver does not wait for its next poll.
    private void OnReachability(IActorContext context, ReachabilitySnapshot reachable)
    {
        // A node that was away must learn at once whether a bucket was emptied.
        RingMember? back = Everyone.FirstOrDefault(
            member => member.Node != context.Self.Node && reachable.IsReachable(member.Node) && !_statuses.IsReachable(member.Node));
        if (back is not null)
            _polls.SendDigest(context, EpochPolls.At(back.Node));
        _statuses.Take(reachable, Everyone, context.Now);
        if (Current.Formats.Active < _options.FormatsMax && IsDriver(context) && Everyone.All(member => reachable.IsReachable(member.Node)))
            _polls.PollEveryone(context);
    }

    private void TryEnter(IActorContext context)
    {
        if (_entry.TryEnter(context))
            Evaluate(context);
    }

    private void OnWork(IActorContext context, EpochWork work)
    {
        _entry.Work = work;
        Evaluate(context);
    }

    private void OnCaughtUp(IActorContext context)
    {
        _entry.HasCaughtUp = true;
        if (DriverOf(context) is { } driver && driver != context.Self.Node)
            context.Send(EpochPolls.At(driver), _polls.OwnStatus(context));
        Evaluate(context);
    }

    // ---- Decided configurations.

    private void OnNews(IActorContext context, ClusterConfiguration news)
    {
        if (news.Epoch <= _store.NewestEpoch)
            return;
        if (_news.Takes(Current, news, _polls.OwnStatus(context), _statuses, context.Now))
            _store.Offer(context, news);
    }

    private void OnWritten(IActorContext context, FactWriteResponse done)
    {
        ClusterConfiguration before = Current;
        if (!_store.Written(context, done))
            return;
        _workers.Follow(context.Self.Node, Current);
        _entry.Follow(context, before);
        _neighbours.Adopt(context, before, Current);
        _statuses.Watch(Everyone, context.Now);
        TryEnter(context);

        // The poll announces the new epoch: members with an older one request it.
        if (IsDriver(context) || _proposing.Began(Current.Epoch))
            _polls.PollEveryone(context);
        else if (Current.Formats.IsRising && DriverOf(context) is { } driver)
            context.Send(EpochPolls.At(driver), _polls.OwnStatus(context));
        Evaluate(context);
        Continue(context);
    }

    // ---- Between the members.

    private void OnStatus(IActorContext context, TopologyPollResponse status)
    {
        if (!StagedChanges.Has(Everyone, status.From) || status.From == context.Self.Node)
            return;
        bool isNew = _statuses.Take(status, context.Now);
        if (status.Epoch > _store.NewestEpoch)
            _polls.SendDigest(context, EpochPolls.At(status.From));
        if (isNew)
            Evaluate(context);
        _requests.CloseGathers(context, Everyone, _statuses, () => _reports.View(context));
    }

    private void OnPollTick(IActorContext context)
    {
        _store.Write(context);
        _entry.AskForWork(context);
        AbandonedDecision.Look(context, Current);
        if (_news.MustAsk() || IsDriver(context) || _entry.IsHeldBack)
            _polls.PollEveryone(context);
        _entry.PushRing(context);
        Evaluate(context);
        Continue(context);
        context.StartTimer(_options.PollInterval, new PollTick());
    }

    private void OnDigestTick(IActorContext context)
    {
        int others = Everyone.Count;
        if (others > 0 && Everyone[context.Random.Next(others)].Node is var node && node != context.Self.Node)
            _polls.SendDigest(context, EpochPolls.At(node));
        StartDigestTick(context);
    }

    // ---- Driving.

    private void Evaluate(IActorContext context)
    {
        if (StagedChanges.Has(Everyone, context.Self.Node))
            _statuses.Take(_polls.OwnStatus(context), context.Now);
        if (!_entry.HaveAllEntered && _entry.HasEntered
            && DriverRules.HaveAllEntered(Current, Awaited, _statuses, _options.UnconfirmedEpochsMax))
        {
            _entry.SetAllEntered(context);
            if (IsDriver(context))
                _polls.PollEveryone(context);
        }

        if (IsDriver(context) && !IsBusy && NextOf(context) is { } next)
            _proposing.Begin(context, Current, WithLogs(next), null);
    }

    private ClusterConfiguration? NextOf(IActorContext context) =>
        DriverRules.NextOf(Current, Everyone, _statuses, _options.TermsAt(context.Now), context.Random, _options.Secret)
        ?? (IsUpgrading ? UpgradeRules.NextOf(Current, _statuses, node => IsAbsent(context, node)) : null);

    private bool IsAbsent(IActorContext context, NodeId node) =>
        node != context.Self.Node && _statuses.IsAbsent(node, _options.UpgradePatience, context.Now);

    private void OnOwnVote(IActorContext context, FactReadResponse vote)
    {
        if (!vote.Value.IsEmpty && !IsBusy && _reports.MissingVotes(context).IsNone
            && _abandoned.CloserOf(vote, Current, context.Now) is { } closer)
            _proposing.Begin(context, Current, closer, null);
    }

    // A founding begins the logs. One that gives up some founders has already committed their leave.
    private ClusterConfiguration WithLogs(ClusterConfiguration next) =>
        Current.ClusterId == 0 && next.Generation == 0 && _options.Logs is not null
            ? next with { Generation = next.Next is null ? 1 : 2 }
            : next;

    private void OnRefound(IActorContext context, RefoundRequest request) => Refounding.Adopt(
        context, request with { Configuration = WithLogs(request.Configuration) }, _store, _storeId, _reports.View(context));

    private bool IsBusy => _proposing.IsUnderWay || _store.IsWriting;

    private bool IsDriver(IActorContext context) => DriverOf(context) == context.Self.Node;

    private NodeId? DriverOf(IActorContext context) =>
        DriverRules.DriverOf(Current, node => node == context.Self.Node || _statuses.IsReachable(node));

    private void OnDecided(IActorContext context, Agreement.AgreementDecided decided)
    {
        if (_proposing.Take(decided, Current) is not { } value)
            return;
        _store.Offer(context, value);
        Continue(context);
    }

    private void OnUndecided(IActorContext context, Agreement.AgreementUndecided undecided)
    {
        _proposing.Take(undecided);
        Continue(context);
    }

    // ---- Operators.

    private void OnViewRequest(IActorContext context, Address replyTo)
    {
        Evaluate(context);
        _polls.PollEveryone(context);
        _requests.Gather(context, replyTo, _reports.View(context));
        _requests.CloseGathers(context, Everyone, _statuses, () => _reports.View(context));
    }

    private void OnChangeRequest(IActorContext context, Message request, Address replyTo)
    {
        _requests.Open(context, request, replyTo, Current);
        Continue(context);
    }

    // Handles one operator's request at a time, with one proposal at a time.
    private void Continue(IActorContext context)
    {
        if (!IsBusy && _requests.Next(context, Current, () => _reports.RefusalOf(context)) is { } next)
            _proposing.Begin(context, Current, next, _requests.First);
    }

    private void StartDigestTick(IActorContext context) =>
        context.StartTimer(_options.DigestInterval * (0.5 + context.Random.NextDouble()), new DigestTick());

    private sealed record PollTick : Message;

    private sealed record DigestTick : Message;
}
