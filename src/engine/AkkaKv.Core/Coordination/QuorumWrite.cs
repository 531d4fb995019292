using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Coordination;

/// <summary>
/// The write of one key, on a node that owns it. The local replica makes the dot and stores the object; then <see cref="WriteCopies"/>
/// brings the merged object to the other owners. The client gets its reply when W copies are durable.
/// </summary>
/// <remarks>
/// A refusal before the local replica staged anything is <see cref="KvOutcome.NotAttempted"/>; a failure after that is
/// <see cref="KvOutcome.Indeterminate"/>. Nothing leaves this node before the dot is durable here, unless a crash ends its
/// writer id (<see cref="DotAllocator.PeekEarly"/>).
/// While the cluster's members change, the write goes to the owners of both halves of the ring, and the quorum is joint. A
/// replica that knows a newer ring refuses; then the write is planned again by that ring, within its deadline.
/// Source: Dynamo, DeCandia et al. 2007, sections 4.5 and 4.6.
/// </remarks>
/// <param name="late">The time after which fallbacks replace silent owners.</param>
public sealed class QuorumWrite(RequestPlan plan, WriteContent write, TimeSpan late) : KeyQuorum
{
    private readonly long _beganUnder = plan.Epoch;
    private WriteCopies _copies = new(plan);
    private NewerRingWait _newerRing;
    private ReplicaPutResponse? _put;
    private EarlyCopies? _early;
    private TimeSpan _startedAt;
    private TimeSpan? _latency;

    private RequestPlan Plan => _copies.Plan;

    private WriteTally Tally => _copies.Tally;

    private TimeSpan Deadline => _startedAt + Plan.Quorum.Timeout;

    internal override void Start(IActorContext context, ulong firstTicket)
    {
        Invariant.Require(Plan.Owners.Contains(context.Self.Node), "a write is coordinated by an owner of its key", context.Self);
        (_startedAt, _copies.FirstTicket) = (context.Now, firstTicket);
        if (Plan.WriteShortage()?.WithShortageOf(context) is { } shortage)
        {
            context.Count(Counter.Shortages);
            Fail(context, shortage);
            Finish(context);
            return;
        }

        DueAt = Deadline;
        int rank = Plan.Owners.RankOf(context.Self.Node);
        ulong ticket = _copies.TicketOf(rank);
        Tally.AskOwner(rank);
        context.Send(
            Plan.ReplicaOf(rank),
            new ReplicaPutRequest(Plan.Key, write.Context, write.Value, write.LastWriteWins, ticket, context.Self, Plan.Epoch)
            {
                IsClockAhead = write.IsClockAhead,
                CopiedAtMillis = write.CopiedAtMillis,
                MayLeaveEarly = Plan.MayOverlapSyncs && !write.IsStructured,
            });
    }

    internal override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case ReplicaPutStaged staged: _early = new EarlyCopies(context, Plan, staged, _copies.FirstTicket); break;
            case ReplicaMergeResponse done when _early is not null: _early.Responses.Add(done); break;
            case ReplicaPutResponse done: OnPutDone(context, done); break;
            case ReplicaMergeResponse done: OnMergeDone(context, done); break;
            case RingChanged changed: OnRing(context, changed.Ring); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    internal override void OnDue(IActorContext context)
    {
        if (DueAt < Deadline)
            OnLate(context);
        else
            OnDeadline(context);
    }

    private void OnPutDone(IActorContext context, ReplicaPutResponse done)
    {
        if (done.Outcome == ReplicaOutcome.OlderRing)
        {
            _newerRing.Ask(context, Plan, context.Self.Node);
            return;
        }

        if (done.Outcome == ReplicaOutcome.InsufficientStorage)
            context.Send(Plan.Gateway, new DiskWasFull(context.Self.Node));
        if (done.Outcome != ReplicaOutcome.Done)
        {
            Refuse(context, done);
            return;
        }

        if (done.IsUploadStep)
        {
            var receipt = new WriteReceipt(Tag: null, Context: null, Siblings: 0, Plan.Report(1, 1, context.Self.Node));
            context.Send(Plan.ReplyTo, new PutResponse(receipt, Plan.ReplyTicket));
            Finish(context);
            return;
        }

        (_put, _copies.Object) = (done, done.Object);
        context.Count(Counter.ConflictingWrites, done.Siblings > 1 ? 1 : 0);
        int own = Plan.Targets.RankOf(context.Self.Node);
        Tally.Acknowledge(own);

        // An early copy may be gone although its owner has acknowledged it:
        // 1. The owner stores the copy while this replica still syncs, and then loses its disk.
        // 2. It refills from this replica, which does not show the write yet.
        // So after such a miss all owners get the object again, under new tickets.
        if (done.WasMissed)
            (_early, _copies.FirstTicket) = (null, _copies.UnusedTicket);
        Distribute(context);
        for (int at = 0; at < _early?.Responses.Count && !Tally.IsComplete; at++)
            OnMergeDone(context, _early.Responses[at]);
        _early = null;
    }

