using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;
using Work = AkkaKv.Core.Replica.StagedWork<AkkaKv.Core.Versions.SiblingSet, AkkaKv.Core.Replica.ReplicaChange>;

namespace AkkaKv.Core.Replica;

/// <summary>Stores the large sets of one replica as heads and pages. The replica's other parts see only sets. See ADR 93.</summary>
internal sealed class ReplicaPages
{
    // Refused writes stay in a change list until the next write undoes them. Past this size the change list is opened again instead.
    private const int RefusedBytesMax = 16 << 10;

    // Clients repeat writes that time out. Without a limit, a slow disk would work only for those who have stopped waiting.
    private static readonly TimeSpan DeferralMax = TimeSpan.FromSeconds(10);

    private readonly PageOptions _options;
    private readonly StagedRecords<SiblingSet, ReplicaChange> _records;
    private readonly PageUpkeep _upkeep;
    private readonly CatchUps _catchUps;
    private readonly Dictionary<StoreKey, List<ReplicaChange>> _deferred = [];
    private readonly Dictionary<StoreKey, int> _openingMisses = [];
    private PageStore? _store;
    private bool _hasRing;

    public ReplicaPages(PageOptions options, StagedRecords<SiblingSet, ReplicaChange> records)
    {
        (_options, _records, _catchUps) = (options, records, new CatchUps(records));
        Drafts = new ReplicaDrafts(records);
        records.RefusalOf = Drafts.RefusalOf;
        _upkeep = new PageUpkeep(options, (context, key) => !_catchUps.IsFetching(key) && Drafts.TryOpenAll(context, key));
    }

    /// <summary>All members read paged objects.</summary>
    public bool MayPage => Formats >= FormatLevel.OrderedWrites;

    public FormatLevel Formats { get; private set; }

    public CatchUps CatchUps => _catchUps;

    public ReplicaDrafts Drafts { get; }

    private PageStore Store => _store!;

    public void Start(IActorContext context) => _store = PageStore.Of(context, _options);

    public void Adopt(IActorContext context, RingSnapshot ring)
    {
        (int partition, Formats) = ((int)context.Self.Number, ring.Formats);
        (ulong first, ulong last) = (Token.FirstOf(partition, ring.Partitions).Value, Token.LastOf(partition, ring.Partitions).Value);
        if (!_hasRing && context.Shared.Store is { HasPages: true })
            context.Spawn(ActorRole.Pages, new PageListCoordinator(first, last, context.Self));
        (_hasRing, Drafts.Ring) = (true, ring);
        Store.MayEditPayloads |= Formats >= FormatLevel.ParallelCommits;
        _catchUps.Adopt(context, ring);
    }

