using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>Replicas have refused changes of a round. They are repeated after a pause.</summary>
internal sealed record ChangesRefused(EntryApplier Applier, bool IsPauseOver) : Message;

/// <summary>Merges the committed entries of one member into the replicas of its node.</summary>
/// <remarks>
/// It works in <em>rounds</em>, one at a time. A round takes all entries that are committed by then, so a hot key is written once for
/// many of them. It sends <see cref="PassDue"/> to its host when <see cref="Merged"/> has risen.
/// </remarks>
internal sealed class EntryApplier(Group group) : ILogTail, ILoggedChanges
{
    // A round ends with the entry that passes one of these, so that it keeps the event loop for about a millisecond.
    private const int RoundWritesMax = 1024;
    private const long RoundBytesMax = 4 << 20;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(20);
    private static readonly EntryBody NoWrites = new(0, []);

    // The entries after Merged, up to the end of the log, without gaps.
    private readonly List<(EntryId Id, EntryBody Body)> _tail = [];

    // The ballots of merged rounds that no stored mark covers yet.
    private readonly Queue<(long Index, ulong Ballot)> _unmarked = new();

    // The changes of the round that have not begun, with null for those that a later one has replaced, and the last one of each key.
    private readonly List<LoggedChange?> _round = [];
    private readonly Dictionary<StoreKey, int> _lastOfKey = [];

    private readonly PreparedKeys _prepared = new();

    // Null before the first pass, and after the end.
    private LogTails? _tails;
    private Address _host;

    // The last entry of the round, and its unfinished changes, among them the refused ones. Both are 0 between rounds.
    private long _roundEnd;
    private int _open;
    private bool _isRetryDue;

    /// <summary>The store has written the keys of the entries up to this index. It may lag behind a snapshot.</summary>
    public long Merged { get; private set; }

    /// <summary>When the present entries began to be merged; null for none.</summary>
    public TimeSpan? BusySince { get; private set; }

    public ulong MarkedBallot { get; private set; }

    public NodeId Source { get; private set; }

    /// <summary>Follows each pass of the member, and its opening.</summary>
    /// <param name="marked">The store has written a head whose applied mark is at least this index.</param>
    /// <param name="leader">It probably has the pages that a change needs; null when none is known.</param>
    public void Follow(IActorContext context, RaftLog log, long marked, NodeId? leader)
    {
        if (_tails is null)
        {
            (_tails, _host) = (LogTails.Of(context), context.Self);
            _tails.Add(this, group.Partitions);
        }

        Source = leader ?? context.Self.Node;
        ReadTail(context, log);
        while (_unmarked.TryPeek(out (long Index, ulong Ballot) oldest) && oldest.Index <= marked)
            MarkedBallot = Math.Max(MarkedBallot, _unmarked.Dequeue().Ballot);
        if (_roundEnd == 0 && log.Applicable > Merged && context.Shared.Find<RingAdoption>()?.Ring is { } ring)
            BeginRound(context, ring, log.Applicable);
        _tails.Release(context);
    }

    /// <summary>The member is removed.</summary>
    public void End(IActorContext context)
    {
        _tails?.Remove(context, this, group.Partitions);
        _tails = null;
    }

    public long LastIndexOf(StoreKey? key)
    {
        for (int at = _tail.Count - 1; at >= 0; at--)
        {
            foreach (ref readonly KeyWrite write in _tail[at].Body.Writes.AsSpan())
            {
                if (key is null || write.Key.Hash == key.Hash || PreparedKeys.HashesOf(write.Key, write.Object).Contains(key.Hash))
                    return _tail[at].Id.Index;
            }
        }

        return _prepared.Has(key, Merged) ? Merged : 0;
    }

    public bool HasPassed(StoreKey? key, long index) => Merged >= Math.Min(index, Merged + _tail.Count) && !_prepared.Has(key, index);

    public void OnEnded(IActorContext context, LoggedChange change, ReplicaOutcome outcome)
    {
        if (outcome == ReplicaOutcome.Done)
        {
            CountEnded(context);
            return;
        }

        _round.Add(change);
        if (!_isRetryDue)
            context.Send(_host, new ChangesRefused(this, IsPauseOver: false));
        _isRetryDue = true;
    }

    /// <param name="context">That of the host, because a timer belongs to the actor that starts it.</param>
    public void OnRefused(IActorContext context, ChangesRefused refused)
    {
        _isRetryDue = !refused.IsPauseOver;
        if (_isRetryDue)
            context.StartTimer(RetryPause, refused with { IsPauseOver = true });
        else if (_tails is not null)
            BeginChanges(context, context.Shared.Find<RingAdoption>()!.Ring!);
    }

