using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>
/// The changes of one replica. It passes each change to the class of its conversation, heals damaged records and removes keys. Every
/// reply that promises durability waits for the store.
/// </summary>
internal sealed class ReplicaWrites : IRecordRules<SiblingSet, ReplicaChange>
{
    private readonly RequestBound _bound;
    private readonly PartitionTree _tree;
    private readonly ReplicaClearing _clearing;
    private readonly StagedRecords<SiblingSet, ReplicaChange> _records;
    private readonly DamagedRecords _damaged;
    private readonly RingFence _fence;
    private readonly ReplicaPurge _purge;

    public ReplicaWrites(
        ReplicaOptions options, RequestBound bound, PartitionTree tree, DotAllocator dots, ReplicaClearing clearing, RingFence fence)
    {
        _bound = bound;
        _tree = tree;
        _clearing = clearing;
        _fence = fence;
        _records = new StagedRecords<SiblingSet, ReplicaChange>(this, StoreSpace.Objects);
        Pages = new ReplicaPages(options.Pages, _records);
        (Space, IntentWaits) = (new ReplicaSpace(_records, fence), new IntentWaits(_records));
        _purge = new ReplicaPurge(_records, Pages, fence);
        Uploads = new ReplicaUploads(options, bound, _records, Pages);
        _damaged = new DamagedRecords(options, dots)
        {
            GaveUp = (context, work) => _records.GiveUp(context, work, ReplicaOutcome.Corrupt),
        };
        var unread = new UnreadWrites(_records, _damaged, tree, clearing);
        Ages = new ReplicaAges(unread, Pages);
        Puts = new ReplicaPuts(options, bound, dots, _records, Pages, fence);
        Merges = new ReplicaMerges(bound, _records, unread, Pages, clearing, Space);
        Logged = new LoggedWrites(_records, unread, Pages);
    }

    public ReplicaPuts Puts { get; }

    public ReplicaMerges Merges { get; }

    public LoggedWrites Logged { get; }

    public ReplicaAges Ages { get; }

    public ReplicaPages Pages { get; }

    public ReplicaSpace Space { get; }

    public IntentWaits IntentWaits { get; }

    public ReplicaUploads Uploads { get; }

    public ulong TakeTicket() => _records.TakeTicket();

    public void Forget(IActorContext context, ReplicaForgetRequest forget) =>
        _records.Change(context, forget.Key, new ReplicaChange.Forget(forget));

    public void Revert(IActorContext context, ReplicaRevertRequest revert) =>
        _records.Change(context, revert.Key, new ReplicaChange.Revert(revert));

    /// <returns>Null unless the index knows the version, and the record is neither changing nor known as damaged.</returns>
    public ulong? VersionAtRestOf(IActorContext context, StoreKey key) =>
        !_records.IsChanging(key) && !_damaged.Contains(key) && context.Store.VersionOf(key) is > VersionHash.Damaged and var version
            ? version
            : null;

    public void Purge(IActorContext context, ReplicaPurgeRequest purge) =>
        _records.Change(context, purge.Key, new ReplicaChange.Purge(purge));

    public void Adopt(RingSnapshot ring) => _damaged.Adopt(ring);

    /// <summary>A read found the key's record damaged: heals it.</summary>
    /// <param name="isInTree">The tree counts the key as damaged already.</param>
    public void Heal(IActorContext context, StoreKey key, bool isInTree)
    {
        if (_damaged.Add(context, key) && !isInTree)
            _tree.Forget();
        Verify(context, key);
    }

    /// <summary>Reads the key's record, and heals it if it is damaged.</summary>
    public void Verify(IActorContext context, StoreKey key)
    {
        if (!_damaged.IsResting(key))
            _records.Change(context, key, ReplicaChange.Heal.Instance);
    }

    public void OnHealed(IActorContext context, ReplicaHealResponse done)
    {
        if (Pages.CatchUps.Complete(context, done) is not { } whole || _damaged.End(context, whole, out SiblingSet merged) is not { } work)
            return;
        Pages.Records.Rebase(work.Key, merged);
        ReadOnlyMemory<byte> bytes = merged.Seen.IsEmpty ? default : SiblingSetCodec.Encode(merged);
        _records.Replace(context, work, merged, bytes, ReplicaChange.Heal.Instance);
    }

