using System.Text;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Storage.Index;

/// <summary>Keeps the live keys of the tracked buckets in a list for each bucket and partition. See ADR 157.</summary>
/// <remarks>
/// Invariant: once the search has ended, each live key of a tracked bucket is in a list or taken, and no other key is. An expired value
/// is freed only seconds later. Meanwhile it is in the list of its partition's expired values.
/// </remarks>
internal sealed class EvictionIndex(KeyIndex index, IndexEntries entries, int partitions) : IEvictionIndex
{
    // Represents the ordinary buckets that are not tracked by their names.
    private const string Others = "";

    // A step takes about a millisecond.
    private const int SearchedMax = 8192;

    // It is replaced and never changed, so any loop may ask whether a key is tracked.
    private volatile Dictionary<string, UseList?[]> _buckets = new(StringComparer.Ordinal);

    // The lists of buckets that are no longer tracked. The search empties them.
    private readonly List<UseList> _dropped = [];
    private readonly UseList?[] _expired = new UseList?[partitions];
    private readonly ExpiryHeap _expiries = new();
    private long _nowMillis;
    private int _unsearched;
    private long _bytesUntilDue;
    private Address? _evictor;
    private volatile bool _isTracking;

    public UseLists Lists { get; } = new();

    public long MemoryBytes => Lists.MemoryBytes + _expiries.MemoryBytes;

    /// <summary>Safe to read from any thread.</summary>
    public bool IsTracking => _isTracking;

    public Func<double> MeasureExcess { get; set; } = static () => -1;

    /// <summary>The indexes of all event loops, this one among them.</summary>
    public IReadOnlyList<LoopIndex> Loops { get; set; } = [];

    public long BytesOfNode => Loops.Sum(static loop => loop.Eviction.Lists.Bytes);

    public EvictionLag Lag { get; set; }

    public long FreeingBytes { get; set; }

    public double ExcessShare => _isTracking ? MeasureExcess() : -1;

    public void Track(IReadOnlyList<string> buckets, bool tracksAll)
    {
        string[] wanted = tracksAll ? [.. buckets, Others] : [.. buckets];
        foreach (string bucket in _buckets.Keys.Except(wanted))
            _dropped.AddRange(_buckets[bucket].OfType<UseList>());
        _buckets = wanted.Distinct().ToDictionary(
            static bucket => bucket, bucket => _buckets.GetValueOrDefault(bucket) ?? new UseList?[partitions], StringComparer.Ordinal);
        _isTracking = wanted.Length > 0;
        _unsearched = _isTracking || _dropped.Count > 0 ? entries.Count : 0;
    }

    // Later entries were mostly written later, and each key that is found becomes the oldest.
    public bool Search()
    {
        for (int left = SearchedMax; left > 0 && _unsearched > 0; left--)
        {
            int number = --_unsearched;
            if (ListFor(number) is var list && (list is null || Lists.ListOf(number) != list))
                Place(number, list, asOldest: true);
        }

        if (_unsearched > 0)
            return true;
        _dropped.ForEach(Lists.Close);
        _dropped.Clear();
        return false;
    }

    public void NotifyAfter(long bytes, Address evictor) => (_bytesUntilDue, _evictor) = (bytes, evictor);

    /// <summary>Counts the bytes of a completed batch.</summary>
    public void OnBatch(long bytes, Action<Address, Message> send)
    {
        if (_evictor is not { } evictor || (_bytesUntilDue -= bytes) > 0)
            return;
        _evictor = null;
        send(evictor, new StoreEvictionDue());
    }

    public bool TrySetExpiredAside(long nowMillis)
    {
        _nowMillis = nowMillis;
        for (int left = SearchedMax; left > 0 && _expiries.FirstBy(nowMillis) is { } number; left--)
        {
            _expiries.Remove(number);
            if (!Lists.IsTaken(number))
                OnWritten(number);
        }

        return _expiries.FirstBy(nowMillis) is null;
    }

    public TrackedSize SizeOf(string? bucket, IReadOnlyList<int> partitions)
    {
        (long keys, long bytes) = (0, 0);
        foreach (UseList list in ListsOf(bucket, partitions))
            (keys, bytes) = (keys + list.Size.Keys, bytes + list.Size.Bytes - (bucket is null ? 0 : list.DoubtedBytes));
        return new TrackedSize(keys, bytes);
    }

