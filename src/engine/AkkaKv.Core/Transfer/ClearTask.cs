using AkkaKv.Api.Reasons;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Transfer;

/// <summary>
/// Removes the partitions that this node owns no longer, once all members have entered the epoch in which no request reads or
/// writes them here. It runs again when the members are settled, if this directory has no record that it cleared: a directory
/// from a backup holds cleared keys again, and the change did not wait for a member that was declared dead but lives.
/// </summary>
/// <remarks>
/// It works in rounds, until a search finds nothing:
/// 1. Search for keys in the partitions that this node does not own.
/// 2. Ask each of their replicas for a stamp.
/// 3. Send every owner of them what it lacks, by a comparison that fetches nothing.
/// 4. Remove the keys that are unchanged since the stamp. A partition with keys written since is cleared in the next round.
/// Requests with a larger N may write to a partition all the time. Their keys are not cleared
/// (<c>ReplicaClearing</c>), and a partition is complete when two rounds in a row leave no other key.
/// </remarks>
internal sealed class ClearTask(ClearDependencies means) : IEpochTask
{
    // Open requests of the present search or stamp.
    private const int AsksMax = 64;

    private const string ClearedFact = "transfer/cleared";

    private readonly ComparePart _compare = new(means.Ring.Epoch, means.Choice);
    private readonly HintWait _hints = new(means.Ring.Partitions);
    private readonly Queue<int> _toLook = new();
    private readonly SortedDictionary<int, PartitionClear> _round = [];
    private readonly SortedSet<int> _found = [];
    private readonly SortedSet<int> _cleared = [];
    private readonly SortedSet<int> _onlyStaying = [];
    private readonly Queue<PartitionClear> _toStamp = new();
    private readonly Queue<PartitionClear> _toClear = new();
    private int _underWay;
    private long _removed;
    private bool _allEntered;
    private bool _isDue;
    private Reason _waiting = Reason.None;

    public bool IsDone { get; private set; }

    public void Begin(IActorContext context)
    {
        _isDue = !means.IsLate;
        if (means.IsLate)
            context.SendToStore(new FactReadRequest(ClearedFact, means.Calls.Ask(OnNoteRead), context.Self));
    }

    public void OnAllEntered(IActorContext context)
    {
        _allEntered = true;
        if (_isDue)
            StartRound(context);
    }

    public void OnCompared(IActorContext context, CompareResponse response)
    {
        if (_compare.Take(response) && _underWay == 0 && _toClear.Count == 0 && _round.Count > 0)
            StartClearing(context);
    }

    public void OnHints(IActorContext context, HintsStatusResponse response)
    {
        if (IsDone || !_hints.Take(context, response))
            return;
        IsDone = _hints.IsOver;
        if (!IsDone)
            means.Calls.After(context, means.Options.HintsPoll, _hints.Ask);
    }

    public EpochWork Progress(TimeSpan now) =>
        new(means.Epoch, IsDone, _cleared.Count, _found.Count, _removed, 0, 0, IsDone ? Reason.None : WaitingAt(now));

    public void Abandon(IActorContext context)
    {
    }

    // A record of the owners' epoch or a later one was made under these owners.
    private void OnNoteRead(IActorContext context, Message answer)
    {
        var reader = new ByteReader(answer is FactReadResponse { Value: var value } ? value : default);
        ulong epoch = reader.UInt64();
        IsDone = reader.IsComplete && epoch >= (ulong)means.Ring.OwnersEpoch;
        _isDue = !IsDone;
        if (_isDue && _allEntered)
            StartRound(context);
    }

    private void StartRound(IActorContext context)
    {
        _round.Clear();
        for (int partition = 0; partition < means.Ring.Partitions; partition++)
        {
            // A partition with only damaged keys, or keys that stay, is not searched again.
            if (!means.Ring.Owns(context.Self.Node, partition) && !_cleared.Contains(partition))
                _toLook.Enqueue(partition);
        }

        Look(context);
    }

    private void Look(IActorContext context)
    {
        while (_underWay < AsksMax && _toLook.TryDequeue(out int partition))
        {
            _underWay++;
            var clear = new PartitionClear(partition, means, OnCleared);
            clear.Look(context, (at, holds) => OnLooked(at, clear, holds));
        }

        if (_underWay == 0)
            EndLook(context);
    }

