using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>
/// One partition on one node: reads, makes dots for client writes, and merges what other nodes send. The store makes a change
/// durable before the replica acknowledges it.
/// </summary>
/// <remarks>
/// A read looks at the store, not at staged writes: a client must not see a value that a crash could still take back, or it
/// could read the new value first and the old one later.
/// </remarks>
public sealed class ReplicaActor : Actor
{
    // A put waits for lagging evictions in these steps, for far less than the usual deadline.
    private const int SlowedStepsMax = 25;
    private static readonly TimeSpan SlowedStep = TimeSpan.FromMilliseconds(20);

    private readonly RequestBound _bound;
    private readonly PartitionTree _tree;
    private readonly RingFence _fence;
    private readonly DotAllocator _dots = new();
    private readonly ReplicaClearing _clearing;
    private readonly ReplicaWrites _writes;
    private readonly ReplicaScans _scans;
    private readonly ReplicaQueries _queries;
    private readonly Dictionary<ulong, ReplicaReadRequest> _reads = [];

    public ReplicaActor(ReplicaOptions options, TreeShape shape)
    {
        _bound = new RequestBound(options.UnderWayMax);
        _fence = new RingFence(options);
        _tree = new PartitionTree(options.Tree, shape, (context, key, isInTree) => _writes!.Heal(context, key, isInTree))
        {
            // Clients wait for the trees during an upgrade.
            KnownVersionOf = (context, key) => _fence.IsClosed ? _writes!.VersionAtRestOf(context, key) : null,
        };
        _clearing = new ReplicaClearing(options.ClearingKeysMax);
        _writes = new ReplicaWrites(options, _bound, _tree, _dots, _clearing, _fence);
        _scans = new ReplicaScans(shape.Partitions);
        _queries = new ReplicaQueries(shape.Partitions, _writes.TakeTicket);
    }

    /// <summary>The initial value holds until the first <see cref="CompletenessChanged"/>.</summary>
    internal Completeness Completeness { get; set; }

    /// <summary>Makes the actor that answers a read of a paged value for this replica.</summary>
    internal Func<ReplicaViewRequest, Address, Actor>? MakeView { get; init; }

    public override void Start(IActorContext context)
    {
        _writes.Pages.Start(context);
        _writes.Logged.Start(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case StoreWriteResponse done when UnreadChanges.Asked(done): _writes.Logged.OnWritten(context, done); break;
            case ReplicaReadRequest read: OnRead(context, read); break;
            case LoggedChange change:
                _writes.Space.Unwatched.OnLogged(context, change);
                _writes.Logged.Merge(context, change);
                break;
            case TailPassed passed: OnTailPassed(context, passed); break;
            case ReplicaPutRequest put when PutRules.UsesValue(put) && _writes.Logged.Postpones(context, put, put.Key): break;
            case ReplicaPutRequest put: OnPut(context, put, slowedSteps: 0); break;
            case SlowedPut slowed: OnPut(context, slowed.Put, slowed.Steps); break;
            case ReplicaMergeRequest merge: OnMerge(context, merge); break;
            case ReplicaScanRequest scan: OnScan(context, scan); break;
            case RingChanged changed: OnRing(context, changed.Ring); break;
            case CompletenessChanged changed: Completeness = changed.Completeness; break;
            case ReplicaAgesRequest ages: _writes.Ages.Answer(context, ages); break;
            case ReplicaForgetRequest forget: OnForget(context, forget); break;
            case ReplicaRevertRequest revert: _writes.Revert(context, revert); break;
            case ReplicaExpireRequest expire: _writes.Space.Expire(context, expire); break;
            case ReplicaPurgeRequest purge: _writes.Purge(context, purge); break;
            case KeyEvicted evicted: _writes.Space.Unwatched.OnChanged(context, evicted.Key); break;
            case UnwatchedChangesWanted: _writes.Space.WantUnwatched(context); break;
            case UnwatchedChanges.ReportDue due: _writes.Space.Unwatched.OnDue(context, due); break;
            case ReplicaClearBeginRequest begin: OnClearBegin(context, begin); break;
            case ReplicaClearEnd: _clearing.End(); break;
            case StoreReadResponse done when PartitionTree.Asked(done): _tree.Receive(context, done); break;
            case StoreReadResponse done when _queries.Asked(done): _queries.OnRead(context, done); break;
            case StoreReadResponse done: OnStoreReadDone(context, done); break;
            case StoreWriteResponse done: _writes.OnWritten(context, done); break;
            case RegisterSnapshotRequest read: RegisterSnapshots.Answer(context, read); break;
            case StoreReserveDotsResponse reserved: _writes.Puts.OnDotsReserved(context, reserved); break;
            case FactReadResponse done: _dots.OnRead(context, done); break;
            case FactWriteResponse done: _dots.OnWritten(context, done); break;
            case IDraftNews: _writes.Pages.Drafts.Receive(context, message); break;
            case IPageNews or PageFetchRequest: _writes.Pages.Receive(context, message); break;
            case StoreRecordDamaged { Space: StoreSpace.Pages }: _writes.Pages.Receive(context, message); break;
            case SnapshotBegun begun: PartSnapshots.OnBegun(context, begun); break;
            case ReplicaViewRequest view: OnView(context, view); break;
            case StoreRecordDamaged damaged: _writes.Verify(context, damaged.Key); break;
            case ReplicaHealResponse done: _writes.OnHealed(context, done); break;
            case UploadSaved saved: _writes.Uploads.OnSaved(context, saved); break;
            case UploadsDue: _writes.Uploads.OnDue(context); break;
            case IntentWaitDue due: _writes.IntentWaits.OnDue(context, due); break;
            case HealDue: _writes.OnHealDue(context); break;
            case TreeNodesRequest or TreeKeysRequest or TreeKeysEnd or TreeDiscard: _tree.Receive(context, message); break;
            case StoreScanResponse done when _scans.Asked(done): _scans.OnScanned(context, done, Completeness); break;
            case StoreScanResponse or TreeSlice: _tree.Receive(context, message); break;
            default: throw new InvariantException($"A replica has no use for {message.GetType().Name}");
        }
    }

