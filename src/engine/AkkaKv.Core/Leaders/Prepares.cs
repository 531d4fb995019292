using AkkaKv.Api;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Transactions;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>One group's side of the transactions that write in several: it stores their prepares, and applies or drops them.</summary>
/// <remarks>
/// Invariant: a prepare's keys are held, also by a later leader, which reads all slots before it serves. A commit stays in its slot until
/// all groups have applied it. Otherwise a recovery could find this group without a prepare, and abort the others.
/// </remarks>
internal sealed class Prepares(GroupKeys keys, TransactionRuns runs, Group group, int partitions)
{
    // A coordinator decides within one round of syncs. The wait is repeated between two notices.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    private readonly List<Slot> _slots = [];
    private readonly Stack<Slot> _free = new();
    private readonly OrderedDictionary<ulong, Slot> _used = [];

    // Slots with the records of other logs. Such a log has ended without a seal: its voters were dead, or the cluster was refounded.
    private readonly Stack<Slot> _orphans = new();
    private StoreKey? _nextKey;

    /// <summary>All slots of earlier terms have been read.</summary>
    public bool IsLoaded { get; private set; }

    public bool IsEmpty => _used.Count + _orphans.Count == 0;

    /// <summary>The nodes that an operator has declared dead.</summary>
    public IReadOnlyList<NodeId> Gone { get; set; } = [];

    /// <summary>Reads the slots, as far as that takes no wait.</summary>
    public void Load(IActorContext context)
    {
        while (!IsLoaded && keys.Find(context, request: null, NextKey(), overwrites: false) is { } stored)
        {
            if (IsLoaded = stored.Set.Seen.IsEmpty)
                return;
            Slot slot = AddSlot(stored);
            ReadOnlyMemory<byte> bytes = stored.Set.Plain is [var only] ? only.Content.Payload : default;
            if (bytes.IsEmpty)
                _free.Push(slot);
            else
                Inherit(context, slot, PrepareRecord.Decode(bytes) ?? throw new InvariantException("a slot has a record of this release"));
        }
    }

    /// <summary>Aborts the transactions of logs that have ended without a seal. The other groups of each do the same.</summary>
    public void DropOrphans(IActorContext context)
    {
        while (_orphans.TryPop(out Slot? slot))
        {
            _free.Push(slot);
            Store(context, slot, record: null);
        }
    }

    /// <summary>True while the outcome of a program depends on a decision.</summary>
    public bool Awaits(LogRequestId program) => _used.Count > 0 && _used.Values.Any(slot =>
        Array.Exists(slot.Record!.Programs, one => (one.Request.Origin, one.Request.Number) == (program.Origin, program.Number)));

    /// <summary>Stores the changes of a finished transaction, which keeps its holds.</summary>
    public TaskEnd Prepare(IActorContext context, LeaderTransaction transaction, LogAddress[] participants, RequestOutcome[] programs)
    {
        List<ReadOnlyMemory<byte>> bodies;
        try
        {
            KeyWrite[] writes = [.. runs.WritesOf(context, transaction)];
            bodies = transaction.LargeWrites is null ? [EntryBody.Encode(0, writes)] : EntryBody.EncodeParts(0, writes, keys.PartWritesMax);
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            return runs.Abort(transaction, TransactionErrors.Conflict);
        }

        if (_slots.Count - _free.Count + bodies.Count > PrepareRecord.SlotsMax)
            return runs.Abort(transaction, TransactionErrors.Conflict);
        var record = new PrepareRecord(PrepareState.Prepared, transaction.Id.Number, participants, bodies[0], programs);
        Slot slot = TakeSlot(context);
        (transaction.Stage, slot.Holder, slot.NoticeAt) = (HoldStage.Prepared, transaction, context.Now + Patience);
        _used.Add(transaction.Id.Number, slot);
        if (bodies.Count > 1)
            StoreFurther(context, slot, bodies.Skip(1).Select(body => record with { Writes = body }));
        Store(context, slot, record);
        return runs.ReplyOf(transaction);
    }

    public PrepareState StateOf(ulong transaction) => _used.GetValueOrDefault(transaction)?.Record!.State ?? PrepareState.None;

    /// <returns>The outcomes of the programs that the next entry commits.</returns>
    public RequestOutcome[] Decide(IActorContext context, DecideTask task)
    {
        keys.Holds.Release(task.Transaction);
        if (_used.GetValueOrDefault(task.Transaction) is not { Record: { State: PrepareState.Prepared } record, Holder: { } holder } slot)
            return [];
        slot.Holder = null;
        if (!task.Commits)
        {
            keys.Holds.End(holder);
            Free(context, slot);
            return [];
        }

        // The copies let the next request continue at once. Old ones may use pages that are freed by now, and inherited holds have none.
        if (slot.Further.Count > 0)
        {
            keys.PublishInParts(context, [.. slot.Further.Prepend(slot).SelectMany(static one => WritesOf(one.Record!))]);
            keys.Holds.End(holder);
        }
        else if (context.Now - holder.Copies.Min(static copy => copy.Start?.ReadAt) <= keys.Stored.VersionAgeMax)
        {
            runs.Publish(context, holder);
        }
        else
        {
            Array.ForEach(WritesOf(record), write => keys.State.Write(write));
            keys.Holds.End(holder);
        }

        slot.NoticeAt = context.Now + Patience;
        FreeFurther(context, slot);
        Store(context, slot, record with { State = PrepareState.Committed, Writes = default, Programs = [] });
        return record.Programs;
    }

