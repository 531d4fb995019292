using AkkaKv.Core.Groups;
using AkkaKv.Core.Hosting;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>Timer: the writes that replicas have refused are repeated now.</summary>
internal sealed record ApplyRetryDue(EntryApplier Applier) : Message;

/// <summary>Merges the committed entries of one member into the replicas of its node.</summary>
/// <remarks>
/// It works in <em>rounds</em>, one at a time. A round takes all entries that are committed by then, so a hot key is written once for
/// many of them. The event loops merge their shares side by side. Each context is that of the logs' host.
/// </remarks>
internal sealed class EntryApplier(Group group, Leaderships node) : ILogTail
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

    // The writes of the round that are not sent, without a key if a later one has replaced them; and the last one of each key.
    private readonly List<KeyWrite> _round = [];
    private readonly Dictionary<StoreKey, int> _lastOfKey = [];

    private readonly PreparedKeys _prepared = new(node.Waits.Tails);

    // False after the end.
    private bool _isActive = true;
    private ulong _markedBallot;
    private NodeId _source;

    // The last entry that this member has missed at first. Its clients may have had their replies long ago.
    private long _lastLate;

    // When the tail has last got or lost an entry.
    private TimeSpan _movedAt;

    // The last entry of the round, and its unfinished writes, among them the refused ones. Both are 0 between rounds.
    private long _roundEnd;
    private int _open;

    /// <summary>The store has written the keys of the entries up to this index. It may lag behind a snapshot.</summary>
    public long Merged { get; private set; }

    /// <summary>When the present entries began to be merged; null for none.</summary>
    public TimeSpan? BusySince { get; private set; }

    public ulong MarkedBallot => Volatile.Read(ref _markedBallot);

    private LogTails Tails => node.Waits.Tails;

    /// <summary>From now on no replica of the group reaps a tombstone that this applier could undo.</summary>
    public static EntryApplier Begin(Group group, Leaderships node)
    {
        var applier = new EntryApplier(group, node);
        node.Waits.Tails.Add(applier, group.Partitions);
        return applier;
    }

    /// <summary>Follows each pass of the member, and its opening.</summary>
    /// <param name="marked">The store has written a head whose applied mark is at least this index.</param>
    /// <param name="leader">It probably has the pages that a change needs; null when none is known.</param>
    public void Follow(IActorContext context, RaftLog log, long marked, NodeId? leader)
    {
        _source = leader ?? context.Self.Node;
        ReadTail(context, log);
        while (_unmarked.TryPeek(out (long Index, ulong Ballot) oldest) && oldest.Index <= marked)
            Volatile.Write(ref _markedBallot, Math.Max(_markedBallot, _unmarked.Dequeue().Ballot));
        if (BusySince is null && log.Applicable > Merged)
            BeginRound(context, log);
        node.Waits.Release(context);
    }

    /// <summary>A leader sends its own entries before their commit, unless the member has missed them. A slow member has not.</summary>
    public void OnAppend(AppendRequest append)
    {
        foreach (LogEntry entry in append.Entries)
        {
            if (entry.Id.Index <= append.Commit || entry.Id.Term < append.Term)
                _lastLate = Math.Max(_lastLate, entry.Id.Index);
        }
    }

    /// <summary>The member is removed.</summary>
    public void End(IActorContext context)
    {
        Tails.Remove(this, group.Partitions);
        DropTail(_tail.Count);
        _prepared.Clear();
        _isActive = false;
        node.Waits.OnRemoved(context, this);
    }

    public long LastIndexOf(StoreKey? key, TimeSpan since)
    {
        for (int at = HasStalled(since) ? -1 : _tail.Count - 1; at >= 0; at--)
        {
            foreach (ref readonly KeyWrite write in _tail[at].Body.Writes.AsSpan())
            {
                if (key is null || write.Key.Hash == key.Hash || PreparedKeys.HashesOf(write.Key, write.Object).Contains(key.Hash))
                    return _tail[at].Id.Index;
            }
        }

        return _prepared.Has(key, Merged, since) ? Merged : 0;
    }

    public bool HasPassed(StoreKey? key, long index, TimeSpan since) =>
        (Merged >= Math.Min(index, Merged + _tail.Count) || HasStalled(since)) && !_prepared.Has(key, index, since);

    public void OnMerged(IActorContext context, int writes)
    {
        Invariant.Require(_open >= writes, "each write of a round ends once", _roundEnd);
        _open -= writes;
        if (_open == 0 && _isActive)
            EndRound(context);
    }

    public void OnRefused(IActorContext context, in KeyWrite write)
    {
        if (_round.Count == 0)
            context.StartTimer(RetryPause, new ApplyRetryDue(this));
        _round.Add(write);
    }

    /// <summary>Sends the writes of the round that no replica has at present.</summary>
    public void SendWrites(IActorContext context)
    {
        var byLoop = new List<KeyWrite>?[node.Gateway.Gateways];
        foreach (KeyWrite write in _isActive ? _round : [])
        {
            if (write.Key is null)
                continue;
            int loop = LoopRoute.Of(ActorRole.Replica, (ulong)node.Ring.PartitionOf(write.Key), byLoop.Length);
            (byLoop[loop] ??= new List<KeyWrite>(_round.Count / byLoop.Length)).Add(write);
        }

        // The own loop comes last, so that the others work meanwhile.
        _round.Clear();
        for (int loop = byLoop.Length - 1; loop >= 0; loop--)
        {
            if (byLoop[loop] is not { } writes)
                continue;
            var to = new Address(context.Self.Node, ActorRole.Apply, (ulong)loop);
            var request = new ApplyRequest(this, writes, _source, IsLate: Merged < _lastLate);
            if (loop == 0)
                context.Deliver(to, request);
            else
                context.Send(to, request);
        }
    }

    private bool HasStalled(TimeSpan since) => BusySince is null && _movedAt < since;

    // Names decide, because a new leader may have replaced entries under the same indexes.
    private void ReadTail(IActorContext context, RaftLog log)
    {
        // Between the drop of an entry and the count of the one that replaces it, another event loop would miss a key that stays.
        List<EntryBody>? dropped = null;
        if (log.Applied.Last is var applied && applied.Index != Merged && (applied.Index > Merged || !IsKnown(log)))
        {
            // The opening, or a snapshot. A round that is under way still counts its writes.
            dropped = _tail.ConvertAll(static entry => entry.Body);
            _tail.Clear();
            (Merged, _roundEnd) = (applied.Index, Math.Min(_roundEnd, applied.Index));
            _unmarked.Enqueue((Merged, OrderBallot.StartOf(applied.Term)));
            _prepared.Load(context, group, node.Ring.Partitions, Merged);
        }

        for (; _tail is [.., var last] && !log.Contains(last.Id); _tail.RemoveAt(_tail.Count - 1))
            (dropped ??= []).Add(last.Body);
        for (long index = Merged + _tail.Count + 1; index <= log.Last.Index; index++)
        {
            LogEntry entry = log.At(index);
            EntryBody? body = entry.HasBody ? EntryBody.Of(entry) : NoWrites;
            Invariant.Require(body is not null, "the host has checked the body of each entry", entry.Id);
            _tail.Add((entry.Id, body));
            _movedAt = context.Now;
            Count(body, 1);
        }

        dropped?.ForEach(body => Count(body, -1));
    }

    // After most disks were lost, a snapshot may move a learner's log backwards.
    private bool IsKnown(RaftLog log) => log.Commit >= Merged;

    private void Count(EntryBody body, int change)
    {
        foreach (ref readonly KeyWrite write in body.Writes.AsSpan())
        {
            Tails.Count(write.Key.Hash, change);
            foreach (ulong prepared in PreparedKeys.HashesOf(write.Key, write.Object))
                Tails.Count(prepared, change);
        }
    }

    private void DropTail(int entries)
    {
        for (int at = 0; at < entries; at++)
            Count(_tail[at].Body, -1);
        _tail.RemoveRange(0, entries);
    }

    private void BeginRound(IActorContext context, RaftLog log)
    {
        (long bytes, int entries, long applicable) = (0, 0, log.Applicable);
        for (; entries < applicable - Merged && _round.Count < RoundWritesMax && bytes < RoundBytesMax; entries++)
        {
            if (log.IsVoid(_tail[entries].Id.Index))
            {
                Count(_tail[entries].Body, -1);
                _tail[entries] = (_tail[entries].Id, NoWrites);
            }

            foreach (ref readonly KeyWrite write in _tail[entries].Body.Writes.AsSpan())
            {
                Add(write, node.Ring.Buckets);
                bytes += write.Object.Length;
            }
        }

        _lastOfKey.Clear();
        (_roundEnd, BusySince) = (Merged + entries, context.Now);
        if (_open > 0)
        {
            SendWrites(context);
            return;
        }

        EndRound(context);
        context.Send(context.Self, PassDue.Instance);
    }

    // A whole object includes the earlier states of its key. A history must still get each of them.
    private void Add(KeyWrite write, BucketCatalog buckets)
    {
        if (_lastOfKey.TryGetValue(write.Key, out int at) && !ObjectHead.NeedsPages(write.Object) && buckets.RetentionOf(write.Key) is null
            && !ObjectHead.NeedsPages(_round[at].Object))
            (write, _round[at], _open) = (write with { Includes = _round[at].Includes }, default, _open - 1);
        _lastOfKey[write.Key] = _round.Count;
        _round.Add(write);
        _open++;
    }

    private void EndRound(IActorContext context)
    {
        int entries = (int)Math.Clamp(_roundEnd - Merged, 0, _tail.Count);
        ulong ballot = 0;
        for (int at = 0; at < entries; at++)
        {
            (EntryId id, EntryBody body) = _tail[at];
            ballot = Math.Max(ballot, Math.Max(body.LastBallot, OrderBallot.StartOf(id.Term)));
            foreach (ref readonly KeyWrite write in body.Writes.AsSpan())
            {
                if (write.Key.IsDecision)
                    _prepared.OnApplied(write, id.Index, context.Now);
            }
        }

        DropTail(entries);
        (Merged, _roundEnd, BusySince, _movedAt) = (Merged + entries, 0, null, context.Now);
        _unmarked.Enqueue((Merged, ballot));
        node.Waits.Release(context);
    }
}
