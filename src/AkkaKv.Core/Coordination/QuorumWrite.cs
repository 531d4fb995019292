using System.Numerics;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Coordination;

/// <summary>
/// The write of one key, on a node that owns it. The local replica makes the dot and stores the object; then the merged
/// object goes to the other owners. The client gets its reply when W copies are durable. If an owner is down, refuses or is
/// late, the next healthy node of the walk stores the object as a hint for the owner.
/// </summary>
/// <remarks>
/// A refusal before the local replica staged anything is <see cref="KvOutcome.NotAttempted"/>; a failure after that is
/// <see cref="KvOutcome.Indeterminate"/>. Nothing leaves this node before the dot is durable here, unless a crash ends its
/// writer id (<see cref="DotAllocator.PeekEarly"/>).
/// In a strict quorum hints are stored as well, but do not count.
/// While the cluster's members change, the write goes to the owners of both halves of the ring, and the quorum is joint. A
/// replica that knows a newer ring refuses; then the write is planned again by that ring, within its deadline.
/// Source: Dynamo, DeCandia et al. 2007, sections 4.5 and 4.6.
/// </remarks>
/// <param name="late">The time after which fallbacks replace silent owners.</param>
public sealed class QuorumWrite(RequestPlan plan, WriteContent write, TimeSpan late) : KeyQuorum
{
    private const ulong NoSlot = ulong.MaxValue;

    private readonly long _beganUnder = plan.Epoch;
    private RequestPlan _plan = plan;
    private WriteTally _tally = TallyOf(plan);
    private FallbackWalk _fallbacks = new(plan);

    // The fallbacks that were asked, in the order of their slots, which follow those of the targets.
    private NodeId[] _standIns = [];
    private ulong _firstTicket;
    private NewerRingWait _newerRing;
    private ReplicaPutResponse? _put;
    private EarlyCopies? _early;

    // The ranks of the owners that hold the write and nothing that it does not include, as a set of bits.
    private uint _replaced;
    private TimeSpan _startedAt;
    private TimeSpan? _latency;
    private bool _answered;

    private TimeSpan Deadline => _startedAt + _plan.Quorum.Timeout;

    internal override void Start(IActorContext context, ulong firstTicket)
    {
        Invariant.Require(_plan.Owners.Contains(context.Self.Node), "a write is coordinated by an owner of its key", context.Self);
        (_startedAt, _firstTicket) = (context.Now, firstTicket);
        if (_plan.WriteShortage()?.WithShortageOf(context) is { } shortage)
        {
            context.Count(Counter.Shortages);
            Fail(context, shortage);
            Finish(context);
            return;
        }

        DueAt = Deadline;
        int rank = _plan.Owners.RankOf(context.Self.Node);
        _tally.AskOwner(rank);
        context.Send(
            _plan.ReplicaOf(rank),
            new ReplicaPutRequest(_plan.Key, write.Context, write.Value, write.LastWriteWins, TicketOf(rank), context.Self, _plan.Epoch)
            {
                IsClockAhead = write.IsClockAhead,
                ReplacesOlder = write.ReplacesOlder,
                CopiedAtMillis = write.CopiedAtMillis,
                MayLeaveEarly = _plan.MayOverlapSyncs && !write.IsStructured,
            });
    }

