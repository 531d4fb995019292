using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Expiry;

/// <summary>Frees the expired values of one partition, a batch of the store's due keys at a time. See ADR 87.</summary>
/// <remarks>
/// The dot of a plain value fixes its expiry, so the replica frees it alone. A write that this replica has missed may have prolonged a
/// structured value or a register, so these are removed as a client would do it, after a read of the other owners.
/// </remarks>
/// <param name="interval">The time between two requests to a store without due keys.</param>
public sealed class ExpiryActor(TimeSpan interval, GatewayOptions gateway) : Actor
{
    // For all partitions together. After an opening every key is examined, and clients need the disk too.
    private const double BytesPerSecond = 100e6;
    private const double UnexpiredKeysPerSecond = 5_000;

    // The time that each owner leaves to those before it.
    private const long RankDelayMillis = 15_000;

    private readonly Queue<StoreKey> _forQuorum = new();
    private readonly ExpiryReports _reports = new();
    private RingSnapshot? _ring;
    private TimerId? _idleTimer;
    private long _passedMillis;
    private long _presumedMillis;
    private long? _passedAtStartMillis;
    private double _pauseSeconds;
    private int _open;
    private bool _isShortOfSpace;

    public override void Start(IActorContext context)
    {
        context.Send(new Address(context.Self.Node, ActorRole.RingManager, 0), new RingSubscribe(context.Self));
        _idleTimer = context.StartTimer(interval * context.Random.NextDouble(), new BatchDue());
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case RingChanged changed: _ring = changed.Ring; break;
            case BatchDue: OnBatchDue(context); break;
            case StoreDueResponse due: OnDueKeys(context, due); break;
            case ExpiriesWanted: OnWanted(context); break;
            case ExpiryReports.RecheckDue due: _reports.OnRecheckDue(context, due); break;
            case ReplicaExpireResponse { OnlyLists: true } listed: _reports.OnExamined(context, listed); break;
            case ReplicaExpireResponse done: OnExamined(context, done); break;
            case GetResponse read: OnRead(context, read.Result); break;
            case PutResponse done: OnRemoved(context, done.Result.Error); break;
            case RegisterResponse done: OnRemoved(context, done.Result.Error); break;
            default: throw new InvariantException($"the expiry does not handle {message.GetType().Name}");
        }
    }

    private static int PartitionOf(IActorContext context) => (int)context.Self.Number;

    private void OnWanted(IActorContext context)
    {
        bool isNew = _reports.HorizonOf(context) == 0;
        _reports.Renew(context);
        if (!isNew || _idleTimer is not { } idle)
            return;
        context.CancelTimer(idle);
        OnBatchDue(context);
    }

    private void OnBatchDue(IActorContext context)
    {
        _idleTimer = null;
        if (_ring is null)
        {
            context.StartTimer(interval, new BatchDue());
            return;
        }

        _passedMillis = MarkerTime.PassedMillis(context, gateway.Timeout);
        Presume(context);
        ulong first = Token.FirstOf(PartitionOf(context), _ring.Partitions).Value;
        ulong last = Token.LastOf(PartitionOf(context), _ring.Partitions).Value;
        long known = Math.Max(_passedMillis, _presumedMillis), until = Math.Max(known, _reports.HorizonOf(context));
        var request = new StoreDueRequest(first, last, until, context.Self) { PassedMillis = known };
        context.SendToStore(request);
    }

    // The majority's last time continues by the monotonic clock, because this node's wall clock may be wrong.
    private void Presume(IActorContext context)
    {
        long elapsed = (long)context.Now.TotalMilliseconds, own = context.ClusterNow.ToUnixTimeMilliseconds();
        _passedAtStartMillis = _passedMillis > 0 ? _passedMillis - elapsed : _passedAtStartMillis;
        _presumedMillis = _passedMillis > 0 ? 0 : Math.Min(_passedAtStartMillis + elapsed ?? 0, own);
    }

    private void OnDueKeys(IActorContext context, StoreDueResponse due)
    {
        if (due.IsShortOfSpace != _isShortOfSpace)
            context.Send(context.Self with { Role = ActorRole.Reaper }, new SpaceChanged(due.IsShortOfSpace));
        (_open, _pauseSeconds, _isShortOfSpace) = (due.Keys.Count, due.RecordBytes / BytesPerSecond, due.IsShortOfSpace);
        (Address replica, long horizon) = (context.Self with { Role = ActorRole.Replica }, _reports.HorizonOf(context));
        foreach (StoreKey key in due.Keys)
        {
            context.Send(
                replica,
                new ReplicaExpireRequest(key, _passedMillis, context.Self) { HorizonMillis = horizon, PresumedMillis = _presumedMillis });
        }

        if (_open == 0)
            _idleTimer = context.StartTimer(horizon == 0 ? interval : ExpiryReports.Interval, new BatchDue());
    }

    private void OnExamined(IActorContext context, ReplicaExpireResponse done)
    {
        if (done.Expiries.Count > 0)
            _reports.OnExamined(context, done);
        if (done.IsFreed)
            context.Count(Counter.KeysExpired);
        else if (done.QuorumDueMillis != 0 && _ring!.Second is null
            && _passedMillis - done.QuorumDueMillis >= OwnersBefore(context) * RankDelayMillis)
            _forQuorum.Enqueue(done.Key);
        else if ((done.Expiries.Count == 0 || done.QuorumDueMillis != 0) && !HasDiedNow(context, done.Key))
            _pauseSeconds += 1 / UnexpiredKeysPerSecond;
        if (--_open == 0)
            Continue(context);
    }

    // Clients set the rate of these keys, so a pause would let them fill the memory.
    private static bool HasDiedNow(IActorContext context, StoreKey key) => context.Store.DeadOf(key) is { PrecedesStart: false };

    private int OwnersBefore(IActorContext context) =>
        _ring!.OwnersOf(PartitionOf(context)).TakeWhile(owner => owner != context.Self.Node).Count();

    private void Continue(IActorContext context)
    {
        if (!_forQuorum.TryPeek(out StoreKey? key))
        {
            context.StartTimer(TimeSpan.FromSeconds(_pauseSeconds * _ring!.Partitions), new BatchDue());
        }
        else if (key.IsStrong)
        {
            // Every request to a register removes its expired keys.
            var read = new StrongRequest(key.Bucket, [new StrongStep(StepKind.Get, key.Name)]);
            context.Send(GatewayOf(context), new GatewayStrongRequest(read, context.Self, key));
        }
        else
        {
            // A single owner may have acknowledged a prolongation.
            int owners = gateway.QuorumOf(key.Bucket, RequestOptions.Default, _ring!.ReplicaCount).N;
            var read = new RequestOptions(R: owners, Mode: QuorumMode.Strict) { WithoutValues = true };
            read = RedisDatabases.Contains(key.Bucket) ? read with { Part = new PartQuery { Limit = 0 } } : read;
            context.Send(GatewayOf(context), new GatewayGetRequest(new EntryKey(key.Bucket, key.Name), read, context.Self, key));
        }
    }

    private void OnRead(IActorContext context, KvResult<EntrySnapshot> read)
    {
        StoreKey key = _forQuorum.Peek();
        if (read.ValueOrDefault is { Context: { } seen } entry && (!entry.Found || IsEmptyHash(key, entry)) && _ring!.Second is null)
        {
            var plain = new RequestOptions { KeepsSiblings = true };
            var delete = new GatewayDeleteRequest(new EntryKey(key.Bucket, key.Name), seen, plain, context.Self, key);
            context.Send(GatewayOf(context), delete with { KeepsUnseen = true });
        }
        else
        {
            Next(context, read.Error);
        }
    }

    private static bool IsEmptyHash(StoreKey key, EntrySnapshot entry) =>
        RedisDatabases.Contains(key.Bucket) && entry is { Siblings.Count: 1, Part: { Kind: PartKind.Map, Count: 0 } };

    private void OnRemoved(IActorContext context, KvError? error)
    {
        context.Count(Counter.KeysExpired, error is null ? 1 : 0);
        Next(context, error);
    }

    // The other keys would probably wait for their timeouts too. They become due again.
    private void Next(IActorContext context, KvError? error)
    {
        _forQuorum.Dequeue();
        _pauseSeconds += error is null ? 0 : 1 / UnexpiredKeysPerSecond;
        if (error?.Code == KvErrorCode.QuorumNotReached)
            _forQuorum.Clear();
        Continue(context);
    }

    private Address GatewayOf(IActorContext context) =>
        new(context.Self.Node, ActorRole.Gateway, context.Self.Number % (ulong)gateway.Gateways);

    private sealed record BatchDue : Message;
}
