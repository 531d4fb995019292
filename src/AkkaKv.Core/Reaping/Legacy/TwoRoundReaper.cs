using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Reaping.Legacy;

/// <summary>
/// The reaper below format level 4, where members cannot say how long they have held a tombstone. The partition's first owner sweeps its
/// keys and asks all members about the dead ones. A key on which all agree twice, a grace period apart, is removed on every member.
/// </summary>
/// <remarks>
/// <see cref="AgreedKeys"/> explains why two agreements are enough. The ring's epoch is part of each member's view, so a change between
/// two agreements restarts the grace period.
/// </remarks>
internal sealed class TwoRoundReaper(ReapOptions options, bool isSettled)
{
    private readonly AgreedKeys _agreed = new(options.Grace, options.AgreedMax);
    private readonly SortedDictionary<ulong, ReapInquiry> _inquiries = [];
    private RingSnapshot? _ring;
    private ReachabilitySnapshot? _reachability;
    private ReapSweep? _sweep;
    private ReapRound? _round;
    private ReapStatusResponse? _last;
    private bool _isAllowed = isSettled;
    private bool _isShortOfSpace;
    private TimerId _sweepTimer;
    private TimerId _roundTimer;
    private ulong _boot;
    private ulong _nextTicket;
    private ulong _reading;
    private StoreKey? _readingKey;

    public void Start(IActorContext context)
    {
        _boot = context.Random.NextUInt64();

        // A response to a request from before a restart must not match a ticket of a new request.
        _nextTicket = _boot >> 16;
        _sweepTimer = context.StartTimer(SweepInterval * context.Random.NextDouble(), new SweepDue());
    }

