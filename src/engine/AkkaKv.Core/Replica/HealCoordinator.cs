using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>
/// What the other owners hold of a key, for the replica whose own record is damaged. Sent only within a node.
/// </summary>
/// <param name="IsComplete">False when one of them did not answer, or their merge cannot be stored.</param>
/// <param name="Merged">The merge of their objects; empty when none has the key.</param>
public sealed record ReplicaHealResponse(StoreKey Key, bool IsComplete, SiblingSet Merged) : Message
{
    /// <summary>The objects that are not in the merge because they are paged, and their nodes.</summary>
    internal IReadOnlyList<(NodeId Node, ObjectHead Head)> Paged { get; init; } = [];
}

/// <summary>
/// Reads a key from all other owners, once, for a replica whose own record is damaged.
/// </summary>
/// <remarks>
/// All of them must answer. An acknowledged write is on W owners. If the damaged record was one of these copies, W − 1 others hold
/// the write, and with W = 2 of N = 3 only one of the two others may be among them. A replica healed from the other one would
/// answer reads without the write: quorums would no longer overlap. An owner whose record of the key is damaged as well has
/// answered: it has nothing left to contribute. When all copies are damaged, the key is lost, as it is when all disks are lost: it becomes
/// absent and can be written again.
/// </remarks>
public sealed class HealCoordinator(StoreKey key, Address[] others, RingSnapshot ring, TimeSpan timeout, Address replyTo) : Actor
{
    private readonly bool[] _hasAnswered = new bool[others.Length];
    private readonly List<(NodeId, ObjectHead)> _paged = [];
    private SiblingSet _merged = SiblingSet.Empty;
    private int _answers;
    private TimeSpan _beganAt;

    // These replicas have given up waiting for their logs, so the write may be only in their tails.
    private bool _isOwnLate;
    private bool _isOtherLate;

    public override void Start(IActorContext context)
    {
        // Its bucket was emptied, so nothing is lost with the record.
        if (ring.Buckets.IsRetired(key))
        {
            End(context, SiblingSet.Empty);
            return;
        }

        for (int i = 0; i < others.Length; i++)
            context.Send(others[i], new ReplicaReadRequest(key, (ulong)i, context.Self, ring.Epoch));
        _beganAt = context.Now;
        context.StartTimer(timeout, new HealTimeout());
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case ReplicaReadResponse done: OnRead(context, done); break;
            case HealTimeout: End(context, null); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private void OnRead(IActorContext context, ReplicaReadResponse done)
    {
        if (done.Ticket >= (ulong)others.Length || _hasAnswered[done.Ticket])
            return;
        _hasAnswered[done.Ticket] = true;
        _answers++;
        bool hasFailed = done.Outcome is not (ReplicaOutcome.Done or ReplicaOutcome.Corrupt);
        if (done.Outcome == ReplicaOutcome.Done)
        {
            // An object that cannot be decoded is one of a newer release, and counts for something.
            hasFailed = !ObjectHead.TryDecode(done.Object, out ObjectHead head);
            if (!head.IsPaged)
                _merged = _merged.Merge(head.Set);
            else if (others[done.Ticket] != replyTo)
                _paged.Add((others[done.Ticket].Node, head));
            else
                hasFailed |= PageStore.Of(context).TryRead(context, key) is not null; // The fault has passed, as the next attempt finds.
        }

        if (done.Completeness == Completeness.Doubtful && context.Now - _beganAt >= LogTails.Patience)
            (others[done.Ticket] == replyTo ? ref _isOwnLate : ref _isOtherLate) = true;

        // If the own log waits for this heal too, two nodes could block each other permanently.
        hasFailed |= _answers == others.Length && _isOtherLate && !_isOwnLate;
        if (hasFailed || _answers == others.Length)
            End(context, hasFailed ? null : _merged);
    }

    private void End(IActorContext context, SiblingSet? merged)
    {
        bool isComplete = merged is { Seen.IsReadable: true };
        context.Send(replyTo, new ReplicaHealResponse(key, isComplete, isComplete ? merged! : SiblingSet.Empty) { Paged = _paged });
        context.Stop();
    }

    private sealed record HealTimeout : Message;
}
