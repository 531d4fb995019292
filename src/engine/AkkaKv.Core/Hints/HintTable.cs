using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Hints;

/// <summary>
/// The hint records of one partition in the store. Changes of one key run one after the other; the records are bounded in
/// bytes, and the ledger learns of each record when it is durable.
/// </summary>
internal sealed class HintTable : IRecordRules<HintRecord, HintChange>
{
    private readonly HintOptions _options;
    private readonly HintPartition _partition;
    private readonly HintLedger _ledger;
    private readonly StagedRecords<HintRecord, HintChange> _records;
    private readonly DamagedHints _damaged;
    private readonly Dictionary<ulong, Action<IActorContext, StoreReadResponse>> _reads = [];

    // By how many bytes the staged record of a key exceeds the durable one, and the sum over all keys.
    private readonly Dictionary<StoreKey, long> _growths = [];
    private long _growth;

    public HintTable(HintOptions options, HintPartition partition, HintLedger ledger)
    {
        _options = options;
        _partition = partition;
        _ledger = ledger;
        _records = new StagedRecords<HintRecord, HintChange>(this, StoreSpace.Hints);
        _damaged = new DamagedHints(options);
    }

    public void Adopt(RingSnapshot ring) => _damaged.Adopt(ring);

    /// <summary>Reads the durable record, whatever work is under way for the key.</summary>
    /// <param name="recordBytesMax">The largest record that is read; 0 for any.</param>
    public void Read(IActorContext context, StoreKey key, long recordBytesMax, Action<IActorContext, StoreReadResponse> done)
    {
        ulong ticket = _records.TakeTicket();
        _reads.Add(ticket, done);
        context.SendToStore(new StoreReadRequest(key, ticket, context.Self, StoreSpace.Hints)
        {
            ObjectBytesMax = recordBytesMax,
        });
    }

    /// <summary>Applies a change in its turn.</summary>
    public void Change(IActorContext context, HintChange change) => _records.Change(context, change.Key, change);

    public void OnStoreReadDone(IActorContext context, StoreReadResponse done)
    {
        if (_reads.Remove(done.Ticket, out Action<IActorContext, StoreReadResponse>? finish))
            finish(context, done);
        else
            _records.OnRead(context, done);
    }

    public void OnStoreWriteDone(IActorContext context, StoreWriteResponse done) => _records.OnWritten(context, done);

    /// <summary>The owners have replied about a hint whose record is damaged.</summary>
    public void OnHealed(IActorContext context, ReplicaHealResponse done)
    {
        StagedWork<HintRecord, HintChange> work = _damaged.End(done.Key);
        if (!done.IsComplete)
        {
            _records.GiveUp(context, work, ReplicaOutcome.Corrupt);
            return;
        }

        HintRecord record = _damaged.ForOwners(context, done);
        _records.Replace(context, work, record, Encode(record), new HintLookup(work.Key, static (_, _, _) => { }));
        Measure(work, work.Durable);
    }

    bool IRecordRules<HintRecord, HintChange>.TryDecode(StoreKey key, ReadOnlyMemory<byte> bytes, out HintRecord record) =>
        HintCodec.TryDecode(bytes, out record);

    ReadOnlyMemory<byte> IRecordRules<HintRecord, HintChange>.Encode(HintRecord record) => Encode(record);

    bool IRecordRules<HintRecord, HintChange>.TryHeal(IActorContext context, StagedWork<HintRecord, HintChange> work) =>
        _damaged.TryBegin(context, work);

    void IRecordRules<HintRecord, HintChange>.OnLoaded(IActorContext context, StagedWork<HintRecord, HintChange> work)
    {
        _damaged.Remove(work.Key);
        _ledger.Put(context, work.Key, work.Staged, work.Staged!);
    }

    void IRecordRules<HintRecord, HintChange>.Apply(IActorContext context, StagedWork<HintRecord, HintChange> work, HintChange change)
    {
        HintRecord staged = work.Staged!;
        HintRecord changed = change.Apply(staged);
        if (ReferenceEquals(changed, staged) && change.AwaitsDurable)
        {
            _records.FinishWhenDurable(context, work, change);
        }
        else if (ReferenceEquals(changed, staged))
        {
            change.Finish(context, ReplicaOutcome.Done);
        }
        else if (IsPastBound(work, changed, change))
        {
            Drop(context, change);
        }
        else
        {
            _records.Write(context, work, changed, Encode(changed), change);
            Measure(work, work.Durable);
        }
    }

    WriteTraits IRecordRules<HintRecord, HintChange>.TraitsOf(IActorContext context, StagedWrite<HintRecord, HintChange> write) =>
        new(FreesSpace: write.Work.Staged is { } staged && write.Record.Targets.Length < staged.Targets.Length);

    void IRecordRules<HintRecord, HintChange>.OnWritten(
        IActorContext context, StagedWrite<HintRecord, HintChange> write, StoreOutcome outcome)
    {
        if (outcome == StoreOutcome.Done)
            _damaged.Remove(write.Work.Key);

        // Also after a failure: a scan that has met this write has not read the durable record.
        HintRecord? durable = outcome == StoreOutcome.Done ? write.Record : write.Work.Durable;
        if (durable is not null)
            _ledger.Put(context, write.Work.Key, write.Work.Durable, durable);
        if (write.Record.IsEmpty)
            RecentHints.Of(context).OnRemoved(write.Work.Key, context.Now);
        Measure(write.Work, durable);
    }

    void IRecordRules<HintRecord, HintChange>.Finish(IActorContext context, HintChange change, ReplicaOutcome outcome) =>
        change.Finish(context, outcome);

    void IRecordRules<HintRecord, HintChange>.OnForgotten(StoreKey key)
    {
        _growths.Remove(key, out long growth);
        _growth -= growth;
    }

    // A change that makes the record smaller always passes. The partition's bound does not apply to the only record there is,
    // nor to one handed over by a node that leaves, because no other node keeps it.
    private bool IsPastBound(StagedWork<HintRecord, HintChange> work, HintRecord changed, HintChange change)
    {
        long was = HintLedger.BytesOf(work.Key, work.Staged!);
        long becomes = HintLedger.BytesOf(work.Key, changed);
        long others = _ledger.Bytes + _growth - was;
        return becomes > was
            && ((!change.PassesBound && others > 0 && others + becomes > _partition.BytesMax)
                || changed.Object.Length > _options.ObjectBytesMax
                || changed.Targets.Length > HintCodec.TargetsMax);
    }

    private static void Drop(IActorContext context, HintChange change)
    {
        context.Count(Counter.HintsDropped);
        change.Finish(context, ReplicaOutcome.Busy);
    }

    private void Measure(StagedWork<HintRecord, HintChange> work, HintRecord? durable)
    {
        long growth = HintLedger.BytesOf(work.Key, work.Staged!) - HintLedger.BytesOf(work.Key, durable ?? HintRecord.Empty);
        _growth += growth - _growths.GetValueOrDefault(work.Key);
        _growths[work.Key] = growth;
    }

    private static ReadOnlyMemory<byte> Encode(HintRecord record) => record.IsEmpty ? default : HintCodec.Encode(record);
}
