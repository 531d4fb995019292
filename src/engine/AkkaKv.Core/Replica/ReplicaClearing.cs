using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>
/// Begins or continues to clear a partition that this node owns no longer. Sent only within a node, before the partition is
/// compared with the owners. Answered by <see cref="ReplicaClearBeginResponse"/>.
/// </summary>
/// <param name="RingEpoch">The epoch of the ring in which the node is no owner.</param>
/// <param name="Ticket">Chosen by the sender, echoed in the response.</param>
public sealed record ReplicaClearBeginRequest(long RingEpoch, ulong Ticket, Address ReplyTo) : Message;

/// <param name="Stamp">
/// The stamp for <see cref="ReplicaForgetRequest.ClearStamp"/>: only keys that were not written since then are removed. Void
/// once a newer ring is known, and from the beginning when one was known already.
/// </param>
public sealed record ReplicaClearBeginResponse(ulong Ticket, long Stamp) : Message;

/// <summary>The clearing is over, so the replica forgets its bookkeeping. Sent only within a node.</summary>
public sealed record ReplicaClearEnd : Message;

/// <summary>The verdict on a key of a partition that is cleared.</summary>
internal enum ClearVerdict : byte
{
    /// <summary>The key is unchanged since the owners were compared with it, so it may go.</summary>
    Goes = 0,

    /// <summary>The key may go only after the owners are compared once more.</summary>
    Waits = 1,

    /// <summary>The key stays: a request with a larger N counts this node among its owners, by the ring that it is cleared for.</summary>
    Stays = 2,
}

/// <summary>
/// Knows which keys of a partition are unchanged since the owners were compared with them. A hint or a comparison may arrive
/// late and bring the only copy of an object, so a key that it wrote goes only after the owners are compared once more.
/// </summary>
/// <remarks>
/// Each write between the stamp and the removal is remembered when the store has answered it; a write under way is known to
/// the work on its key. So the bytes of a key that may go are those of the time of the stamp, and the comparison that
/// followed has brought the owners all of it, whatever happened to other keys meanwhile.
/// <para>
/// A request that was planned by the ring that is cleared for, or by a newer one, leaves no leftover: it names a larger N, and
/// its reads and deletes come here as well. Such a key stays, whatever it held before; the comparison has brought that to the
/// owners. The clearing ends however many keys are written. No key goes for which a dot was made since the clearing began, so
/// the writer id of that time remains valid to the end (<see cref="DotAllocator"/>). Hints, comparisons and transfers do not
/// ask for a copy on this node and are no such requests.
/// </para>
/// By a newer ring the node may own the partition again while a step of the clearing is still under way:
/// 1. A member clears late, while no members change; a scan for it waits for the disk.
/// 2. A change is committed that makes the node an owner again, and it holds already what it would fetch.
/// 3. The scan ends, and what was fetched and compared would be removed.
/// </remarks>
/// <param name="keysMax">The number of remembered keys. When more are written, none is removed until the clearing begins again.</param>
internal sealed class ReplicaClearing(int keysMax)
{
    private const long Void = -1;

    // Hashes of keys under a random seed, so that no client can choose keys that collide.
    private HashSet<ulong> _meant = [];
    private HashSet<ulong> _late = [];
    private ulong _seed;
    private long _ringEpoch;
    private long _stamp;

    // The epoch of the ring that is cleared for; 0 while nothing is cleared.
    private long _clearedFor;
    private bool _isSpent;

    public void Adopt(RingSnapshot ring)
    {
        if (ring.Epoch <= _ringEpoch)
            return;
        _ringEpoch = ring.Epoch;
        End();
    }

    /// <summary>Whether the clearing has begun for this ring, and every key with a dot made since then is remembered.</summary>
    public bool HasBegun(ReplicaClearBeginRequest begin) => _clearedFor == begin.RingEpoch && !_isSpent;

    public void Begin(IActorContext context, ReplicaClearBeginRequest begin)
    {
        if (begin.RingEpoch < _ringEpoch)
        {
            Refuse(context, begin);
            return;
        }

        if (!HasBegun(begin))
        {
            End();
            _clearedFor = begin.RingEpoch;
            _seed = context.Random.NextUInt64();
        }

        _late = [];
        context.Send(begin.ReplyTo, new ReplicaClearBeginResponse(begin.Ticket, ++_stamp));
    }

    /// <summary>No key may go: the number of clearings could not be made durable, or a newer ring is known.</summary>
    public static void Refuse(IActorContext context, ReplicaClearBeginRequest begin) =>
        context.Send(begin.ReplyTo, new ReplicaClearBeginResponse(begin.Ticket, Void));

    public void End()
    {
        (_meant, _late) = ([], []);
        (_clearedFor, _isSpent) = (0, false);
    }

    /// <param name="writesUnderWay">Writes of the key that the store has not answered.</param>
    public ClearVerdict Judge(StoreKey storeKey, int writesUnderWay, long stamp)
    {
        if (_clearedFor == 0 || stamp != _stamp)
            return ClearVerdict.Waits;
        ulong key = Remembered(storeKey);
        if (_meant.Contains(key))
            return ClearVerdict.Stays;
        return _isSpent || writesUnderWay > 0 || _late.Contains(key) ? ClearVerdict.Waits : ClearVerdict.Goes;
    }

    /// <summary>The store has answered a write or a removal, whether or not it reached the disk.</summary>
    public void Note(StagedWrite<SiblingSet, ReplicaChange> write)
    {
        if (_clearedFor == 0 || write.Changes is [ReplicaChange.Forget, ..] or [ReplicaChange.Expire or ReplicaChange.NewBase])
            return;
        bool isMeant = write.Changes.Exists(IsMeant);

        // It was staged before the ring was known. Its key may go, and its dot may have the present writer id.
        _isSpent |= write.Changes[0] is ReplicaChange.Put && !isMeant;
        Remember(isMeant ? _meant : _late, write.Work.Key);
    }

    /// <summary>A merge brought nothing new. Its request still counts this node among the holders of the key.</summary>
    public void Note(StoreKey key, ReplicaMergeRequest merge)
    {
        if (_clearedFor > 0 && IsMeant(merge))
            Remember(_meant, key);
    }

    /// <summary>The store has answered one of the <see cref="UnreadChanges"/>.</summary>
    public void NoteUnread(StoreKey key)
    {
        if (_clearedFor > 0)
            Remember(_late, key);
    }

    private bool IsMeant(ReplicaChange change) => change switch
    {
        ReplicaChange.Put put => put.Request.Epoch >= _clearedFor,
        ReplicaChange.Merge merge => IsMeant(merge.Request),
        _ => false,
    };

    private bool IsMeant(ReplicaMergeRequest merge) =>
        merge.Epoch >= _clearedFor && merge is { ReplyTo.Role: ActorRole.Request, IsRelayed: false };

    private void Remember(HashSet<ulong> keys, StoreKey key)
    {
        if (_meant.Count + _late.Count < keysMax)
            keys.Add(Remembered(key));
        else
            _isSpent |= !keys.Contains(Remembered(key));
    }

    private ulong Remembered(StoreKey key) => StableHash.Of(key.Bytes.Span, _seed);
}
