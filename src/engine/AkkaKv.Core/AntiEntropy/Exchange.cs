using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Trees;

namespace AkkaKv.Core.AntiEntropy;

/// <summary>
/// One comparison of a partition with a peer: asks both replicas for the same nodes of their trees, from the root down;
/// lists the keys of the leaves that differ; and moves the objects that differ. A pause follows each step.
/// </summary>
/// <remarks>
/// The exchange holds no lock and needs no snapshot: both replicas take writes meanwhile. The exchange may or may not move a
/// key that changes during it, and the next exchange sees it; merges give the same result in every order.
/// </remarks>
internal sealed class Exchange
{
    private static readonly TimeSpan RebuildPollMin = TimeSpan.FromMilliseconds(4);

    private readonly uint _id;
    private readonly AntiEntropyOptions _options;
    private readonly TreeShape _shape;
    private readonly ExchangePace _pace;
    private readonly ExchangeRequests _requests;
    private readonly ExchangeMoves _moves;
    private TreeWalk _walk;
    private KeyListing _listing = KeyListing.None;

    // The nodes under comparison, and the replies of both sides.
    private int _level;
    private int[] _groups = [];
    private TreeNodesResponse? _ours;
    private TreeNodesResponse? _theirs;

    private TimeSpan _startedAt;
    private long _answeredBefore;
    private int _rebuildPolls;
    private int _damagedListed;
    private bool _hasReservation;
    private bool _isPaused;
    private bool _isReportedLong;

    public Exchange(uint id, PairState state, TreeShape shape, AntiEntropyOptions options, ExchangePace pace, Func<long> ringEpoch)
    {
        _id = id;
        State = state;
        _shape = shape;
        _options = options;
        _pace = pace;
        _requests = new ExchangeRequests(id);
        _moves = new ExchangeMoves(state, options, _requests, pace, ringEpoch);
        _walk = new TreeWalk(shape);
    }

    public PairState State { get; }

    public ExchangeStep Step { get; private set; }

    /// <summary>This node's tree has answered.</summary>
    public bool OurTreeIsBuilt { get; private set; }

    /// <summary>Keys found to differ so far.</summary>
    public int DifferingKeys { get; private set; }

    public int DamagedKeys => _damagedListed + _moves.Damaged;

    public int KeysMoved => _moves.KeysMoved;

    public long BytesMoved => _moves.BytesMoved;

    /// <summary>What it waits for, or why it was given up; none while it works.</summary>
    public Reason WaitingFor { get; private set; } = Reason.None;

    public ExchangeStatus Status => new(Pair.Partition, Pair.Peer, Step, DifferingKeys, KeysMoved, WaitingFor)
    {
        StartedAt = _startedAt,
    };

    private ExchangePair Pair => State.Pair;

    public override string ToString() => Status.ToString();

    public void Begin(IActorContext context)
    {
        _startedAt = context.Now;
        StartSilence(context);
        Become(ExchangeStep.FetchingRoots);
        AskNodes(context);
    }

    public void Answer(IActorContext context, ulong ticket, Message answer)
    {
        _requests.Answer(context, ticket, answer);
        if (Step == ExchangeStep.MovingObjects && !_isPaused && _moves.IsAtRest)
            AfterMoves(context);
    }

    /// <summary>A pause is over: continues the step.</summary>
    public void Resume(IActorContext context, ExchangePause pause)
    {
        if (pause.Step != Step)
            return; // A pause of an earlier step.
        if (pause.Page is { } side)
        {
            AskKeys(context, side);
            return;
        }

        _isPaused = false;
        switch (Step)
        {
            case ExchangeStep.AwaitingRebuild: FetchRootsAgain(context); break;
            case ExchangeStep.WalkingTree: AskNodes(context); break;
            case ExchangeStep.ListingKeys: ListKeys(context); break;
            case ExchangeStep.MovingObjects: MoveMore(context); break;
            default: throw new InvariantException($"An exchange pauses only between requests; found a pause in {Step}");
        }
    }

    /// <summary>Gives up when no reply has arrived since the last call.</summary>
    public void LookForSilence(IActorContext context)
    {
        if (_requests.Count > 0 && _requests.Answered == _answeredBefore)
            GiveUp(context, NodeReasons.SilentFor(Pair.Peer.Name, (long)_options.StepTimeout.TotalSeconds));
        else
            StartSilence(context);
    }

    /// <summary>Ends the exchange early.</summary>
    public void GiveUp(IActorContext context, Reason why) => Close(context, ExchangeStep.Failed, why);