    private void OnLooked(IActorContext context, PartitionClear clear, bool holds)
    {
        _underWay--;
        if (holds)
        {
            _found.Add(clear.Partition);
            _round.Add(clear.Partition, clear);
        }

        Look(context);
    }

    private void EndLook(IActorContext context)
    {
        foreach (PartitionClear clear in _round.Values)
            _toStamp.Enqueue(clear);
        if (_round.Count > 0)
            Stamp(context);
        else
            Finish(context);
    }

    private void Stamp(IActorContext context)
    {
        while (_underWay < AsksMax && _toStamp.TryDequeue(out PartitionClear? clear))
        {
            _underWay++;
            clear.Stamped(context, at =>
            {
                _underWay--;
                Stamp(at);
            });
        }

        if (_underWay == 0)
            Compare(context);
    }

    private void Compare(IActorContext context)
    {
        IEnumerable<ExchangePair> pairs = _round.Keys.SelectMany(partition => ExchangePair.AllOf(means.Ring, partition));
        _compare.Begin(context, pairs.Where(pair => !means.Gone.Contains(pair.Peer)).ToList(), isPushOnly: true);
    }

    private void StartClearing(IActorContext context)
    {
        foreach (PartitionClear clear in _round.Values)
            _toClear.Enqueue(clear);
        Clear(context);
    }

    private void Clear(IActorContext context)
    {
        while (_underWay < means.Options.PartitionsMax && _toClear.TryDequeue(out PartitionClear? clear))
        {
            _underWay++;
            clear.Begin(context);
        }

        if (_underWay == 0)
            EndRound(context);
    }

    private void OnCleared(IActorContext context, PartitionClear clear)
    {
        _underWay--;
        _removed += clear.Removed;
        if (clear.IsCleared)
            _cleared.Add(clear.Partition);
        else
            _waiting = TransferReasons.ClearingAgain(clear.Partition);
        Clear(context);
    }

    // Cleared partitions are searched a last time only if no damaged key is left in them: a write that was staged before the
    // stamp may have completed behind the scan. When the members are settled they are not searched: a key that is there again
    // was written by a request with a larger N.
    private void EndRound(IActorContext context)
    {
        foreach (PartitionClear clear in _round.Values)
        {
            bool isOnlyStaying = clear.IsCleared && clear.Stay > 0;
            bool wasOnlyStaying = isOnlyStaying ? !_onlyStaying.Add(clear.Partition) : _onlyStaying.Remove(clear.Partition);
            if (clear.Damaged == 0 && !means.IsLate && !(isOnlyStaying && wasOnlyStaying))
                _cleared.Remove(clear.Partition);
        }

        means.Calls.After(context, means.Options.RetryDelay, StartRound);
    }

    private void Finish(IActorContext context)
    {
        _waiting = Reason.None;
        _cleared.UnionWith(_found);

        // When the reply to a fact arrives, the fact and all earlier records of the log are on the disk, whatever the store's
        // durability for objects. So a power cut cannot bring cleared keys back after the last search.
        var writer = new ByteWriter(8);
        writer.UInt64((ulong)means.Epoch);
        ulong ticket = means.Calls.Ask(OnNoted);
        context.SendToStore(new FactWriteRequest(ClearedFact, writer.Written, ticket, context.Self));
    }

    private void OnNoted(IActorContext context, Message answer)
    {
        if (answer is FactWriteResponse { IsDone: true })
        {
            foreach (int partition in _found)
                PartitionClear.End(context, partition);
            Leave(context);
            return;
        }

        _waiting = NodeReasons.StoreReadOnly(context.Self.Node.Name);
        means.Calls.After(context, means.Options.RetryDelay, Finish);
    }

    private void Leave(IActorContext context)
    {
        if (means.Ring.IsMember(context.Self.Node))
            IsDone = true;
        else
            _hints.Ask(context);
    }

    private Reason WaitingAt(TimeSpan now)
    {
        if (!_allEntered)
            return TransferReasons.MembersEntering(means.Epoch);
        Reason comparing = _compare.HasBegun ? _compare.WaitingAt(now) : Reason.None;
        if (!comparing.IsNone)
            return comparing;
        return _waiting.IsNone ? _hints.Waiting : _waiting;
    }
}