    public void OnHealDue(IActorContext context)
    {
        foreach (StoreKey key in _damaged.TakeResting())
            _records.Change(context, key, ReplicaChange.Heal.Instance);
    }

    public void OnRead(IActorContext context, StoreReadResponse done) => _records.OnRead(context, done);

    public void OnWritten(IActorContext context, StoreWriteResponse done) => _records.OnWritten(context, done);

    bool IRecordRules<SiblingSet, ReplicaChange>.TryDecode(StoreKey key, ReadOnlyMemory<byte> bytes, out SiblingSet record) =>
        Pages.Records.TryLoad(key, bytes, out record);

    bool IRecordRules<SiblingSet, ReplicaChange>.IsWarm(IActorContext context, StoreKey key, StoreReadResponse done) =>
        !ObjectHead.NeedsPages(done.Object) || Pages.Records.TryOpenWarm(context, key, done);

    (SiblingSet, ReadOnlyMemory<byte>) IRecordRules<SiblingSet, ReplicaChange>.Stage(
        IActorContext context, StagedWork<SiblingSet, ReplicaChange> work, SiblingSet record, ReadOnlyMemory<byte> bytes) =>
        Pages.Records.Stage(context, work, record, bytes);

    ReadOnlyMemory<byte> IRecordRules<SiblingSet, ReplicaChange>.Encode(SiblingSet record) => SiblingSetCodec.Encode(record);

    // The tree counts the key at the version that it had before the damage, which is unknown now.
    bool IRecordRules<SiblingSet, ReplicaChange>.TryHeal(IActorContext context, StagedWork<SiblingSet, ReplicaChange> work)
    {
        if (_damaged.Add(context, work.Key))
            _tree.Forget();
        return _damaged.TryBegin(context, work);
    }

    // The tree may have counted the key as damaged while the fault of the disk lasted.
    void IRecordRules<SiblingSet, ReplicaChange>.OnLoaded(IActorContext context, StagedWork<SiblingSet, ReplicaChange> work)
    {
        if (_damaged.Remove(context, work.Key))
            _tree.Forget();
    }

    void IRecordRules<SiblingSet, ReplicaChange>.Apply(
        IActorContext context, StagedWork<SiblingSet, ReplicaChange> work, ReplicaChange change)
    {
        if (!Pages.Deferred.Admits(context, work, change))
            return;
        switch (change)
        {
            case ReplicaChange.Put { Commits: not null } commit: Uploads.Commit(context, work, commit); break;
            case ReplicaChange.Put put when IntentWaits.Postpones(context, put, work.Staged!): break;
            case ReplicaChange.Put put when PutRules.IsLatePiece(work.Staged!, put.Request): Uploads.RefuseLate(context, put); break;
            case ReplicaChange.Put put: Puts.Apply(context, work, put); break;
            case ReplicaChange.Merge merge: Merges.Apply(context, work, merge); break;
            case ReplicaChange.Forget forget: Apply(context, work, forget); break;
            case ReplicaChange.Revert revert: Apply(context, work, revert); break;
            case ReplicaChange.Expire expire: Space.Apply(context, work, expire); break;
            case ReplicaChange.Purge purge: _purge.Apply(context, work, purge); break;
            case ReplicaChange.Fetched fetched: Pages.Incoming.Apply(context, work, fetched); break;
            case ReplicaChange.NewBase fold: Pages.Apply(context, work, fold); break;
            case ReplicaChange.Heal: Pages.OnSuspected(context, work, isDamaged: _damaged.Contains(work.Key)); break;
            default: throw new InvariantException($"A replica applies puts, merges and removals; found {change.GetType().Name}");
        }
    }

    WriteTraits IRecordRules<SiblingSet, ReplicaChange>.TraitsOf(IActorContext context, StagedWrite<SiblingSet, ReplicaChange> write) =>
        WriteTraits.Of(context, write);

