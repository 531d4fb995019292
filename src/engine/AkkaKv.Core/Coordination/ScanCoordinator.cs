using System.Numerics;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Coordination;

/// <summary>The facts on which the coordinator of one page of a scan works.</summary>
/// <param name="Bucket">Empty for all buckets.</param>
/// <param name="Quorums">The quorums of the buckets that are scanned; at least one.</param>
/// <param name="Gateway">The gateway that takes the <see cref="RequestEnded"/>.</param>
public sealed record ScanPlan(
    string Bucket,
    ulong Cursor,
    IReadOnlyList<Quorum> Quorums,
    RingSnapshot Ring,
    IReadOnlySet<NodeId> Reachable,
    Address ReplyTo,
    Address Gateway)
{
    /// <summary>Null for a scan of all records.</summary>
    public IndexQuery? Query { get; init; }

    /// <summary>The N of a bucket.</summary>
    public required Func<string, int> OwnersOf { get; init; }
}

/// <summary>The reply to a client's scan.</summary>
public sealed record ScanResponse(KvResult<KeyPage> Result) : Message;

/// <summary>One page of a scan or a listing: asks the owners of the cursor's partition, and replies with their union.</summary>
/// <remarks>
/// The coordinator waits for all reachable owners and not only for R: a sloppy write may be on one owner only until its hints arrive.
/// For a listing by hash, an owner asks its own replica first. The others then only confirm that answer, unless they have another.
/// </remarks>
public sealed class ScanCoordinator : Actor
{
    // Lets other requests run between the slices in which an owner examines its keys.
    private static readonly TimeSpan ExaminationPause = TimeSpan.FromMilliseconds(1);

    // After this time the other owners are asked without the answer of the own replica.
    private static readonly TimeSpan OwnPatience = TimeSpan.FromMilliseconds(50);

    private readonly ScanPlan _plan;
    private readonly int _partition;
    private readonly ulong _lastHash;
    private readonly NodeId[] _owners;
    private readonly IndexPart?[] _parts;
    private IndexQuery? _query;
    private Witnesses _witnesses;
    private uint _reachable;
    private uint _awaited;
    private uint _unasked;

    // The answer that the query's digest represents.
    private IndexPart? _known;
    private bool _hasPlainScan;
    private NodeId? _newerRingAt;
    private TimerId _timeout;

    public ScanCoordinator(ScanPlan plan)
    {
        _plan = plan;
        _partition = new Token(plan.Cursor).PartitionIn(plan.Ring.Partitions);
        _owners = [.. plan.Ring.OwnersOf(_partition, plan.Quorums.Max(static quorum => quorum.N))];
        _parts = new IndexPart?[_owners.Length];
        _lastHash = Token.LastOf(_partition, plan.Ring.Partitions).Value;
    }

    private string[] Missing => [.. _owners.Where((_, rank) => _parts[rank] is null).Select(static owner => owner.Name)];

