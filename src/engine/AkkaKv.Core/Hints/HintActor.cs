using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Hints;

/// <summary>
/// One partition's hints: stores objects for nodes that are down, and delivers them when the nodes are back.
/// </summary>
/// <remarks>
/// This actor does not check whether the target is a member, because the sender's ring may be newer. A hint for a node that is
/// no member is stored like any other and goes to the owners, see <see cref="HintLocations"/>. A hint for this node itself is
/// refused, as is a key of another partition.
/// Source: DeCandia and others, "Dynamo: Amazon's Highly Available Key-value Store", 2007, section 4.6.
/// </remarks>
public sealed class HintActor : Actor
{
    private readonly RequestBound _bound;
    private readonly HintPartition _partition;
    private readonly HintLedger _ledger;
    private readonly HintTable _table;
    private readonly HintReplay _replay;
    private readonly HintExpiry _expiry;
    private readonly HintScan _scan;
    private BucketCatalog _buckets = BucketCatalog.Empty;

    public HintActor(HintOptions options, HintPartition partition)
    {
        _bound = new RequestBound(options.UnderWayMax);
        _partition = partition;
        _ledger = new HintLedger(Math.Max(options.ListedKeysMax, options.BatchKeysMax));
        _table = new HintTable(options, partition, _ledger);
        _replay = new HintReplay(options, _ledger, _table);
        _expiry = new HintExpiry(options, _ledger, _table);
        _scan = new HintScan(options, partition, _ledger, _table, _expiry);
    }

    public override void Start(IActorContext context)
    {
        _scan.Start(context);
        context.Send(new Address(context.Self.Node, ActorRole.Membership, 0), new SubscribeReachability(context.Self));
        context.Send(new Address(context.Self.Node, ActorRole.RingManager, 0), new RingSubscribe(context.Self));
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case HintStoreRequest store: OnStore(context, store); break;
            case HintReadRequest read: OnRead(context, read); break;
            case HintsStatusRequest ask: OnAsk(context, ask); break;
            case StoreReadResponse done: _table.OnStoreReadDone(context, done); break;
            case StoreWriteResponse done: _table.OnStoreWriteDone(context, done); break;
            case StoreScanResponse done: _scan.OnScanDone(done); break;
            case ReachabilityChanged changed: _replay.OnReachability(context, changed.Snapshot); break;
            case RingChanged changed: OnRing(context, changed.Ring); break;
            case StoreRecordDamaged damaged: _table.Change(context, new HintLookup(damaged.Key, static (_, _, _) => { })); break;
            case ReplicaHealResponse done: _table.OnHealed(context, done); break;
            case ReplicaMergeResponse done: _replay.OnMergeDone(context, done); break;
            case HintWake wake: _replay.OnWake(context, wake); break;
            case HintBatchTimeout timeout: _replay.OnTimeout(context, timeout); break;
            case HintSweep: OnSweep(context); break;
            case HintsUnread: _scan.OnUnread(context); break;

            // A peer may send any message to any actor; ignore those that mean nothing here.
            default: break;
        }

        _scan.Continue(context);
        _replay.WakeQueues(context);
        _expiry.Schedule(context);
    }

    private void OnRing(IActorContext context, RingSnapshot ring)
    {
        _buckets = ring.Buckets;
        _table.Adopt(ring);
        _replay.OnRing(context, ring);
    }

    private void OnSweep(IActorContext context)
    {
        if (_expiry.OnSweep(context))
            _scan.Expire();
    }

    private void OnStore(IActorContext context, HintStoreRequest store)
    {
        bool isReadable = ObjectBundle.TryDecode(store.Object, out ObjectBundle bundle);
        if (!IsHere(store.Key) || !isReadable || bundle.IsEmpty || !IsTarget(context, store.Target))
            context.Send(store.ReplyTo, new ReplicaMergeResponse(store.Ticket, ReplicaOutcome.Corrupt));
        else if (_buckets.IsRetired(store.Key))
            context.Send(store.ReplyTo, new ReplicaMergeResponse(
                store.Ticket, store.IsHandedOver ? ReplicaOutcome.Done : ReplicaOutcome.OlderRing));
        else if (_bound.TryEnter())
            Add(context, store, bundle);
        else
            Refuse(context, store);
    }

    // The store takes a key only from the loop of its partition, and a scan of this partition would not find another key.
    private bool IsHere(StoreKey key) => key.Hash >= _partition.FirstHash && key.Hash <= _partition.LastHash;

    private static bool IsTarget(IActorContext context, NodeId target) =>
        target != context.Self.Node && target.Name is { Length: > 0 and <= 255 };

    private void Add(IActorContext context, HintStoreRequest store, ObjectBundle bundle)
    {
        RecentHints.Of(context).OnArriving(store.Key, 1);
        _table.Change(context, new HintAddition(store, bundle, context.WallNow.ToUnixTimeMilliseconds(), OnStored));
    }

    private void OnStored(IActorContext context, HintAddition addition, ReplicaOutcome outcome)
    {
        _bound.Leave();
        RecentHints.Of(context).OnArriving(addition.Key, -1);
        if (addition.IsNews && outcome == ReplicaOutcome.Done)
            context.Count(Counter.HintsStored);
        context.Send(addition.Store.ReplyTo, new ReplicaMergeResponse(addition.Store.Ticket, outcome));
    }

    private static void Refuse(IActorContext context, HintStoreRequest store)
    {
        context.Count(Counter.HintsDropped);
        context.Send(store.ReplyTo, new ReplicaMergeResponse(store.Ticket, ReplicaOutcome.Busy));
    }

    private void OnRead(IActorContext context, HintReadRequest read)
    {
        if (!IsHere(read.Key))
            context.Send(read.ReplyTo, new ReplicaReadResponse(read.Ticket, ReplicaOutcome.Corrupt, default));
        else if (_buckets.IsRetired(read.Key))
            context.Send(read.ReplyTo, new ReplicaReadResponse(read.Ticket, ReplicaOutcome.OlderRing, default));
        else if (_bound.TryEnter())
            _table.Read(context, read.Key, read.ObjectBytesMax, (then, done) => OnRead(then, read, done));
        else
            context.Send(read.ReplyTo, new ReplicaReadResponse(read.Ticket, ReplicaOutcome.Busy, default));
    }

    private void OnRead(IActorContext context, HintReadRequest read, StoreReadResponse done)
    {
        _bound.Leave();
        ReplicaOutcome outcome = ReplicaOutcomes.Of(done.Outcome);
        if (!HintCodec.TryDecode(done.Object, out HintRecord record))
            outcome = ReplicaOutcome.Corrupt;
        ReadOnlyMemory<byte> found = read.WithoutValues ? SiblingSetCodec.Summarize(record.Object) : record.Object;
        context.Send(read.ReplyTo, new ReplicaReadResponse(read.Ticket, outcome, found) { ObjectBytes = done.ObjectBytes });
    }

    private void OnAsk(IActorContext context, HintsStatusRequest ask)
    {
        var backlogs = new List<HintBacklog>();
        foreach (HintQueue queue in _ledger.Queues)
        {
            if (queue.Keys + queue.Unlisted.Keys is > 0 and var keys)
                backlogs.Add(new HintBacklog(queue.Target, keys, queue.Bytes + queue.Unlisted.Bytes, queue.OldestAgeAt(context.Now)));
        }

        context.Send(ask.ReplyTo, new HintsStatusResponse((int)context.Self.Number, backlogs));
    }
}
