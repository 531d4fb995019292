using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Reaping;

/// <summary>Removes the dead keys of one partition once no member has held anything older for a whole grace. See ADR 119.</summary>
/// <remarks>
/// It asks all members, not only the owners, because a fallback may hold a hint and a request may have used a larger N. So no key is
/// removed while a member is unreachable, and a value that the member brings back always meets its tombstone.
/// </remarks>
/// <param name="isSettled">False when the newest configuration that the node knows has a change in progress.</param>
internal sealed class ReapActor(ReapOptions options, bool isSettled) : Actor
{
    private static readonly TimeSpan AwakePauseMin = TimeSpan.FromSeconds(1);

    private readonly ReapView _view = new(isSettled);
    private readonly ReapPace _pace = new(options.BacklogKeysPerSecond);
    private readonly RequestBound _checks = new(ReapOptions.ChecksMax);
    private IReadOnlyList<ReapWait> _refused = [];
    private TimerId? _timer;
    private bool _isSweeping;

    private TimeSpan Grace => _view.IsShortOfSpace ? options.ShortGrace : options.Grace;

    public override void Start(IActorContext context)
    {
        context.Send(new Address(context.Self.Node, ActorRole.RingManager, 0), new RingSubscribe(context.Self));
        context.Send(new Address(context.Self.Node, ActorRole.Membership, 0), new SubscribeReachability(context.Self));
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case RingChanged or ReachabilityChanged or ReapingAllowed or SpaceChanged: OnNews(context, message); break;
            case Awake: OnAwake(context); break;
            case SweepDue: OnSweepDue(context); break;
            case DeadKeysRequest request: OnRequest(context, request); break;
            case DeadKeysAgreed agreed: OnAgreed(context, agreed); break;
            case ReplicaForgetResponse done: context.Count(Counter.TombstonesReaped, done.IsForgotten ? 1 : 0); break;
            case ReapSweepEnded ended: (_isSweeping, _refused) = (false, ended.Refused); break;
            case ReapStatusRequest request: context.Send(request.ReplyTo, Status(context)); break;
            default: throw new InvariantException($"a reaper does not handle {message.GetType().Name}");
        }
    }

    private static int PartitionOf(IActorContext context) => (int)context.Self.Number;

    private void OnNews(IActorContext context, Message news)
    {
        _view.Take(news, context.Now);
        if (_view.Ring is null)
            return;
        if (_timer is null)
            OnAwake(context);
        if (_timer is null || news is SpaceChanged { IsShort: true })
            SweepLater(context, share: context.Random.NextDouble());
    }

    private void SweepLater(IActorContext context, double share)
    {
        if (_timer is { } earlier)
            context.CancelTimer(earlier);
        _timer = context.StartTimer(options.IntervalOf(_view.IsShortOfSpace) * share, new SweepDue());
    }

    private void OnAwake(IActorContext context)
    {
        TimeSpan pause = options.ShortGrace / 4 > AwakePauseMin ? options.ShortGrace / 4 : AwakePauseMin;
        _view.ExpectCall(context.Now, latest: context.Now + (2 * pause));
        context.StartTimer(pause, new Awake());
    }

    // Each holder sweeps, because the first owner may lack a tombstone. It leaves two sweeps to each owner before it.
    private void OnSweepDue(IActorContext context)
    {
        SweepLater(context, share: 1);
        DeadCount dead = CountDead(context);
        _pace.Observe(dead.Deaths, context.Now);
        TimeSpan forEarlierOwners = _view.IsShortOfSpace ? TimeSpan.Zero : 2 * RankOf(context) * options.SweepInterval;
        TimeSpan wait = Grace + options.AnswerTimeout + forEarlierOwners;
        bool isStable = _view.IsStableFor(wait, context.Now);
        if (_isSweeping || dead.Keys == 0 || !(isStable || _view is { WasAlone: true, Obstacle: null }))
            return;
        _isSweeping = true;
        var plan = new ReapSweepPlan(context.Self, _view.Ring!, Grace + options.AnswerTimeout, wait) { IsAfterSoleStart = !isStable };
        context.Spawn(ActorRole.Reaping, new ReapSweepCoordinator(plan, options, _view, _pace));
    }

    private void OnRequest(IActorContext context, DeadKeysRequest request)
    {
        // Without a response the sender removes nothing.
        if (AreHere(context, request.Keys) && _checks.TryEnter())
            context.Spawn(ActorRole.Reaping, new ReapCheckCoordinator(request, context.Self, _view, _checks));
    }

    private void OnAgreed(IActorContext context, DeadKeysAgreed agreed)
    {
        _pace.OnAgreed(_isSweeping ? agreed.Keys.Count : 0);
        Address replica = context.Self with { Role = ActorRole.Replica };
        foreach ((StoreKey key, ulong version) in _view.IsSettled && AreHere(context, agreed.Keys) ? agreed.Keys : [])
        {
            if (context.Store.VersionOf(key) == version)
                context.Send(replica, new ReplicaForgetRequest(key, version, context.Self));
        }
    }

    private bool AreHere(IActorContext context, IReadOnlyList<DeadKey> keys) =>
        _view.Ring is { } ring && keys.Count > 0 && keys.All(one => ring.PartitionOf(one.Key) == PartitionOf(context));

    // Only the first reachable owner reports, so that the sum over the members counts each key once.
    private ReapStatusResponse Status(IActorContext context)
    {
        bool reports = _view.Ring!.OwnersOf(PartitionOf(context)).FirstOrDefault(_view.Reaches) == context.Self.Node;
        int dead = reports ? int.CreateSaturating(CountDead(context).Keys) : 0;
        if (!_view.IsSettled || (dead > 0 && _view.Obstacle is not null))
            return new(PartitionOf(context), dead, [new ReapWait(_view.Obstacle!, dead)]);
        (var waits, int left) = (new ReapWaits(), dead);
        foreach ((string reason, int keys) in _refused.Append(new ReapWait(ReapReasons.Grace, dead)).TakeWhile(_ => left > 0))
        {
            waits.Add(reason, Math.Min(keys, left));
            left -= keys;
        }

        return new(PartitionOf(context), dead, waits.ToList());
    }

    private DeadCount CountDead(IActorContext context) =>
        context.Store.CountDead(Token.FirstOf(PartitionOf(context), _view.Ring!.Partitions).Value);

    private int RankOf(IActorContext context) =>
        _view.Ring!.OwnersOf(PartitionOf(context)).TakeWhile(owner => owner != context.Self.Node).Count();

    private sealed record SweepDue : Message;

    private sealed record Awake : Message;
}
