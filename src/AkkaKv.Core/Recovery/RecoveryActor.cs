using System.Buffers.Binary;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Recovery;

/// <summary>Lets the replicas of a new data directory vote, each once it has the registers of all other owners. See ADR 61.</summary>
/// <remarks>A new directory cannot know whether the node had another one before, so the nodes of a new cluster do this too.</remarks>
/// <param name="storeId">Changes when the directory is lost or restored.</param>
public sealed class RecoveryActor(ulong storeId, int partitions) : Actor
{
    /// <summary>The fact with the id of the directory that has caught up. The store removes it from a copy.</summary>
    public const string FactName = "registers/voter";

    private static readonly TimeSpan RetryMin = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RetryMax = TimeSpan.FromSeconds(2);

    private readonly DurableFact _fact = new(FactName);
    private readonly Queue<int> _waiting = new();
    private readonly List<int> _postponed = [];

    // Partitions that vote, but may lack ordered writes, which the refill brings. It must begin after the scans for registers:
    // 1. This node votes for an accept that the primary has not synced yet, and loses its disk.
    // 2. If the accept is still not durable at the scan, the primary asks for all votes again.
    // 3. Otherwise each later comparison finds it.
    private readonly HashSet<int> _refilling = [];
    private RingSnapshot? _ring;
    private ReachabilitySnapshot? _reachability;
    private IReadOnlyList<NodeId> _withoutFloor = [];
    private TimeSpan _retry = RetryMin;
    private int _allowed;
    private int _running;
    private bool _hasTimer;
    private bool _isRecorded;

    /// <inheritdoc cref="Refill.Subscriber"/>
    internal Address? Subscriber { get; init; }

    // Between datacenters a partition mostly waits for responses.
    private int PartitionsAtOnce => _ring!.HasFarLinks ? 64 : 8;

    /// <summary>The fact of a directory that may have lost writes. Only registers and terms are always synced.</summary>
    public static byte[] AfterUnsyncedWrites(ReadOnlySpan<byte> fact) => fact.Length == sizeof(ulong) ? [.. fact, 0] : [.. fact];

    public override void Start(IActorContext context) => _fact.Read(context);

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case FactReadResponse done: OnRead(context, done); break;
            case RingChanged changed: _ring = changed.Ring; Requeue(); break;
            case ReachabilityChanged changed: _reachability = changed.Snapshot; Requeue(); break;
            case RecoveryEnded ended: _running--; OnEnded(context, ended.Partition, ended.IsComplete, ended.HasTerm); break;
            case RefillResponse done: OnEnded(context, done.Partition, done.IsComplete, lacksOrderedKeys: false); break;
            case FloorAwaited awaited: _withoutFloor = awaited.Members; Requeue(); break;
            case RecoveryDue: _hasTimer = false; Requeue(); break;
            case FactWriteResponse done: OnWritten(context, done); break;
            case RecoveryStatusRequest status: context.Send(status.ReplyTo, new RecoveryStatusResponse(partitions - _allowed)); break;
            default: throw new InvariantException($"the recovery actor does not handle {message.GetType().Name}");
        }

        Continue(context);
    }

    private static Address ReplicaOf(IActorContext context, int partition) => new(context.Self.Node, ActorRole.Replica, (ulong)partition);

    private byte[] Identity()
    {
        byte[] bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, storeId);
        return bytes;
    }

    private void OnRead(IActorContext context, FactReadResponse done)
    {
        _fact.OnRead(done);
        _isRecorded = done.Value.Span.SequenceEqual(Identity());
        bool hasRegisters = done.Value.Span.SequenceEqual(AfterUnsyncedWrites(Identity()));
        for (int partition = 0; partition < partitions; partition++)
        {
            if (hasRegisters)
                context.Send(ReplicaOf(context, partition), new VotingAllowed(LacksOrderedKeys: true));
            if (_isRecorded)
                Allow(context, partition, lacksOrderedKeys: false);
            else
                _waiting.Enqueue(partition);
        }

        context.Send(new Address(context.Self.Node, ActorRole.RingManager, 0), new RingSubscribe(context.Self));
        context.Send(new Address(context.Self.Node, ActorRole.Membership, 0), new SubscribeReachability(context.Self));
    }

    private void Continue(IActorContext context)
    {
        while (_ring is not null && _reachability is not null && _running < PartitionsAtOnce && _waiting.TryDequeue(out int partition))
        {
            NodeId[] others = JointOwners.Of(_ring, partition).Except(context.Self.Node);
            if (!Array.TrueForAll(others, _reachability.IsReachable))
            {
                _postponed.Add(partition);
                continue;
            }

            if (_refilling.Contains(partition))
            {
                context.Send(context.Self with { Role = ActorRole.AntiEntropy }, new RefillRequest(partition, context.Self));
                continue;
            }

            _running++;
            context.Spawn(ActorRole.Request, new RecoveryCoordinator(_ring, partition, others, context.Self));
        }

        if (_allowed == partitions && !_isRecorded && !_fact.IsWriting && !_hasTimer)
            _fact.Write(context, Identity());
    }

    private void OnEnded(IActorContext context, int partition, bool isComplete, bool lacksOrderedKeys)
    {
        if (isComplete && !_withoutFloor.Any(member => _ring!.OwnsInEitherHalf(member, partition)))
        {
            Allow(context, partition, lacksOrderedKeys);
            return;
        }

        _postponed.Add(partition);
        RetryLater(context);
    }

    private void OnWritten(IActorContext context, FactWriteResponse done)
    {
        _isRecorded = _fact.OnWritten(done);
        if (!_isRecorded)
            RetryLater(context);
        else if (Subscriber is { } subscriber)
            context.Send(subscriber, new RecoveryRecorded());
    }

    private void Allow(IActorContext context, int partition, bool lacksOrderedKeys)
    {
        if (lacksOrderedKeys)
        {
            _refilling.Add(partition);
            _waiting.Enqueue(partition);
        }
        else
        {
            _allowed++;
        }

        context.Send(ReplicaOf(context, partition), new VotingAllowed(lacksOrderedKeys));
    }

    private void Requeue()
    {
        _postponed.ForEach(_waiting.Enqueue);
        _postponed.Clear();
    }

    private void RetryLater(IActorContext context)
    {
        if (_hasTimer)
            return;
        _hasTimer = true;
        context.StartTimer(_retry, new RecoveryDue());
        _retry = _retry * 2 < RetryMax ? _retry * 2 : RetryMax;
    }

    private sealed record RecoveryDue : Message;
}

/// <summary>Answered by <see cref="RecoveryStatusResponse"/>.</summary>
public sealed record RecoveryStatusRequest(Address ReplyTo) : Message;

/// <param name="PartitionsLeft">The partitions in which the node has not caught up yet.</param>
public sealed record RecoveryStatusResponse(int PartitionsLeft) : Message;

internal sealed record RecoveryEnded(int Partition, bool IsComplete, bool HasTerm) : Message;

/// <summary>These members may still propose below the floor of a loss, so this node must not complete a majority for them.</summary>
internal sealed record FloorAwaited(IReadOnlyList<NodeId> Members) : Message;