    // Names decide, because a new leader may have replaced entries under the same indexes.
    private void ReadTail(IActorContext context, RaftLog log)
    {
        if (log.Applied.Last is var applied && applied.Index != Merged && (applied.Index > Merged || !IsKnown(log)))
        {
            // The opening, or a snapshot. A round that is under way still counts its changes.
            _tail.Clear();
            (Merged, _roundEnd) = (applied.Index, Math.Min(_roundEnd, applied.Index));
            _unmarked.Enqueue((Merged, OrderBallot.StartOf(applied.Term)));
            _prepared.Load(context.Store, group, context.Shared.Find<Leaderships>()!.Ring.Partitions, Merged);
        }

        while (_tail is [.., var last] && !log.Contains(last.Id))
            _tail.RemoveAt(_tail.Count - 1);
        for (long index = Merged + _tail.Count + 1; index <= log.Last.Index; index++)
        {
            LogEntry entry = log.At(index);
            EntryBody? body = entry.Kind == EntryKind.Data ? EntryBody.Of(entry) : NoWrites;
            Invariant.Require(body is not null, "the host has checked the body of each entry", entry.Id);
            _tail.Add((entry.Id, body));
        }
    }

    // After most disks were lost, a snapshot may move a learner's log backwards.
    private bool IsKnown(RaftLog log) => log.Commit >= Merged;

    private void BeginRound(IActorContext context, RingSnapshot ring, long applicable)
    {
        (long bytes, int entries) = (0, 0);
        for (; entries < applicable - Merged && _round.Count < RoundWritesMax && bytes < RoundBytesMax; entries++)
        {
            foreach (ref readonly KeyWrite write in _tail[entries].Body.Writes.AsSpan())
            {
                Add(write, ring.Buckets);
                bytes += write.Object.Length;
            }
        }

        _lastOfKey.Clear();
        (_roundEnd, BusySince) = (Merged + entries, context.Now);
        BeginChanges(context, ring);
    }

    // A whole object includes the earlier states of its key. A history must still get each of them.
    private void Add(in KeyWrite write, BucketCatalog buckets)
    {
        ulong includes = write.Includes;
        if (_lastOfKey.TryGetValue(write.Key, out int at) && !ObjectHead.NeedsPages(write.Object) && buckets.RetentionOf(write.Key) is null
            && _round[at] is { } earlier && !ObjectHead.NeedsPages(earlier.Object))
            (includes, _round[at], _open) = (earlier.Includes, null, _open - 1);
        _lastOfKey[write.Key] = _round.Count;
        _round.Add(new LoggedChange(write.Key, write.Object, includes, this));
        _open++;
    }

    // A change that is refused at once joins the list again, so the list is taken first. The extra count keeps the round open meanwhile.
    private void BeginChanges(IActorContext context, RingSnapshot ring)
    {
        LoggedChange[] changes = [.. _round.OfType<LoggedChange>()];
        _round.Clear();
        _open++;
        context.Store.Prefetch<LoggedChange>(changes, static change => change.Key);
        foreach (LoggedChange change in changes)
        {
            if (ring.Buckets.IsRetired(change.Key))
                _open--;
            else
                context.Deliver(new Address(_host.Node, ActorRole.Replica, (ulong)ring.PartitionOf(change.Key)), change);
        }

        CountEnded(context);
    }

    private void CountEnded(IActorContext context)
    {
        Invariant.Require(_open > 0, "each change of a round ends once", _roundEnd);
        if (--_open > 0)
            return;
        int entries = (int)Math.Clamp(_roundEnd - Merged, 0, _tail.Count);
        ulong ballot = 0;
        for (int at = 0; at < entries; at++)
        {
            (EntryId id, EntryBody body) = _tail[at];
            ballot = Math.Max(ballot, Math.Max(body.LastBallot, OrderBallot.StartOf(id.Term)));
            foreach (ref readonly KeyWrite write in body.Writes.AsSpan())
            {
                if (write.Key.IsDecision)
                    _prepared.OnApplied(write, id.Index);
            }
        }

        _tail.RemoveRange(0, entries);
        (Merged, _roundEnd, BusySince) = (Merged + entries, 0, null);
        _unmarked.Enqueue((Merged, ballot));
        _tails?.Release(context);
        context.Send(_host, PassDue.Instance);
    }
}
