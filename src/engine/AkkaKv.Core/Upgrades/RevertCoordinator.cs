using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Upgrades;

/// <summary>Takes the ordered writes out of each key of a late directory that differs from the copy of another owner.</summary>
/// <remarks>
/// The other owners have all committed writes, and the node refills from them later. Without this step a value could change by itself:
/// 1. The primary X stores a write, and stops before any other owner has it.
/// 2. The logs begin without X, and a client reads the value before that write.
/// 3. X returns, and repair spreads its write, because that has the later ballot.
/// </remarks>
/// <param name="ring">Returns that of the node's newest configuration.</param>
internal sealed class RevertCoordinator(Func<RingSnapshot> ring, Address replyTo) : Actor
{
    private const int OpenMax = 128;

    // A replica may hold a read back for a second.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly Queue<StoreKey> _listed = new();

    // By the ticket of their latest request, which is to an owner or to the own replica.
    private readonly SortedDictionary<ulong, (StoreKey Key, NodeId Asked)> _open = [];

    // The owner with the least is asked: 0 for a complete one, 1 for one that may lack keys, and more after each silence.
    private readonly Dictionary<NodeId, int> _penalties = [];

    // The first hash that is not listed yet; null for none.
    private ulong? _nextHash = 0;

    // The last ticket, that of the open scan or 0, and the last one before the latest tick.
    private ulong _ticket;
    private ulong _scan;
    private ulong _lastOld;

    public override void Start(IActorContext context) => Receive(context, new Tick());

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case ReplicaScanResponse { Outcome: ReplicaOutcome.Done } part when part.Ticket == _scan: OnListed(part); break;
            case ReplicaReadResponse { Outcome: ReplicaOutcome.Done } read: OnRead(context, read); break;

            // A damaged record is healed from the other owners.
            case ReplicaMergeResponse { Outcome: ReplicaOutcome.Done or ReplicaOutcome.Corrupt } done: _open.Remove(done.Ticket); break;
            case Tick: OnTick(context); break;
            default: break; // A refused request is repeated when its time is over.
        }

        Continue(context);
    }

    private static ulong? VersionIn(ReplicaReadResponse read) =>
        read.Digest ?? (ObjectHead.TryDecode(read.Object, out ObjectHead head) ? VersionHash.Of(head) : null);

    private void Continue(IActorContext context)
    {
        while (_open.Count < OpenMax && _listed.TryDequeue(out StoreKey? key))
            Ask(context, key);
        if (_listed.Count == 0 && _scan == 0 && _nextHash is { } hash)
            context.Send(ReplicaOf(context.Self.Node, hash), new ReplicaScanRequest(Bucket: "", hash, _scan = ++_ticket, context.Self, 0));
        if (_open.Count > 0 || _nextHash is not null)
            return;
        context.Send(replyTo, new LateDirectoryReverted());
        context.Stop();
    }

    private void OnListed(ReplicaScanResponse part)
    {
        (_scan, _nextHash) = (0, part.LastHash == ulong.MaxValue ? null : part.LastHash + 1);
        foreach (StoreKey key in part.Keys)
            _listed.Enqueue(key);
    }

    private void Ask(IActorContext context, StoreKey key)
    {
        if (ring().Buckets.IsRetired(key) || OwnerToAsk(context, key) is not { } owner)
            return;
        _open.Add(++_ticket, (key, owner));
        context.Send(ReplicaOf(owner, key.Hash), new ReplicaReadRequest(key, _ticket, context.Self) { TakesVersion = true });
    }

    private void OnRead(IActorContext context, ReplicaReadResponse read)
    {
        if (VersionIn(read) is not { } version || !_open.Remove(read.Ticket, out (StoreKey Key, NodeId Asked) open))
            return;
        _penalties[open.Asked] = read.Completeness == Completeness.Complete ? 0 : 1;
        if (read.Completeness != Completeness.Complete && OwnerToAsk(context, open.Key) != open.Asked)
        {
            Ask(context, open.Key);
        }
        else if (context.Store.VersionOf(open.Key) != version)
        {
            _open.Add(++_ticket, (open.Key, context.Self.Node));
            context.Send(ReplicaOf(context.Self.Node, open.Key.Hash), new ReplicaRevertRequest(open.Key, version, _ticket, context.Self));
        }
    }

    private void OnTick(IActorContext context)
    {
        var late = _open.Where(open => open.Key <= _lastOld).ToList();
        (_scan, _lastOld) = (_scan <= _lastOld ? 0 : _scan, _ticket);
        foreach (NodeId silent in late.Select(static open => open.Value.Asked).Distinct())
            _penalties[silent] = _penalties.GetValueOrDefault(silent) + 2;
        foreach ((ulong ticket, (StoreKey key, _)) in late)
        {
            _open.Remove(ticket);
            Ask(context, key);
        }

        context.StartTimer(Patience, new Tick());
    }

    private NodeId? OwnerToAsk(IActorContext context, StoreKey key) => ring().OwnersOf(ring().PartitionOf(key))
        .Where(owner => owner != context.Self.Node).OrderBy(_penalties.GetValueOrDefault).Cast<NodeId?>().FirstOrDefault();

    private Address ReplicaOf(NodeId node, ulong hash) =>
        new(node, ActorRole.Replica, (ulong)new Token(hash).PartitionIn(ring().Partitions));

    private sealed record Tick : Message;
}
