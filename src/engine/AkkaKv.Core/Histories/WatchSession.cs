using System.Runtime.InteropServices;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Watching;

namespace AkkaKv.Core.Histories;

/// <summary>What one watcher has got lately. Each owner names a change, so without this it would be read and sent N times.</summary>
/// <remarks>It only saves work: a watcher that loses its session gets repeated events.</remarks>
/// <param name="seed">Random, so that no client can choose keys whose hashes collide.</param>
internal sealed class WatchSession(ulong seed)
{
    private readonly RecentNumbers _readIn = new();
    private readonly RecentNumbers _states = new();
    private readonly RecentNumbers _tagVersions = new();
    private readonly Dictionary<uint, ulong> _endTakenIn = [];

    /// <summary>Counts the times that the logs were asked. The keys of a round are read after its logs.</summary>
    public ulong Round { get; private set; }

    public int Size => _readIn.Count + _states.Count + _tagVersions.Count + _endTakenIn.Count;

    public void BeginRound() => Round++;

    public void OnEndTaken(uint member) => _endTakenIn[member] = Round;

    /// <summary>The watcher has a state of the object that was read after all records before the end of the member's mark.</summary>
    public bool Covers(uint member, StoreKey key) => _readIn.Find(HashOf(key.Span)) >= _endTakenIn.GetValueOrDefault(member);

    public bool WasReadNow(StoreKey key) => _readIn.Find(HashOf(key.Span)) == Round;

    public void OnRead(StoreKey key) => _readIn.Set(HashOf(key.Span), Round);

    /// <summary>The watcher has every change of the tag up to this version; 0 when that is unknown.</summary>
    public long VersionOf(ulong tag) => (long)(_tagVersions.Find(tag) ?? 0);

    public void OnTagRead(TagMark mark) => _tagVersions.Set(mark.Tag, (ulong)mark.Version);

    /// <summary>Notes an event as sent. False if it repeats the last one about its key or tag.</summary>
    public bool TrySend(KeyEvent one)
    {
        // A key may have the name of its tag, and a listing has no key.
        ulong subject = one.Listing is { } listing ? HashOf(listing.TagHash, seed) : HashOf(one.Key!.Name.Span);
        (ulong state, ulong? before) = (StateOf(one), _states.Find(subject));
        _states.Set(subject, state);
        return state != before;
    }

    private static ulong HashOf(string text, ulong seed) => StableHash.Of(MemoryMarshal.AsBytes(text.AsSpan()), seed);

    private ulong HashOf(ReadOnlySpan<byte> bytes) => StableHash.Of(bytes, seed);

    // A listing that takes several events is never a repetition. The context shows a key that has changed and changed back.
    private ulong StateOf(KeyEvent one) => one.Listing is { } listing
        ? listing.Keys.Aggregate(
            listing is { After.IsEmpty: true, Through.IsEmpty: true } ? seed : seed + Round,
            static (hash, name) => StableHash.Of(name.Span, hash))
        : one.Siblings!.Aggregate(HashOf((one.Context?.Token ?? default).Span), static (hash, value) =>
            StableHash.Of(value.Value.Span, HashOf(value.Tag, hash + (ulong)(value.ExpiresAt?.UtcTicks ?? 0))));

    /// <summary>A map that forgets its older half when the newer one is full.</summary>
    private sealed class RecentNumbers
    {
        private const int HalfMax = 16_384;

        private Dictionary<ulong, ulong> _newer = [];
        private Dictionary<ulong, ulong> _older = [];

        public int Count => _newer.Count + _older.Count;

        public ulong? Find(ulong key) => _newer.TryGetValue(key, out ulong found) || _older.TryGetValue(key, out found) ? found : null;

        public void Set(ulong key, ulong number)
        {
            if (_newer.Count == HalfMax)
                (_older, _newer) = (_newer, []);
            _newer[key] = number;
        }
    }
}

/// <summary>The sessions between two polls. A session belongs to the exact cursor that it has issued, and serves one poll.</summary>
/// <remarks>So a watcher that repeats a cursor, and may have missed a page, begins a new session.</remarks>
internal sealed class WatchSessions
{
    // About 20 MB.
    private const int SizeMax = 512 << 10;
    private const int SessionSize = 64;

    private readonly Dictionary<ulong, LinkedListNode<(ulong Key, WatchSession Session)>> _byCursor = [];
    private readonly LinkedList<(ulong Key, WatchSession Session)> _oldestFirst = [];
    private int _size;

    public WatchSession Take(IActorContext context, WatchRequest poll) =>
        Remove(KeyOf(poll.Query)) ?? new WatchSession(context.Random.NextUInt64());

    public void Keep(WatchQuery next, WatchSession session)
    {
        ulong key = KeyOf(next);
        Remove(key);
        (_byCursor[key], _size) = (_oldestFirst.AddLast((key, session)), _size + SessionSize + session.Size);
        while (_size > SizeMax)
            Remove(_oldestFirst.First!.Value.Key);
    }

    private static ulong KeyOf(WatchQuery query) => StableHash.Of(
        MemoryMarshal.AsBytes(query.Cursor.AsSpan()),
        StableHash.Of(query.Prefix.Span, (query.IsExact ? 1UL : 0) + (query.WithValues ? 2UL : 0)));

    private WatchSession? Remove(ulong key)
    {
        if (!_byCursor.Remove(key, out LinkedListNode<(ulong Key, WatchSession Session)>? kept))
            return null;
        _oldestFirst.Remove(kept);
        _size -= SessionSize + kept.Value.Session.Size;
        return kept.Value.Session;
    }
}
