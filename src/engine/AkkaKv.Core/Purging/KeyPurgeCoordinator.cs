using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Purging;

/// <summary>Asks the own replica what the purge of one key needs, and provides it, until the key is clean. See ADR 166.</summary>
/// <remarks>It has one request under way at a time. After an obstacle the replica still rewrites what it can alone.</remarks>
/// <param name="parent">Receives the <see cref="PurgeResponse"/>.</param>
internal sealed class KeyPurgeCoordinator(StoreKey key, PurgeKeysRequest purge, RingSnapshot ring, Address gateway, Address parent) : Actor
{
    // A cleanup removes some hundred keys or ids, and a value has a few million at most.
    private const int CleanupsMax = 20_000;

    // With growing pauses these take about a second, and half a minute.
    private const int ShortWaitsMax = 40;
    private const int LongWaitsMax = 250;

    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(1);

    private PurgeMark _mark;
    private KeysLeft? _left;
    private TimerId? _silence;
    private int _rank;
    private int _waits;
    private int _cleanups;

    private PreferenceList Owners => ring.OwnersOf(purge.Partition);

    public override void Start(IActorContext context) => Begin(context);

    public override void Receive(IActorContext context, Message message)
    {
        if (_silence is { } timer)
            context.CancelTimer(timer);
        _silence = null;
        switch (message)
        {
            case ReplicaPurgeResponse step: OnStep(context, step); break;
            case GatewayOperationResponse done: OnCleanup(context, done.Result.ValueOrDefault?.Reply); break;
            case RegisterResponse done: OnCleanup(context, done.Result.ValueOrDefault?.Steps[0].Value); break;
            case ReplicaReadResponse or ReplicaMergeResponse when _rank == Owners.Count: break; // It has come too late.
            case ReplicaReadResponse { Outcome: ReplicaOutcome.Done, Object.IsEmpty: false } read: Merge(context, read.Object); break;
            case ReplicaReadResponse { Outcome: ReplicaOutcome.Done } or ReplicaMergeResponse { Outcome: ReplicaOutcome.Done }:
                ReadOwner(context, _rank + 1);
                break;
            case StepDue: Begin(context); break;
            default: Skip(context, PurgeObstacle.Owners); break; // An owner has refused, or is silent.
        }
    }

    // A request with a larger N has left a copy here. No comparison includes it, so it may have missed a delete.
    private void Begin(IActorContext context)
    {
        if (Owners.Contains(context.Self.Node) || ring.Buckets.IsRetired(key) || _left is not null)
            ReadOwner(context, Owners.Count);
        else if (purge.ReachesOwners)
            ReadOwner(context, rank: 0);
        else
            Skip(context, PurgeObstacle.Owners);
    }

    private void ReadOwner(IActorContext context, int rank)
    {
        _rank = rank;
        if (rank < Owners.Count)
        {
            context.Send(ReplicaOf(context) with { Node = Owners[rank] }, new ReplicaReadRequest(key, Ticket: 0, context.Self));
            _silence = context.StartTimer(purge.Deadline, new Silence());
            return;
        }

        long passed = MarkerTime.PassedMillis(context, purge.Deadline);
        context.Send(ReplicaOf(context), new ReplicaPurgeRequest(key, purge.BeforeMillis, passed, _mark, context.Self)
        {
            OnlyRewrites = _left is not null,
            HasLog = purge.HasLog,
        });
    }

    private void Merge(IActorContext context, ReadOnlyMemory<byte> found)
    {
        var merge = new ReplicaMergeRequest(key, found, Ticket: 0, context.Self) { IfHeld = true, Source = Owners[_rank], IsRepair = true };
        context.Send(ReplicaOf(context), merge);
        _silence = context.StartTimer(SilenceMax, new Silence());
    }

    private void OnStep(IActorContext context, ReplicaPurgeResponse step)
    {
        _mark = step.Mark;
        bool knowsTime = MarkerTime.PassedMillis(context, purge.Deadline) > 0;
        switch (step.Need)
        {
            case PurgeNeed.Nothing: End(context, _left); break;
            case PurgeNeed.Store: End(context, Left(PurgeObstacle.Store)); break;
            case PurgeNeed.Patience when _waits < LongWaitsMax: Wait(context); break;
            case PurgeNeed.Patience: End(context, Left(PurgeObstacle.Load)); break;
            case PurgeNeed.Settlement when _waits < ShortWaitsMax: Wait(context); break;
            case PurgeNeed.Settlement: Skip(context, PurgeObstacle.Transaction); break;
            case PurgeNeed.Expiry or PurgeNeed.OldIds when !knowsTime: Skip(context, PurgeObstacle.Owners); break;
            case PurgeNeed.Expiry: Skip(context, PurgeObstacle.Expiry, step.WaitMillis); break;
            case PurgeNeed.OldIds: Skip(context, PurgeObstacle.Results, step.WaitMillis); break;
            case PurgeNeed.Cleanup when !key.IsStrong && !purge.ReachesOwners: Skip(context, PurgeObstacle.Owners); break;
            case PurgeNeed.Cleanup when _waits < ShortWaitsMax && ++_cleanups <= CleanupsMax: Clean(context); break;
            default: Skip(context, PurgeObstacle.Load); break;
        }
    }

    // All owners vote, because a single one may have acknowledged the prolongation of a field.
    private void Clean(IActorContext context)
    {
        var cleanup = CommandOperation.CleanupOf(key.Name);
        if (key.IsStrong)
        {
            var naming = new StrongRequest(key.Bucket, [new StrongStep(RegisterRequest.StepOf(cleanup), key.Name)]);
            context.Send(gateway, new GatewayStrongRequest(naming, context.Self, key) { Operation = cleanup });
            return;
        }

        var all = new RequestOptions(W: ring.ReplicaCount, Mode: QuorumMode.Strict) { WithoutContext = true };
        context.Send(gateway, new GatewayOperationRequest(new EntryKey(key.Bucket, key.Name), cleanup, all, context.Self, key));
    }

    // The own replica may get the write after the reply.
    private void OnCleanup(IActorContext context, ReadOnlyMemory<byte>? reply)
    {
        _waits = reply is { IsEmpty: false } ? 0 : _waits;
        if (reply is null)
            Skip(context, PurgeObstacle.Owners);
        else
            Wait(context);
    }

    private void Wait(IActorContext context) => context.StartTimer(TimeSpan.FromMilliseconds(++_waits), new StepDue());

    private void Skip(IActorContext context, PurgeObstacle obstacle, long waitMillis = 0)
    {
        (_left, _waits) = (Left(obstacle) with { WaitMillis = waitMillis }, 0);
        Begin(context);
    }

    private KeysLeft Left(PurgeObstacle obstacle) => new(obstacle, Keys: 1, key.Bucket);

    private Address ReplicaOf(IActorContext context) => new(context.Self.Node, ActorRole.Replica, (ulong)purge.Partition);

    private void End(IActorContext context, KeysLeft? left)
    {
        context.Send(parent, new PurgeResponse(left is null ? [] : [left]));
        context.Stop();
    }

    private sealed record StepDue : Message;

    private sealed record Silence : Message;
}
