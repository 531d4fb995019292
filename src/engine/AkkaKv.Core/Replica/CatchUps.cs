using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>Timer: the changes of a key have waited long enough for those that they have overtaken.</summary>
internal sealed record CatchUpDue(StoreKey Key) : Message, IPageNews;

/// <summary>The key has changed, so its waiting requests are tried again.</summary>
internal sealed record RetryDue(StoreKey Key) : Message, IPageNews;

/// <summary>Timer: the link to other datacenters may have room for a repair.</summary>
internal sealed record FarTurnDue : Message, IPageNews;

/// <summary>The requests of one replica whose paged objects it cannot merge yet, and the fetches that they wait for.</summary>
/// <remarks>
/// A fetch brings a source's present version, which is a merge like any repair. Afterwards the waiting objects are either included, or
/// changes that have their base. So writes, votes, hints, repairs and transfers all carry heads, and none of them knows pages.
/// </remarks>
internal sealed class CatchUps(StagedRecords<SiblingSet, ReplicaChange> records)
{
    private const int FetchesMax = 2;
    private const int FetchesOfRequestMax = 3;
    private const int WaitingMax = 1024;
    private const int WaitingBytesMax = 4 << 20;
    private const int BytesPerTimeout = 2 << 20;
    private const int FarRepairsMax = 256;

    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan FarTurnPeriod = TimeSpan.FromMilliseconds(50);

    private readonly SortedDictionary<StoreKey, CatchUp> _byKey = new(Comparer<StoreKey>.Create(StoreKey.CompareByHash));
    private readonly Dictionary<StoreKey, (Address Fetch, ReplicaHealResponse Next)> _heals = [];
    private readonly Queue<StoreKey> _due = new();

    // The keys that are due, and wait for the link to other datacenters. Only one uses it at a time, so a fetch is left for requests.
    private readonly List<StoreKey> _farRepairs = [];
    private CatchUp? _onFarLink;
    private bool _awaitsFarTurn;
    private RingSnapshot? _ring;
    private int _fetches;

    public bool IsFetching(StoreKey key) => _byKey.GetValueOrDefault(key)?.Fetch is not null || _heals.ContainsKey(key);

    public bool Has(StoreKey key) => _byKey.ContainsKey(key) || _heals.ContainsKey(key);

    public bool IsWanted(StoreKey key) => !_byKey[key].IsCancelled;

    public void Adopt(IActorContext context, RingSnapshot ring)
    {
        (bool hasLeft, _ring) = (ring.Epoch > _ring?.Epoch && !ring.OwnsInEitherHalf(context.Self.Node, (int)context.Self.Number), ring);
        foreach (StoreKey key in _byKey.Keys.Where(key => hasLeft || ring.Buckets.IsRetired(key)).ToArray())
            Cancel(context, key);
    }

    /// <returns>The empty set when no source has more than the replica. Otherwise null: the change waits, or has failed.</returns>
    public SiblingSet? Await(
        IActorContext context, StagedWork<SiblingSet, ReplicaChange> work, ReplicaChange change, ObjectHead head, NodeId sender)
    {
        if (change.Fetches > 0 && work.Staged!.Seen.Covers(head.Seen))
            return SiblingSet.Empty;
        if (change.Fetches >= FetchesOfRequestMax || change is ReplicaChange.Merge { Request.IsOptional: true })
        {
            records.Refuse(context, change, ReplicaOutcome.PagesMissing);
            return null;
        }

        if (!_byKey.TryGetValue(work.Key, out CatchUp? catchUp))
        {
            if (IsRepair(change) && _farRepairs.Count >= FarRepairsMax)
            {
                records.Refuse(context, change, ReplicaOutcome.Busy);
                return null;
            }

            _byKey.Add(work.Key, catchUp = new CatchUp());
            context.StartTimer(Patience, new CatchUpDue(work.Key));
        }

        if (catchUp == _onFarLink && !IsRepair(change))
            context.Send(catchUp.Fetch!.Value, new FetchHurried());

        // The newest changes are those that will follow the fetched version. The first request is that of the fetch.
        catchUp.Waiting.Add((change, head, sender));
        catchUp.Bytes += head.Bytes.Length;
        while (catchUp.Waiting.Count > 2 && (catchUp.Waiting.Count > WaitingMax || catchUp.Bytes > WaitingBytesMax))
        {
            catchUp.Bytes -= catchUp.Waiting[1].Head.Bytes.Length;
            records.Refuse(context, catchUp.Waiting[1].Change, ReplicaOutcome.Busy);
            catchUp.Waiting.RemoveAt(1);
        }

        return null;
    }