    public void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case RingChanged changed: OnRing(changed.Ring); break;
            case ReapingAllowed allowed: OnAllowed(allowed.IsAllowed); break;
            case ReachabilityChanged changed: _reachability = changed.Snapshot; break;
            case SpaceChanged space: OnSpace(context, space.IsShort); break;
            case SweepDue: OnSweepDue(context); break;
            case StoreScanResponse done: OnScanned(context, done); break;
            case StoreReadResponse done: OnStoreReadDone(context, done); break;
            case ReapCheckRequest check: OnCheck(context, check); break;
            case ReplicaMergeResponse done: OnFloorRaised(context, done); break;
            case ReapCheckResponse done: OnCheckDone(context, done); break;
            case RoundTimeout timeout: OnRoundTimeout(context, timeout.Round); break;
            case ReapForget forget: OnForget(context, forget.Key); break;
            case ReapStatusRequest request: context.Send(request.ReplyTo, Status(context)); break;
            default: throw new InvariantException($"a reaper does not handle {message.GetType().Name}");
        }
    }

    private static int PartitionOf(IActorContext context) => (int)context.Self.Number;

    private static Address StoreOf(IActorContext context) => new(context.Self.Node, ActorRole.Store, 0);

    private bool IsSettled => _isAllowed && _ring is { Second: null, Capabilities.PromptReaping: false };

    private TimeSpan SweepInterval => options.IntervalOf(_isShortOfSpace);

    private bool IsFirstOwner(IActorContext context) => _ring!.OwnersOf(PartitionOf(context))[0] == context.Self.Node;

    // The first owner may have space, so this node sweeps too. Each sweeper needs its own two agreements.
    private void OnSpace(IActorContext context, bool isShort)
    {
        _isShortOfSpace = isShort;
        if (!isShort || _sweep is not null)
            return;
        context.CancelTimer(_sweepTimer);
        SweepLater(context);
    }

    private void OnRing(RingSnapshot ring)
    {
        if (_ring is not null && ring.Epoch != _ring.Epoch)
            ResetAgreements();
        _ring = ring;
    }

    private void OnAllowed(bool isAllowed)
    {
        if (isAllowed != _isAllowed)
            ResetAgreements();
        _isAllowed = isAllowed;
    }

    // Agreements of other members, or from before a membership change, are void.
    private void ResetAgreements()
    {
        _agreed.Clear();
        _round?.Void();
    }

    private void OnSweepDue(IActorContext context)
    {
        if (!IsSettled || _reachability is null || !(_isShortOfSpace || IsFirstOwner(context)))
        {
            _agreed.Clear();
            _last = null;
            SweepLater(context);
            return;
        }

        _sweep = new ReapSweep { ShortGrace = _isShortOfSpace ? options.ShortGrace : null };
        Scan(context, 0);
    }

    private void Scan(IActorContext context, long cursor)
    {
        int partition = PartitionOf(context);
        ulong first = Token.FirstOf(partition, _ring!.Partitions).Value;
        ulong last = Token.LastOf(partition, _ring.Partitions).Value;

        // Frequent sweeps must not read every record. At a lower level expired keys have no markers, so the store takes them for live.
        bool onlyDead = _sweep!.ShortGrace is not null && _ring.Capabilities.ExpiryMarkers;
        context.Send(StoreOf(context), new StoreScanRequest(first, last, cursor, 0, context.Self) { OnlyDead = onlyDead });
    }

    private void OnScanned(IActorContext context, StoreScanResponse done)
    {
        _sweep!.Take(done.Keys, done.NextCursor);
        Continue(context);
    }

    // Handles one key per message, so that other actors on the loop run in between.
    private void Continue(IActorContext context)
    {
        if (_sweep!.Batch.Count >= options.BatchKeysMax)
            AskMembers(context);
        else if (_sweep.TryNext(out StoreKey key))
            ReadNext(context, key);
        else if (_sweep.Cursor >= 0)
            Scan(context, _sweep.Cursor);
        else if (_sweep.Batch.Count > 0)
            AskMembers(context);
        else
            EndSweep(context);
    }

    private void ReadNext(IActorContext context, StoreKey key)
    {
        _readingKey = key;
        _reading = _nextTicket++;
        context.Send(StoreOf(context), new StoreReadRequest(key, _reading, context.Self));
    }

    private void OnStoreReadDone(IActorContext context, StoreReadResponse done)
    {
        if (_readingKey is { } key && done.Ticket == _reading)
        {
            _readingKey = null;
            Judge(context, key, done);
            Continue(context);
            return;
        }

        OnInquiryRead(context, done);
    }

    private void Judge(IActorContext context, StoreKey key, StoreReadResponse done)
    {
        (bool isDead, TimeSpan? shortGrace) = done.Outcome != StoreOutcome.Done ? default : PageStore.Examine(
            context, key, done.Object, set => DeadRule.Judge(set, context.WallNow, options), unreadable: default);
        if (!isDead)
            return;
        _sweep!.Dead++;
        var dead = new DeadKey(key, DeadRule.VersionOf(done.Object));
        if (_agreed.IsWaiting(dead, context.Now, _sweep.ShortGrace is null ? null : shortGrace))
            _sweep.Waits.Add(ReapReasons.Grace);
        else
            _sweep.Batch.Add(dead);
    }

    private void AskMembers(IActorContext context)
    {
        if (!IsSettled)
        {
            _sweep!.Waits.Add(ReapReasons.Changing, _sweep.Batch.Count);
            _sweep.Batch.Clear();
            Continue(context);
            return;
        }

        NodeId[] members = [.. _ring!.MembersInOrder.Select(member => member.Node)];
        string[] away = [.. members.Where(member => !_reachability!.IsReachable(member)).Select(member => member.Name)];
        if (away.Length > 0)
        {
            _sweep!.Waits.Add(ReapReasons.Unreachable(away), _sweep.Batch.Count);
            _sweep.Batch.Clear();
            Continue(context);
            return;
        }

        _round = new ReapRound(_nextTicket++, [.. _sweep!.Batch], members);
        _sweep.Batch.Clear();
        _roundTimer = context.StartTimer(options.AnswerTimeout, new RoundTimeout(_round.Number));
        foreach (NodeId member in members)
            context.Send(context.Self with { Node = member }, new ReapCheckRequest(_round.Number, _round.Keys, context.Self));
    }

    private void OnCheckDone(IActorContext context, ReapCheckResponse done)
    {
        if (_round is null || _round.Number != done.Round)
            return;
        _round.Add(done);
        if (_round.IsComplete)
            EndRound(context);
    }

    private void OnRoundTimeout(IActorContext context, ulong round)
    {
        if (_round?.Number == round)
            EndRound(context);
    }

    private void EndRound(IActorContext context)
    {
        context.CancelTimer(_roundTimer);
        ReapRound round = _round!;
        _round = null;
        ulong views = round.IsComplete ? round.Views : 0;
        for (int i = 0; i < round.Keys.Count; i++)
        {
            ReapVerdict verdict = round.VerdictOf(i);
            if (verdict != ReapVerdict.Agreed)
                _sweep!.Waits.Add(ReasonOf(verdict));
            else if (_agreed.Confirm(round.Keys[i], views, context.Now, _sweep!.ShortGrace))
                ForgetEverywhere(context, round.Keys[i]);
            else
                _sweep!.Waits.Add(ReapReasons.Grace);
        }

        Continue(context);
    }

    private void ForgetEverywhere(IActorContext context, DeadKey key)
    {
        foreach (RingMember member in _ring!.MembersInOrder)
            context.Send(context.Self with { Node = member.Node }, new ReapForget(key));
    }

    private void EndSweep(IActorContext context)
    {
        _agreed.EndSweep();
        _last = IsFirstOwner(context) ? new ReapStatusResponse(PartitionOf(context), _sweep!.Dead, _sweep.Waits.ToList()) : null;
        _sweep = null;
        SweepLater(context);
    }

    // A random interval, so that the partitions do not sweep at the same time.
    private void SweepLater(IActorContext context) =>
        _sweepTimer = context.StartTimer(SweepInterval * (0.75 + (0.5 * context.Random.NextDouble())), new SweepDue());

    private void OnCheck(IActorContext context, ReapCheckRequest check)
    {
        if (check.Keys.Count is 0 or > ReapCheckRequest.KeysMax || _ring is null || _reachability is null)
            return;
        if (check.Keys.Any(key => _ring.PartitionOf(key.Key) != PartitionOf(context)))
            return; // The sender's ring has another number of partitions. Without a response it removes nothing.
        bool reachesAll = _ring.MembersInOrder.All(member => _reachability.IsReachable(member.Node));
        if (!reachesAll || !IsSettled || _inquiries.Count >= ReapOptions.ChecksMax)
        {
            var unsure = new ReapVerdict[check.Keys.Count];
            Array.Fill(unsure, ReapVerdict.Unsure);
            context.Send(check.ReplyTo, new ReapCheckResponse(check.Round, context.Self.Node, View, unsure));
            return;
        }

        var inquiry = new ReapInquiry(check, _ring.Owns(context.Self.Node, PartitionOf(context)), options.Grace);
        ulong first = _nextTicket;
        _nextTicket += 2 * (ulong)check.Keys.Count;
        _inquiries.Add(first, inquiry);
        inquiry.Start(context, first);
    }

    private ulong View => StableHash.Of(
        BitConverter.GetBytes(_ring!.Epoch), StableHash.Of(BitConverter.GetBytes(_reachability!.Version), _boot));

    private void OnInquiryRead(IActorContext context, StoreReadResponse done)
    {
        foreach ((ulong first, ReapInquiry inquiry) in _inquiries)
        {
            if (done.Ticket < first || done.Ticket >= first + (2 * (ulong)inquiry.Check.Keys.Count))
                continue;
            inquiry.Add(context, (int)(done.Ticket - first), done);
            if (inquiry.IsComplete && !inquiry.TryRaiseFloor(context, first, _ring!))
                EndInquiry(context, first, inquiry);
            return;
        }

        throw new InvariantException($"a store answers only pending reads; found ticket {done.Ticket}");
    }

    private void OnFloorRaised(IActorContext context, ReplicaMergeResponse done)
    {
        ReapInquiry inquiry = _inquiries[done.Ticket];
        inquiry.OnFloorRaised(done);
        EndInquiry(context, done.Ticket, inquiry);
    }

    private void EndInquiry(IActorContext context, ulong first, ReapInquiry inquiry)
    {
        _inquiries.Remove(first);
        context.Send(inquiry.Check.ReplyTo, new ReapCheckResponse(inquiry.Check.Round, context.Self.Node, View, inquiry.Verdicts));
    }

    private void OnForget(IActorContext context, DeadKey key)
    {
        if (IsSettled)
            context.Send(context.Self with { Role = ActorRole.Replica }, new ReplicaForgetRequest(key.Key, key.Version, context.Self));
    }

    // The last sweep may be an hour old, so it does not say whether the members are being changed.
    private ReapStatusResponse Status(IActorContext context) => new(
        PartitionOf(context),
        _last?.Dead ?? 0,
        _ring is null || IsSettled
            ? [.. _last?.Waiting.Where(static wait => wait.Reason != ReapReasons.Changing) ?? []]
            : [new ReapWait(ReapReasons.Changing, _last?.Dead ?? 0)]);

    private static string ReasonOf(ReapVerdict verdict) => verdict switch
    {
        ReapVerdict.Differs => ReapReasons.Differs,
        ReapVerdict.Hinted => ReapReasons.Hinted,
        ReapVerdict.StillAlive => ReapReasons.StillAlive,
        _ => ReapReasons.Unsure,
    };

    private sealed record SweepDue : Message;

    private sealed record RoundTimeout(ulong Round) : Message;
}
