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
/// <remarks>
/// This class decides when to ask, answer and repair. <see cref="ReadRound"/> talks to the replicas, and <see cref="PagedRead"/> takes over
/// for a paged value. Source: Dynamo, DeCandia et al. 2007, sections 4.5, 4.6 and 5 (read repair). Digests: ADR 52.
/// </remarks>
public sealed class QuorumRead(RequestPlan plan, ReadPolicy policy) : KeyQuorum
{
    private readonly long _beganUnder = policy.Resumes ?? plan.Epoch;
    private ReadRound _round = new(plan, policy);
    private NewerRingWait _newerRing;
    private CoordinationPhase _phase = CoordinationPhase.Speculating;
    private TimeSpan _startedAt;
    private TimeSpan? _latency;
    private int _repairsUnderWay;
    private PagedRead? _paged;

    private RequestPlan Plan => _round.Plan;

    private ReadTally Tally => _round.Tally;

    private ref readonly ReadPolicy Policy => ref _round.Policy;

    internal override void Start(IActorContext context, ulong firstTicket)
    {
        (_startedAt, _round.FirstTicket) = (context.Now, firstTicket);
        if (Policy.Part?.Snapshot is null)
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
            Fail(context, NotReached(context, obstacle, rank => !Tally.HasAnswered(rank)));
    }

    private void Begin(IActorContext context)
    {
        if (Plan.Shortage(Plan.Quorum.R) is { } shortage)
        {
            context.Count(Counter.Shortages);
            Fail(context, shortage);
            return;
        }

        bool asksAll = context.Random.Next(Policy.AskAllOneIn) == 0;
        _round.AwaitsObject = HasTimeFor(context, Policy.SpeculationDelay);
        _round.Ask(context, asksAll ? Plan.Owners.Count : Plan.Quorum.R, atLeast: Plan.Quorum.R);
        WaitForLate(context, Policy.SpeculationDelay);
    }

    private void OnReadDone(IActorContext context, ReplicaReadResponse done)
    {
        if (_repairsUnderWay > 0 || !_round.TryFindSlot(done.Ticket, out int slot))
            return;
        Tally.Note(slot, done.Completeness);
        if (done is not { Outcome: ReplicaOutcome.Done, Digest: not null })
            OnObject(context, slot, done);
        else if (Tally.IsOwner(slot))
            OnDigest(context, slot, done);
    }

    private void OnObject(IActorContext context, int slot, ReplicaReadResponse done)
    {
        _round.Count(slot, done.Outcome, done.Object);
        if (_phase != CoordinationPhase.Repairing && done.Outcome == ReplicaOutcome.ObjectTooLarge)
        {
            // The caller decides whether to read it, before any replica sends it.
            Fail(context, RequestErrors.ObjectTooLarge(done.ObjectBytes, Policy.ObjectBytesMax));
            return;
        }

        _round.CompareDigests(context);
        if (_phase != CoordinationPhase.Repairing && !Tally.HasAnswered(slot))
            Replace(context, slot, done.Outcome);
        Proceed(context);
    }

    private void Replace(IActorContext context, int slot, ReplicaOutcome refusal)
    {
        if (refusal == ReplicaOutcome.OlderRing && Tally.IsOwner(slot))
            _newerRing.Ask(context, Plan, Plan.Owners[slot]);
        else
            _round.Ask(context, 1, atLeast: 1);
    }

    private void OnDigest(IActorContext context, int rank, ReplicaReadResponse done)
    {
        _round.AddDigest(rank, done);
        if (_round.AwaitsObject)
            return;
        _round.CompareDigests(context);
        Proceed(context);
    }

    private void Proceed(IActorContext context)
    {
        if (_phase == CoordinationPhase.Repairing)
            RepairWhenAllReplied(context);
        else if (Evidence.NeedsOtherDatacenters)
            Restart(context, Plan.Everywhere());
        else if (IsDoubtful)
            HearAllOwners(context);
        else if (Tally.IsReached && !AwaitsSecondOwner(context) && !AwaitsFirstOwner(context))
            Answer(context);
        else if (IsHopeless)
            Fail(context, NotReached(context, QuorumObstacle.Refused, rank => Tally.HasRefused(rank) || !Plan.IsReachable(rank)));
    }

    // A single owner without the key may have lost its disk and be refilling, so a second owner must say the same. When none can
    // be asked, or the second one is late, the client gets what the first one said.
    private bool AwaitsSecondOwner(IActorContext context)
    {
        if (!Tally.IsNothing || Tally.Owners > 1 || _phase != CoordinationPhase.Speculating)
            return false;
        if (_round.SilentOwners == 0)
            _round.Ask(context, 1, atLeast: 0);
        return _round.SilentOwners > 0;
    }

    // A key that was written with N = 1 is on the first owner alone.
    private bool AwaitsFirstOwner(IActorContext context) => Policy.ProvesAbsence && Tally.IsNothing && _round.WasAsked(0) && Tally.IsOpen(0)
        && _phase == CoordinationPhase.Speculating && context.Now - _startedAt < Policy.SpeculationDelay;

    private void HearAllOwners(IActorContext context)
    {
        _round.Ask(context, Plan.Owners.Count, atLeast: 0);
        if (_round.SilentOwners == 0 && !_newerRing.IsPending)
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
        Fail(context, QuorumErrors.AbsenceUnproven(Plan.Quorum.R, Plan.NamesWhere(rank => !Tally.HasAnswered(rank))));
    }

