using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>The rules of the records that <see cref="StagedRecords{TRecord,TChange}"/> stages.</summary>
/// <typeparam name="TRecord">What the store holds of a key; immutable.</typeparam>
/// <typeparam name="TChange">A request to change it.</typeparam>
internal interface IRecordRules<TRecord, TChange>
    where TRecord : class
{
    /// <returns>False for bytes that are no record. Empty bytes are the empty record.</returns>
    bool TryDecode(StoreKey key, ReadOnlyMemory<byte> bytes, out TRecord record);

    /// <returns>False when decoding would wait for the disk. The response then arrives again.</returns>
    bool IsWarm(IActorContext context, StoreKey key, StoreReadResponse done) => true;

    /// <returns>Empty to remove the key.</returns>
    ReadOnlyMemory<byte> Encode(TRecord record);

    /// <summary>
    /// The key's record is damaged. When true, the changes of the key wait until <see cref="StagedRecords{TRecord,TChange}.Replace"/>
    /// or <see cref="StagedRecords{TRecord,TChange}.GiveUp"/> is called.
    /// </summary>
    bool TryHeal(IActorContext context, StagedWork<TRecord, TChange> work);

    /// <summary>The key's record was read. No change has been applied yet.</summary>
    void OnLoaded(IActorContext context, StagedWork<TRecord, TChange> work);

    /// <summary>Stages the change, finishes it, or makes it wait for a write of the key.</summary>
    void Apply(IActorContext context, StagedWork<TRecord, TChange> work, TChange change);

    /// <summary>The record and the bytes that are written in place of these.</summary>
    (TRecord, ReadOnlyMemory<byte>) Stage(
        IActorContext context, StagedWork<TRecord, TChange> work, TRecord record, ReadOnlyMemory<byte> bytes) =>
        (record, bytes);

    /// <summary>What the store must know of a write that is about to be staged.</summary>
    WriteTraits TraitsOf(IActorContext context, StagedWrite<TRecord, TChange> write);

    /// <summary>The store has answered a write. Its changes are finished next.</summary>
    void OnWritten(IActorContext context, StagedWrite<TRecord, TChange> write, StoreOutcome outcome);

    /// <summary>Sends the reply to a change: it is durable, or it failed for this reason.</summary>
    void Finish(IActorContext context, TChange change, ReplicaOutcome outcome);

    /// <summary>No work is under way for the key any more.</summary>
    void OnForgotten(StoreKey key);
}

