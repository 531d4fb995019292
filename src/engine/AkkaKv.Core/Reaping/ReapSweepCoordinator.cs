using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Reaping;

/// <param name="Reaper">Its number is the partition.</param>
/// <param name="Grace">What each member must vouch for. It includes the time between the first answer of a round and the last.</param>
/// <param name="Wait">The age from which this node asks about a key; at least the grace.</param>
internal sealed record ReapSweepPlan(Address Reaper, RingSnapshot Ring, TimeSpan Grace, TimeSpan Wait)
{
    /// <summary>A sole member has not run for a grace yet. It takes the keys of earlier processes, whose messages have ended.</summary>
    public bool IsAfterSoleStart { get; init; }
}

/// <param name="Refused">Why members have kept keys that were old enough here.</param>
internal sealed record ReapSweepEnded(IReadOnlyList<ReapWait> Refused) : Message;

/// <summary>One pass over the dead keys of a partition that are old enough. It holds one batch at a time.</summary>
internal sealed class ReapSweepCoordinator(ReapSweepPlan plan, ReapOptions options, ReapView view, ReapPace pace) : Actor
{
    private readonly NodeId[] _members = [.. plan.Ring.MembersInOrder.Select(static member => member.Node)];
    private readonly List<DeadRecord> _listed = [];
    private readonly List<DeadKey> _batch = [];
    private readonly ReapWaits _refused = new();
    private ulong? _nextHash = Token.FirstOf((int)plan.Reaper.Number, plan.Ring.Partitions).Value;
    private Stage _stage;
    private ReapRound? _round;
    private TimerId _timeout;
    private TimeSpan _batchBegan;
    private TimeSpan _turnBegan;
    private TimeSpan _askedAt;
    private int _keysMax = options.BatchKeysMax;
    private int _reads;
    private ulong _floor;

    private enum Stage
    {
        /// <summary>Waits for its pace and its turn. In all other stages it has the turn.</summary>
        Waiting,

        /// <summary>Takes keys from the index, a part for each timer.</summary>
        Listing,

        /// <summary>Reads their records, which show ids, leases and rounds.</summary>
        Reading,

        /// <summary>Waits for the verdicts of all members.</summary>
        Asking,
    }