    private ReadEvidence Evidence => new(Plan, Tally, Policy);

    private bool IsDoubtful => Tally.IsReached && Evidence.IsDoubtful;

    private bool IsHopeless => !_newerRing.IsPending && _round.IsShort;

    private void Answer(IActorContext context)
    {
        if (Tally.Paged is { HasNews: true } || Policy.Part?.Snapshot is not null)
        {
            _paged = new PagedRead(Plan, Policy, Tally, _round.FirstTicket);
            _paged.Begin(context, _round.Silent);
            WaitForDeadline();
            return;
        }

        if (TrySettle(context, hasIntent: !Tally.Merged.Intent.IsEmpty))
            return;
        var view = ClientView.Of(context, Plan.Key, Tally.Merged, Policy.Query, long.MaxValue);
        QuorumReport report = Plan.Report(Plan.Quorum.R, Tally.Got, context.Self.Node);
        context.Send(Plan.ReplyTo, new GetResponse(ClientView.WithContext(view, Tally.Merged.Seen, Plan, Policy, report))
        {
            Found = Policy.IsForHistory ? FoundState.Of(Plan, Tally, Policy.WithoutValues) : null,
        });
        _latency = context.Now - _startedAt;
        if (Policy.WithoutValues)
        {
            Finish(context);
            return;
        }

        // When two replicas differ, the owners that were not asked yet may be behind as well.
        if (Tally.SawDifference)
            _round.Ask(context, Plan.Owners.Count, atLeast: 0);
        _phase = CoordinationPhase.Repairing;
        if (_round.Silent > 0)
            WaitForDeadline();
        else
            Repair(context);
    }

    private bool TrySettle(IActorContext context, bool hasIntent) => HasEnded =
        hasIntent && SettledRead.TryReplace(context, Plan, Policy, _beganUnder, deadline: _startedAt + Plan.Quorum.Timeout);

    private void OnPaged(IActorContext context, Message message)
    {
        _paged!.Receive(context, message);
        if (TrySettle(context, _paged.HasMetIntent))
            return;
        _phase = _paged.HasAnswered ? CoordinationPhase.Repairing : _phase;
        if (_paged is { NewerRingAt: { } owner, HasAnswered: false })
            _newerRing.Ask(context, Plan, owner);
        if (_paged.IsOver)
            Finish(context);
        else if (_paged.HasFailed && !_newerRing.IsPending)
            Fail(context, _paged.Failure(context));
    }

    private void RepairWhenAllReplied(IActorContext context)
    {
        if (_round.Silent == 0)
            Repair(context);
    }

    // The first time, asks the owners that were not asked yet; after that, fallbacks while the quorum is not reached.
    private void OnLate(IActorContext context)
    {
        _round.CompareDigests(context);
        int expected = _round.TakeRecentlyAsked();
        if (Tally.IsReached && expected == 0 && (!IsDoubtful || (!Plan.Quorum.Strict && Evidence.IsEnough(context.ClusterNow))))
        {
            Answer(context);
            return;
        }

        int asked = _round.Ask(context, Plan.Owners.Count, atLeast: 0);
        if (asked == 0)
            asked = _round.Ask(context, 0, atLeast: Plan.Quorum.R - Math.Min(Tally.Got, Plan.Quorum.R - 1) - expected);
        context.Count(Counter.SpeculativeReads, asked);
        if (asked + expected > 0)
            WaitForLate(context, Policy.SpeculationDelay);
        else
            WaitForDeadline();
    }

    private bool HasTimeFor(IActorContext context, TimeSpan delay) => context.Now - _startedAt + delay < Plan.Quorum.Timeout;

    private void WaitForLate(IActorContext context, TimeSpan delay)
    {
        if (HasTimeFor(context, delay))
            DueAt = context.Now + delay;
        else
            WaitForDeadline();
    }

    private void WaitForDeadline()
    {
        DueAt = _startedAt + Plan.Quorum.Timeout;
        if (_phase == CoordinationPhase.Speculating)
            _phase = CoordinationPhase.Gathering;
    }

    private void Repair(IActorContext context)
    {
        _repairsUnderWay = ReadRequests.Repair(context, Plan, Tally, _round.FirstTicket);
        if (_repairsUnderWay == 0)
            Finish(context);
        else
            DueAt = context.Now + Plan.Quorum.Timeout;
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
        if (_phase != CoordinationPhase.Repairing && _newerRing.TryEnd(Plan, ring))
            Restart(context, Plan.Under(ring));
    }

    private void Restart(IActorContext context, RequestPlan next)
    {
        (_round, _paged, _phase) = (_round.Next(next), null, CoordinationPhase.Speculating);
        Begin(context);
    }

    private KvError NotReached(IActorContext context, QuorumObstacle obstacle, Func<int, bool> isMissing)
    {
        context.Count(Counter.QuorumFailures);
        Quorum quorum = Plan.Quorum;
        return QuorumErrors.ReadFailed(
            new QuorumFacts(quorum.R, Plan.Owners.Count, Tally.Counted, obstacle, quorum.Timeout, Plan.NamesWhere(isMissing)),
            Tally.SawCorruption);
    }

    private void Fail(IActorContext context, KvError error)
    {
        context.Send(Plan.ReplyTo, new GetResponse(error));
        Finish(context);
    }

    private void Finish(IActorContext context)
    {
        context.Send(Plan.Gateway, new RequestEnded(RequestKind.Read, _latency, _beganUnder));
        HasEnded = true;
    }
}
