using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>The store has read a record for a leader.</summary>
internal sealed record KeyLoaded(StoredKeys Keys, StoreKey Key, StoreReadResponse Read) : Message;

/// <summary>Reads the applied keys of one leader without a wait. A record that is only on the disk is loaded for a later try.</summary>
internal sealed class StoredKeys(PageOptions pages, NodeId self)
{
    // Beyond this number a version costs a further entry, which changes nothing.
    private const int LoggedMax = 1 << 16;

    private readonly HashSet<StoreKey> _loading = [];

    // Records for the requests that wait. Each is checked against the index at its use.
    private readonly Dictionary<StoreKey, KeyVersion> _loaded = [];

    // The keys whose records cannot be read. They are tried again after the next tick.
    private readonly HashSet<StoreKey> _damaged = [];

    // By the hash of each key with plain writes: the version that an entry of this term has.
    private readonly Dictionary<ulong, ulong> _logged = [];

    // Null until a record has needed it.
    private PageStore? _pages;

    /// <summary>The unused pages of a tree stay for much longer than this.</summary>
    public TimeSpan VersionAgeMax => pages.Grace / 4;

    /// <summary>A longer string is edited in place of being written whole.</summary>
    public int ShortStringBytesMax => pages.Shape.InlineBytesMax;

    /// <summary>A record has been loaded since the leader last reset this.</summary>
    public bool HasNews { get; set; }

    /// <inheritdoc cref="NewestState.Find"/>
    public KeyVersion? Find(IActorContext context, StoreKey key, bool overwrites)
    {
        IStoreReader store = context.Store;
        if (overwrites && store.ReplaceableVersionOf(key) is { } replaced)
            return KeyVersion.Unread(replaced, context.Now);
        if (store.TryRead(key, out ReadOnlyMemory<byte> bytes))
            return Decode(context, key, bytes);
        if (_loaded.TryGetValue(key, out KeyVersion? loaded) && (store.VersionOf(key) ?? loaded.Hash) == loaded.Hash
            && context.Now - loaded.ReadAt <= VersionAgeMax)
            return loaded;
        if (PageStore.Of(context).Values.Find(key)?.Edited is { } edited && store.VersionOf(key) == VersionHash.Of(edited))
            return KeyVersion.Of(edited, context.Now);
        if (store.TryReadCached(key, out bytes))
            return Decode(context, key, bytes);
        if (!_damaged.Contains(key) && _loading.Add(key))
            context.Spawn(ActorRole.Request, new KeyLoad(this, key, new Address(self, ActorRole.Groups, 0)));
        return null;
    }

    public void OnLoaded(IActorContext context, KeyLoaded loaded)
    {
        _loading.Remove(loaded.Key);
        HasNews = true;
        if (loaded.Read.Outcome != StoreOutcome.Done)
            ReportDamage(context, loaded.Key);
        else if (Decode(context, loaded.Key, loaded.Read.Object) is { } version)
            _loaded[loaded.Key] = version;
    }

    /// <inheritdoc cref="PageStore.OnApplied"/>
    public void OnApplied(StoreKey key, KeyVersion paged) => _pages?.OnApplied(key, paged.Set.StoredEntries);

    public bool IsLoading(StoreKey key) => _loading.Contains(key);

    public bool IsDamaged(StoreKey key) => _damaged.Contains(key);

    /// <summary>Frees the loaded records, because no request waits.</summary>
    public void Clear()
    {
        if (_loaded.Count > 0)
            _loaded.Clear();
    }

    /// <summary>The key has a newer version.</summary>
    public void Forget(StoreKey key)
    {
        if (_loaded.Count > 0)
            _loaded.Remove(key);
    }

    /// <summary>Some request may always wait, so records also leave when they are too old to be used.</summary>
    public void OnTick(TimeSpan now)
    {
        _damaged.Clear();
        foreach (StoreKey key in _loaded.Where(one => now - one.Value.ReadAt > VersionAgeMax).Select(static one => one.Key).ToArray())
            _loaded.Remove(key);
    }

    public bool IsLogged(StoreKey key, KeyVersion version) => _logged.TryGetValue(key.Hash, out ulong hash) && hash == version.Hash;

    public void NoteLogged(StoreKey key, KeyVersion version)
    {
        if (_logged.Count >= LoggedMax)
            _logged.Clear();
        _logged[key.Hash] = version.Hash;
    }

    private KeyVersion? Decode(IActorContext context, StoreKey key, ReadOnlyMemory<byte> bytes)
    {
        if (SiblingSetCodec.TryReadLone(bytes, out ReadOnlyMemory<byte> text, out _, out ulong ballot) && ballot > 0
            && text.Length < OpenValues.ReadStringBytesMin)
            return KeyVersion.OfLone(bytes, context.Now);
        PageStore store = _pages ??= PageStore.Of(context);
        if (!_damaged.Contains(key) && !store.IsDamaged(key)
            && PageStore.Examine<SiblingSet?>(context, key, bytes, static set => set, null) is { } set)
        {
            if (!key.IsStrong)
                store.Values.NoteRead(key, set);
            return KeyVersion.Of(set, context.Now);
        }

        ReportDamage(context, key);
        return null;
    }

    // The replica heals the record from the other owners.
    private void ReportDamage(IActorContext context, StoreKey key)
    {
        if (_damaged.Add(key))
            context.Send(new Address(self, ActorRole.Gateway, 0), new StoreRecordDamaged(key, StoreSpace.Objects));
    }

    // The leader's own actor has the responses of its logs' store, so each read has an address of its own.
    private sealed class KeyLoad(StoredKeys keys, StoreKey key, Address leader) : Actor
    {
        public override void Start(IActorContext context) => context.SendToStore(new StoreReadRequest(key, Ticket: 0, context.Self));

        public override void Receive(IActorContext context, Message message)
        {
            if (message is not StoreReadResponse read)
                return; // Reply to a different request; ignore.
            context.Deliver(leader, new KeyLoaded(keys, key, read));
            context.Stop();
        }
    }
}
