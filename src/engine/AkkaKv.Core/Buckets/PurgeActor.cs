using AkkaKv.Core.Kernel;
using AkkaKv.Core.Purging;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Buckets;

/// <summary>Removes the retired keys of the partitions on one event loop. Nothing but space depends on it, so it asks no peer.</summary>
/// <remarks>It also starts the steps of a node's purge that concern these partitions.</remarks>
public sealed class PurgeActor(int loops) : Actor
{
    // A step shares one sync. Its replicas read each record, and take a few milliseconds of the loop for all.
    private const int KeysPerStep = 256;
    private const int BytesPerStep = 4 << 20;
    private const int PartitionsPerStep = 64;

    private static readonly TimeSpan StepPause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan RestMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RestMax = TimeSpan.FromMinutes(1);
    private static readonly IndexQuery AllBuckets = new(IndexView.Sums, Limit: 0) { WithDeleted = true };
    private static readonly IndexQuery FirstKeys = new(IndexView.ByName, KeysPerStep) { WithDeleted = true };

    private RingSnapshot? _ring;
    private TimerId? _rest;
    private TimeSpan _restTime = RestMin;
    private int _partition;
    private int _open;
    private bool _sweepsAgain;

    // The queries miss the dead keys that the store has moved to the disk. So a sweep without removals is followed by a search for these,
    // until one has found none.
    private ulong? _nextDeadHash;
    private bool _mayHaveDead;
    private bool _hasSearchedDead;

    public override void Start(IActorContext context)
    {
        _partition = (int)context.Self.Number;
        context.Send(new Address(context.Self.Node, ActorRole.RingManager, 0), new RingSubscribe(context.Self));
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case RingChanged changed: OnRing(context, changed.Ring); break;
            case StepDue: Step(context); break;
            case ReplicaForgetResponse done: OnRemoved(context, done.IsForgotten); break;
            case PurgeKeysRequest keys when _ring is null: context.StartTimer(RestMin, keys); break;
            case PurgeKeysRequest keys:
                Address gateway = context.Self with { Role = ActorRole.Gateway };
                context.Spawn(ActorRole.Request, new PartitionPurgeCoordinator(keys, _ring, gateway));
                break;
            case PurgePagesRequest pages: context.Spawn(ActorRole.Pages, new PagePurgeCoordinator(pages, _ring!.Partitions)); break;
            default: throw new InvariantException($"the purge does not handle {message.GetType().Name}");
        }
    }

    private void OnRing(IActorContext context, RingSnapshot ring)
    {
        long known = _ring?.Buckets.LastGeneration ?? 0;
        _ring = ring;
        if (ring.Buckets.LastGeneration == known)
            return;
        (_restTime, _sweepsAgain, _mayHaveDead) = (RestMin, known != 0 && _rest is null, true);
        if (_rest is { } rest)
            context.CancelTimer(rest);
        if (!_sweepsAgain)
            Step(context);
    }

    private void Step(IActorContext context)
    {
        (_rest, long bytes) = (null, 0);
        for (int left = PartitionsPerStep; left > 0 && _partition < _ring!.Partitions && HasRoom(); left--, _partition += loops)
        {
            var replica = new Address(context.Self.Node, ActorRole.Replica, (ulong)_partition);
            foreach (IndexedKey one in RetiredKeys(context).TakeWhile(_ => HasRoom()))
            {
                (_open, bytes) = (_open + 1, bytes + one.Bytes);
                context.Send(replica, new ReplicaForgetRequest(one.Key, Version: 0, context.Self));
            }
        }

        if (_nextDeadHash is { } first)
            RemoveDead(context, first);
        if (_open == 0)
            Continue(context);

        bool HasRoom() => _open < KeysPerStep && bytes < BytesPerStep;
    }

    private void RemoveDead(IActorContext context, ulong firstHash)
    {
        List<DeadRecord> found = [];
        _nextDeadHash = context.Store.ListDead(firstHash, ulong.MaxValue, TimeSpan.Zero, KeysPerStep, found);
        foreach (StoreKey key in found.Select(static dead => dead.Key).Where(_ring!.Buckets.IsRetired))
        {
            _open++;
            var replica = new Address(context.Self.Node, ActorRole.Replica, (ulong)_ring.PartitionOf(key));
            context.Send(replica, new ReplicaForgetRequest(key, Version: 0, context.Self));
        }
    }

    private IEnumerable<IndexedKey> RetiredKeys(IActorContext context)
    {
        ulong first = Token.FirstOf(_partition, _ring!.Partitions).Value;
        return context.Store.Query(bucket: "", first, AllBuckets).Buckets
            .Where(one => _ring.Buckets.IsRetired(one.Bucket))
            .SelectMany(one => context.Store.Query(one.Bucket, first, FirstKeys).Keys);
    }

    private void OnRemoved(IActorContext context, bool isRemoved)
    {
        (_sweepsAgain, _mayHaveDead) = (_sweepsAgain || isRemoved, true);
        if (--_open == 0)
            Continue(context);
    }

    // Sweeps never end: the store may have refused a removal, and a write that was staged before the emptying may become durable later.
    private void Continue(IActorContext context)
    {
        if (_partition >= _ring!.Partitions && !_hasSearchedDead && !_sweepsAgain && _mayHaveDead && _restTime > RestMin)
            (_nextDeadHash, _mayHaveDead, _hasSearchedDead) = (0, false, true);
        bool isAtEnd = _partition >= _ring.Partitions && _nextDeadHash is null;
        if (isAtEnd && !_sweepsAgain)
            (_rest, _restTime) = (context.StartTimer(_restTime, new StepDue()), _restTime * 2 < RestMax ? _restTime * 2 : RestMax);
        else
            context.StartTimer(StepPause, new StepDue());
        if (isAtEnd)
            (_partition, _sweepsAgain, _hasSearchedDead) = ((int)context.Self.Number, false, false);
    }

    private sealed record StepDue : Message;
}
