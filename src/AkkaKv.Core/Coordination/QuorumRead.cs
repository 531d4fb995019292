using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Coordination;

/// <summary>
/// The read of one key. It asks R owners, this node first, and further owners when one of them cannot reply, is late or holds
/// other values. In a sloppy quorum, fallbacks replace owners that are down, refuse or are late. The client gets the merge of
/// the first R replies; then it waits for the other replies and repairs the owners that were behind.
/// </summary>
/// <remarks>Source: Dynamo, DeCandia et al. 2007, sections 4.5, 4.6 and 5 (read repair). Digests: ADR 52.</remarks>
public sealed class QuorumRead(RequestPlan plan, ReadPolicy policy) : KeyQuorum
{
    private readonly long _beganUnder = policy.Resumes ?? plan.Epoch;
    private RequestPlan _plan = plan;
    private ReadTally _tally = new(plan.Quorum.R, plan.Owners.Count, policy.WithoutValues);
    private FallbackWalk _fallbacks = new(plan);
    private uint _askedRanks;
    private ulong _firstTicket;
    private NewerRingWait _newerRing;
    private CoordinationPhase _phase = CoordinationPhase.Speculating;
    private TimeSpan _startedAt;
    private TimeSpan? _latency;
    private int _silent;
    private int _silentOwners;
    private int _repairsUnderWay;
    private DigestReplies _digests;
    private PagedRead? _paged;

    // True until an owner replies with anything but a digest, or the first one is late. Digests are not compared before that.
    private bool _awaitsObject;

    internal override void Start(IActorContext context, ulong firstTicket)
    {
        (_startedAt, _firstTicket) = (context.Now, firstTicket);
        if (policy.Part?.Snapshot is null)
            Begin(context);
        else
            Answer(context);
    }

    internal override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case not RingChanged when _paged is not null: OnPaged(context, message); break;
            case ReplicaReadResponse done: OnReadDone(context, done); break;
            case ReplicaMergeResponse: OnRepairDone(context); break;
            case RingChanged changed: OnRing(context, changed.Ring); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    internal override void OnDue(IActorContext context)
    {
        QuorumObstacle obstacle = _newerRing.IsPending ? QuorumObstacle.OlderRing : QuorumObstacle.Silent;
        if (_repairsUnderWay > 0 || _paged is { HasAnswered: true })
            Finish(context);
        else if (_paged is not null)
            Fail(context, _paged.Failure(context));
        else if (_phase == CoordinationPhase.Speculating)
            OnLate(context);
        else if (_phase == CoordinationPhase.Repairing)
            Repair(context);
        else if (IsDoubtful)
            AnswerInDoubt(context);
        else
            Fail(context, NotReached(context, obstacle, rank => !_tally.HasAnswered(rank)));
    }

    private void Begin(IActorContext context)
    {
        if (_plan.Shortage(_plan.Quorum.R) is { } shortage)
        {
            context.Count(Counter.Shortages);
            Fail(context, shortage);
            return;
        }

        bool asksAll = context.Random.Next(policy.AskAllOneIn) == 0;
        _awaitsObject = HasTimeFor(context, policy.SpeculationDelay);
        Ask(context, asksAll ? _plan.Owners.Count : _plan.Quorum.R, atLeast: _plan.Quorum.R);
        WaitForLate(context, policy.SpeculationDelay);
    }

    // Asks up to this many owners that were not asked yet: first this node's replica, which costs no message, then the others by
    // preference. If there are fewer than needed, it asks fallbacks as well.
    private int Ask(IActorContext context, int count, int atLeast)
    {
        int before = _silent;
        int own = _plan.Owners.RankOf(context.Self.Node);

        // A read of all owners also finds damaged records, so it takes no reply from an index.
        ReplyForm further = !_awaitsObject ? ReplyForm.Object : count < _plan.Owners.Count ? ReplyForm.Version : ReplyForm.Digest;
        if (own >= 0)
            AskOwner(context, own, further);
        for (int turn = 0; turn < _plan.Owners.Count && _silent - before < count; turn++)
            AskOwner(context, _plan.RankAt(turn), further);
        while (!_plan.Quorum.Strict && _silent - before < atLeast && _fallbacks.TryTake(out NodeId node))
            AskFallback(context, node);
        return _silent - before;
    }