    private void OnRing(IActorContext context, RingSnapshot ring)
    {
        _clearing.Adopt(ring);
        _writes.Adopt(ring);
        _writes.Pages.Adopt(context, ring);
        _fence.Adopt(context, ring);
    }

    private void OnRead(IActorContext context, ReplicaReadRequest read)
    {
        if (!_writes.Logged.Postpones(context, read, read.Key))
            Read(context, read);
    }

    private void OnTailPassed(IActorContext context, TailPassed passed)
    {
        switch (passed.Request)
        {
            case ReplicaReadRequest read: Read(context, read with { MayBeOld = passed.IsLate }); break;
            case ReplicaViewRequest view: View(context, view); break;
            case ReplicaScanRequest scan: Scan(context, scan); break;
            case ReplicaPutRequest put: OnPut(context, put, slowedSteps: 0); break;
            default: throw new InvariantException($"{passed.Request.GetType().Name} does not wait for a log");
        }
    }

    private Completeness CompletenessFor(ReplicaReadRequest read) =>
        read.MayBeOld && Completeness == Completeness.Complete ? Completeness.Doubtful : Completeness;

    private void Read(IActorContext context, ReplicaReadRequest read)
    {
        if (_fence.Refuses(context, read) || (read.TakesVersion && TryAnswerFromIndex(context, read)))
            return;
        if (!_bound.TryEnter())
        {
            context.Send(read.ReplyTo, new ReplicaReadResponse(read.Ticket, ReplicaOutcome.Busy, default));
            return;
        }

        ulong ticket = _writes.TakeTicket();
        _reads.Add(ticket, read);
        _writes.Puts.OnLookup(read.Key);
        long bytesMax = _writes.Pages.IsOpen(read.Key) ? 0 : read.ObjectBytesMax;
        context.SendToStore(new StoreReadRequest(read.Key, ticket, context.Self) { ObjectBytesMax = bytesMax });
    }

    private bool TryAnswerFromIndex(IActorContext context, ReplicaReadRequest read)
    {
        if (context.Store.VersionOf(read.Key) is not ( > VersionHash.Damaged and var version) || _writes.Pages.IsDamaged(read.Key))
            return false;
        _writes.Puts.OnLookup(read.Key);
        context.Send(read.ReplyTo, new ReplicaReadResponse(read.Ticket, ReplicaOutcome.Done, default)
        {
            Completeness = CompletenessFor(read),
            Digest = version,
            IsFromIndex = true,
        });
        return true;
    }

    private void OnView(IActorContext context, ReplicaViewRequest view)
    {
        if (!_writes.Logged.Postpones(context, view, view.Key))
            View(context, view);
    }

    private void View(IActorContext context, ReplicaViewRequest view)
    {
        if (_fence.Hides(context, view.Epoch, view.ReplyTo))
            context.Send(view.ReplyTo, new ReplicaViewResponse(view.Ticket, ReplicaOutcome.Busy, default));
        else if (view.Query.Part?.Snapshot is not null || (_fence.Takes(view.Epoch) && !_fence.Buckets.IsRetired(view.Key)))
            context.Spawn(ActorRole.Request, MakeView!(view, context.Self));
        else
            context.Send(view.ReplyTo, new ReplicaViewResponse(view.Ticket, ReplicaOutcome.OlderRing, default));
    }

