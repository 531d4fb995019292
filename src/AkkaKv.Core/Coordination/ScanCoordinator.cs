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
    Address Gateway);

/// <summary>The reply to a client's scan.</summary>
public sealed record ScanResponse(KvResult<KeyPage> Result) : Message;

/// <summary>One page of a scan: asks the owners of the cursor's partition for their next keys, and replies with the union.</summary>
/// <remarks>
/// Owners list ranges of different lengths. The page ends where the shortest one does, so every owner has covered all of it. The
/// coordinator waits for all reachable owners and not only for R: a sloppy write may be on one owner only until its hints arrive.
/// </remarks>
public sealed class ScanCoordinator : Actor
{
    private readonly ScanPlan _plan;
    private readonly int _partition;
    private readonly NodeId[] _owners;
    private readonly HashSet<NodeId> _awaited = [];
    private readonly HashSet<NodeId> _listed = [];
    private readonly SortedSet<StoreKey> _keys = new(Comparer<StoreKey>.Create(StoreKey.CompareByHash));
    private ulong _lastHash;
    private Witnesses _witnesses;
    private uint _reachable;

    public ScanCoordinator(ScanPlan plan)
    {
        _plan = plan;
        _partition = new Token(plan.Cursor).PartitionIn(plan.Ring.Partitions);
        _owners = [.. plan.Ring.OwnersOf(_partition, plan.Quorums.Max(static quorum => quorum.N))];
        _lastHash = Token.LastOf(_partition, plan.Ring.Partitions).Value;
    }

    public override void Start(IActorContext context)
    {
        for (int rank = 0; rank < _owners.Length; rank++)
        {
            if (!_plan.Reachable.Contains(_owners[rank]))
                continue;
            _awaited.Add(_owners[rank]);
            _reachable |= 1u << rank;
            var replica = new Address(_owners[rank], ActorRole.Replica, (ulong)_partition);
            context.Send(replica, new ReplicaScanRequest(_plan.Bucket, _plan.Cursor, (ulong)rank, context.Self, _plan.Ring.Epoch));
        }

        if (_awaited.Count == 0)
            End(context);
        else
            context.StartTimer(_plan.Quorums[0].Timeout, new ScanTimeout());
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case ReplicaScanResponse done: OnListed(context, done); break;
            case ScanTimeout: End(context); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private void OnListed(IActorContext context, ReplicaScanResponse done)
    {
        if (done.Ticket >= (ulong)_owners.Length || !_awaited.Remove(_owners[done.Ticket]))
            return;
        if (done.Outcome == ReplicaOutcome.Done && done.LastHash >= _plan.Cursor)
        {
            _listed.Add(_owners[done.Ticket]);
            _witnesses = _witnesses.WithAnswer((int)done.Ticket).WithClaim((int)done.Ticket, done.Completeness);
            _lastHash = Math.Min(_lastHash, done.LastHash);
            _keys.UnionWith(done.Keys);
        }

        if (_awaited.Count == 0)
            End(context);
    }

    private void End(IActorContext context)
    {
        var page = new KeyPage(
            [.. _keys.Where(key => key.Hash >= _plan.Cursor && key.Hash <= _lastHash).Select(key => new EntryKey(key.Bucket, key.Name))],
            _lastHash == ulong.MaxValue ? null : _lastHash + 1,
            _plan.Quorums.All(IsMet),
            [.. _owners.Where(owner => !_listed.Contains(owner)).Select(static owner => owner.Name)]);
        context.Send(_plan.ReplyTo, new ScanResponse(page));
        context.Send(_plan.Gateway, new RequestEnded(RequestKind.Read, Latency: null, _plan.Ring.Epoch));
        context.Stop();
    }

    // As in a read, one owner is enough only if no second one is reachable: it may have lost its disk and be refilling.
    private bool IsMet(Quorum quorum)
    {
        int reachable = _owners.Take(quorum.N).Count(_plan.Reachable.Contains);
        return _owners.Take(quorum.N).Count(_listed.Contains) >= Math.Max(quorum.R, Math.Min(2, reachable))
            && _witnesses.ProveAbsence(QuorumHalf.OfFirst(Math.Min(quorum.N, _owners.Length), quorum.R), _reachable);
    }

    private sealed record ScanTimeout : Message;
}