    public long TakeColdest(string? bucket, IReadOnlyList<int> partitions, TrackedSize wanted, ICollection<StoreKey> taken)
    {
        var byAge = new PriorityQueue<UseList, long>(ListsOf(bucket, partitions).Select(list => (list, Lists.StampOf(list.Oldest))));
        long bytes = 0;
        for (long keys = 0; keys < wanted.Keys && bytes < wanted.Bytes && byAge.TryDequeue(out UseList? list, out _); keys++)
        {
            (int number, long size) = Lists.Take(list);
            taken.Add(index.KeyOf(number));
            bytes += size;
            if (list.Size.Keys > 0)
                byAge.Enqueue(list, Lists.StampOf(list.Oldest));
        }

        return bytes;
    }

    // An expired value is no exception: its next delete would probably fail too, and others must get their turn.
    public void PutBack(StoreKey key)
    {
        if (index.NumberOf(key.Span, key.Hash) is >= 0 and var number && Lists.IsTaken(number))
            Place(number, ListFor(number), asOldest: false);
    }

    public void OnUsed(StoreKey key)
    {
        if (_isTracking && index.NumberOf(key.Span, key.Hash) is >= 0 and var number && Lists.ListOf(number) is not null)
            OnWritten(number);
    }

    public void OnWritten(int number) => Place(number, ListFor(number), asOldest: _isTracking && HasExpired(number));

    /// <summary>The pages or the expiry of a value are known now.</summary>
    public void OnDescribed(int number)
    {
        Lists.Resize(number, BytesOf(number));
        DoubtIfUnknown(number);
        if (Lists.ListOf(number) is not null && EndOf(number) is > 0 and var end)
            _expiries.Set(number, end);
    }

    public void Remove(int number)
    {
        Lists.Remove(number);
        _expiries.Remove(number);
    }

    public bool Tracks(ReadOnlySpan<byte> key) => _isTracking && ListsFor(key) is not null;

    private long BytesOf(int number) => entries[number].RecordBytes + (long)entries.StateOf(number).PageBytes;

    /// <returns>When the whole value expires, in Unix milliseconds; 0 if never, or if the index does not know that.</returns>
    private long EndOf(int number) => entries[number].Presence == Presence.Plain || entries[number].Has(EntryTraits.ExpiresWhole)
        ? entries.StateOf(number).ExpiresAtMillis
        : 0;

    private bool HasExpired(int number) => EndOf(number) is > 0 and var end && end <= _nowMillis;

    // A value that the opening has found keeps its place in the order, but pushes no key out before it is known to be alive.
    private void DoubtIfUnknown(int number)
    {
        ref IndexEntry entry = ref entries[number];
        if (!entry.Has(EntryTraits.Written | EntryTraits.Examined)
            && (entry.Presence == Presence.Unexamined || (entry.Presence != Presence.Plain && entry.Has(EntryTraits.Expires))))
            Lists.Doubt(number);
    }

    private void Place(int number, UseList? list, bool asOldest)
    {
        if (list is null)
        {
            Remove(number);
            return;
        }

        Lists.Add(number, list, BytesOf(number), asOldest);
        DoubtIfUnknown(number);
        if (EndOf(number) is var end && end > _nowMillis)
            _expiries.Set(number, end);
        else
            _expiries.Remove(number);
    }

    private IEnumerable<UseList> ListsOf(string? bucket, IReadOnlyList<int> wanted)
    {
        foreach (UseList?[] lists in bucket is null ? _buckets.Values.Append(_expired) : [_buckets[bucket]])
        {
            for (int at = 0; at < wanted.Count; at++)
            {
                if (lists[wanted[at]] is { Size.Keys: > 0 } list)
                    yield return list;
            }
        }
    }

    /// <returns>Null for a free entry, a dead key, and a key of a bucket that is not tracked.</returns>
    private UseList? ListFor(int number)
    {
        ref IndexEntry entry = ref entries[number];
        return !_isTracking || entry.KeyBytes == 0 || entry.Presence == Presence.Deleted || entry.Has(EntryTraits.Dead)
            || ListsFor(entries.KeyOf(entry)) is not { } lists
            ? null
            : (HasExpired(number) ? _expired : lists)[new Token((ulong)entry.HashTop << 32).PartitionIn(partitions)] ??= Lists.Open();
    }

    private UseList?[]? ListsFor(ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> bucket = key.Slice(1, key[0]);
        if (bucket.StartsWith("strong:"u8) || StoreKey.IsOfSystem(key))
            return null;
        Span<char> name = stackalloc char[bucket.Length];
        Encoding.ASCII.GetChars(bucket, name);
        return _buckets.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out UseList?[]? lists)
            ? lists
            : _buckets.GetValueOrDefault(Others);
    }
}