    private bool WasAsked(int rank) => (_askedRanks & (1u << rank)) != 0;

    private void AskOwner(IActorContext context, int rank, ReplyForm further)
    {
        if (WasAsked(rank) || !_plan.IsReachable(rank))
            return;
        _askedRanks |= 1u << rank;
        _silent++;
        _silentOwners++;
        SendRead(context, rank, _silentOwners > 1 ? further : ReplyForm.Object);
    }

    private void SendRead(IActorContext context, int rank, ReplyForm form) =>
        context.Send(_plan.ReplicaOf(rank), ReadRequests.OfOwner(context, _plan, policy, _firstTicket + (ulong)rank, form));

    private void AskFallback(IActorContext context, NodeId node)
    {
        _silent++;
        context.Send(_plan.HintsOf(node), ReadRequests.OfFallback(context, _plan, policy, _firstTicket + (ulong)_tally.AskFallback(node)));
    }

    private void OnReadDone(IActorContext context, ReplicaReadResponse done)
    {
        if (_repairsUnderWay > 0 || !_tally.IsOpen(done.Ticket - _firstTicket))
            return; // A duplicate, or a reply to an earlier plan.
        int slot = (int)(done.Ticket - _firstTicket);
        if (_tally.IsOwner(slot) && !WasAsked(slot))
            return; // Reply to a different request; ignore.
        _tally.Note(slot, done.Completeness);
        if (done is not { Outcome: ReplicaOutcome.Done, Digest: not null })
            OnObject(context, slot, done);
        else if (_tally.IsOwner(slot))
            OnDigest(context, slot, done);
    }

    private void OnObject(IActorContext context, int slot, ReplicaReadResponse done)
    {
        Count(slot, done.Outcome, done.Object);
        if (_phase != CoordinationPhase.Repairing && done.Outcome == ReplicaOutcome.ObjectTooLarge)
        {
            // The caller decides whether to read it, before any replica sends it.
            Fail(context, RequestErrors.ObjectTooLarge(done.ObjectBytes, policy.ObjectBytesMax));
            return;
        }

        CompareDigests(context);
        if (_phase != CoordinationPhase.Repairing && !_tally.HasAnswered(slot))
            Replace(context, slot, done.Outcome);
        Proceed(context);
    }

    private void Replace(IActorContext context, int slot, ReplicaOutcome refusal)
    {
        if (refusal == ReplicaOutcome.OlderRing && _tally.IsOwner(slot))
            _newerRing.Ask(context, _plan, _plan.Owners[slot]);
        else
            Ask(context, 1, atLeast: 1);
    }

    private void OnDigest(IActorContext context, int rank, ReplicaReadResponse done)
    {
        _digests.Add(rank, _plan.Owners.Count, done);
        if (_awaitsObject)
            return;
        CompareDigests(context);
        Proceed(context);
    }

    // An owner that is asked again still counts as silent. Its digest may match an object that arrives before its own.
    private void CompareDigests(IActorContext context)
    {
        _awaitsObject = false;
        for (int rank = 0; rank < _plan.Owners.Count; rank++)
        {
            if (!_digests.Has(rank) || !_tally.IsOpen((ulong)rank))
                continue;
            if (_digests.Match(rank, _tally) is { IsEmpty: false } same)
                Count(rank, ReplicaOutcome.Done, same);
            else if (_digests.TryAskAgain(rank))
                SendRead(context, rank, ReplyForm.Object);
        }
    }

    private void Proceed(IActorContext context)
    {
        if (_phase == CoordinationPhase.Repairing)
            RepairWhenAllReplied(context);
        else if (Evidence.NeedsOtherDatacenters)
            Restart(context, _plan.Everywhere());
        else if (IsDoubtful)
            HearAllOwners(context);
        else if (_tally.IsReached && !AwaitsSecondOwner(context) && !AwaitsFirstOwner(context))
            Answer(context);
        else if (IsHopeless)
            Fail(context, NotReached(context, QuorumObstacle.Refused, rank => _tally.HasRefused(rank) || !_plan.IsReachable(rank)));
    }

