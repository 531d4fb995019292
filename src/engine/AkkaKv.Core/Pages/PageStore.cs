using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>The paged values in a store, for one thread. The actors of an event loop share one: see <see cref="Of"/>.</summary>
public sealed class PageStore(IRecordReader store, PageOptions options)
{
    private const int OpeningsMax = 64;

    private readonly Dictionary<StoreKey, (ObjectHead Head, Func<ChangeList> Open)> _openings = [];
    private readonly PageCache _cache = new(options.CacheBytes / 2);
    private readonly Dictionary<StoreKey, StoreKey> _damagedPages = [];
    private ulong? _nextNumber;

    /// <summary>About the memory of its pages and open values.</summary>
    public long MemoryBytes => _cache.Bytes + Values.Bytes;

    internal PageOptions Options => options;

    internal OpenValues Values { get; } = new(options.CacheBytes / 2, options.StringBytes);

    internal ColdPages Cold { get; } = new(store);

    internal Snapshots Snapshots { get; } = new();

    internal FarLink Far { get; } = new(options.FarBytesPerSecondMax);

    internal List<UnfinishedTree> Unfinished { get; } = [];

    /// <summary>The store of the actor's event loop.</summary>
    /// <param name="options">The first replica gives them when it starts.</param>
    public static PageStore Of(IActorContext context, PageOptions? options = null) =>
        context.Shared.Find<PageStore>() ?? context.Shared.Add(new PageStore(context.Shared.Store!, options ?? new PageOptions()));

    /// <summary>Has the replica find out whether the page is still in use, and heal its value if so.</summary>
    public static void Report(IActorContext context, PageUnavailableException failure) =>
        context.Send(new Address(context.Self.Node, ActorRole.Gateway, 0), new StoreRecordDamaged(failure.Page, StoreSpace.Pages));

    /// <summary>As <see cref="ObjectHead.EncodeChange"/>, and without a <see cref="KeptPayload"/>.</summary>
    public static ReadOnlyMemory<byte> EncodeChange(IActorContext context, SiblingSet from, SiblingSet set) =>
        KeptIn(context, from, set) is { IsEmpty: false } kept ? kept : ObjectHead.EncodeChange(from, set);

    /// <summary>This node's write as a whole object, for a node without its base; empty when it is too large, or cannot be read.</summary>
    public static ReadOnlyMemory<byte> ForFallback(IActorContext context, StoreKey key, ReadOnlyMemory<byte> written)
    {
        return ObjectHead.NeedsPages(written) ? Examine(context, key, written, CopyOf, ReadOnlyMemory<byte>.Empty) : written;

        ReadOnlyMemory<byte> CopyOf(SiblingSet set) =>
            set.IsPaged && set.StoredEntries.Bytes > Of(context).Options.WholeHintBytesMax ? default : SiblingSetCodec.EncodeWhole(set);
    }

    /// <summary>The set of an object, or a later one that this node has instead of its pages.</summary>
    /// <returns>False for other bytes, and for a paged object that this node's replica must merge first.</returns>
    /// <exception cref="PageUnavailableException">A record cannot be read.</exception>
    public static bool TryOpen(IActorContext context, StoreKey key, ReadOnlyMemory<byte> bytes, out SiblingSet set)
    {
        if (SiblingSetCodec.TryDecode(bytes, out set))
            return true;
        if (!ObjectHead.TryDecode(bytes, out ObjectHead head))
            return false;
        PageStore pages = Of(context);
        set = (pages.KnownVersionOf(key, head) is { } known ? Deltas.Complete(head, known.Tree) : null) ?? pages.Read(key);
        return ObjectHead.Of(set).Includes(head);
    }

    /// <summary>The durable set of a key, paged or not.</summary>
    /// <exception cref="PageUnavailableException">A record cannot be read.</exception>
    public SiblingSet Read(StoreKey key) => Attach(key, ReadHead(key));

