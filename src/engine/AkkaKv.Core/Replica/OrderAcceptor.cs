using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>A replica as a voter on the ordered writes of its partition. See ADR 84.</summary>
/// <remarks>
/// Invariant: a vote is granted only if the durable promise equals its term when the response is sent. So a read in a new term finds every
/// write for which this replica's vote counts in an older one.
/// </remarks>
internal sealed class OrderAcceptor(
    StagedRecords<SiblingSet, ReplicaChange> records, UnreadWrites unread, ReplicaPages pages,
    RingFence fence, RequestBound bound, int partitions)
{
    /// <summary>For this time after its last request, a primary is named to other candidates.</summary>
    public static readonly TimeSpan FollowTime = TimeSpan.FromSeconds(2);

    private const int CopiedBytesMax = 64 << 10;

    private StagedAccepts _staged = null!;
    private PageStore _pageStore = null!;
    private Address _self;
    private StoreKey? _termKey;
    private bool _mayVote;
    private bool _hasOrderedKeys;
    private NodeId? _primary;
    private NodeId? _via;
    private TimeSpan _heardAt;

    // A candidate has asked since the primary's last request.
    private bool _isChallenged;

    // 0 until the record of the term has been read.
    private ulong _promised;

    // The term of a prepare that is being written. A primary that was confirmed meanwhile would be deposed during its first write.
    private ulong _bid;

    // No replaceable object has a later term. The promise is no such bound, because a clearing removes it.
    private uint _acceptedTermMax;

    /// <summary>Counts the reads and scans that may have missed a staged write.</summary>
    public uint Lookups { get; private set; }

    public Completeness Completeness { get; set; }

    public ulong Promised => _promised;

    public void Start(IActorContext context) =>
        (_staged, _pageStore, _self) = (records.Accepts = StagedAccepts.Of(context), PageStore.Of(context), context.Self);

    public void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case OrderVoteRequest vote: OnVote(context, vote); break;
            case OutboxDue: _staged.Flush(context); break;
            case PreVoteRequest poll: OnPreVote(context, poll); break;
            case TermEnded ended: _primary = _primary == ended.Primary && ended.Term >= _promised ? null : _primary; break;
            case VotingAllowed allowed: (_mayVote, _hasOrderedKeys) = (true, !allowed.LacksOrderedKeys); break;
            default: throw new InvariantException($"an acceptor does not handle {message.GetType().Name}");
        }
    }

    /// <summary>The durable promise, if the store's copy of a key counts for a read by this ring; else 0.</summary>
    public ulong TermOfCopy(StoreKey key, long epoch) =>
        _hasOrderedKeys && Completeness == Completeness.Complete && !key.IsStrong && fence.Takes(epoch)
        && fence.Buckets.IsCurrent(key)
            ? _promised
            : 0;

    /// <summary>The object with which a read in this term would be granted, if that takes no wait; else null.</summary>
    public SiblingSet? Peek(IActorContext context, StoreKey key, ulong term, long epoch) =>
        TermOfCopy(key, epoch) == term && unread.IsAtRest(key) && ReadAtOnce(context, key, mayOpen: false) is { } set
        && OrderBallot.TermOf(set.Ballot) <= term
            ? set
            : null;

    /// <summary>The durable object if it is in memory; else null. Opening a paged one reads pages.</summary>
    public SiblingSet? ReadDurable(IActorContext context, StoreKey key) => ReadAtOnce(context, key, mayOpen: true);

    /// <summary>True when the index shows that <see cref="Peek"/> would find this small object.</summary>
    /// <remarks>An expired payload may be freed within a version. So a large one, which a write only names, must be read.</remarks>
    public bool Has(IActorContext context, StoreKey key, SiblingSet set, ulong term, long epoch) =>
        set is { IsPaged: false, StoredPlain.Length: <= 1 } && TermOfCopy(key, epoch) == term && OrderBallot.TermOf(set.Ballot) <= term
        && (set.StoredPlain is not [var only] || only.Content.Payload.Length <= _pageStore.Options.Shape.InlineBytesMax)
        && unread.Holds(context, key, VersionHash.Of(set));

    /// <summary>As <see cref="Peek"/>, for an overwrite: only the version, if the object has nothing that outlives one.</summary>
    public ulong? PeekReplaceable(IActorContext context, StoreKey key, ulong term, long epoch) =>
        TermOfCopy(key, epoch) == term && _acceptedTermMax <= term && unread.IsAtRest(key) ? context.Store.ReplaceableVersionOf(key) : null;

    /// <summary>Stages the usual accept: its term is promised, and the index shows the version from which it was made.</summary>
    /// <param name="context">Of any actor of this event loop.</param>
    /// <param name="decoded">The object, if the caller has it.</param>
    /// <returns>False when nothing was done, so that it takes an <see cref="OrderVoteRequest"/>.</returns>
    public bool TryStage(
        IActorContext context, in Accept accept, long epoch, Address replyTo, SiblingSet? decoded = null, BatchVote? vote = null)
    {
        StoreKey key = accept.Key;
        if (!_mayVote || accept.Term != _promised || !fence.Takes(epoch) || !fence.Buckets.IsCurrent(key)
            || !unread.Holds(context, key, accept.Includes) || !context.Store.HasRoomFor(accept.Object.Length)
            || _pageStore.Values.Find(key) is not null
            || !AcceptTraits.TryDescribe(accept, decoded, _pageStore.Options.Shape.InlineBytesMax, out RecordLife life, out bool frees)
            || !bound.TryEnter())
            return false;
        Follow(context, replyTo.Node, via: null);
        _acceptedTermMax = Math.Max(_acceptedTermMax, accept.Term);
        bool isCopy = replyTo.Node != _self.Node;
        ulong ticket = _staged.Add(
            new(key, accept.Includes, life.State.Version, accept.Ticket, accept.Term, Lookups, epoch, replyTo, vote));
        context.Send(
            new Address(_self.Node, ActorRole.Store, 0),
            new StoreWriteRequest(key, accept.Object, ticket, _self) { FreesSpace = frees, IsCopy = isCopy, Life = life });
        return true;
    }

    public void OnWritten(IActorContext context, StoreWriteResponse done)
    {
        _staged.Remove(context, done.Ticket, out StagedAccept staged);
        unread.OnWritten(context, staged, done.Outcome);
        if (done.Outcome == StoreOutcome.Done)
            pages.CatchUps.OnChanged(context, staged.Key);
        if (staged.Logged is { } logged)
        {
            logged.End(context, ReplicaOutcomes.Of(done.Outcome));
            return;
        }

        bound.Leave();
        RegisterOutcome verdict = VerdictOf(ReplicaOutcomes.Of(done.Outcome), staged.Term, staged.Epoch);
        (bool wasMissed, var primary) = (staged.Lookups != Lookups, new Address(staged.ReplyTo.Node, ActorRole.Order, _self.Number));
        _staged.Count(context, staged, isGranted: verdict == RegisterOutcome.Granted && !wasMissed);
        if (verdict != RegisterOutcome.Granted || wasMissed)
            context.Send(primary, new OrderVoteResponse(staged.Ticket, verdict, _promised) { WasMissed = wasMissed });
    }

    /// <summary>True when the store has taken this very object, and has not synced it yet.</summary>
    public bool IsStaging(StoreKey key, SiblingSet set) => records.WorkOf(key) is { Staged: { } staged } work
        && (staged == set || (set.IsPaged && work is { WritesUnderWay: 1, Newest.Changes: [ReplicaChange.OrderVote { HasRoom: true }] }
            && staged.Seen.Equals(set.Seen)));

    /// <summary>An owner that has lost its copies may be looking for them.</summary>
    /// <param name="key">Null for any key.</param>
    public void OnLookup(StoreKey? key) => Lookups += key is null || records.IsChanging(key) ? 1u : 0;

    /// <summary>A record was read or written. Transfers and repairs raise the promise too.</summary>
    public void OnDurable(StoreKey key, SiblingSet record)
    {
        if (RegisterState.IsTermKey(key))
            _promised = RegisterState.Of(record).Promised;
    }

    public void OnRecordLost(IActorContext context, StoreKey key)
    {
        if (_termKey is not null)
            context.Send(context.Self with { Role = ActorRole.Order }, new OwnVoteLost(key));
    }

    public void Apply(IActorContext context, StagedWork<SiblingSet, ReplicaChange> work, ReplicaChange.OrderVote vote)
    {
        (OrderVoteRequest request, SiblingSet staged) = (vote.Request, work.Staged!);
        ulong known = Math.Max(_promised, vote.IsPromising ? RegisterState.Of(staged).Promised : OrderBallot.TermOf(staged.Ballot));
        if (request.Term < known || (request.Term == known && request.Kind == VoteKind.Prepare))
        {
            Answer(context, request, new OrderVoteResponse(request.Ticket, RegisterOutcome.Outbid, known));
        }
        else if (vote.IsPromising)
        {
            Merge(context, work, vote, RegisterState.FloorOf(request.Term), bytes: default);
        }
        else if (request.Kind == VoteKind.Read)
        {
            if (staged == work.Durable)
                _pageStore.Values.NoteRead(work.Key, staged);
            vote.Version = VersionHash.Of(staged);

            // Encoding a large value again would copy it for each read.
            bool isAsStored = ReferenceEquals(staged, work.Loaded.Record) && !staged.IsPaged && work.Loaded.Bytes.Length > CopiedBytesMax;
            vote.Reported = vote.Version == request.KnownVersion ? default
                : isAsStored ? work.Loaded.Bytes
                : SiblingSetCodec.Encode(staged);
            records.FinishWhenDurable(context, work, vote);
        }
        else if (pages.Incoming.Resolve(context, work, vote, request.Object, request.Via ?? request.ReplyTo.Node) is { } incoming)
        {
            if (incoming.Seen.Join(staged.Seen).IsReadable)
                Merge(context, work, vote, incoming, request.Object);
            else
                Finish(context, vote, ReplicaOutcome.Corrupt);
        }
    }

    public void Finish(IActorContext context, ReplicaChange.OrderVote vote, ReplicaOutcome outcome)
    {
        OrderVoteRequest request = vote.Request;
        RegisterOutcome verdict = VerdictOf(outcome, request.Term, request.Epoch);
        if (verdict == RegisterOutcome.Granted && vote.IsPromising)
            Follow(context, request.ReplyTo.Node, request.Via);
        if (verdict == RegisterOutcome.Granted && vote.IsPromising && request.Kind != VoteKind.Prepare)
        {
            records.Change(context, request.Key, new ReplicaChange.OrderVote(request, IsPromising: false));
            return;
        }

        bool isOfPromise = RegisterState.IsTermKey(request.Key);
        Answer(context, request, new OrderVoteResponse(request.Ticket, verdict, _promised)
        {
            Object = vote.Reported,
            Version = isOfPromise ? IntentFilterOf(context, request.Key) : vote.Version,
            Keys = isOfPromise ? KeyDigestOf(context, request.Key) : KeyDigest.Unknown,
            WasMissed = vote.Lookups != Lookups,
            IsRefilling = !_hasOrderedKeys
                || (Completeness == Completeness.Refilling && vote.Version == VersionHash.Of(SiblingSet.Empty)),
        });
    }

    private SiblingSet? ReadAtOnce(IActorContext context, StoreKey key, bool mayOpen)
    {
        bool isRead = context.Store.TryRead(key, out ReadOnlyMemory<byte> stored);
        if (!isRead && pages.EditedOf(context, key) is { } edited)
            return edited;
        return (isRead || context.Store.TryReadCached(key, out stored))
            && (mayOpen || !ObjectHead.NeedsPages(stored) || pages.IsOpen(key)) && !pages.IsDamaged(key)
                ? PageStore.Examine<SiblingSet?>(context, key, stored, static own => own, null)
                : null;
    }

    // An owner that has lost data may have lost an intent.
    private ulong IntentFilterOf(IActorContext context, StoreKey promise) =>
        _hasOrderedKeys && Completeness != Completeness.Refilling ? IntentFilter.Of(context.Store, promise.Hash) : 0;

    private ulong KeyDigestOf(IActorContext context, StoreKey promise) =>
        _hasOrderedKeys && Completeness == Completeness.Complete ? KeyDigest.Of(context.Store, promise.Hash) : KeyDigest.Unknown;

    // If the ring has changed during the write, a new owner may have copied the record without this vote.
    private RegisterOutcome VerdictOf(ReplicaOutcome outcome, ulong term, long epoch) =>
        outcome != ReplicaOutcome.Done || !fence.Takes(epoch) ? ReplicaVotes.RefusalOf(outcome)
        : term == _promised ? RegisterOutcome.Granted
        : term < _promised ? RegisterOutcome.Outbid
        : RegisterOutcome.Unsure;

    private void OnVote(IActorContext context, OrderVoteRequest vote)
    {
        // An idle primary may have resumed since the candidate's pre-vote. Its next write would have an unknown outcome.
        RegisterOutcome? refusal = !_mayVote ? RegisterOutcome.Unable
            : !fence.Takes(vote.Epoch) || !fence.Buckets.IsCurrent(vote.Key) ? RegisterOutcome.Unsure
            : vote.Kind == VoteKind.Prepare && FollowsOtherThan(context, vote.ReplyTo.Node) ? RegisterOutcome.Busy
            : !bound.TryEnter() ? RegisterOutcome.Busy
            : null;
        if (refusal is { } outcome)
        {
            Detour.Send(context, vote.Via, vote.ReplyTo, new OrderVoteResponse(vote.Ticket, outcome, _promised));
            return;
        }

        // An owner that has missed the election promises first.
        bool isPromising = vote.Kind == VoteKind.Prepare || vote.Term > _promised;
        bool isNewBid = vote.Kind == VoteKind.Prepare && vote.Term > Math.Max(_promised, _bid);
        _bid = isNewBid ? vote.Term : _bid;
        if (isNewBid || (!isPromising && vote.Term == _promised))
            Follow(context, vote.ReplyTo.Node, vote.Via);
        _termKey ??= RegisterState.TermKeyOf((int)context.Self.Number, partitions);
        var change = new ReplicaChange.OrderVote(vote, isPromising) { Lookups = Lookups };
        if (isPromising || vote.Term != _promised || !TryVoteUnread(context, change))
            records.Change(context, isPromising ? _termKey : vote.Key, change);
    }

    // The usual vote: the index shows that this owner has the primary's version.
    private bool TryVoteUnread(IActorContext context, ReplicaChange.OrderVote vote)
    {
        OrderVoteRequest request = vote.Request;
        if (ObjectHead.NeedsPages(request.Object))
            return TryAcceptChange(context, vote);
        if (request.Kind == VoteKind.Accept)
            return unread.TryWrite(context, request.Key, request.KnownVersion, request.Object, vote, request.Decoded);
        if (!unread.Holds(context, request.Key, request.KnownVersion))
            return false;
        vote.Version = request.KnownVersion;
        Finish(context, vote, ReplicaOutcome.Done);
        return true;
    }

    // A change needs its base, but a hot head takes no wait.
    private bool TryAcceptChange(IActorContext context, ReplicaChange.OrderVote vote)
    {
        if (!unread.IsAtRest(vote.Request.Key))
            return false;
        if (pages.TryEdit(context, vote.Request.Key, vote))
            return true;
        if (!context.Store.TryRead(vote.Request.Key, out ReadOnlyMemory<byte> stored))
            return false;
        vote.HasRoom = context.Store.HasRoomFor(stored.Length + vote.Request.Object.Length);
        records.Change(context, vote.Request.Key, vote, stored);
        return true;
    }

    private void OnPreVote(IActorContext context, PreVoteRequest poll)
    {
        ulong latest = Math.Max(_promised, _bid);
        if (poll.Term == 0 && poll.Preferred is { } preferred && preferred == _primary && preferred != poll.ReplyTo.Node)
            OnChallenge(context);
        if (poll.Term > 0 && poll.Term >= latest)
            Follow(context, poll.ReplyTo.Node, poll.Via);
        else if (!FollowsOtherThan(context, poll.ReplyTo.Node) || poll.Reachable?.Contains(_via ?? _primary!.Value) is false)
            _primary = null;
        var response = new PreVoteResponse(poll.Ticket, _mayVote, latest, _primary) { IsFull = !context.Store.HasRoomFor(0) };
        Detour.Send(context, poll.Via, poll.ReplyTo, response);
    }

    // An idle primary may only be slow, and have a write in its socket. That write would have an unknown outcome if a rival won now.
    private void OnChallenge(IActorContext context)
    {
        TimeSpan asIfHeardAt = context.Now + ClusterClock.PauseMin - FollowTime;
        if (!_isChallenged && asIfHeardAt > _heardAt)
            _heardAt = asIfHeardAt;
        _isChallenged = true;
    }

    private bool FollowsOtherThan(IActorContext context, NodeId node) =>
        _primary is { } primary && primary != node && context.Now - _heardAt < FollowTime;

    private void Follow(IActorContext context, NodeId primary, NodeId? via) =>
        (_primary, _via, _heardAt, _isChallenged) = (primary, via, context.Now, false);

    private void Merge(
        IActorContext context,
        StagedWork<SiblingSet, ReplicaChange> work,
        ReplicaChange.OrderVote vote,
        SiblingSet incoming,
        ReadOnlyMemory<byte> bytes)
    {
        SiblingSet staged = work.Staged!;
        bool hasMore = !incoming.Includes(staged);
        SiblingSet merged = hasMore ? staged.Merge(incoming) : incoming;
        bytes = hasMore || bytes.IsEmpty ? SiblingSetCodec.Encode(merged) : bytes;
        vote.Reported = hasMore ? bytes : default;
        if (staged.Includes(incoming))
            records.FinishWhenDurable(context, work, vote);
        else
            records.Write(context, work, merged, bytes, vote);
    }

    private void Answer(IActorContext context, OrderVoteRequest request, OrderVoteResponse response)
    {
        bound.Leave();
        _bid = request.Term == _bid ? 0 : _bid;
        Detour.Send(context, request.Via, request.ReplyTo, response);
    }
}