    private void StartSilence(IActorContext context)
    {
        TimeSpan age = context.Now - _startedAt;
        if (age >= _options.LongExchange && !_isReportedLong)
        {
            _isReportedLong = true;
            context.Send(new Address(context.Self.Node, ActorRole.Network, 0), new ExchangeDelayed(Status, age));
        }

        _answeredBefore = _requests.Answered;
        context.StartTimer(_options.StepTimeout, new ExchangeSilence(_id));
    }

    private void FetchRootsAgain(IActorContext context)
    {
        _walk = new TreeWalk(_shape);
        Become(ExchangeStep.FetchingRoots);
        AskNodes(context);
    }

    private void AskNodes(IActorContext context)
    {
        (_level, _groups) = _walk.Next(context.Random, TreeNodesRequest.GroupsMax);
        _ours = _theirs = null;
        AskNodes(context, ExchangeSide.Ours);
        AskNodes(context, ExchangeSide.Theirs);
    }

    private void AskNodes(IActorContext context, ExchangeSide side)
    {
        ulong ticket = _requests.For((at, answer) => OnNodes(at, side, answer));
        context.Send(ReplicaOf(context, side), new TreeNodesRequest(_shape.Leaves, _level, _groups, ticket, context.Self));
    }

    private void OnNodes(IActorContext context, ExchangeSide side, Message answer)
    {
        if (answer is not TreeNodesResponse nodes)
        {
            GiveUp(context, NodeReasons.UnexpectedResponse(NodeOf(context, side).Name));
            return;
        }

        OurTreeIsBuilt |= side == ExchangeSide.Ours && nodes.State == TreeState.Ready;
        if (side == ExchangeSide.Ours)
            _ours = nodes;
        else
            _theirs = nodes;
        if (_ours is not null && _theirs is not null)
            Compare(context, _ours, _theirs);
    }

    private void Compare(IActorContext context, TreeNodesResponse ours, TreeNodesResponse theirs)
    {
        TreeState state = theirs.State != TreeState.Ready ? theirs.State : ours.State;
        NodeId node = theirs.State != TreeState.Ready ? Pair.Peer : context.Self.Node;
        if (state == TreeState.Rebuilding)
        {
            AwaitRebuild(context, node);
        }
        else if (state == TreeState.OtherShape)
        {
            GiveUp(context, ComparisonReasons.OtherLeaves(node.Name));
        }
        else if (state != TreeState.Ready || !_walk.Fits(_level, _groups.Length, ours) || !_walk.Fits(_level, _groups.Length, theirs))
        {
            GiveUp(context, ComparisonReasons.NoTree(node.Name, $"{state}"));
        }
        else
        {
            WaitingFor = Reason.None;
            _walk.Compare(_level, _groups, ours, theirs);
            Next(context);
        }
    }

    // The next comparison starts at the root again: what was compared so far took only a moment.
    private void AwaitRebuild(IActorContext context, NodeId node)
    {
        WaitingFor = ComparisonReasons.Rebuilding(node.Name);
        if (context.Now - _startedAt > _options.RebuildPatience)
        {
            GiveUp(context, ComparisonReasons.RebuildingFor(node.Name, (long)_options.RebuildPatience.TotalSeconds));
            return;
        }

        // A small partition is ready in a moment, a large one in minutes: so the polls become rarer.
        TimeSpan poll = RebuildPollMin * (1 << Math.Min(_rebuildPolls++, 16));
        Become(ExchangeStep.AwaitingRebuild);
        Pause(context, poll < _options.RebuildPoll ? poll : _options.RebuildPoll);
    }

    private void Next(IActorContext context)
    {
        if (_walk.LeavesWaiting > 0)
            PauseBefore(context, ExchangeStep.ListingKeys);
        else if (!_walk.IsOver)
            PauseBefore(context, ExchangeStep.WalkingTree);
        else if (_moves.Failed > 0)
            GiveUp(context, ComparisonReasons.KeysLeft(_moves.Failed));
        else
            Close(context, ExchangeStep.Done, Reason.None);
    }

    private void ListKeys(IActorContext context)
    {
        _listing = new KeyListing(_walk.TakeLeaves(_options.StepKeys));
        _hasReservation = true;
        AskKeys(context, ExchangeSide.Ours);
        AskKeys(context, ExchangeSide.Theirs);
    }

    private void AskKeys(IActorContext context, ExchangeSide side)
    {
        ulong ticket = _requests.For((at, answer) => OnKeys(at, side, answer));
        context.Send(
            ReplicaOf(context, side),
            new TreeKeysRequest(_shape.Leaves, _listing.Leaves, _listing.CursorOf(side), ticket, context.Self));
    }