    /// <summary>The draft that the intent in a key's record names; null when this store lacks it. For the copy of a store.</summary>
    public SiblingSet? ReadDraft(StoreKey key, ObjectHead draft) =>
        new DraftTree(key, draft.Digest) is var tree && tree.TryOpen(SourceOf(key)) ? draft.Set.With(tree.Entries) : null;

    /// <summary>Runs one step of a walk through a whole value. Its pages do not stay in the cache.</summary>
    internal T Scan<T>(Func<T> step)
    {
        (bool before, _cache.IsScanning) = (_cache.IsScanning, true);
        try
        {
            return step();
        }
        finally
        {
            _cache.IsScanning = before;
        }
    }

    /// <inheritdoc cref="Scan{T}"/>
    internal void Scan(Action step) => _ = Scan(() =>
    {
        step();
        return true;
    });

    /// <inheritdoc cref="PageCache.Age"/>
    internal void AgeCache(TimeSpan now) => _cache.Age(now);

    /// <summary>The drafts of a key whose pages are kept.</summary>
    internal IEnumerable<DraftTree> DraftsOf(StoreKey key) =>
        Unfinished.Count == 0 ? [] : Unfinished.OfType<DraftTree>().Where(draft => draft.Key.Equals(key));

    /// <returns>Null unless the draft is sealed and open.</returns>
    internal DraftTree? SealedDraftOf(StoreKey key, ulong digest) =>
        DraftsOf(key).FirstOrDefault(draft => draft.Stage == DraftStage.Sealed && draft.Digest == digest);

    /// <summary>As <see cref="Read"/>; null after reporting a damaged page.</summary>
    internal SiblingSet? TryRead(IActorContext context, StoreKey key)
    {
        try
        {
            return Read(key);
        }
        catch (PageUnavailableException failure)
        {
            Report(context, failure);
            return null;
        }
    }

    /// <summary>Looks at a record that the store has just returned.</summary>
    /// <param name="unreadable">The result for other bytes, for damaged pages, and for a paged version that is gone.</param>
    internal static T Examine<T>(
        IActorContext context, StoreKey key, ReadOnlyMemory<byte> stored, Func<SiblingSet, T> examine, T unreadable)
    {
        try
        {
            return TryOpen(context, key, stored, out SiblingSet set) ? examine(set) : unreadable;
        }
        catch (PageUnavailableException failure)
        {
            Report(context, failure);
            return unreadable;
        }
    }

    /// <summary>Derives the index of a new version, so that storing it reads no further page.</summary>
    internal static void Prepare(SiblingSet? set) => _ = set is { IsPaged: true } ? set.StoredEntries.Index : null;

    internal ObjectHead ReadHead(StoreKey key) =>
        store.Read(key, StoreSpace.Objects, out ReadOnlyMemory<byte> stored) == StoreOutcome.Done
            && ObjectHead.TryDecode(stored, out var head)
            ? head
            : throw SourceOf(key).Unavailable(0);

    /// <param name="stored">The key's present record.</param>
    internal SiblingSet Attach(StoreKey key, ObjectHead stored) =>
        !stored.IsPaged ? stored.Set : stored.Set.With(store.Owns(key) ? VersionOf(key, stored).Tree : Borrow(key, stored));

    /// <summary>The leader's version of a key is in the store now, so the next request can continue from these entries.</summary>
    internal void OnApplied(StoreKey key, EntryTree entries)
    {
        if (!store.Owns(key) && Values.Find(key) is { ChangeList: { } changes } value && entries.Source == changes.Source)
            value.Proposed = entries;
    }

    /// <summary>The same for a long string that the leader has edited.</summary>
    internal void OnEditApplied(StoreKey key, SiblingSet edited)
    {
        if (!store.Owns(key))
            Values.NoteRead(key, edited);
    }

    /// <inheritdoc cref="Attach"/>
    internal StoredVersion VersionOf(StoreKey key, ObjectHead stored)
    {
        if (KnownVersionOf(key, stored) is { } known)
            return known;
        (StoredVersion version, OpenValue value) = (Open(key, stored).Version, Values.Use(key));
        value.ChangeList = value.IsInUse ? value.ChangeList : version.ChangeList;
        value.Versions.Insert(0, value.Durable = version);
        Values.Measure(value);
        return version;
    }