    internal override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case ReplicaPutStaged staged: _early = new EarlyCopies(context, _plan, staged, _firstTicket); break;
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
            _newerRing.Ask(context, _plan, context.Self.Node);
            return;
        }

        if (done.Outcome == ReplicaOutcome.InsufficientStorage)
            context.Send(_plan.Gateway, new DiskWasFull(context.Self.Node));
        if (done.Outcome != ReplicaOutcome.Done)
        {
            Refuse(context, done);
            return;
        }

        if (done.IsUploadStep)
        {
            var receipt = new WriteReceipt(Tag: null, Context: null, Siblings: 0, _plan.Report(1, 1, context.Self.Node));
            context.Send(_plan.ReplyTo, new PutResponse(receipt, _plan.ReplyTicket));
            Finish(context);
            return;
        }

        _put = done;
        context.Count(Counter.ConflictingWrites, done.Siblings > 1 ? 1 : 0);
        int own = _plan.Targets.RankOf(context.Self.Node);
        _tally.Acknowledge(own);
        _replaced = done.IsRefilling ? 0 : 1u << own;

        // An owner may have stored its copy, lost it, and found none here. Then all get it again.
        if (done.WasMissed)
            (_early, _firstTicket) = (null, _firstTicket + (ulong)_tally.Slots);
        Distribute(context);
        for (int at = 0; at < _early?.Responses.Count && !_tally.IsComplete; at++)
            OnMergeDone(context, _early.Responses[at]);
        _early = null;
    }

    private void Distribute(IActorContext context)
    {
        for (int rank = 0; rank < _plan.Targets.Count; rank++)
        {
            if (_tally.HasAcknowledged(rank))
                continue;
            if (_plan.IsReachable(rank))
                SendTo(context, rank);
            else
                StandInFor(context, rank);
        }

        Settle(context);
        if (!_answered && !_plan.Quorum.Strict)
            WaitForLate(context);
    }

    private void SendTo(IActorContext context, int rank)
    {
        _tally.AskOwner(rank);
        if (_early is not null)
            return;
        context.Send(_plan.ReplicaOf(rank), new ReplicaMergeRequest(_plan.Key, _put!.Object, TicketOf(rank), context.Self, _plan.Epoch));
    }

    private void OnMergeDone(IActorContext context, ReplicaMergeResponse done)
    {
        int rank = _tally.RankOf(done.Ticket - _firstTicket);
        if (_put is null || rank < 0)
            return; // No request with this ticket was sent by the present plan.
        int slot = (int)(done.Ticket - _firstTicket);
        int targets = _plan.Targets.Count;
        NodeId sender = slot < targets ? _plan.Targets[slot] : _standIns[slot - targets];
        if (done.Outcome == ReplicaOutcome.InsufficientStorage)
            context.Send(_plan.Gateway, new DiskWasFull(sender));
        if (done is { Outcome: ReplicaOutcome.Done, HeldNothingElse: true } && slot < _plan.Owners.Count)
            _replaced |= 1u << slot;
        if (done.KeepsRenewal && write is { Value.IsTombstone: true, LastWriteWins: false })
            Fail(context, UpdateErrors.RenewedElsewhere());
        if (done.Outcome == ReplicaOutcome.Done)
            _tally.Acknowledge(slot);
        else if (_tally.Fail(slot))
            Replace(context, rank, sender, done.Outcome);
        Settle(context);
    }

    // A vector too long would still be too long when a hint arrived, so give up on this rank. Any other failure may have passed by
    // then, a damaged record included, because the replica heals it: leave a hint. If the ring was too old, the rank stays open: the
    // plan by the newer ring decides which node holds it.
    private void Replace(IActorContext context, int rank, NodeId sender, ReplicaOutcome outcome)
    {
        if (outcome == ReplicaOutcome.OlderRing)
            _newerRing.Ask(context, _plan, sender);
        else if (outcome == ReplicaOutcome.TooManyWriters)
            _tally.GiveUp(rank);
        else
            StandInFor(context, rank);
    }

    // The next healthy node stores the object for the owner. If none is left, this node does: it has a copy already, so the
    // hint does not count. Neither does any hint in a strict quorum.
    private void StandInFor(IActorContext context, int rank)
    {
        bool isOther = _fallbacks.TryTakeFor(rank, out NodeId node);
        if (isOther && !_plan.Quorum.Strict && !IsHeadEnough(rank) && TryAskStandIn(context, node, rank))
            return;

        // A hint that does not count needs only the head of a paged value, which leads its owner to all changes.
        SendHint(context, isOther ? node : context.Self.Node, rank, NoSlot, ObjectHead.WithoutEdit(_put!.Object));
        _tally.GiveUp(rank);
    }

    private bool TryAskStandIn(IActorContext context, NodeId node, int rank)
    {
        if (PageStore.ForFallback(context, _plan.Key, _put!.Object) is not { IsEmpty: false } whole)
            return false;
        _standIns = [.. _standIns, node];
        SendHint(context, node, rank, TicketOf(_tally.AskStandIn(rank)), whole);
        return true;
    }

    private void SendHint(IActorContext context, NodeId node, int rank, ulong slot, ReadOnlyMemory<byte> hint) => context.Send(
        _plan.HintsOf(node),
        new HintStoreRequest(_plan.Targets[rank], _plan.Key, hint, slot, context.Self).Under(_plan.Ring, _plan.Quorum.N));

    private bool IsHeadEnough(int rank) => ObjectHead.NeedsPages(_put!.Object)
        && (_answered || (!_plan.IsReachable(rank) && _tally.Quorum.IsReachedBy(_plan.ReachableRanks())));

    // A slow owner is handled like one that is down: fallbacks replace as many of the silent owners as the quorum still needs.
    // A fallback may be silent, too; then the next timer replaces it.
    private void OnLate(IActorContext context)
    {
        DueAt = Deadline;
        int sent = 0;
        uint expected = _tally.Held;
        for (int rank = 0; rank < _plan.Targets.Count; rank++)
        {
            if (!_tally.Quorum.Needs(rank, expected) || !_tally.IsSilent(rank) || !_fallbacks.TryTakeFor(rank, out NodeId node)
                || !TryAskStandIn(context, node, rank))
                continue;
            expected |= 1u << rank;
            sent++;
        }

        context.Count(Counter.SpeculativeHints, sent);
        if (sent > 0)
            WaitForLate(context);
    }

    private void WaitForLate(IActorContext context) => DueAt = context.Now + late < Deadline ? context.Now + late : Deadline;

    private void Settle(IActorContext context)
    {
        if (!_answered && _tally.IsReached)
            Answer(context);
        else if (!_answered && _tally.IsHopeless)
            Fail(context, NotReached(context, QuorumObstacle.Refused));
        if (_tally.IsComplete)
            Finish(context);
    }

    // An owner that never replied may have missed the write: a hint brings it.
    private void OnDeadline(IActorContext context)
    {
        if (!_answered)
            Fail(context, NotReached(context, _newerRing.IsPending ? QuorumObstacle.OlderRing : QuorumObstacle.Silent));
        for (int rank = 0; rank < _plan.Targets.Count && _put is not null; rank++)
        {
            if (_tally.IsOpen(rank))
                StandInFor(context, rank);
        }

        Finish(context);
    }

    private void Answer(IActorContext context)
    {
        // The vector covers all earlier writes of its writer ids, siblings included that the client never read. So the client gets
        // a context only if its value is the only one; otherwise it must read the siblings before it writes again.
        // A structured value includes the writes of others, so its context serves only later updates, and its dot is not its tag.
        CausalContext? token = (_put!.Siblings == 1 || write.IsStructured) && !write.WithoutContext
            ? _plan.Seal.Seal(_plan.Key, _put.Context, onlyForUpdates: write.IsStructured)
            : null;
        int ofOtherDatacenters = _plan.Quorum.VotesIn(_plan.Ring) - _plan.Quorum.W;
        QuorumReport report = _plan.Report(_plan.Quorum.W + ofOtherDatacenters, _tally.Got + ofOtherDatacenters, context.Self.Node);
        int values = write.Value.IsTombstone ? _put.Siblings - 1 : _put.Siblings;
        var receipt = new WriteReceipt(write.IsStructured ? null : _put.Dot.ToString(), token, values, report)
        {
            ReplacedAll = HasReplacedAll,
            Results = _put.Results,
        };
        context.Send(_plan.ReplyTo, new PutResponse(receipt, _plan.ReplyTicket));
        _answered = true;
        _latency = context.Now - _startedAt;
        DueAt = Deadline;
    }

    // As in a read, one owner alone is not believed: it may have lost its disk.
    private bool HasReplacedAll => write.ReplacesOlder && _put!.Siblings == 1 && !_plan.Quorum.Named.IsByDatacenter
        && BitOperations.PopCount(_replaced) >= Math.Max(_plan.Quorum.R, Math.Min(2, _plan.Owners.Count));

    private void Fail(IActorContext context, KvError error)
    {
        if (!_answered)
            context.Send(_plan.ReplyTo, new PutResponse(error, _plan.ReplyTicket));
        _answered = true;
        DueAt = Deadline;
    }

    private void Finish(IActorContext context)
    {
        context.Send(_plan.Gateway, new RequestEnded(RequestKind.Write, _latency, _beganUnder));
        HasEnded = true;
    }

    // If nothing was staged, another owner may take the write: this node's disk is full or failed, its record of the key is damaged,
    // the node is busy, or its writer id would make the key's vector too long. A forwarded write goes back to the node that
    // forwarded it, because that node knows which owners it has asked.
    private void Refuse(IActorContext context, ReplicaPutResponse done)
    {
        // A node that knows its disk to be full does not count itself.
        int own = _plan.IsReachable(context.Self.Node) ? 1 : 0;
        bool isElsewherePossible = _plan.ReachableOwners > own
            && (done.Refusal is { Retryable: true } || done.Outcome is ReplicaOutcome.Busy or ReplicaOutcome.ReadOnly
                or ReplicaOutcome.InsufficientStorage or ReplicaOutcome.Corrupt or ReplicaOutcome.TooManyWriters);
        if (isElsewherePossible && !write.IsForwarded)
            context.Send(_plan.Gateway, new WriteHandBack(_plan, write, context.Now - _startedAt, IsElsewhere: true));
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
            ? QuorumErrors.WriteNotBegun(_plan.Quorum.W, obstacle, _plan.Quorum.Timeout)
            : WriteFailures.NotReached(_plan, _tally, obstacle);
    }

    // Before the dot was made, nothing has happened: the gateway plans the write again. After it there is one object, and the
    // owners by the newer ring must hold it as well: a second dot would be a second value.
    private void OnRing(IActorContext context, RingSnapshot ring)
    {
        if (!_newerRing.TryEnd(_plan, ring))
            return;
        if (_put is not null && !ring.Buckets.IsRetired(_plan.Key))
        {
            Replan(context, ring);
            return;
        }

        // The object of an emptied bucket holds values that are gone, so only the write itself is made again.
        if (!_answered)
            context.Send(_plan.Gateway, new WriteHandBack(_plan, write, context.Now - _startedAt, IsElsewhere: false));
        Finish(context);
    }

    private void Replan(IActorContext context, RingSnapshot ring)
    {
        _firstTicket += (ulong)_tally.Slots;
        _plan = _plan.Under(ring);
        _tally = TallyOf(_plan);
        _fallbacks = new FallbackWalk(_plan);
        _standIns = [];
        _replaced = 0;
        int own = _plan.Targets.RankOf(context.Self.Node);
        if (own >= 0)
        {
            _tally.AskOwner(own);
            _tally.Acknowledge(own);
        }

        DueAt = Deadline;
        Distribute(context);
    }

    private ulong TicketOf(int slot) => _firstTicket + (ulong)slot;

    private static WriteTally TallyOf(RequestPlan plan) => new(plan.WriteQuorum, plan.Targets.Count);
}
