using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.AntiEntropy;

/// <summary>
/// Moves the objects in which two replicas differ, as merges, with bounded keys and bytes at a time: the peer's object to this
/// node if this node lacks some of it, and this node's object to the peer if the peer does.
/// </summary>
/// <remarks>
/// The requests carry the epoch of the ring that named the pair, so a replica with a newer ring refuses them. Otherwise a node that
/// missed a change, such as one that lost its disk and starts with an old list of members, would fetch objects of partitions that it
/// owns no longer, and they would stay there.
/// </remarks>
internal sealed class ExchangeMoves(
    PairState state, AntiEntropyOptions options, ExchangeRequests requests, ExchangePace pace, Func<long> ringEpoch)
{
    private readonly bool _isPushOnly = state.Run is { IsPushOnly: true };
    private readonly bool _isFetchOnly = state.Run is { IsFetchOnly: true };
    private Queue<(StoreKey Key, MoveKind Kind)> _waiting = new();
    private long _bytesUnderWay;
    private int _underWay;
    private int _budget;

    /// <summary>Objects that were merged, in either direction.</summary>
    public int KeysMoved { get; private set; }

    public long BytesMoved { get; private set; }

    /// <summary>Keys whose record on this node is damaged and could not be replaced.</summary>
    public int Damaged { get; private set; }

    /// <summary>Keys that could not be moved.</summary>
    public int Failed { get; private set; }

    /// <summary>No key is left to move or moving.</summary>
    public bool IsOver => _waiting.Count == 0 && _underWay == 0;

    /// <summary>No key is moving; the keys that are left wait for the pause to end.</summary>
    public bool IsAtRest => _underWay == 0;

    public void Take(Queue<(StoreKey Key, MoveKind Kind)> moves) => _waiting = moves;

    /// <summary>Starts the next few.</summary>
    public void Go(IActorContext context)
    {
        _budget = options.StepMoves;
        Fill(context);
    }

    private void Fill(IActorContext context)
    {
        while (_budget > 0 && _underWay < options.MovesMax && _bytesUnderWay < options.MoveBytesMax
            && _waiting.TryDequeue(out (StoreKey Key, MoveKind Kind) next))
        {
            if ((_isPushOnly && next.Kind == MoveKind.Fetch) || (_isFetchOnly && next.Kind == MoveKind.Push))
                continue;
            _budget--;
            _underWay++;
            var move = new KeyMove(next.Key);
            if (next.Kind != MoveKind.Fetch)
                Read(context, move, ours: true);
            if (next.Kind != MoveKind.Push)
                Read(context, move, ours: false);
        }
    }

    private void Read(IActorContext context, KeyMove move, bool ours)
    {
        move.Pending++;
        ulong ticket = requests.For((at, answer) => OnRead(at, move, ours, answer));
        context.Send(ReplicaOf(context, ours), new ReplicaReadRequest(move.Key, ticket, context.Self, ringEpoch()));
    }

    private void OnRead(IActorContext context, KeyMove move, bool ours, Message answer)
    {
        move.Pending--;
        ObjectHead set = ObjectHead.Empty;
        if (answer is not ReplicaReadResponse { Outcome: ReplicaOutcome.Done } done)
            Note(move, ours, (answer as ReplicaReadResponse)?.Outcome);
        else if (!ObjectHead.TryDecode(done.Object, out set))
            Note(move, ours, ReplicaOutcome.Corrupt);
        else
            Hold(move, ours, set, done.Object);
        state.Link?.Add(context.Now, ours ? 0 : move.TheirBytes.Length);
        if (move.Pending > 0)
            return;
        if (!move.IsUnreadable && !move.HasFailed)
            Exchange(context, move);
        if (move.Pending == 0)
            End(context, move);
    }

    private void Hold(KeyMove move, bool ours, ObjectHead set, ReadOnlyMemory<byte> bytes)
    {
        if (ours)
            (move.Ours, move.OurBytes) = (set, bytes);
        else
            (move.Theirs, move.TheirBytes) = (set, bytes);
        move.Bytes += bytes.Length;
        _bytesUnderWay += bytes.Length;
    }

    // Each side gets the other's object if it lacks some of it. Both merges have the same result.
    private void Exchange(IActorContext context, KeyMove move)
    {
        bool weLack = !_isPushOnly && !move.Ours.Includes(move.Theirs);
        bool theyLack = !_isFetchOnly && !move.Theirs.Includes(move.Ours);
        if (weLack)
            Merge(context, move, ours: true, move.TheirBytes);
        if (theyLack)
            Merge(context, move, ours: false, move.OurBytes);
    }

    private void Merge(IActorContext context, KeyMove move, bool ours, ReadOnlyMemory<byte> bytes)
    {
        move.Pending++;
        state.Link?.Add(context.Now, ours ? 0 : bytes.Length);
        ulong ticket = requests.For((at, answer) => OnMerged(at, move, ours, bytes.Length, answer));
        context.Send(ReplicaOf(context, ours), new ReplicaMergeRequest(move.Key, bytes, ticket, context.Self, ringEpoch())
        {
            Source = ours ? state.Pair.Peer : null,
        });
    }

    private void OnMerged(IActorContext context, KeyMove move, bool ours, int bytes, Message answer)
    {
        move.Pending--;
        if (answer is ReplicaMergeResponse { Outcome: ReplicaOutcome.Done })
        {
            KeysMoved++;
            BytesMoved += bytes;
            context.Count(Counter.ExchangeKeysMoved);
            context.Count(Counter.ExchangeBytesMoved, bytes);
        }
        else
        {
            Note(move, ours, (answer as ReplicaMergeResponse)?.Outcome);
        }

        if (move.Pending == 0)
            End(context, move);
    }

    // The node with the damaged record heals it and reports it. The other one has nothing to repeat.
    private void Note(KeyMove move, bool ours, ReplicaOutcome? outcome)
    {
        move.HasFailed |= outcome != ReplicaOutcome.Corrupt;
        move.IsUnreadable |= outcome == ReplicaOutcome.Corrupt;
        move.IsDamaged |= outcome == ReplicaOutcome.Corrupt && ours;
        if (outcome is ReplicaOutcome.Busy or ReplicaOutcome.BusyUnsure)
            pace.SlowDown();
    }

    private void End(IActorContext context, KeyMove move)
    {
        _underWay--;
        _bytesUnderWay -= move.Bytes;
        Damaged += move.IsDamaged ? 1 : 0;
        state.HasMetDamage |= move.IsUnreadable;
        Failed += move.HasFailed ? 1 : 0;
        Fill(context);
    }

    private Address ReplicaOf(IActorContext context, bool ours) =>
        new(ours ? context.Self.Node : state.Pair.Peer, ActorRole.Replica, (ulong)state.Pair.Partition);

    /// <summary>One key that is moving.</summary>
    private sealed class KeyMove(StoreKey key)
    {
        public StoreKey Key => key;

        public ObjectHead Ours { get; set; } = ObjectHead.Empty;

        public ObjectHead Theirs { get; set; } = ObjectHead.Empty;

        public ReadOnlyMemory<byte> OurBytes { get; set; }

        public ReadOnlyMemory<byte> TheirBytes { get; set; }

        /// <summary>Replies that it waits for.</summary>
        public int Pending { get; set; }

        public long Bytes { get; set; }

        /// <summary>One of the two records is damaged.</summary>
        public bool IsUnreadable { get; set; }

        /// <summary>This node's record is.</summary>
        public bool IsDamaged { get; set; }

        public bool HasFailed { get; set; }
    }
}