    private void OnKeys(IActorContext context, ExchangeSide side, Message answer)
    {
        if (Step.IsFinal())
            return;
        if (answer is not TreeKeysResponse { State: TreeState.Ready } keys)
        {
            TreeState? state = (answer as TreeKeysResponse)?.State;
            Close(
                context,
                state == TreeState.Busy ? ExchangeStep.PutOff : ExchangeStep.Failed,
                ComparisonReasons.NoKeys(NodeOf(context, side).Name, $"{state}"));
            return;
        }

        _listing.Add(side, keys, _shape, Pair.Partition);
        if (_listing.Count > _options.HeldKeysMax)
            GiveUp(context, ComparisonReasons.TooManyKeys(_options.HeldKeysMax));
        else if (!_listing.IsComplete(side))
            context.StartTimer(_pace.Pause, new ExchangePause(_id, Step, side));
        else if (_listing.IsComplete())
            Move(context);
    }

    private void Move(IActorContext context)
    {
        (Queue<(StoreKey Key, MoveKind Kind)> moves, int damaged) = _listing.Find();
        DifferingKeys += moves.Count + damaged;
        _damagedListed += damaged;
        State.HasMetDamage |= _listing.HasDamaged;
        _listing = KeyListing.None;
        _moves.Take(moves);
        Become(ExchangeStep.MovingObjects);
        MoveMore(context);
    }

    // When this side only pushes, all moves may be fetches, which send nothing: then no reply would lead on.
    private void MoveMore(IActorContext context)
    {
        _moves.Go(context);
        if (_moves.IsAtRest)
            AfterMoves(context);
    }

    private void AfterMoves(IActorContext context)
    {
        if (_moves.IsOver)
            Next(context);
        else
            Pause(context, _pace.Pause);
    }

    private void PauseBefore(IActorContext context, ExchangeStep step)
    {
        Become(step);
        Pause(context, _pace.Pause);
    }

    private void Pause(IActorContext context, TimeSpan delay)
    {
        _isPaused = true;
        delay += Step == ExchangeStep.AwaitingRebuild ? TimeSpan.Zero : State.Link?.DelayAt(context.Now) ?? TimeSpan.Zero;
        context.StartTimer(delay, new ExchangePause(_id, Step, null));
    }

    private void Close(IActorContext context, ExchangeStep end, Reason why)
    {
        if (Step.IsFinal())
            return;
        WaitingFor = why;
        Become(end);
        if (!_hasReservation)
            return;
        context.Send(ReplicaOf(context, ExchangeSide.Ours), new TreeKeysEnd(context.Self));
        context.Send(ReplicaOf(context, ExchangeSide.Theirs), new TreeKeysEnd(context.Self));
    }

    private void Become(ExchangeStep step)
    {
        Invariant.Require(ExchangeSteps.CanFollow(Step, step), "the steps of an exchange follow each other in order", (Step, step));
        Step = step;
        RequireInvariant();
    }

    // The facts that ExchangeStep states, as far as this object knows them.
    private void RequireInvariant()
    {
        bool hasNodes = !_walk.IsOver;
        bool hasLeaves = _walk.LeavesWaiting > 0;
        bool holds = Step switch
        {
            ExchangeStep.FetchingRoots or ExchangeStep.WalkingTree => hasNodes && !hasLeaves,
            ExchangeStep.AwaitingRebuild => _requests.Count == 0,
            ExchangeStep.ListingKeys => hasLeaves && _moves.IsOver,
            ExchangeStep.MovingObjects => _listing == KeyListing.None,
            ExchangeStep.Done => !hasNodes && !hasLeaves && _moves is { IsOver: true, Failed: 0 },
            ExchangeStep.PutOff or ExchangeStep.Failed => !WaitingFor.IsNone,
            _ => true,
        };
        Invariant.Require(holds, "an exchange enters a step only when its invariant holds", Status);
    }

    private NodeId NodeOf(IActorContext context, ExchangeSide side) => side == ExchangeSide.Ours ? context.Self.Node : Pair.Peer;

    private Address ReplicaOf(IActorContext context, ExchangeSide side) =>
        new(NodeOf(context, side), ActorRole.Replica, (ulong)Pair.Partition);
}

/// <summary>Timer: a pause of an exchange is over.</summary>
/// <param name="Step">The step that it belongs to.</param>
/// <param name="Page">The replica whose next page of keys is requested; null to continue the step.</param>
internal sealed record ExchangePause(uint Exchange, ExchangeStep Step, ExchangeSide? Page) : Message;

/// <summary>Timer: checks whether an exchange has received replies.</summary>
internal sealed record ExchangeSilence(uint Exchange) : Message;

/// <summary>Timer: looks for the next pair.</summary>
internal sealed record ExchangeTick : Message;

/// <summary>Timer: the delay of a pair that was put off is over.</summary>
internal sealed record ExchangeRetry : Message;