    private void Distribute(IActorContext context)
    {
        _copies.Distribute(context, haveLeft: _early is not null);
        Settle(context);
        if (!_copies.IsAnswered && !Plan.Quorum.Strict)
            WaitForLate(context);
    }

    private void OnMergeDone(IActorContext context, ReplicaMergeResponse done)
    {
        int rank = Tally.RankOf(done.Ticket - _copies.FirstTicket);
        if (_put is null || rank < 0)
            return; // No request with this ticket was sent by the present plan.
        int slot = (int)(done.Ticket - _copies.FirstTicket);
        NodeId sender = _copies.NodeOf(slot);
        if (done.Outcome == ReplicaOutcome.InsufficientStorage)
            context.Send(Plan.Gateway, new DiskWasFull(sender));
        if (done.KeepsRenewal && write is { Value.IsTombstone: true, LastWriteWins: false })
            Fail(context, UpdateErrors.RenewedElsewhere());
        if (done.Outcome == ReplicaOutcome.Done)
            Tally.Acknowledge(slot);
        else if (Tally.Fail(slot))
            Replace(context, rank, sender, done.Outcome);
        Settle(context);
    }

    // A vector too long would still be too long when a hint arrived, so give up on this rank. Any other failure may have passed by
    // then, a damaged record included, because the replica heals it: leave a hint. If the ring was too old, the rank stays open: the
    // plan by the newer ring decides which node holds it.
    private void Replace(IActorContext context, int rank, NodeId sender, ReplicaOutcome outcome)
    {
        if (outcome == ReplicaOutcome.OlderRing)
            _newerRing.Ask(context, Plan, sender);
        else if (outcome == ReplicaOutcome.TooManyWriters)
            Tally.GiveUp(rank);
        else
            _copies.StandInFor(context, rank);
    }

    // A fallback may be silent, too; then the next timer replaces it.
    private void OnLate(IActorContext context)
    {
        DueAt = Deadline;
        int sent = _copies.ReplaceSilent(context);
        context.Count(Counter.SpeculativeHints, sent);
        if (sent > 0)
            WaitForLate(context);
    }

    private void WaitForLate(IActorContext context) => DueAt = context.Now + late < Deadline ? context.Now + late : Deadline;

    private void Settle(IActorContext context)
    {
        if (!_copies.IsAnswered && Tally.IsReached)
            Answer(context);
        else if (!_copies.IsAnswered && Tally.IsHopeless)
            Fail(context, NotReached(context, QuorumObstacle.Refused));
        if (Tally.IsComplete)
            Finish(context);
    }

    // An owner that never replied may have missed the write: a hint brings it.
    private void OnDeadline(IActorContext context)
    {
        if (!_copies.IsAnswered)
            Fail(context, NotReached(context, _newerRing.IsPending ? QuorumObstacle.OlderRing : QuorumObstacle.Silent));
        for (int rank = 0; rank < Plan.Targets.Count && _put is not null; rank++)
        {
            if (Tally.IsOpen(rank))
                _copies.StandInFor(context, rank);
        }

        Finish(context);
    }