    /// <summary>A write of the key is durable, and may be the missing base.</summary>
    public void OnChanged(IActorContext context, StoreKey key)
    {
        if (_byKey.ContainsKey(key))
            context.Send(context.Self, new RetryDue(key));
    }

    public void OnRetryDue(IActorContext context, StoreKey key)
    {
        if (_byKey.TryGetValue(key, out CatchUp? catchUp))
            Retry(context, key, catchUp);
    }

    public void OnDue(IActorContext context, StoreKey key)
    {
        _due.Enqueue(key);
        FetchNext(context);
    }

    public void OnFarTurn(IActorContext context)
    {
        _awaitsFarTurn = false;
        FetchNext(context);
    }

    public void OnFetched(IActorContext context, FetchEnded fetch)
    {
        if (_heals.TryGetValue(fetch.Key, out (Address Fetch, ReplicaHealResponse Next) heal) && heal.Fetch == fetch.Fetch)
            context.Send(context.Self, heal.Next with { Merged = fetch.Merged ?? SiblingSet.Empty, IsComplete = fetch.Merged is not null });
        else if (fetch.Merged is { } merged && _byKey[fetch.Key] is var catchUp)
            records.Change(context, fetch.Key, new ReplicaChange.Fetched(fetch.Key, merged, catchUp.Held, catchUp.Cause!));
        else if (fetch.LacksSpace)
            End(context, fetch.Key, ReplicaOutcome.InsufficientStorage);
        else
            End(context, fetch.Key, fetch.HasHeardAll ? ReplicaOutcome.PagesMissing : ReplicaOutcome.Busy);
    }

    /// <summary>The key's fetch is over, and its result is durable if it has one.</summary>
    public void End(IActorContext context, StoreKey key, ReplicaOutcome outcome)
    {
        _byKey.Remove(key, out CatchUp? catchUp);
        (_fetches, _onFarLink) = (_fetches - 1, catchUp == _onFarLink ? null : _onFarLink);
        if (outcome is ReplicaOutcome.Done or ReplicaOutcome.PagesMissing && !catchUp!.IsCancelled)
        {
            catchUp.Cause!.Fetches += outcome == ReplicaOutcome.Done ? 1 : FetchesOfRequestMax;
            Retry(context, key, catchUp);
        }

        Refuse(context, catchUp!, lacksSpace: outcome == ReplicaOutcome.InsufficientStorage);
        FetchNext(context);
    }

    public void Cancel(IActorContext context, StoreKey key)
    {
        if (!_byKey.TryGetValue(key, out CatchUp? catchUp))
            return;
        Refuse(context, catchUp);
        catchUp.IsCancelled = catchUp.Fetch is not null;
        if (catchUp.Fetch is { } fetch)
            context.Send(fetch, new FetchCancelled());
    }

    /// <summary>Fetches the paged objects that replace a damaged record, one after the other. The response then arrives again.</summary>
    /// <returns>Null while it is incomplete.</returns>
    public ReplicaHealResponse? Complete(IActorContext context, ReplicaHealResponse heal)
    {
        // A fetch that began before the damage was found shares the damaged pages.
        Cancel(context, heal.Key);
        _heals.Remove(heal.Key);
        (var pages, var merged) = (PageStore.Of(context), ObjectHead.Of(heal.Merged));
        if (!heal.IsComplete || heal.Paged.Where(one => !merged.Includes(one.Head)).ToArray() is not [var (node, head), .. var rest])
            return heal;
        var fetch = new FetchCoordinator(pages, pages.SourceOf(heal.Key), heal.Merged, head.Seen, [node], context.Self);
        _heals.Add(heal.Key, (context.Spawn(ActorRole.Request, fetch), heal with { Paged = rest }));
        return null;
    }

    private static bool IsRepair(ReplicaChange change) => change is ReplicaChange.Merge { Request.IsRepair: true };

    private void FetchNext(IActorContext context)
    {
        while (_fetches < FetchesMax && TakeDue(context) is { } key)
        {
            CatchUp catchUp = _byKey[key];
            if (catchUp.Waiting.Count > 0 && TryFetch(context, key, catchUp))
                continue;
            _byKey.Remove(key);
            Refuse(context, catchUp);
        }
    }