    private void OnPut(IActorContext context, ReplicaPutRequest put, int slowedSteps)
    {
        if (_fence.Refuses(context, put))
            return;
        if (put.Key.IsStrong) // A sibling would destroy the register.
            context.Send(put.ReplyTo, ReplicaPutResponse.Refused(put.Ticket, ReplicaOutcome.Corrupt));
        else if (slowedSteps < SlowedStepsMax && !put.Content.IsTombstone && context.Store.Eviction?.Slows(put.Key) is true)
            context.StartTimer(SlowedStep, new SlowedPut(put, slowedSteps + 1));
        else if (!_bound.TryEnter())
            context.Send(put.ReplyTo, ReplicaPutResponse.Refused(put.Ticket, ReplicaOutcome.Busy));
        else if (!_writes.Uploads.TryTake(context, put))
            _writes.Puts.Take(context, put);
    }

    private void OnMerge(IActorContext context, ReplicaMergeRequest merge)
    {
        if (_fence.Refuses(context, merge))
            return;
        if (merge.Object.Span is [ObjectBundle.Format, ..] && ObjectBundle.TryDecode(merge.Object, out ObjectBundle bundle))
            MergeCoordinator.MergeBundle(context, merge, bundle);
        else if (_bound.TryEnter())
            _writes.Merges.Take(context, merge);
        else
            context.Send(merge.ReplyTo, new ReplicaMergeResponse(merge.Ticket, ReplicaOutcome.Busy));
    }

    private void OnScan(IActorContext context, ReplicaScanRequest scan)
    {
        if (_fence.IsClosed || !_writes.Logged.Postpones(context, scan, key: null))
            Scan(context, scan);
    }

    private void Scan(IActorContext context, ReplicaScanRequest scan)
    {
        _writes.Puts.OnLookup(key: null);
        if (_fence.Refuses(context, scan))
            return;

        // If the cluster's time has gone back, a plain scan names the keys, and reads decide which have a value.
        if (scan.Query is { } query && context.Store.CanQueryAt(query.NowMillis))
            _queries.Begin(context, scan, Completeness);
        else
            _scans.Begin(context, scan, _writes.TakeTicket());
    }

    // A step of a clearing has its own bound. Counted with the requests, it would be refused each time while keys that stay
    // are written.
    private void OnForget(IActorContext context, ReplicaForgetRequest forget)
    {
        if (_bound.TryEnter(passesBound: forget.ClearStamp is not null))
            _writes.Forget(context, forget);
        else
            context.Send(forget.ReplyTo, new ReplicaForgetResponse(false));
    }

    // A clearing begins once later dots are made under a new writer id.
    private void OnClearBegin(IActorContext context, ReplicaClearBeginRequest begin)
    {
        if (_clearing.HasBegun(begin))
            _clearing.Begin(context, begin);
        else
            _dots.Renew(context, (then, isNew) => OnRenewed(then, begin, isNew));
    }

    private void OnRenewed(IActorContext context, ReplicaClearBeginRequest begin, bool isNew)
    {
        if (isNew)
            _clearing.Begin(context, begin);
        else
            ReplicaClearing.Refuse(context, begin);
    }

    private void OnStoreReadDone(IActorContext context, StoreReadResponse done)
    {
        if (!_reads.Remove(done.Ticket, out ReplicaReadRequest? read))
        {
            _writes.OnRead(context, done);
            return;
        }

        _bound.Leave();
        if (ObjectHead.NeedsPages(done.Object))
        {
            done = _writes.Pages.IsDamaged(read.Key)
                ? new StoreReadResponse(done.Ticket, StoreOutcome.Corrupt, default)
                : done with { Object = ObjectHead.Shared(done.Object) };
        }

        ReadOnlyMemory<byte> found = read.WithoutValues ? SiblingSetCodec.Summarize(done.Object) : done.Object;
        bool sendsDigest = read.DigestAboveBytes > 0 && found.Length > read.DigestAboveBytes;
        context.Send(read.ReplyTo, new ReplicaReadResponse(read.Ticket, ReplicaOutcomes.Of(done.Outcome), sendsDigest ? default : found)
        {
            ObjectBytes = done.ObjectBytes,
            Completeness = CompletenessFor(read),
            Digest = sendsDigest ? StableHash.Of(found.Span) : null,
        });
        if (done.Outcome == StoreOutcome.Corrupt)
            _writes.Heal(context, read.Key, isInTree: false);
    }

    private sealed record SlowedPut(ReplicaPutRequest Put, int Steps) : Message;
}
