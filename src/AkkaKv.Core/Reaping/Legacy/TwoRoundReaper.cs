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
/// It is the partition's actor at every level. It passes the other messages to its successor, and the news from level 4 on.
/// </remarks>
internal sealed class TwoRoundReaper(ReapOptions options, ReapView view, ReapActor successor) : Actor
{
    private readonly AgreedKeys _agreed = new(options.Grace, options.AgreedMax);
    private readonly SortedDictionary<ulong, ReapInquiry> _inquiries = [];
    private ReapSweep? _sweep;
    private ReapRound? _round;
    private bool _isRoundVoid;
    private ReapStatusResponse? _last;
    private TimerId _sweepTimer;
    private TimerId _roundTimer;
    private ulong _boot;
    private ulong _nextTicket;
    private ulong _reading;
    private StoreKey? _readingKey;

    private RingSnapshot Ring => view.Ring!;

    private bool IsRetired => view.Ring is { Capabilities.PromptReaping: true };

    private bool IsSettled => view.IsSettled && !IsRetired;

    private string? Obstacle => IsRetired ? ReapReasons.Changing : view.Obstacle;

    private TimeSpan SweepInterval => options.IntervalOf(view.IsShortOfSpace);

    private ulong ViewHash => StableHash.Of(
        BitConverter.GetBytes(Ring.Epoch), StableHash.Of(BitConverter.GetBytes(view.Reachability!.Version), _boot));

    /// <param name="isSettled">False when a membership change was in progress in the newest configuration that the node knows.</param>
    public static TwoRoundReaper WithSuccessor(ReapOptions options, bool isSettled)
    {
        var view = new ReapView(isSettled);
        return new((options.BelowLevel4 ?? options) with { ShortGrace = options.ShortGrace }, view, new ReapActor(options, view));
    }