    private void Answer(IActorContext context)
    {
        // The vector covers all earlier writes of its writer ids, siblings included that the client never read. So the client gets
        // a context only if its value is the only one; otherwise it must read the siblings before it writes again.
        // A structured value includes the writes of others, so its context serves only later updates, and its dot is not its tag.
        CausalContext? token = (_put!.Siblings == 1 || write.IsStructured) && !write.WithoutContext
            ? Plan.Seal.Seal(Plan.Key, _put.Context, onlyForUpdates: write.IsStructured)
            : null;
        int ofOtherDatacenters = Plan.Quorum.VotesIn(Plan.Ring) - Plan.Quorum.W;
        QuorumReport report = Plan.Report(Plan.Quorum.W + ofOtherDatacenters, Tally.Got + ofOtherDatacenters, context.Self.Node);
        int values = write.Value.IsTombstone ? _put.Siblings - 1 : _put.Siblings;
        var receipt = new WriteReceipt(write.IsStructured ? null : _put.Dot.ToString(), token, values, report) { Results = _put.Results };
        context.Send(Plan.ReplyTo, new PutResponse(receipt, Plan.ReplyTicket));
        _copies.IsAnswered = true;
        _latency = context.Now - _startedAt;
        DueAt = Deadline;
    }

    private void Fail(IActorContext context, KvError error)
    {
        if (!_copies.IsAnswered)
            context.Send(Plan.ReplyTo, new PutResponse(error, Plan.ReplyTicket));
        _copies.IsAnswered = true;
        DueAt = Deadline;
    }

    private void Finish(IActorContext context)
    {
        context.Send(Plan.Gateway, new RequestEnded(RequestKind.Write, _latency, _beganUnder));
        HasEnded = true;
    }

    // If nothing was staged, another owner may take the write: this node's disk is full or failed, its record of the key is damaged,
    // the node is busy, or its writer id would make the key's vector too long. A forwarded write goes back to the node that
    // forwarded it, because that node knows which owners it has asked.
    private void Refuse(IActorContext context, ReplicaPutResponse done)
    {
        // A node that knows its disk to be full does not count itself.
        int own = Plan.IsReachable(context.Self.Node) ? 1 : 0;
        bool isElsewherePossible = Plan.ReachableOwners > own
            && (done.Refusal is { Retryable: true } || done.Outcome is ReplicaOutcome.Busy or ReplicaOutcome.ReadOnly
                or ReplicaOutcome.InsufficientStorage or ReplicaOutcome.Corrupt or ReplicaOutcome.TooManyWriters);
        if (isElsewherePossible && !write.IsForwarded)
            context.Send(Plan.Gateway, new WriteHandBack(Plan, write, context.Now - _startedAt, IsElsewhere: true));
        else
            RefuseFinally(context, done);
        Finish(context);
    }

    private void RefuseFinally(IActorContext context, ReplicaPutResponse done)
    {
        if (done.Outcome is ReplicaOutcome.Busy or ReplicaOutcome.BusyUnsure)
            context.Count(Counter.ShedRequests);
        Fail(context, WriteRefusals.Of(done, context.Self.Node).WithShortageOf(context));
    }

    private KvError NotReached(IActorContext context, QuorumObstacle obstacle)
    {
        context.Count(Counter.QuorumFailures);
        bool isRefused = _put is null && _newerRing.IsPending;
        return isRefused
            ? QuorumErrors.WriteNotBegun(Plan.Quorum.W, obstacle, Plan.Quorum.Timeout)
            : WriteFailures.NotReached(Plan, Tally, obstacle);
    }

    // A change of members can overtake the write:
    // 1. A replica adopts a newer ring, and refuses a request of this plan.
    // 2. If that was the own replica, there is no dot yet, and the gateway plans the write again.
    // 3. Otherwise the same object goes to the owners by the newer ring: a second dot would be a second value.
    private void OnRing(IActorContext context, RingSnapshot ring)
    {
        if (!_newerRing.TryEnd(Plan, ring))
            return;
        if (_put is not null && !ring.Buckets.IsRetired(Plan.Key))
        {
            Replan(context, ring);
            return;
        }

        // The object of an emptied bucket holds values that are gone, so only the write itself is made again.
        if (!_copies.IsAnswered)
            context.Send(Plan.Gateway, new WriteHandBack(Plan, write, context.Now - _startedAt, IsElsewhere: false));
        Finish(context);
    }

    private void Replan(IActorContext context, RingSnapshot ring)
    {
        _copies = new(Plan.Under(ring)) { FirstTicket = _copies.UnusedTicket, Object = _copies.Object, IsAnswered = _copies.IsAnswered };
        int own = Plan.Targets.RankOf(context.Self.Node);
        if (own >= 0)
        {
            Tally.AskOwner(own);
            Tally.Acknowledge(own);
        }

        DueAt = Deadline;
        Distribute(context);
    }
}