    private StoreKey? TakeDue(IActorContext context)
    {
        while (_due.TryDequeue(out StoreKey? key))
        {
            if (!IsFarRepair(context, _byKey[key]))
                return key;
            _farRepairs.Add(key);
        }

        if (_farRepairs.Count == 0)
            return null;
        bool hasRoom = _onFarLink is null && PageStore.Of(context).Far.MayBegin(context.Now);
        if (_farRepairs.Find(key => hasRoom || !IsFarRepair(context, _byKey[key])) is { } next)
        {
            _farRepairs.Remove(next);
            return next;
        }

        if (!_awaitsFarTurn)
            context.StartTimer(FarTurnPeriod, new FarTurnDue());
        _awaitsFarTurn = true;
        return null;
    }

    // The sender of a hint may be a fallback without the pages. The owners are then asked in their order.
    private bool IsFarRepair(IActorContext context, CatchUp catchUp) =>
        _ring is { HasFarLinks: true } && PageStore.Of(context).Far.IsLimited && catchUp.Waiting is [var first, ..]
        && catchUp.Waiting.TrueForAll(static one => IsRepair(one.Change))
        && !(_ring.AreNear(context.Self.Node, first.Sender) && _ring.OwnsInEitherHalf(first.Sender, (int)context.Self.Number));

    private bool TryFetch(IActorContext context, StoreKey key, CatchUp catchUp)
    {
        (var pages, (catchUp.Cause, ObjectHead head, NodeId sender)) = (PageStore.Of(context), catchUp.Waiting[0]);
        if (_ring is null || pages.TryRead(context, key) is not { } held)
            return false;
        NodeId self = context.Self.Node;
        IEnumerable<NodeId> owners = JointOwners.Of(_ring, (int)context.Self.Number).Except(sender);
        NodeId[] sources = [.. owners.Prepend(sender).Where(node => node != self)];
        bool isFarRepair = IsFarRepair(context, catchUp);
        var fetch = new FetchCoordinator(pages, pages.SourceOf(key), held, head.Base?.Seen ?? head.Seen, sources, context.Self)
        {
            ThirdNodes = [sender, .. _ring.MembersInOrder.Select(static member => member.Node)],
            UsesReserve = catchUp.Cause.UsesReserve,
            FarSources = isFarRepair ? Array.FindAll(sources, node => !_ring.AreNear(self, node)) : null,

            // A plain value arrives in one response.
            Options = pages.Options with
            {
                FetchTimeout = pages.Options.FetchTimeout * (1 + (head.KeepsPayload ? head.PagedEntries / BytesPerTimeout : 0)),
            },
        };
        if (isFarRepair)
        {
            _onFarLink = catchUp;
            pages.Far.Begin();
        }

        (catchUp.Held, catchUp.Fetch) = (ObjectHead.Of(held), context.Spawn(ActorRole.Request, fetch));
        context.Count(Counter.PageFetches);
        _fetches++;
        return true;
    }

    private void Retry(IActorContext context, StoreKey key, CatchUp catchUp) =>
        catchUp.TakeAll().ForEach(change => records.Change(context, key, change));

    private void Refuse(IActorContext context, CatchUp catchUp, bool lacksSpace = false) => catchUp.TakeAll().ForEach(change =>
        records.Refuse(context, change, lacksSpace && !change.UsesReserve ? ReplicaOutcome.InsufficientStorage : ReplicaOutcome.Busy));

    /// <summary>It waits for its timer, then for its turn, and then for its fetch.</summary>
    private sealed class CatchUp
    {
        public List<(ReplicaChange Change, ObjectHead Head, NodeId Sender)> Waiting { get; } = [];

        public long Bytes { get; set; }

        public Address? Fetch { get; set; }

        /// <summary>The request whose version is fetched.</summary>
        public ReplicaChange? Cause { get; set; }

        /// <summary>The replica's version at the start of the fetch.</summary>
        public ObjectHead Held { get; set; } = ObjectHead.Empty;

        public bool IsCancelled { get; set; }

        public List<ReplicaChange> TakeAll()
        {
            List<ReplicaChange> all = Waiting.ConvertAll(static one => one.Change);
            Waiting.Clear();
            Bytes = 0;
            return all;
        }
    }
}
