using System.Buffers.Binary;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Recovery;

/// <summary>Lets the replicas of a new data directory vote, each once it has the registers of all other owners.</summary>
/// <remarks>
/// A new directory cannot know whether the node had another one before, so the founders of a cluster do this too. The founding waits
/// for them, and their replicas wait for the founding. So all founders begin to vote together. See ADR 11.
/// </remarks>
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
    private readonly Stage[] _stages = new Stage[partitions];
    private RingSnapshot? _ring;
    private ReachabilitySnapshot? _reachability;
    private IReadOnlyList<NodeId> _withoutFloor = [];
    private TimeSpan _retry = RetryMin;
    private int _allowed;
    private int _running;
    private bool _hasTimer;
    private bool _isRecorded;

    private enum Stage : byte
    {
        /// <summary>The replica may lack registers, and does not vote.</summary>
        Empty,

        /// <summary>The replica votes, but may lack ordered writes since a crash. The scans for registers have not ended.</summary>
        Unsynced,

        /// <summary>The replica votes, but may lack ordered writes, which the refill brings.</summary>
        Refilling,

        Complete,
    }

    /// <inheritdoc cref="Refill.Subscriber"/>
    internal Address? Subscriber { get; init; }

    // Between datacenters a partition mostly waits for responses.
    private int PartitionsAtOnce => _ring!.HasFarLinks ? 64 : 8;

    /// <summary>The fact of a directory that has caught up.</summary>
    public static byte[] FactOf(ulong storeId)
    {
        byte[] bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, storeId);
        return bytes;
    }

    /// <summary>The fact of a directory that may have lost writes. Only registers and terms are always synced.</summary>
    public static byte[] AfterUnsyncedWrites(ReadOnlySpan<byte> fact) => fact.Length == sizeof(ulong) ? [.. fact, 0] : [.. fact];

    public override void Start(IActorContext context) => _fact.Read(context);

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case FactReadResponse done: OnRead(context, done); break;
            case RingChanged changed: OnRing(context, changed.Ring); break;
            case ReachabilityChanged changed: _reachability = changed.Snapshot; Requeue(); break;
            case RecoveryEnded ended: _running--; OnEnded(context, ended.Partition, ended.IsComplete, ended.HasTerm); break;
            case RefillResponse done: OnEnded(context, done.Partition, done.IsComplete, lacksOrderedKeys: false); break;
            case FloorAwaited awaited: _withoutFloor = awaited.Members; Requeue(); break;
            case RecoveryDue: _hasTimer = false; Requeue(); break;
            case FactWriteResponse done: OnWritten(context, done); break;
            case RecoveryStatusRequest status: context.Send(status.ReplyTo, StatusOf(context.Self.Node)); break;
            default: throw new InvariantException($"the recovery actor does not handle {message.GetType().Name}");
        }

        Continue(context);
    }

    private void OnRead(IActorContext context, FactReadResponse done)
    {
        _fact.OnRead(done);
        _isRecorded = done.Value.Span.SequenceEqual(FactOf(storeId));
        bool hasRegisters = done.Value.Span.SequenceEqual(AfterUnsyncedWrites(FactOf(storeId)));
        for (int partition = 0; partition < partitions; partition++)
        {
            if (hasRegisters)
                _stages[partition] = Stage.Unsynced;
            if (_isRecorded)
                Allow(partition, lacksOrderedKeys: false);
            else
                _waiting.Enqueue(partition);
        }

        context.Send(new Address(context.Self.Node, ActorRole.RingManager, 0), new RingSubscribe(context.Self));
        context.Send(new Address(context.Self.Node, ActorRole.Membership, 0), new SubscribeReachability(context.Self));
    }

    private void OnRing(IActorContext context, RingSnapshot ring)
    {
        _ring = ring;
        TellFounding(context);
        Requeue();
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

            if (_stages[partition] == Stage.Refilling)
            {
                context.Send(context.Self with { Role = ActorRole.AntiEntropy }, new RefillRequest(partition, context.Self));
                continue;
            }

            _running++;
            context.Spawn(ActorRole.Request, new RecoveryCoordinator(_ring, partition, others, context.Self));
        }

        if (_allowed == partitions && !_isRecorded && !_fact.IsWriting && !_hasTimer)
            _fact.Write(context, FactOf(storeId));
    }

    private void OnEnded(IActorContext context, int partition, bool isComplete, bool lacksOrderedKeys)
    {
        if (isComplete && !_withoutFloor.Any(member => _ring!.OwnsInEitherHalf(member, partition)))
        {
            Allow(partition, lacksOrderedKeys);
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
        TellFounding(context);
    }

    private void Allow(int partition, bool lacksOrderedKeys)
    {
        _stages[partition] = lacksOrderedKeys ? Stage.Refilling : Stage.Complete;
        if (lacksOrderedKeys)
            _waiting.Enqueue(partition);
        else
            _allowed++;
    }

    private void TellFounding(IActorContext context)
    {
        if (_isRecorded && _ring is { IsFounded: false })
            context.Send(new Address(context.Self.Node, ActorRole.Topology, 0), new FounderCaughtUp());
    }

    private RecoveryStatusResponse StatusOf(NodeId self)
    {
        if (_ring is not { } ring || _reachability is not { } reachability)
            return new(partitions - _allowed, Votes: false, IsFounded: _ring?.IsFounded ?? true, Awaited: []);
        var awaited = new SortedSet<NodeId>();
        bool votes = ring.IsFounded && (_isRecorded || _allowed < partitions);
        foreach (int partition in Enumerable.Range(0, partitions).Where(one => _stages[one] != Stage.Complete))
        {
            // An absent owner may never return. The node then counts as a voter if it votes on all that it owns.
            NodeId[] absent = [.. JointOwners.Of(ring, partition).Except(self).Where(owner => !reachability.IsReachable(owner))];
            votes &= absent.Length > 0 && (_stages[partition] != Stage.Empty || !ring.OwnsInEitherHalf(self, partition));
            awaited.UnionWith(absent);
        }

        if (!ring.IsFounded)
            awaited.UnionWith(ring.MembersInOrder.Select(static founder => founder.Node).Where(node => !reachability.IsReachable(node)));
        return new(partitions - _allowed, votes, ring.IsFounded, [.. awaited]);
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
/// <param name="Votes">The node votes in all its partitions, and has caught up as far as the reachable members allow.</param>
/// <param name="IsFounded">False when the node waits for the founding of its cluster.</param>
/// <param name="Awaited">The unreachable members that it waits for, by name.</param>
public sealed record RecoveryStatusResponse(int PartitionsLeft, bool Votes, bool IsFounded, IReadOnlyList<NodeId> Awaited) : Message;

internal sealed record RecoveryEnded(int Partition, bool IsComplete, bool HasTerm) : Message;

/// <summary>These members may still propose below the floor of a loss, so this node must not complete a majority for them.</summary>
internal sealed record FloorAwaited(IReadOnlyList<NodeId> Members) : Message;