    public override void Start(IActorContext context)
    {
        _query = _plan.Query is { } query ? query with { NowMillis = context.ClusterNow.ToUnixTimeMilliseconds() } : null;
        for (int rank = 0; rank < _owners.Length; rank++)
            _reachable |= _plan.Reachable.Contains(_owners[rank]) ? 1u << rank : 0;
        _unasked = _awaited = _reachable;
        uint own = Array.IndexOf(_owners, context.Self.Node) is >= 0 and var place ? _reachable & (1u << place) : 0;
        if (_awaited == 0)
        {
            End(context);
        }
        else if (_query is { View: IndexView.ByHash, WithDeleted: false } && own != 0 && own != _reachable)
        {
            Ask(context, BitOperations.TrailingZeroCount(own));
            _timeout = context.StartTimer(OwnPatience, new ScanTimeout());
        }
        else
        {
            AskUnasked(context);
        }
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case ReplicaScanResponse done when done.Ticket < (ulong)_owners.Length: OnListed(context, (int)done.Ticket, done); break;
            case QueryDue due: Ask(context, due.Rank); break;
            case RingChanged changed when changed.Ring.Epoch == _plan.Ring.Epoch: Repeat(context, changed.Ring); break;
            case ScanTimeout when _unasked != 0: AskUnasked(context); break;
            case ScanTimeout or RingChanged: End(context); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private void Ask(IActorContext context, int rank)
    {
        _unasked &= ~(1u << rank);
        string bucket = _plan.Ring.Buckets.StoredNameOf(_plan.Bucket);
        context.Send(
            new Address(_owners[rank], ActorRole.Replica, (ulong)_partition),
            new ReplicaScanRequest(bucket, _plan.Cursor, (ulong)rank, context.Self, _plan.Ring.Epoch) { Query = _query });
    }

    // The owners have their whole time from here on.
    private void AskUnasked(IActorContext context)
    {
        while (_unasked != 0)
            Ask(context, BitOperations.TrailingZeroCount(_unasked));
        context.CancelTimer(_timeout);
        _timeout = context.StartTimer(_plan.Quorums[0].Timeout, new ScanTimeout());
    }

    private void OnListed(IActorContext context, int rank, ReplicaScanResponse done)
    {
        if ((_awaited & ~_unasked & (1u << rank)) == 0)
            return;
        if (done.Part is { IsUnexamined: true })
        {
            AskUnasked(context);
            context.StartTimer(ExaminationPause, new QueryDue(rank));
            return;
        }

        _awaited &= ~(1u << rank);
        if (done.Outcome == ReplicaOutcome.Done && Advances(done))
        {
            _parts[rank] = done.Part is { IsKnown: true } ? _known : done.Part ?? PartOf(done);
            _hasPlainScan |= done.Part is null;
            _witnesses = _witnesses.WithAnswer(rank).WithClaim(rank, done.Completeness);
        }

        if (done.Outcome == ReplicaOutcome.OlderRing)
            _newerRingAt = _owners[rank];
        if (_unasked != 0)
            AskToConfirm(context, _hasPlainScan ? null : _parts[rank]);
        else if (_awaited == 0 && _newerRingAt is { } node)
            context.Send(_plan.Gateway, new RingNewer(_plan.Ring.Revision, node, context.Self));
        else if (_awaited == 0)
            End(context);
    }

    /// <param name="own">Null when the own replica has no answer from its index.</param>
    private void AskToConfirm(IActorContext context, IndexPart? own)
    {
        if ((_known = own) is not null)
            _query = _query! with { Known = KnownKeys.Of(_known, _lastHash) };
        AskUnasked(context);
    }

    // The bucket was emptied, and the owners are the same.
    private void Repeat(IActorContext context, RingSnapshot ring)
    {
        context.Spawn(ActorRole.Request, new ScanCoordinator(_plan with { Ring = ring }));
        context.Stop();
    }

    // Otherwise a faulty owner could make a listing repeat one page without an end.
    private bool Advances(ReplicaScanResponse done) => (done.Part, _query?.View) switch
    {
        (null, _) => done.LastHash >= _plan.Cursor,
        ({ IsKnown: true }, _) => _known is not null,
        ({ HasMore: false }, _) or (_, IndexView.Sums) => true,
        (var part, IndexView.ByName) => part.Keys is [.., var last] && _query!.Includes(last.Key.Name.Span),
        (var part, _) => part.LastHash >= _plan.Cursor,
    };

    // A plain scan says nothing about its keys.
    private IndexPart PartOf(ReplicaScanResponse done)
    {
        IEnumerable<StoreKey> keys = done.Keys.Where(key => _query is null || (!key.IsSystem && _query.Includes(key.Name.Span)));
        return new([.. keys.Select(static key => new IndexedKey(key, Presence.Unsure, 0, 0, Expires: false))], HasMore: true)
        {
            LastHash = done.LastHash,
        };
    }

    private void End(IActorContext context)
    {
        bool isComplete = _plan.Quorums.All(IsMet);
        Reply(context, _query is null ? new ScanResponse(PageOf(isComplete))
            : new ListingResponse(isComplete ? ListingOf(_query) : NodeErrors.KeysMissing(Missing)));
    }

    private void Reply(IActorContext context, Message response)
    {
        context.Send(_plan.ReplyTo, response);
        context.Send(_plan.Gateway, new RequestEnded(RequestKind.Read, Latency: null, _plan.Ring.Epoch));
        context.Stop();
    }

    private KeyPage PageOf(bool isComplete)
    {
        Listing all = new ListingTally(_parts, OwnersOf).ByHash(_plan.Cursor, _lastHash);
        return new([.. all.Keys.Select(static one => new EntryKey(one.Key.Bucket, one.Key.Name))], all.NextHash, isComplete, Missing);
    }

    private Listing ListingOf(IndexQuery query)
    {
        var tally = new ListingTally(_parts, OwnersOf);
        if (query.View == IndexView.ByHash)
            return tally.ByHash(_plan.Cursor, _lastHash);
        Listing whole = _hasPlainScan ? new([]) { IsUnavailable = true }
            : query.View == IndexView.ByName ? tally.ByName(query) : tally.Sums();
        return whole with { NextHash = _lastHash == ulong.MaxValue ? null : _lastHash + 1 };
    }

    private int OwnersOf(string stored) => _plan.Ring.Buckets.IsRetired(stored) ? 0
        : _query is null ? _owners.Length : _plan.OwnersOf(StoreKey.BucketOf(stored));

    // As in a read, one owner is enough only if no second one is reachable: it may have lost its disk and be refilling.
    private bool IsMet(Quorum quorum)
    {
        var owners = QuorumHalf.OfFirst(Math.Min(quorum.N, _owners.Length), quorum.R);
        int needed = Math.Max(quorum.R, Math.Min(2, BitOperations.PopCount(_reachable & owners.Ranks)));
        return BitOperations.PopCount(_witnesses.Answered & owners.Ranks) >= needed && _witnesses.ProveAbsence(owners, _reachable);
    }

    private sealed record ScanTimeout : Message;

    private sealed record QueryDue(int Rank) : Message;
}