    // The tree shows what a read shows: it changes when the write is durable, not when it is staged.
    void IRecordRules<SiblingSet, ReplicaChange>.OnWritten(
        IActorContext context, StagedWrite<SiblingSet, ReplicaChange> write, StoreOutcome outcome)
    {
        // The tree may have counted a value with damaged pages by its head.
        if (outcome == StoreOutcome.Failed || (write.Work.Durable is null && context.Store.HasPages))
            _tree.Forget();
        if (outcome != StoreOutcome.Done)
            Pages.Records.OnRefused(context, write);
        if (outcome == StoreOutcome.Done)
        {
            Space.Unwatched.OnReplaced(context, write.Work.Key, write.Work.Durable);
            ulong before = write.Work.DurableVersion ?? (write.Work.Durable is { } read ? VersionHash.Of(read) : VersionHash.Damaged);
            _tree.Changed(write.Work.Key, before, write.Version);
            _damaged.Remove(context, write.Work.Key);
            Pages.Records.OnDurable(context, write);
            Ages.OnDurable(context, write);
            if (write.Work.Key.IsStrong)
                Logged.OnRegisterStored(context, write.Work.Key, write.Work.Durable, write.Record);
        }

        _clearing.Note(write);
    }

    void IRecordRules<SiblingSet, ReplicaChange>.Finish(IActorContext context, ReplicaChange change, ReplicaOutcome outcome)
    {
        switch (change)
        {
            case ReplicaChange.Put put: Puts.Finish(context, put, outcome); break;
            case ReplicaChange.Merge merge: Merges.Finish(context, merge, outcome); break;
            case ReplicaChange.Forget forget: Finish(context, forget, outcome == ReplicaOutcome.Done); break;
            case ReplicaChange.Revert { Request: var ask }: context.Send(ask.ReplyTo, new ReplicaMergeResponse(ask.Ticket, outcome)); break;
            case ReplicaChange.Expire expire: ReplicaSpace.Finish(context, expire, outcome == ReplicaOutcome.Done); break;
            case ReplicaChange.Purge purge: ReplicaPurge.Finish(context, purge, outcome); break;
            case ReplicaChange.Fetched fetched: Pages.CatchUps.End(context, fetched.Key, outcome); break;
            case ReplicaChange.Heal or ReplicaChange.NewBase: break;
            default: throw new InvariantException($"A replica finishes puts, merges and removals; found {change.GetType().Name}");
        }
    }

    void IRecordRules<SiblingSet, ReplicaChange>.OnForgotten(StoreKey key) => Pages.Records.OnForgotten(key);

    // A plain write may have been acknowledged with this copy alone. The other owners have each acknowledged ordered one.
    private void Apply(IActorContext context, StagedWork<SiblingSet, ReplicaChange> work, ReplicaChange.Revert change)
    {
        SiblingSet held = work.Staged!;
        if (VersionHash.Of(held) == change.Request.KeptVersion || (held.Ballot == 0 && !work.Key.IsStrong))
        {
            _records.FinishWhenDurable(context, work, change);
            return;
        }

        SiblingSet plain = work.Key.IsStrong ? SiblingSet.Empty : Layers.WithUnorderedOf(SiblingSet.Empty, held);
        _records.Write(context, work, plain, plain.Seen.IsEmpty ? default : SiblingSetCodec.Encode(plain), change);
    }

    // The members agreed on a durable version, so a key with a write under way stays. A key that a client can still see stays
    // as well, whatever the request says. A retired key always goes.
    private void Apply(IActorContext context, StagedWork<SiblingSet, ReplicaChange> work, ReplicaChange.Forget change)
    {
        ReplicaForgetRequest forget = change.Request;
        bool isAgreed = work.WritesUnderWay == 0 && forget.NamesDead(work.Staged!, context.ClusterNow.ToUnixTimeMilliseconds())
            && Logged.MayReap(work.Key, work.Staged!);
        ClearVerdict verdict = isAgreed ? ClearVerdict.Goes : ClearVerdict.Waits;
        if (forget.ClearStamp is { } stamp)
            verdict = _clearing.Judge(work.Key, work.WritesUnderWay, stamp);
        if (_fence.Buckets.IsRetired(work.Key))
            verdict = ClearVerdict.Goes;
        change.Stays = verdict == ClearVerdict.Stays;
        if (verdict == ClearVerdict.Goes)
            _records.Write(context, work, SiblingSet.Empty, default, change);
        else
            Finish(context, change, false);
    }

    private void Finish(IActorContext context, ReplicaChange.Forget forget, bool isForgotten)
    {
        _bound.Leave();
        context.Send(forget.Request.ReplyTo, new ReplicaForgetResponse(isForgotten) { Stays = forget.Stays });
    }
}