    public void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case UpkeepDue: _upkeep.OnDue(context); break;
            case PageArrived arrived: Resume(context, arrived.Key); break;
            case FoldEnded fold: OnFolded(context, fold); break;
            case SweepWanted wanted: wanted.Keys.ToList().ForEach(key => _upkeep.Sweep(context, key)); break;
            case SweepMarked marked: OnMarked(context, marked); break;
            case StoreRecordDamaged damaged: _upkeep.Sweep(context, PageKeys.OwnerOf(damaged.Key), damaged.Key); break;
            case PageFetchRequest { Source: { } source } request:
                var detour = new FetchDetourCoordinator(request, context.Self with { Node = source }, 2 * _options.FetchTimeout);
                context.Spawn(ActorRole.Request, detour);
                break;
            case PageFetchRequest request: FetchResponder.Answer(context, request); break;
            case CatchUpDue due: _catchUps.OnDue(context, due.Key); break;
            case FarTurnDue: _catchUps.OnFarTurn(context); break;
            case RetryDue due: _catchUps.OnRetryDue(context, due.Key); break;
            case FetchEnded fetch when Drafts.TryEnd(context, fetch): break;
            case FetchEnded fetch: OnFetched(context, fetch); break;
            default: throw new InvariantException($"the pages do not handle {message.GetType().Name}");
        }
    }

    public bool IsDamaged(StoreKey key) => Store.IsDamaged(key);

    /// <summary>True when the key's record is a head, whose size says nothing about a response.</summary>
    public bool IsOpen(StoreKey key) => Store.Values.Find(key)?.ChangeList is not null;

    /// <inheritdoc cref="OpenValue.Edited"/>
    public SiblingSet? EditedOf(IActorContext context, StoreKey key) =>
        Store.Values.Find(key)?.Edited is { } set && context.Store.VersionOf(key) == VersionHash.Of(set) ? set : null;

    /// <summary>Applies an edit of a key at rest to its string in memory.</summary>
    /// <returns>False when nothing was done, because the record must be read.</returns>
    public bool TryEdit(IActorContext context, StoreKey key, ReplicaChange change)
    {
        if (!PatchRules.MayBePatch(change) || EditedOf(context, key) is not { } durable)
            return false;
        _records.BeginUnread(key, VersionHash.Of(durable), durable);
        _records.Change(context, key, change);
        return true;
    }

    /// <summary>A record may have been damaged after it was read for a write. A whole write replaces it, but a patch does not.</summary>
    /// <param name="isDamaged">The tree counts the key as damaged now.</param>
    public void OnSuspected(IActorContext context, Work work, bool isDamaged)
    {
        if (isDamaged)
            work.Durable = null;
        if (work is { WholeWritesUnderWay: 0, Newest.Record: { } patched })
            _records.Write(context, work, patched, SiblingSetCodec.Encode(patched), ReplicaChange.Heal.Instance);
    }

    /// <summary>Decodes the record that the work on a key begins with.</summary>
    /// <exception cref="PageUnavailableException">Its pages are damaged.</exception>
    public bool TryLoad(StoreKey key, ReadOnlyMemory<byte> stored, out SiblingSet set)
    {
        if (SiblingSetCodec.TryDecode(stored, out set))
            return true;
        if (!ObjectHead.TryDecode(stored, out ObjectHead head))
            return false;
        set = Store.IsDamaged(key) ? throw Store.SourceOf(key).Unavailable(0) : Store.Attach(key, head);
        Store.Values.Use(key).IsInUse = true;
        return true;
    }

    /// <summary>Opens the paged value that the work on a key begins with.</summary>
    /// <returns>False when a page is cold. The store's response then arrives again.</returns>
    public bool TryOpenWarm(IActorContext context, StoreKey key, StoreReadResponse done)
    {
        _openingMisses.Remove(key, out int misses);
        try
        {
            if (IsOpen(key) || !ObjectHead.TryDecode(done.Object, out ObjectHead head)
                || Store.Cold.TryRun(context, ref misses, done, () => Store.Attach(key, head)))
                return true;
        }
        catch (PageUnavailableException)
        {
            return true; // The load meets the damage too, and heals it.
        }

        _openingMisses.Add(key, misses);
        return false;
    }

    /// <summary>Computes the set to which a change leads, with its index.</summary>
    /// <returns>False when a page is cold. The change is then applied again, before all later ones.</returns>
    public bool TryRunWarm(IActorContext context, Work work, ReplicaChange change, Func<SiblingSet?> compute)
    {
        int misses = change.PageMisses;
        if (Store.Cold.TryRun(context, ref misses, new PageArrived(work.Key), () => PageStore.Prepare(compute())))
            return true;
        change.PageMisses = misses;
        Defer(context, work.Key, change);
        return false;
    }

    /// <summary>As <see cref="PutRules.EffectOf"/>; null while the write waits for a page.</summary>
    public WriteEffect? EffectOf(IActorContext context, Work work, ReplicaChange change, Func<WriteEffect> compute)
    {
        WriteEffect effect = default;
        return TryRunWarm(context, work, change, () => (effect = compute()).Set) ? effect : null;
    }

    /// <returns>False when the change waits for a fold, a page, or the record that it would patch, or has failed.</returns>
    public bool Admits(IActorContext context, Work work, ReplicaChange change)
    {
        if (PatchRules.MayBePatch(change) && (work.WholeWritesUnderWay > 0 || _deferred.ContainsKey(work.Key)))
        {
            Defer(context, work.Key, change);
            return false;
        }

        if (!work.Staged!.IsPaged || change is ReplicaChange.Heal or ReplicaChange.Fetched)
            return true;
        if (Store.IsDamaged(work.Key))
            _records.Refuse(context, change, ReplicaOutcome.Corrupt);
        else if (change is ReplicaChange.Put && context.Now - change.DeferredAt > DeferralMax)
            _records.Refuse(context, change, ReplicaOutcome.Busy);
        else if (!_deferred.ContainsKey(work.Key) && !_upkeep.IsOverrun(Store.Values.Find(work.Key)?.ChangeList))
            return true;
        else
            Defer(context, work.Key, change);
        return false;
    }

    /// <summary>The set to merge for another node's object. It is empty for a paged object that the replica includes.</summary>
    /// <param name="sender">The node that most likely has the pages.</param>
    /// <param name="isExact">The set is the sender's. Otherwise the replica has more.</param>
    /// <returns>Null when the change has failed, or is applied again after the replica has caught up.</returns>
    public SiblingSet? Resolve(
        IActorContext context, Work work, ReplicaChange change, ReadOnlyMemory<byte> bytes, NodeId sender, out bool isExact)
    {
        (SiblingSet held, isExact) = (work.Staged!, true);
        if (SiblingSetCodec.TryDecode(bytes, out SiblingSet whole))
            return MayPage || held.IsPaged ? Store.Paged(work.Key, whole) : whole;
        if (ObjectHead.TryDecode(bytes, out ObjectHead head))
            return Resolve(context, work, change, head, sender, out isExact);
        _records.Refuse(context, change, ReplicaOutcome.Corrupt);
        return null;
    }

    private SiblingSet? Resolve(IActorContext context, Work work, ReplicaChange change, ObjectHead head, NodeId sender, out bool isExact)
    {
        (SiblingSet held, isExact) = (work.Staged!, true);

        if (sender == context.Self.Node && Store.Values.Find(work.Key) is { Proposed: { } proposed } value && head.Describes(proposed))
        {
            value.Proposed = null;
            return head.Set.With(proposed);
        }

        // The application of an intent is a change of its draft.
        if (Store.Unfinished.Count > 0 && (head.Base?.Digest ?? head.Digest) is var basis && basis != held.StoredEntries.Digest
            && !head.Describes(held.StoredEntries) && Store.SealedDraftOf(work.Key, basis) is { } draft)
            held = held.With(draft.Entries);
        (SiblingSet? resolved, bool isSenders) = (null, false);
        if (!TryRunWarm(context, work, change, () => resolved = Deltas.Resolve(held, head, out isSenders)))
            return null;
        isExact = isSenders;

        // The payload has left since this node has read it as the primary, and no other node has the write yet.
        if (resolved is null && head.KeepsPayload && change is ReplicaChange.OrderVote { Request.Decoded: { } own })
            return Resolve(context, work, change, SiblingSetCodec.Encode(own), sender, out isExact);
        return resolved is null ? _catchUps.Await(context, work, change, head, sender) : Store.Paged(work.Key, resolved);
    }

    /// <summary>A client's write for the other owners. Only an update changes the expiry of a plain value.</summary>
    public ReadOnlyMemory<byte> EncodeChange(IActorContext context, SiblingSet from, SiblingSet set, ReplicaPutRequest put) =>
        MayPage && put.Content.ContentType == ContentTypes.Update && !set.HasPaths
            ? PageStore.EncodeChange(context, from, set)
            : ObjectHead.EncodeChange(from, set);

    /// <summary>The set and the bytes to store in place of these.</summary>
    public (SiblingSet Set, ReadOnlyMemory<byte> Bytes) Stage(IActorContext context, Work work, SiblingSet set, ReadOnlyMemory<byte> bytes)
    {
        // A fetch that outlived a removal could bring back a value whose tombstone is gone.
        if (bytes.IsEmpty)
            _catchUps.Cancel(context, work.Key);
        set = MayPage ? Store.Paged(work.Key, set) : set;
        bytes = MayPage && PatchRules.PatchOf(context, Store, work, set, bytes) is { IsEmpty: false } patch ? patch
            : !set.IsPaged && ObjectHead.NeedsPages(bytes) ? SiblingSetCodec.Encode(set) : bytes;
        if (!set.IsPaged && Store.Values.Find(work.Key) is null)
            return (set, bytes);
        if (DraftTree.Under(set) is { } draft)
            Rebase(work.Key, draft.ToSet());
        OpenValue value = BeginWrite(work.Key);
        value.ChangeList = set.IsPaged ? value.ChangeList ?? new ChangeList(Store.SourceOf(work.Key), EntryTree.Empty) : null;
        if (value.ChangeList is not { } changes)
            return (set, bytes);
        changes.IsDraining = !context.Store.HasRoomFor(0) && !SpaceRules.NeedsSpace(work.Key, work.Durable ?? SiblingSet.Empty, set);
        changes.Append(set.StoredEntries);
        value.Versions.Add(changes.Version);
        (set, bytes) = (set.With(changes.Newest.Tree), changes.EncodeHead(set));
        Store.Values.Measure(value);
        _upkeep.OnAppended(context, changes);
        return (set, bytes);
    }

    /// <summary>The next write starts from these entries. If they are paged, all their pages are saved.</summary>
    public void Rebase(StoreKey key, SiblingSet saved) =>
        BeginWrite(key).ChangeList = saved.IsPaged ? new ChangeList(Store.SourceOf(key), saved.StoredEntries) : null;

    public void OnDurable(IActorContext context, StagedWrite<SiblingSet, ReplicaChange> write)
    {
        (StoreKey key, SiblingSet? before) = (write.Work.Key, write.Work.Durable);
        _catchUps.OnChanged(context, key);
        ResumePatches(context, key);
        Store.Values.NoteWritten(key, write.IsPatch ? write.Record : null);
        if (Store.Values.Find(key) is not { } value)
            return;
        int at = value.PlaceOf(write.Record.StoredEntries);
        bool isReplaced = at < 0 || value.Durable?.ChangeList != value.Versions[at].ChangeList;
        value.Durable = at < 0 ? null : value.Versions[at];
        value.Versions.RemoveRange(0, at >= 0 ? at : write.Work.WritesUnderWay == 0 ? value.Versions.Count : 0);
        value.IsAhead = write.Work.Staged != write.Record;
        if (isReplaced || before is null)
            Store.NoteDamage(key, page: null);
        if (before is { IsPaged: true } && write.Changes is [ReplicaChange.Evict])
            _upkeep.Free(context, key);
        else if (before is null ? context.Store.HasPages : before.IsPaged && !write.Record.IsPaged)
            _upkeep.Sweep(context, key);
        else if (isReplaced && before is { IsPaged: true })
            _upkeep.CountUnused(context, key, before.StoredEntries.Bytes - write.Record.StoredEntries.Bytes);
    }

    // Pages may have been written for it.
    public void OnRefused(IActorContext context, StagedWrite<SiblingSet, ReplicaChange> write)
    {
        ResumePatches(context, write.Work.Key);
        if (write.Record.IsPaged && write.Work.Durable is not { IsPaged: true })
            _upkeep.Sweep(context, write.Work.Key);
    }

    public void OnForgotten(StoreKey key)
    {
        if (Store.Values.Find(key) is not { } value)
            return;
        value.IsInUse = false;
        if (value is { Edited: not null, ChangeList: null, Versions: [] })
            return;
        if (value is not { ChangeList: { } changes, Durable: { } durable } || durable.ChangeList != changes
            || (value.IsAhead && changes.TailBytes > RefusedBytesMax))
            Store.Values.Close(key);
        else
            value.KeepOnly(durable);
    }

    public void Apply(IActorContext context, Work work, ReplicaChange.NewBase change)
    {
        if (work.Staged!.IsPaged && Store.Values.Find(work.Key) is { ChangeList: { } changes, Versions: [.., var last] }
            && last.Base != changes.Base.Tree)
            _records.Write(context, work, work.Staged, SiblingSetCodec.Encode(work.Staged), change);
    }

    public void Apply(IActorContext context, Work work, ReplicaChange.Fetched change)
    {
        (SiblingSet held, SiblingSet fetched) = (work.Staged!, change.Merged);
        if (!_catchUps.IsWanted(work.Key) || !held.Seen.Join(fetched.Seen).IsReadable
            || ObjectHead.Of(held).Includes(ObjectHead.Of(fetched)))
        {
            _records.Refuse(context, change, ReplicaOutcome.Done);
            return;
        }

        SiblingSet merged = change.Held.Includes(ObjectHead.Of(held)) ? fetched : new SetMerge(fetched, held).Finish();
        if (fetched.IsPaged)
            Rebase(work.Key, fetched);
        _records.Write(context, work, merged, SiblingSetCodec.Encode(merged), change);
    }

    private OpenValue BeginWrite(StoreKey key)
    {
        OpenValue value = Store.Values.Use(key);
        (value.IsInUse, value.IsAhead) = (true, true);
        return value;
    }

    private void OnFolded(IActorContext context, FoldEnded fold)
    {
        _upkeep.OnFolded(context, fold);
        if (!fold.WasRefused)
            _records.Change(context, fold.Key, ReplicaChange.NewBase.Instance);
        Resume(context, fold.Key);
    }

    private void Defer(IActorContext context, StoreKey key, ReplicaChange change)
    {
        change.DeferredAt ??= context.Now;
        if (!_deferred.TryAdd(key, [change]))
            _deferred[key].Add(change);
    }

    private void Resume(IActorContext context, StoreKey key)
    {
        if (_deferred.Remove(key, out List<ReplicaChange>? waiting))
            waiting.ForEach(change => _records.Change(context, key, change));
    }

    private void ResumePatches(IActorContext context, StoreKey key)
    {
        if (_deferred.Count > 0 && _deferred.TryGetValue(key, out List<ReplicaChange>? waiting) && PatchRules.MayBePatch(waiting[0]))
            context.Send(context.Self, new PageArrived(key));
    }

    private void OnFetched(IActorContext context, FetchEnded fetch)
    {
        _upkeep.CountUnused(context, fetch.Key, fetch.WrittenBytes);
        _catchUps.OnFetched(context, fetch);
    }

    // The sweep is repeated until the value is healed.
    private void OnMarked(IActorContext context, SweepMarked marked)
    {
        _upkeep.OnMarked(context, marked.Key);
        if (Store.Values.Find(marked.Key) is { ChangeList: { } changes, Versions: [.., var last] } && last.Base != changes.Base.Tree)
            _records.Change(context, marked.Key, ReplicaChange.NewBase.Instance);
        if (marked.Damaged is not { } page)
            return;
        if (PageKeys.NumberOf(page) != 0)
            Store.NoteDamage(marked.Key, page);
        _upkeep.Sweep(context, marked.Key, Store.IsDamaged(marked.Key) ? page : null);
        context.Send(context.Self, new StoreRecordDamaged(marked.Key, StoreSpace.Objects));
    }
}