/// <summary>
/// Changes of records in the store, one key at a time: reads the record, applies the changes in the order of their arrival,
/// writes each result, and finishes a change when the write that includes it is durable.
/// </summary>
/// <remarks>
/// A key is known here only while work is under way for it; otherwise the store is the only truth. Changes of one key never
/// overtake each other, because each is applied to the result of the one before and the store completes the writes of a key
/// in order.
/// </remarks>
internal sealed class StagedRecords<TRecord, TChange>(IRecordRules<TRecord, TChange> rules, StoreSpace space)
    where TRecord : class
{
    private readonly Dictionary<StoreKey, StagedWork<TRecord, TChange>> _works = [];
    private readonly Dictionary<ulong, StagedWork<TRecord, TChange>> _loads = [];
    private readonly Dictionary<ulong, StagedWrite<TRecord, TChange>> _writes = [];
    private ulong _nextTicket;

    /// <summary>Writes of the same records that need no work here; null for none.</summary>
    public UnreadChanges? Unread { get; set; }

    /// <summary>Says why a record cannot be written yet; null when all can.</summary>
    public Func<IActorContext, StagedWork<TRecord, TChange>, TRecord, ReplicaOutcome?>? RefusalOf { get; set; }

    /// <summary>A ticket for a request to the store that no other request of this actor has.</summary>
    public ulong TakeTicket() => _nextTicket++;

    /// <summary>Applies a change in its turn, after reading the record if no work is under way for the key.</summary>
    /// <param name="stored">The record, if the caller has just read it; else empty.</param>
    public void Change(IActorContext context, StoreKey key, TChange change, ReadOnlyMemory<byte> stored = default)
    {
        if (_works.TryGetValue(key, out StagedWork<TRecord, TChange>? work))
        {
            if (work.Staged is null)
                work.Waiting.Enqueue(change);
            else
                Apply(context, work, change);
            return;
        }

        work = new StagedWork<TRecord, TChange>(key);
        work.Waiting.Enqueue(change);
        _works.Add(key, work);
        ulong ticket = TakeTicket();
        _loads.Add(ticket, work);
        if (!stored.IsEmpty)
            OnRead(context, new StoreReadResponse(ticket, StoreOutcome.Done, stored));
        else if (new StoreReadRequest(key, ticket, context.Self, space) is var read && Unread?.TryPostpone(read) is not true)
            context.SendToStore(read);
    }

    /// <summary>False when the store has all changes of the key.</summary>
    public bool IsChanging(StoreKey key) => WorkOf(key) is not null || Unread?.Has(key) is true;

    /// <summary>The work under way for a key; null when the store has all its changes.</summary>
    public StagedWork<TRecord, TChange>? WorkOf(StoreKey key) =>
        _works.Count > 0 && _works.TryGetValue(key, out StagedWork<TRecord, TChange>? work) ? work : null;

    /// <summary>Begins work on a key without a read. A <see cref="Change"/> or a <see cref="Write"/> must follow at once.</summary>
    /// <param name="known">The stored record. An empty one may take its place before a write that includes the stored version.</param>
    public StagedWork<TRecord, TChange> BeginUnread(StoreKey key, ulong version, TRecord known)
    {
        var work = new StagedWork<TRecord, TChange>(key) { Staged = known, Durable = known, DurableVersion = version };
        _works.Add(key, work);
        return work;
    }

    public void OnRead(IActorContext context, StoreReadResponse done)
    {
        bool known = _loads.Remove(done.Ticket, out StagedWork<TRecord, TChange>? work);
        Invariant.Require(known, "the store replies only to requests of this actor", done.Ticket);
        if (!rules.IsWarm(context, work!.Key, done))
        {
            _loads.Add(done.Ticket, work);
            return;
        }

        if (done.Outcome != StoreOutcome.Done || Decode(context, work!.Key, ref done) is not { } stored)
        {
            ReplicaOutcome outcome = done.Outcome == StoreOutcome.Done ? ReplicaOutcome.Corrupt : ReplicaOutcomes.Of(done.Outcome);

            // A whole record that cannot be decoded was written by a newer release: it is not damaged.
            if (done.Outcome != StoreOutcome.Corrupt || !rules.TryHeal(context, work!))
                GiveUp(context, work!, outcome);
            return;
        }

        work!.Staged = stored;
        work.Durable = stored;
        rules.OnLoaded(context, work);
        while (work.Waiting.TryDequeue(out TChange? change))
            Apply(context, work, change);
        Forget(work);
    }

    public void OnWritten(IActorContext context, StoreWriteResponse done)
    {
        bool known = _writes.Remove(done.Ticket, out StagedWrite<TRecord, TChange>? write);
        Invariant.Require(known, "the store replies only to requests of this actor", done.Ticket);
        StagedWork<TRecord, TChange> work = write!.Work;
        work.WritesUnderWay--;
        work.WholeWritesUnderWay -= write.IsPatch ? 0 : 1;
        if (work.Newest == write)
            work.Newest = null;
        rules.OnWritten(context, write, done.Outcome);
        if (done.Outcome == StoreOutcome.Done)
            work.Durable = write.Record;

        // The store refused the write before staging it, so it never appears; but a later write of the key includes it.
        ReplicaOutcome outcome = ReplicaOutcomes.Of(done.Outcome);
        if (outcome is ReplicaOutcome.Busy or ReplicaOutcome.InsufficientStorage && work.WritesUnderWay > 0)
            outcome = ReplicaOutcome.BusyUnsure;
        foreach (TChange change in write.Changes)
            rules.Finish(context, change, outcome);
        Forget(work);
    }

    /// <summary>Writes the record that the change leads to; the change is finished when it is durable.</summary>
    /// <param name="bytes">The encoded record; empty to remove the key.</param>
    public void Write(IActorContext context, StagedWork<TRecord, TChange> work, TRecord record, ReadOnlyMemory<byte> bytes, TChange change)
    {
        if (RefusalOf?.Invoke(context, work, record) is { } refusal)
        {
            rules.Finish(context, change, refusal);
            return;
        }

        (record, bytes) = rules.Stage(context, work, record, bytes);
        var write = new StagedWrite<TRecord, TChange>(work, record, change);
        WriteTraits traits = rules.TraitsOf(context, write);
        work.Staged = record;
        work.Newest = write;
        write.Version = traits.Life.State.Version;
        write.Patch = space == StoreSpace.Objects && bytes.Span is [KeptPayload.Format, ..] ? bytes : default;
        work.WholeWritesUnderWay += write.IsPatch ? 0 : 1;
        work.WritesUnderWay++;
        ulong ticket = TakeTicket();
        _writes.Add(ticket, write);
        context.SendToStore(bytes.IsEmpty
            ? new StoreRemoveRequest(work.Key, ticket, context.Self, space)
            : new StoreWriteRequest(work.Key, bytes, ticket, context.Self, space)
            {
                FreesSpace = traits.FreesSpace,
                IsCopy = traits.IsCopy,
                IsLogged = traits.IsLogged,
                Life = traits.Life,
                Sync = traits.Sync,
                Whole = write.IsPatch ? EncoderOf(record) : null,
            });
    }

    /// <summary>Finishes a change that the staged record already includes as soon as that record is durable.</summary>
    public void FinishWhenDurable(IActorContext context, StagedWork<TRecord, TChange> work, TChange change)
    {
        if (work.WritesUnderWay == 0 && (work.Durable is null || ReferenceEquals(work.Staged, work.Durable)))
            rules.Finish(context, change, ReplicaOutcome.Done);
        else if (work.Newest is { } newest)
            newest.Changes.Add(change);
        else
            Write(context, work, work.Staged!, rules.Encode(work.Staged!), change); // The store refused the newest write: repeat it.
    }

    /// <summary>Writes a record in place of a damaged one, then applies the changes that waited for it.</summary>
    /// <param name="bytes">The encoded record; empty to remove the key.</param>
    /// <param name="cause">Finished when the record is durable.</param>
    public void Replace(IActorContext context, StagedWork<TRecord, TChange> work, TRecord record, ReadOnlyMemory<byte> bytes, TChange cause)
    {
        try
        {
            Write(context, work, record, bytes, cause);
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            GiveUp(context, work, ReplicaOutcome.Corrupt);
            rules.OnForgotten(work.Key);
        }

        while (work.Waiting.TryDequeue(out TChange? change))
            Apply(context, work, change);
    }

    /// <summary>Finishes the changes that waited for a record that cannot be read.</summary>
    public void GiveUp(IActorContext context, StagedWork<TRecord, TChange> work, ReplicaOutcome outcome)
    {
        _works.Remove(work.Key);
        while (work.Waiting.TryDequeue(out TChange? change))
            rules.Finish(context, change, outcome);
    }

    /// <summary>Finishes a change that writes nothing.</summary>
    public void Refuse(IActorContext context, TChange change, ReplicaOutcome outcome) => rules.Finish(context, change, outcome);

    // A record whose pages are damaged is damaged itself.
    private TRecord? Decode(IActorContext context, StoreKey key, ref StoreReadResponse done)
    {
        try
        {
            return rules.TryDecode(key, done.Object, out TRecord record) ? record : null;
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            done = done with { Outcome = StoreOutcome.Corrupt };
            return null;
        }
    }

    private void Apply(IActorContext context, StagedWork<TRecord, TChange> work, TChange change)
    {
        try
        {
            rules.Apply(context, work, change);
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            rules.Finish(context, change, ReplicaOutcome.Corrupt);
        }

        Forget(work);
    }

    // Finishing a change may start new work on the same key before this is reached; that work stays.
    private void Forget(StagedWork<TRecord, TChange> work)
    {
        if (work.WritesUnderWay > 0 || work.HasWaiting || work.Staged is null || WorkOf(work.Key) != work)
            return;
        _works.Remove(work.Key);
        rules.OnForgotten(work.Key);
    }

    private Func<ReadOnlyMemory<byte>> EncoderOf(TRecord record) => () => rules.Encode(record);
}