    public override void Start(IActorContext context) => AwaitTurn(context);

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case BatchDue: AwaitTurn(context); break;
            case ReapTurnBegun: (_stage, _turnBegan) = (Stage.Listing, context.Now); List(context); break;
            case ListingDue: List(context); break;
            case StoreReadResponse done: OnRead(context, _listed[(int)done.Ticket], done); break;
            case ReapCheckResponse done when _stage == Stage.Asking && done.Round == _round!.Number: OnVerdicts(context, done); break;
            case RoundTimeout: GiveUp(context); break;
            default: break; // A late or repeated response; ignore.
        }
    }

    private void AwaitTurn(IActorContext context)
    {
        _batchBegan = context.Now;
        ReapTurns.Of(context).Await(context);
    }

    private void List(IActorContext context)
    {
        Invariant.Require(_stage == Stage.Listing, "a batch ends before the next is listed", _stage);
        if (_nextHash is not { } first || view.Obstacle is not null)
        {
            End(context);
            return;
        }

        ulong last = Token.LastOf((int)plan.Reaper.Number, plan.Ring.Partitions).Value;
        _nextHash = context.Store.ListDead(first, last, plan.Wait, _keysMax - _listed.Count, _listed);
        _listed.RemoveAll(dead => dead.Age < view.Ring!.Buckets.RetentionOf(dead.Key) + plan.Wait);
        if (_listed.Count == 0 || (_listed.Count < _keysMax && _nextHash is not null))
        {
            context.StartTimer(TimeSpan.Zero, new ListingDue());
            return;
        }

        (_stage, _reads) = (Stage.Reading, Math.Min(_listed.Count, DeadKeysRequest.KeysMax));
        for (int at = 0; at < _reads; at++)
            context.SendToStore(new StoreReadRequest(_listed[at].Key, (ulong)at, context.Self));
    }

    private void OnRead(IActorContext context, DeadRecord dead, StoreReadResponse done)
    {
        Invariant.Require(_stage == Stage.Reading, "the store answers each read once", _stage);
        if (plan.Ring.Buckets.IsRetired(dead.Key))
            context.Send(plan.Reaper with { Role = ActorRole.Replica }, new ReplicaForgetRequest(dead.Key, Version: 0, plan.Reaper));
        else if (PageStore.Examine(context, dead.Key, done.Object, set => TryTake(context, dead, set), unreadable: false))
            _batch.Add(new DeadKey(dead.Key, dead.Version));
        if (--_reads > 0)
            return;
        if (_batch.Count > 0)
            Ask(context);
        else
            NextBatch(context);
    }

    private bool TryTake(IActorContext context, DeadRecord dead, SiblingSet set)
    {
        if (VersionHash.Of(set) != dead.Version || !DeadRule.IsDead(set, context.ClusterNow, TimeSpan.Zero))
            return false;
        if (!dead.Key.IsStrong && view.Ring!.Buckets.RetentionOf(dead.Key) is not null && !WriteTraits.LifeOf(dead.Key, set).IsDead)
        {
            // The value has expired in the backlog, so the log does not name that change yet.
            var expire = new ReplicaExpireRequest(dead.Key, MarkerTime.PassedMillis(context, plan.Grace), context.Self) { IsLate = true };
            context.Send(plan.Reaper with { Role = ActorRole.Replica }, expire);
            return false;
        }

        Retention kept = Retention.Of(dead.Key, set, options);
        bool isDue = (!plan.IsAfterSoleStart && kept.HasEnded(dead.Age, plan.Grace))
            || (view.WasAlone && dead.PrecedesStart && kept.HasEndedAfterRestart(dead.Age, plan.Grace, context.WallNow));
        _floor = isDue && dead.Key.IsStrong ? Math.Max(_floor, RegisterState.Of(set).Promised) : _floor;
        return isDue;
    }

    private void Ask(IActorContext context)
    {
        (_stage, _round) = (Stage.Asking, new ReapRound((_round?.Number ?? 0) + 1, [.. _batch], _members));
        (_askedAt, _timeout) = (context.Now, context.StartTimer(options.AnswerTimeout, new RoundTimeout()));
        TimeSpan grace = plan.IsAfterSoleStart ? TimeSpan.Zero : plan.Grace;
        TellAll(context, new DeadKeysRequest(_round.Number, _round.Keys, grace, _floor, plan.Ring.Epoch, context.Self));
    }

    private void OnVerdicts(IActorContext context, ReapCheckResponse done)
    {
        _round!.Add(done);
        if (!_round.IsComplete)
            return;
        context.CancelTimer(_timeout);
        ILookup<ReapVerdict, DeadKey> keys = _round.Keys.Index().ToLookup(one => _round.VerdictOf(one.Index), static one => one.Item);

        // The answers must lie close together, so that their graces overlap. The timer of a suspended process has not fired yet.
        if (keys.Contains(ReapVerdict.Unsure) || context.Now - _askedAt > options.AnswerTimeout)
        {
            GiveUp(context);
            return;
        }

        if (keys.Contains(ReapVerdict.Agreed))
            TellAll(context, new DeadKeysAgreed([.. keys[ReapVerdict.Agreed]]));
        _refused.Add(ReapReasons.Differs, keys[ReapVerdict.Differs].Count());
        _refused.Add(ReapReasons.Hinted, keys[ReapVerdict.Hinted].Count());
        NextBatch(context);
    }

    private void NextBatch(IActorContext context)
    {
        TimeSpan spent = context.Now - _batchBegan;
        TimeSpan due = pace.TakeTimeFor(_listed.Count, context.Now - _turnBegan, plan.Ring.Partitions, plan.Ring.ReplicaCount);
        _keysMax = Math.Max(options.BatchKeysMax, Math.Min(pace.KeysFor(spent), DeadKeysRequest.KeysMax / 4));
        (_stage, _floor) = (Stage.Waiting, 0);
        ReapTurns.Of(context).End(context);
        _listed.Clear();
        _batch.Clear();
        context.StartTimer(due > spent ? due - spent : TimeSpan.Zero, new BatchDue());
    }

    // The member would give the same answer for all other keys.
    private void GiveUp(IActorContext context)
    {
        _refused.Add(ReapReasons.Unsure, int.MaxValue);
        End(context);
    }

    private void End(IActorContext context)
    {
        ReapTurns.Of(context).End(context);
        context.Send(plan.Reaper, new ReapSweepEnded(_refused.ToList()));
        context.Stop();
    }

    private void TellAll(IActorContext context, Message message)
    {
        foreach (NodeId member in _members)
            context.Send(plan.Reaper with { Node = member }, message);
    }

    private sealed record BatchDue : Message;

    private sealed record ListingDue : Message;

    private sealed record RoundTimeout : Message;
}