    // The key may be a view of a message.
    internal PageSource SourceOf(StoreKey key) => new(StoreKey.OfStored(key.Bytes.ToArray()), Cold, _cache, options.Shape);

    /// <summary>The same set with pages, if its entries are too large for its record.</summary>
    internal SiblingSet Paged(StoreKey key, SiblingSet set) => set.With(Paged(key, set.StoredEntries));

    /// <inheritdoc cref="Paged(StoreKey, SiblingSet)"/>
    internal EntryTree Paged(StoreKey key, EntryTree entries) =>
        entries.IsPaged || entries.Bytes <= options.Shape.InlineBytesMax ? entries : entries.CopyTo(SourceOf(key));

    /// <summary>A number for a page. They begin at random, so that those of earlier processes need not be known.</summary>
    internal ulong TakeNumber(IActorContext context) => (_nextNumber = (_nextNumber ?? (context.Random.NextUInt64() >> 1)) + 1).Value;

    /// <summary>A page that the key's durable version needs cannot be read; null when that version has been replaced.</summary>
    internal void NoteDamage(StoreKey key, StoreKey? page)
    {
        if (page is null)
            _damagedPages.Remove(key);
        else
            _damagedPages[key] = page;
    }

    /// <summary>The keys whose unused pages a sweep has listed. A second one would remove the same pages again.</summary>
    internal HashSet<StoreKey> BeingFreed { get; } = [];

    /// <summary>No version uses this page any more.</summary>
    internal void ForgetDamage(StoreKey key, StoreKey page)
    {
        if (page.Equals(_damagedPages.GetValueOrDefault(key)))
            _damagedPages.Remove(key);
    }

    /// <summary>Reads the damaged page again, because the fault of a disk may pass.</summary>
    internal bool IsDamaged(StoreKey key)
    {
        if (_damagedPages.TryGetValue(key, out StoreKey? page) && !SourceOf(key).Read(PageKeys.NumberOf(page)).IsEmpty)
            _damagedPages.Remove(key);
        return _damagedPages.ContainsKey(key);
    }

    // The first test spares the usual overwrite the search for the options.
    private static ReadOnlyMemory<byte> KeptIn(IActorContext context, SiblingSet from, SiblingSet set) =>
        from.Count > 0 && !KeptPayload.OnlyOf(set, aboveBytes: 0).IsEmpty && Of(context) is var pages
            ? KeptPayload.Between(from, set, pages.Options.Shape.InlineBytesMax, editBytesMax: int.MaxValue)
            : default;

    // An opening that has met a cold page is kept for the next attempt.
    private ChangeList Open(StoreKey key, ObjectHead stored)
    {
        if (_openings.Count >= OpeningsMax)
            _openings.Clear();
        if (!_openings.TryGetValue(key, out var opening) || !opening.Head.Rest.Span.SequenceEqual(stored.Rest.Span))
        {
            PageSource source = SourceOf(key);
            _openings[source.Key] = opening = (stored, ChangeList.OpenerOf(source, stored));
        }

        ChangeList changes = opening.Open();
        _openings.Remove(key);
        return changes;
    }

    // This loop hears of no fold of another loop's value. So its copy serves only while the record names the same saved pages.
    private EntryTree Borrow(StoreKey key, ObjectHead stored)
    {
        OpenValue? value = Values.Find(key);
        ChangeList changes = value?.ChangeList is { } known && known.TryFollow(stored, value.Proposed ?? known.Newest.Tree)
            ? known
            : Open(key, stored);
        value = Values.Use(key);
        (value.ChangeList, value.Proposed) = (changes, null);
        Values.Measure(value);
        return changes.Newest.Tree;
    }

    private StoredVersion? KnownVersionOf(StoreKey key, ObjectHead head) =>
        Values.Find(key) is null ? null : Values.Use(key).Versions.FindLast(version => head.Describes(version.Tree));
}