    public void Forget(IActorContext context, ulong transaction)
    {
        if (_used.GetValueOrDefault(transaction) is { Record.State: PrepareState.Committed } slot)
            Free(context, slot);
    }

    /// <summary>Has the own node settle the transactions whose coordinators are silent.</summary>
    public void OnTick(IActorContext context)
    {
        foreach ((ulong number, Slot slot) in _used)
        {
            if (context.Now < slot.NoticeAt)
                continue;
            slot.NoticeAt = context.Now + Patience;
            var origin = new Address(context.Self.Node, ActorRole.Origin, 0);
            LogAddress[] all = slot.Record!.Participants;
            LogAddress[] living = Array.FindAll(all, log => log.Name == group.Name || !Array.TrueForAll(log.Voters, Gone.Contains));
            context.Send(origin, new PrepareAbandoned(new(origin, number, BeganTicks: 0), living, living.Length < all.Length));
        }
    }

    private static KeyWrite[] WritesOf(PrepareRecord record) =>
        EntryBody.Decode(record.Writes)?.Writes ?? throw new InvariantException("a prepare has writes of this release");

    private void Inherit(IActorContext context, Slot slot, PrepareRecord record)
    {
        if (!Array.Exists(record.Participants, log => log.Name == group.Name))
        {
            _orphans.Push(slot);
            return;
        }

        (slot.Record, slot.NoticeAt) = (record, context.Now);
        if (!_used.TryAdd(record.Transaction, slot))
            _used[record.Transaction].Further.Add(slot);
        if (record.State != PrepareState.Prepared)
            return;
        LeaderTransaction holder = _used[record.Transaction].Holder ??=
            new LeaderTransaction(new TransactionId(context.Self, record.Transaction, 0), nowMillis: 0) { Stage = HoldStage.Prepared };
        keys.Holds.Keep(holder, context.Now);
        foreach (KeyWrite write in WritesOf(record))
            keys.Holds.Take(holder, write.Key);
    }

    private StoreKey NextKey() => _nextKey ??= PrepareRecord.KeyOf(_slots.Count, group.Partitions[0], partitions);

    private Slot TakeSlot(IActorContext context) =>
        _free.TryPop(out Slot? free) ? free : AddSlot(KeyVersion.Of(SiblingSet.Empty, context.Now));

    private Slot AddSlot(KeyVersion stored)
    {
        _slots.Add(new Slot(NextKey()) { Version = stored });
        _nextKey = null;
        return _slots[^1];
    }

    private void Free(IActorContext context, Slot slot)
    {
        _used.Remove(slot.Record!.Transaction);
        FreeFurther(context, slot);
        _free.Push(slot);
        Store(context, slot, record: null);
    }

    private void FreeFurther(IActorContext context, Slot first)
    {
        foreach (Slot slot in first.Further)
        {
            _free.Push(slot);
            Store(context, slot, record: null);
        }

        first.Further.Clear();
    }

    // These records are parts of the entry with the first one, so a group has all of them or none.
    private void StoreFurther(IActorContext context, Slot first, IEnumerable<PrepareRecord> records)
    {
        List<KeyWrite> writes = [];
        foreach (PrepareRecord record in records)
        {
            first.Further.Add(TakeSlot(context));
            KeyVersion before = Replace(context, first.Further[^1], record);
            writes.Add(first.Further[^1].Version.ToWrite(first.Further[^1].Key, before));
        }

        keys.PublishInParts(context, [.. writes]);
    }

    private void Store(IActorContext context, Slot slot, PrepareRecord? record)
    {
        KeyVersion before = Replace(context, slot, record);
        keys.State.Write(slot.Key, before, slot.Version, slot.Version.Bytes);
    }

    /// <returns>The earlier version of the slot.</returns>
    private KeyVersion Replace(IActorContext context, Slot slot, PrepareRecord? record)
    {
        ReadOnlyMemory<byte> bytes = record?.Encode() ?? default;
        ulong ballot = keys.State.NextBallot(context).Counter;
        var next =
            KeyVersion.OfLone(SiblingSetCodec.EncodeLone(ballot, bytes.Span, context.ClusterNow.ToUnixTimeMilliseconds(), 0), context.Now);
        (KeyVersion before, slot.Version, slot.Record) = (slot.Version, next, record);
        return before;
    }

    private sealed class Slot(StoreKey key)
    {
        public StoreKey Key => key;

        public required KeyVersion Version { get; set; }

        /// <summary>Null exactly while the slot is free, or an orphan.</summary>
        public PrepareRecord? Record { get; set; }

        /// <summary>For the first slot of a large prepare: the others, whose records differ only in their writes.</summary>
        public List<Slot> Further { get; } = [];

        /// <summary>Set exactly while the record is the first of a prepare.</summary>
        public LeaderTransaction? Holder { get; set; }

        /// <summary>When the leader next takes the coordinator for silent.</summary>
        public TimeSpan NoticeAt { get; set; }
    }
}
