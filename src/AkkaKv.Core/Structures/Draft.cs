using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>Refuses a whole write. It never leaves this room.</summary>
#pragma warning disable CA1064 // See the summary.
internal sealed class RefusedException(KvError error) : Exception(error.Detail)
#pragma warning restore CA1064
{
    public KvError Error => error;
}

/// <summary>The entries of a structured value while one write changes them. All entries that it adds have the write's dot.</summary>
/// <remarks>A view shows the entries as of the last <see cref="Commit"/>.</remarks>
/// <param name="entries">Ordered, and each with a path.</param>
/// <param name="addedBytesMax">Bounds the memory of a write whose value is refused in the end.</param>
internal sealed class Draft(ArraySegment<VersionedValue> entries, Dot dot, long nowMillis, long addedBytesMax)
{
    private readonly HashSet<VersionedValue> _dropped = new(ReferenceEqualityComparer.Instance);
    private readonly List<VersionedValue> _added = [];
    private ArraySegment<VersionedValue> _entries = entries;
    private long _addedBytes;
    private ulong _positions;

    public Dot Dot => dot;

    /// <summary>Unix milliseconds.</summary>
    public long NowMillis => nowMillis;

    /// <summary>The time of the new entries that are not bookkeeping, in Unix milliseconds; null for now.</summary>
    public long? WrittenAtMillis { get; set; }

    /// <summary>The UTF-8 of the update's id; empty for none.</summary>
    public ReadOnlyMemory<byte> UpdateId { get; set; }

    /// <summary>The clock is far ahead of every other member's: nothing counts as expired, and no expiry may depend on it.</summary>
    public bool IsClockAhead { get; init; }

    /// <summary>Old ids are dropped only where that saves much, because a clock that has jumped makes new ones look old.</summary>
    public bool ForgetsIds { get; set; }

    /// <summary>What the client has read, if the write may remove only that.</summary>
    public VersionVector? Read { get; set; }

    /// <summary>True when the key has a visible plain value.</summary>
    public bool HasPlainValue { get; set; }

    /// <summary>True when an operation has replaced or removed the value as a whole.</summary>
    public bool HasReplacedRoot { get; set; }

    /// <summary>The new expiry of the plain value in Unix milliseconds, or 0 for none; null keeps it.</summary>
    public long? PlainExpiryMillis { get; set; }

    public DotView Root => new(_entries, default);

    /// <summary>About the size of the encoded entries.</summary>
    public long Bytes => Root.BytesOf(isTombstone: false) + Root.BytesOf(isTombstone: true);

    /// <summary>The time, for a decision about an expiry.</summary>
    public long TrustedNowMillis => IsClockAhead ? throw new RefusedException(UpdateErrors.ClockAhead()) : nowMillis;

    /// <summary>Adds an entry; it replaces one that this write has added at the same path.</summary>
    public void Add(DotView place, ReadOnlyMemory<byte> payload = default) =>
        Add(place, new ValueContent(payload, null, WrittenAtMillis ?? nowMillis));

    public void AddBookkeeping(DotView place, ReadOnlyMemory<byte> payload, long expiresAtMillis = 0) =>
        Add(place, new ValueContent(payload, null, nowMillis, expiresAtMillis, IsTombstone: true));

    /// <summary>Lets a container exist when it becomes empty.</summary>
    public void Create(DotView container)
    {
        if (container.Own.Count == 0)
            Add(container);
    }

    public void Drop(VersionedValue entry) => _dropped.Add(entry);

    /// <param name="isMeant">Null for all.</param>
    public void Drop(ArraySegment<VersionedValue> some, Func<VersionedValue, bool>? isMeant = null)
    {
        foreach (VersionedValue entry in some.AsSpan())
        {
            if (isMeant?.Invoke(entry) ?? true)
                _dropped.Add(entry);
        }
    }

    /// <summary>A new position in a list; empty neighbours are its ends.</summary>
    public ReadOnlyMemory<byte> PositionBetween(ReadOnlyMemory<byte> left, ReadOnlyMemory<byte> right) =>
        ListPosition.Between(left.Span, right.Span, dot, _positions++);

    /// <summary>Makes the changes so far visible.</summary>
    public void Commit()
    {
        if (_dropped.Count + _added.Count == 0)
            return;
        var merged = new List<VersionedValue>(_entries.Count + _added.Count);
        int old = 0;
        foreach (VersionedValue added in _added.Order(VersionedValue.Order))
        {
            while (old < _entries.Count && VersionedValue.Order.Compare(_entries[old], added) <= 0)
                KeepUnlessDropped(_entries[old++], merged);
            if (merged.Count > 0 && VersionedValue.Order.Compare(merged[^1], added) == 0)
                merged.RemoveAt(merged.Count - 1);
            merged.Add(added);
        }

        while (old < _entries.Count)
            KeepUnlessDropped(_entries[old++], merged);
        _entries = merged.ToArray();
        _added.Clear();
        _dropped.Clear();
    }

    private void KeepUnlessDropped(VersionedValue entry, List<VersionedValue> kept)
    {
        if (!_dropped.Contains(entry))
            kept.Add(entry);
    }

    private void Add(DotView place, ValueContent content)
    {
        // Bookkeeping is never refused, because reads and deletes make some. It has about the size of the entries that it is for.
        if (!content.IsTombstone && place.Path.Length > SiblingSetCodec.PathBytesMax / 2)
            throw new RefusedException(UpdateErrors.PathTooLong(SiblingSetCodec.PathBytesMax / 2));
        _addedBytes += content.IsTombstone ? 0 : DotView.EntryOverheadBytes + place.Path.Length + content.Payload.Length;
        if (_addedBytes > addedBytesMax)
            throw new RefusedException(UpdateErrors.AddsTooMuch(addedBytesMax));
        if (place.Path.Length <= SiblingSetCodec.PathBytesMax)
            _added.Add(new VersionedValue(dot, content) { Path = place.Path });
    }
}