    public override void Start(IActorContext context)
    {
        successor.Start(context);
        _boot = context.Random.NextUInt64();

        // A response to a request from before a restart must not match a ticket of a new request.
        _nextTicket = _boot >> 16;
        _sweepTimer = context.StartTimer(SweepInterval * context.Random.NextDouble(), new SweepDue());
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case RingChanged or ReachabilityChanged or ReapingAllowed or SpaceChanged: OnNews(context, message); break;
            case SweepDue: OnSweepDue(context); break;
            case StoreScanResponse done: OnScanned(context, done); break;
            case StoreReadResponse done: OnStoreReadDone(context, done); break;
            case ReapCheckRequest check: OnCheck(context, check); break;
            case ReplicaMergeResponse done: OnFloorRaised(context, done); break;
            case ReplicaExpireResponse done: context.Count(Counter.KeysExpired, done.IsFreed ? 1 : 0); break;
            case ReapCheckResponse done: OnCheckDone(context, done); break;
            case RoundTimeout timeout: OnRoundTimeout(context, timeout.Round); break;
            case ReapForget forget: OnForget(context, forget.Key); break;
            case ReapStatusRequest request when !IsRetired: context.Send(request.ReplyTo, Status(context)); break;
            default: successor.Receive(context, message); break;
        }
    }

    private static int PartitionOf(IActorContext context) => (int)context.Self.Number;

    private bool IsFirstOwner(IActorContext context) => Ring.OwnersOf(PartitionOf(context))[0] == context.Self.Node;

    private void OnNews(IActorContext context, Message news)
    {
        (long? epoch, bool wasSettled) = (view.Ring?.Epoch, view.IsSettled);
        view.Take(news, context.Now);

        // Agreements of other members, or from before a membership change, are void.
        if (view.Ring?.Epoch != epoch || view.IsSettled != wasSettled)
        {
            _agreed.Clear();
            _isRoundVoid = true;
        }

        // The first owner may have space, so this node sweeps too. Each sweeper needs its own two agreements.
        if (news is SpaceChanged { IsShort: true } && _sweep is null)
        {
            context.CancelTimer(_sweepTimer);
            SweepLater(context);
        }

        if (IsRetired)
            successor.Receive(context, news);
    }

    private void OnSweepDue(IActorContext context)
    {
        if (!IsSettled || view.Reachability is null || !(view.IsShortOfSpace || IsFirstOwner(context)))
        {
            _agreed.Clear();
            _last = null;
            SweepLater(context);
            return;
        }

        _sweep = new ReapSweep { ShortGrace = view.IsShortOfSpace ? options.ShortGrace : null };
        Scan(context, 0);
    }

    private void Scan(IActorContext context, long cursor)
    {
        int partition = PartitionOf(context);
        ulong first = Token.FirstOf(partition, Ring.Partitions).Value;
        ulong last = Token.LastOf(partition, Ring.Partitions).Value;

        // Frequent sweeps must not read every record. At a lower level expired keys have no markers, so the store takes them for live.
        bool onlyDead = _sweep!.ShortGrace is not null && Ring.Capabilities.ExpiryMarkers;
        context.SendToStore(new StoreScanRequest(first, last, cursor, 0, context.Self) { OnlyDead = onlyDead });
    }

    private void OnScanned(IActorContext context, StoreScanResponse done)
    {
        (_sweep!.Unread, _sweep.Cursor) = (new(done.Keys), done.NextCursor);
        Continue(context);
    }

    // Handles one key per message, so that other actors on the loop run in between.
    private void Continue(IActorContext context)
    {
        if (_sweep!.Batch.Count >= options.BatchKeysMax)
            AskMembers(context);
        else if (_sweep.Unread.TryDequeue(out StoreKey? key))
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
        context.SendToStore(new StoreReadRequest(key, _reading, context.Self));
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
            context, key, done.Object, set => TwoRoundRules.Judge(set, context.WallNow, options), unreadable: default);
        if (!isDead)
            return;
        _sweep!.Dead++;
        var dead = new DeadKey(key, TwoRoundRules.VersionOf(done.Object));
        if (_agreed.IsWaiting(dead, context.Now, _sweep.ShortGrace is null ? null : shortGrace))
            _sweep.Waits.Add(ReapReasons.Grace);
        else
            _sweep.Batch.Add(dead);
    }

    private void AskMembers(IActorContext context)
    {
        if (Obstacle is { } obstacle)
        {
            // The status says by itself whether the members are being changed.
            _sweep!.Waits.Add(obstacle, IsSettled ? _sweep.Batch.Count : 0);
            _sweep.Batch.Clear();
            Continue(context);
            return;
        }

        NodeId[] members = [.. Ring.MembersInOrder.Select(member => member.Node)];
        (_round, _isRoundVoid) = (new ReapRound(_nextTicket++, [.. _sweep!.Batch], members), false);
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
        ulong views = AgreedKeys.ViewsOf(round);
        for (int i = 0; i < round.Keys.Count; i++)
        {
            ReapVerdict verdict = _isRoundVoid ? ReapVerdict.Unsure : round.VerdictOf(i);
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
        foreach (RingMember member in Ring.MembersInOrder)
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
        if (check.Keys.Count is 0 or > DeadKeysRequest.KeysMax || view.Ring is null || view.Reachability is null)
            return;
        if (check.Keys.Any(key => Ring.PartitionOf(key.Key) != PartitionOf(context)))
            return; // The sender's ring has another number of partitions. Without a response it removes nothing.
        if (Obstacle is not null || _inquiries.Count >= ReapOptions.ChecksMax)
        {
            ReapVerdict[] unsure = [.. Enumerable.Repeat(ReapVerdict.Unsure, check.Keys.Count)];
            context.Send(check.ReplyTo, new ReapCheckResponse(check.Round, context.Self.Node, ViewHash, unsure));
            return;
        }

        long passed = MarkerTime.PassedMillis(context, Ring, options.ShortGrace);
        var inquiry = new ReapInquiry(check, Ring.Owns(context.Self.Node, PartitionOf(context)), options.Grace, passed);
        ulong first = _nextTicket;
        _nextTicket += 2 * (ulong)check.Keys.Count;
        _inquiries.Add(first, inquiry);
        inquiry.Start(context, first);
    }

    private void OnInquiryRead(IActorContext context, StoreReadResponse done)
    {
        foreach ((ulong first, ReapInquiry inquiry) in _inquiries)
        {
            if (done.Ticket < first || done.Ticket >= first + (2 * (ulong)inquiry.Check.Keys.Count))
                continue;
            inquiry.Add(context, (int)(done.Ticket - first), done);
            if (inquiry.IsComplete && !inquiry.TryRaiseFloor(context, first, Ring))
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
        context.Send(inquiry.Check.ReplyTo, new ReapCheckResponse(inquiry.Check.Round, context.Self.Node, ViewHash, inquiry.Verdicts));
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
        view.Ring is null || IsSettled ? _last?.Waiting ?? [] : [new ReapWait(ReapReasons.Changing, _last?.Dead ?? 0)]);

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