/// <summary>The work under way for one key.</summary>
/// <remarks>
/// Invariant: <see cref="Staged"/> is null exactly while the record is being read or, when it is damaged, healed. Afterwards it is
/// the result of all changes applied so far, durable or not.
/// </remarks>
internal sealed class StagedWork<TRecord, TChange>(StoreKey key)
    where TRecord : class
{
    private Queue<TChange>? _waiting;

    public StoreKey Key { get; } = key;

    /// <summary>The record as it is when every write under way is durable.</summary>
    public TRecord? Staged { get; set; }

    /// <summary>The record that a read of the store returns; null while it is unknown or damaged.</summary>
    public TRecord? Durable { get; set => (field, DurableVersion) = (value, null); }

    /// <summary>The version of a stored record that was not read, so that <see cref="Durable"/> may be empty; else null.</summary>
    public ulong? DurableVersion { get; set; }

    /// <summary>Changes that arrived before the record was read, in order of arrival.</summary>
    public Queue<TChange> Waiting => _waiting ??= new(capacity: 1);

    public bool HasWaiting => _waiting?.Count > 0;

    /// <summary>The newest write sent to the store; null once the store has answered it.</summary>
    public StagedWrite<TRecord, TChange>? Newest { get; set; }

    /// <summary>Writes that the store has not answered.</summary>
    public int WritesUnderWay { get; set; }

    /// <summary>Those of them that are no patches.</summary>
    public int WholeWritesUnderWay { get; set; }

    /// <summary>The write that is being staged must not be a patch.</summary>
    public bool NeedsWholeWrite { get; set; }
}

/// <summary>One write at the store, with the changes that are finished when it is durable.</summary>
internal sealed class StagedWrite<TRecord, TChange>(StagedWork<TRecord, TChange> work, TRecord record, TChange change)
    where TRecord : class
{
    public StagedWork<TRecord, TChange> Work { get; } = work;

    public TRecord Record { get; } = record;

    /// <summary>The <see cref="IndexState.Version"/> of the record.</summary>
    public ulong Version { get; set; }

    /// <summary>The written bytes if they are a patch; else empty.</summary>
    public ReadOnlyMemory<byte> Patch { get; set; }

    public bool IsPatch => !Patch.IsEmpty;

    /// <summary>The change that led to the write, and later ones that brought nothing new.</summary>
    public List<TChange> Changes { get; } = [change];
}