    // A single owner without the key may have lost its disk and be refilling, so a second owner must say the same. When none can
    // be asked, or the second one is late, the client gets what the first one said.
    private bool AwaitsSecondOwner(IActorContext context)
    {
        if (!_tally.IsNothing || _tally.Owners > 1 || _phase != CoordinationPhase.Speculating)
            return false;
        if (_silentOwners == 0)
            Ask(context, 1, atLeast: 0);
        return _silentOwners > 0;
    }

    // A key that was written with N = 1 is on the first owner alone.
    private bool AwaitsFirstOwner(IActorContext context) => policy.ProvesAbsence && _tally.IsNothing && WasAsked(0) && _tally.IsOpen(0)
        && _phase == CoordinationPhase.Speculating && context.Now - _startedAt < policy.SpeculationDelay;

    private void HearAllOwners(IActorContext context)
    {
        Ask(context, _plan.Owners.Count, atLeast: 0);
        if (_silentOwners == 0 && !_newerRing.IsPending)
            AnswerInDoubt(context);
    }

    private void AnswerInDoubt(IActorContext context)
    {
        if (Evidence.IsEnough(context.ClusterNow))
        {
            Answer(context);
            return;
        }

        context.Count(Counter.QuorumFailures);
        Fail(context, QuorumErrors.AbsenceUnproven(_plan.Quorum.R, _plan.NamesWhere(rank => !_tally.HasAnswered(rank))));
    }

    private ReadEvidence Evidence => new(_plan, _tally, policy);

    private bool IsDoubtful => _tally.IsReached && Evidence.IsDoubtful;

    private bool IsHopeless => !_newerRing.IsPending && IsShort;

    private bool IsShort => _tally.Got + _silent < _plan.Quorum.R || (_tally.Owners == 0 && _silentOwners == 0);

    private void Count(int slot, ReplicaOutcome outcome, ReadOnlyMemory<byte> found)
    {
        _silent--;
        _silentOwners -= _tally.IsOwner(slot) ? 1 : 0;
        _tally.Count(slot, outcome, found);
    }

    private void Answer(IActorContext context)
    {
        if (_tally.Paged is { HasNews: true } || policy.Part?.Snapshot is not null)
        {
            _paged = new PagedRead(_plan, policy, _tally, _firstTicket);
            _paged.Begin(context, _silent);
            WaitForDeadline();
            return;
        }

        if (TrySettle(context, hasIntent: !_tally.Merged.Intent.IsEmpty))
            return;
        var view = ClientView.Of(context, _plan.Key, _tally.Merged, policy.Query, long.MaxValue);
        QuorumReport report = _plan.Report(_plan.Quorum.R, _tally.Got, context.Self.Node);
        context.Send(_plan.ReplyTo, new GetResponse(ClientView.WithContext(view, _tally.Merged.Seen, _plan, policy, report)));
        _latency = context.Now - _startedAt;
        if (policy.WithoutValues)
        {
            Finish(context);
            return;
        }

        // When two replicas differ, the owners that were not asked yet may be behind as well.
        if (_tally.SawDifference)
            Ask(context, _plan.Owners.Count, atLeast: 0);
        _phase = CoordinationPhase.Repairing;
        if (_silent > 0)
            WaitForDeadline();
        else
            Repair(context);
    }

    private bool TrySettle(IActorContext context, bool hasIntent) => HasEnded =
        hasIntent && SettledRead.TryReplace(context, _plan, policy, _beganUnder, deadline: _startedAt + _plan.Quorum.Timeout);

