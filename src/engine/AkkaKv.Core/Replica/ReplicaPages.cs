using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;
using Work = AkkaKv.Core.Replica.StagedWork<AkkaKv.Core.Versions.SiblingSet, AkkaKv.Core.Replica.ReplicaChange>;

namespace AkkaKv.Core.Replica;

/// <summary>Stores the large sets of one replica as heads and pages. The replica's other parts see only sets. See ADR 93.</summary>
/// <remarks>This class takes the messages about pages, and reacts to folds, sweeps and damage. Its parts handle the writes.</remarks>
internal sealed class ReplicaPages
{
    private readonly PageOptions _options;
    private readonly StagedRecords<SiblingSet, ReplicaChange> _records;
    private readonly PageUpkeep _upkeep;
    private bool _hasRing;

    public ReplicaPages(PageOptions options, StagedRecords<SiblingSet, ReplicaChange> records)
    {
        (_options, _records, CatchUps) = (options, records, new CatchUps(records));
        Drafts = new ReplicaDrafts(records);
        records.RefusalOf = Drafts.RefusalOf;
        _upkeep = new PageUpkeep(options, (context, key) => !CatchUps.IsFetching(key) && Drafts.TryOpenAll(context, key));
        Records = new PagedRecords(this, _upkeep);
        Deferred = new DeferredChanges(this, records, _upkeep);
        Incoming = new IncomingObjects(this, records);
    }

    public PagedRecords Records { get; }

    public DeferredChanges Deferred { get; }

    public IncomingObjects Incoming { get; }

    public CatchUps CatchUps { get; }

    public ReplicaDrafts Drafts { get; }

    public PageStore Store { get; private set; } = null!;

    public void Start(IActorContext context) => Store = PageStore.Of(context, _options);

    public void Adopt(IActorContext context, RingSnapshot ring)
    {
        int partition = (int)context.Self.Number;
        (ulong first, ulong last) = (Token.FirstOf(partition, ring.Partitions).Value, Token.LastOf(partition, ring.Partitions).Value);
        if (!_hasRing && context.Shared.Store is { HasPages: true })
            context.Spawn(ActorRole.Pages, new PageListCoordinator(first, last, context.Self));
        (_hasRing, Drafts.Ring) = (true, ring);
        CatchUps.Adopt(context, ring);
    }

    public void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case UpkeepDue: _upkeep.OnDue(context); break;
            case PageArrived arrived: Deferred.Resume(context, arrived.Key); break;
            case FoldEnded fold: OnFolded(context, fold); break;
            case SweepWanted wanted: wanted.Keys.ToList().ForEach(key => _upkeep.Sweep(context, key)); break;
            case SweepRequest request: _upkeep.SweepNow(context, request); break;
            case SweepMarked marked: OnMarked(context, marked); break;
            case StoreRecordDamaged damaged: _upkeep.Sweep(context, PageKeys.OwnerOf(damaged.Key), damaged.Key); break;
            case PageFetchRequest { Source: { } source } request:
                var detour = new FetchDetourCoordinator(request, context.Self with { Node = source }, 2 * _options.FetchTimeout);
                context.Spawn(ActorRole.Request, detour);
                break;
            case PageFetchRequest request: FetchResponder.Answer(context, request); break;
            case CatchUpDue due: CatchUps.OnDue(context, due.Key); break;
            case FarTurnDue: CatchUps.OnFarTurn(context); break;
            case RetryDue due: CatchUps.OnRetryDue(context, due.Key); break;
            case FetchEnded fetch when Drafts.TryEnd(context, fetch): break;
            case FetchEnded fetch: OnFetched(context, fetch); break;
            default: throw new InvariantException($"the pages do not handle {message.GetType().Name}");
        }
    }

    /// <summary>Begins a fold, unless one is running or the store has just refused one.</summary>
    public void Fold(IActorContext context, ChangeList changes) => _upkeep.TryFold(context, changes);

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

    /// <summary>A client's write for the other owners. Only an update changes the expiry of a plain value.</summary>
    public static ReadOnlyMemory<byte> EncodeChange(IActorContext context, SiblingSet from, SiblingSet set, ReplicaPutRequest put) =>
        put.Content.ContentType == ContentTypes.Update && !set.HasPaths
            ? PageStore.EncodeChange(context, from, set)
            : ObjectHead.EncodeChange(from, set);

    public void Apply(IActorContext context, Work work, ReplicaChange.NewBase change)
    {
        if (work.Staged!.IsPaged && Store.Values.Find(work.Key) is { ChangeList: { } changes, Versions: [.., var last] }
            && last.Base != changes.Base.Tree)
            _records.Write(context, work, work.Staged, SiblingSetCodec.Encode(work.Staged), change);
    }

    private void OnFolded(IActorContext context, FoldEnded fold)
    {
        _upkeep.OnFolded(context, fold);

        // A waiting change stores the new base too. Behind a write of only that base, a busy store could refuse it after each fold.
        Deferred.Resume(context, fold.Key);
        if (!fold.WasRefused)
            _records.Change(context, fold.Key, ReplicaChange.NewBase.Instance);
    }

    private void OnFetched(IActorContext context, FetchEnded fetch)
    {
        _upkeep.CountUnused(context, fetch.Key, fetch.WrittenBytes);
        CatchUps.OnFetched(context, fetch);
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