    private void OnPaged(IActorContext context, Message message)
    {
        _paged!.Receive(context, message);
        if (TrySettle(context, _paged.HasMetIntent))
            return;
        _phase = _paged.HasAnswered ? CoordinationPhase.Repairing : _phase;
        if (_paged is { NewerRingAt: { } owner, HasAnswered: false })
            _newerRing.Ask(context, _plan, owner);
        if (_paged.IsOver)
            Finish(context);
        else if (_paged.HasFailed && !_newerRing.IsPending)
            Fail(context, _paged.Failure(context));
    }

    private void RepairWhenAllReplied(IActorContext context)
    {
        if (_silent == 0)
            Repair(context);
    }

    // The first time, asks the owners that were not asked yet; after that, fallbacks while the quorum is not reached.
    private void OnLate(IActorContext context)
    {
        CompareDigests(context);
        int expected = _digests.TakeRecent(_tally);
        if (_tally.IsReached && expected == 0 && (!IsDoubtful || (!_plan.Quorum.Strict && Evidence.IsEnough(context.ClusterNow))))
        {
            Answer(context);
            return;
        }

        int asked = Ask(context, _plan.Owners.Count, atLeast: 0);
        if (asked == 0)
            asked = Ask(context, 0, atLeast: _plan.Quorum.R - Math.Min(_tally.Got, _plan.Quorum.R - 1) - expected);
        context.Count(Counter.SpeculativeReads, asked);
        if (asked + expected > 0)
            WaitForLate(context, policy.SpeculationDelay);
        else
            WaitForDeadline();
    }

    private bool HasTimeFor(IActorContext context, TimeSpan delay) => context.Now - _startedAt + delay < _plan.Quorum.Timeout;

    private void WaitForLate(IActorContext context, TimeSpan delay)
    {
        if (HasTimeFor(context, delay))
            DueAt = context.Now + delay;
        else
            WaitForDeadline();
    }

    private void WaitForDeadline()
    {
        DueAt = _startedAt + _plan.Quorum.Timeout;
        if (_phase == CoordinationPhase.Speculating)
            _phase = CoordinationPhase.Gathering;
    }

    private void Repair(IActorContext context)
    {
        _repairsUnderWay = ReadRequests.Repair(context, _plan, _tally, _firstTicket);
        if (_repairsUnderWay == 0)
            Finish(context);
        else
            DueAt = context.Now + _plan.Quorum.Timeout;
    }

    private void OnRepairDone(IActorContext context)
    {
        if (_repairsUnderWay > 0 && --_repairsUnderWay == 0)
            Finish(context);
    }

    // The read starts again: a reply by the older ring may come from a node that owns the key no longer. Until the newer ring is
    // here, replies by the older ring count: two rings that follow each other are safe together.
    private void OnRing(IActorContext context, RingSnapshot ring)
    {
        if (_phase != CoordinationPhase.Repairing && _newerRing.TryEnd(_plan, ring))
            Restart(context, _plan.Under(ring));
    }

    private void Restart(IActorContext context, RequestPlan next)
    {
        (_firstTicket, _plan) = (_firstTicket + (ulong)_tally.Slots, next);
        _tally = new ReadTally(_plan.Quorum.R, _plan.Owners.Count, policy.WithoutValues);
        _fallbacks = new FallbackWalk(_plan);
        (_digests, _paged, _askedRanks, _silent, _silentOwners) = (default, null, 0, 0, 0);
        _phase = CoordinationPhase.Speculating;
        Begin(context);
    }

    private KvError NotReached(IActorContext context, QuorumObstacle obstacle, Func<int, bool> isMissing)
    {
        context.Count(Counter.QuorumFailures);
        Quorum quorum = _plan.Quorum;
        return QuorumErrors.ReadFailed(
            new QuorumFacts(quorum.R, _plan.Owners.Count, _tally.Got, obstacle, quorum.Timeout, _plan.NamesWhere(isMissing)),
            _tally.SawCorruption);
    }

    private void Fail(IActorContext context, KvError error)
    {
        context.Send(_plan.ReplyTo, new GetResponse(error));
        Finish(context);
    }

    private void Finish(IActorContext context)
    {
        context.Send(_plan.Gateway, new RequestEnded(RequestKind.Read, _latency, _beganUnder));
        HasEnded = true;
    }
}
