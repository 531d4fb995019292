using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>
/// A replica's state of one key: the writes that it has seen, and the values that none of these writes has replaced.
/// </summary>
/// <remarks>
/// Invariants: the seen vector covers every value's dot; values are in strictly increasing <see cref="VersionedValue.Order"/>. A value
/// whose dot is covered but that is not held was overwritten and never returns: <see cref="Merge"/> follows from this rule. Merge is
/// commutative, associative and idempotent. Source: Almeida, Baquero, Gonçalves, Preguiça and Fonte, "Scalable and Accurate Causality
/// Tracking for Eventually Consistent Stores", 2014 (dotted version vector sets).
/// Values with paths are a nested map of names to dot stores, in flat form. The same rule is its join, so it merges every structured type.
/// Source: Almeida, Shoker and Baquero, "Delta State Replicated Data Types", 2018.
/// The values of ordered writes merge by their ballot instead: see <see cref="Layers"/>.
/// </remarks>
public sealed class SiblingSet
{
    private readonly VersionedValue[] _plain;

    internal SiblingSet(VersionVector seen, VersionedValue[] values, ReadOnlyMemory<byte> intent = default)
        : this(seen, values, intent,
            values is [.., { Path.IsEmpty: false }] ? Array.FindIndex(values, static one => !one.Path.IsEmpty) : -1)
    {
    }

    internal SiblingSet(VersionVector seen, VersionedValue[] plain, EntryTree entries, ReadOnlyMemory<byte> intent = default)
    {
        (Seen, Ballot, StoredPlain, Intent) = (seen, seen.CounterOf(OrderBallot.Writer), plain, intent);
        StoredEntries = entries.Bytes <= entries.Source?.Shape.InlineBytesMax ? entries.CopyTo(null) : entries;
        (_plain, Entries) = Ballot == 0 ? (plain, StoredEntries) : Layers.Unmasked(plain, StoredEntries);
    }

    private SiblingSet(VersionVector seen, VersionedValue[] values, ReadOnlyMemory<byte> intent, int firstEntry)
        : this(seen, firstEntry < 0 ? values : values[..firstEntry],
            firstEntry < 0 ? EntryTree.Empty : EntryTree.Of(values.AsSpan(firstEntry)), intent)
    {
    }

    /// <summary>A key that was never written.</summary>
    public static SiblingSet Empty { get; } = new(VersionVector.Empty, []);

    /// <summary>All writes seen, including overwritten ones. Clients get it as the context.</summary>
    public VersionVector Seen { get; }

    /// <summary>The concurrent values, including tombstones, and then the entries with paths.</summary>
    /// <remarks>It copies all entries, so it is only for sets that are not paged.</remarks>
    public ReadOnlySpan<VersionedValue> Values => Concat(_plain, Entries);

    /// <summary>The concurrent values without paths, including tombstones.</summary>
    public ReadOnlySpan<VersionedValue> Plain => _plain;

    public int Count => _plain.Length + Entries.Count;

    /// <summary>True when the entries are stored in pages, and travel as changes.</summary>
    public bool IsPaged => StoredEntries.IsPaged;

    /// <summary>The <see cref="OrderBallot"/> of the latest ordered write; 0 for none.</summary>
    public ulong Ballot { get; }

    /// <summary>The claim of a transaction on the key; empty for none. It belongs to the ordered layer, so it needs a new ballot.</summary>
    public ReadOnlyMemory<byte> Intent { get; }

    /// <summary>The values with the masks of <see cref="Layers"/>, and with those that they hide.</summary>
    internal ReadOnlySpan<VersionedValue> Stored => Concat(StoredPlain, StoredEntries);

    internal VersionedValue[] StoredPlain { get; }

    internal EntryTree StoredEntries { get; }

    /// <summary>True when there are entries of a structured value, or of its bookkeeping.</summary>
    public bool HasPaths => Entries.Count > 0;

    /// <summary>The values with paths.</summary>
    internal EntryTree Entries { get; }

    /// <summary>The plain values alone, for readers. Stored, it would remove the entries.</summary>
    public SiblingSet WithoutEntries() => HasPaths ? new SiblingSet(Seen, _plain) : this;

    /// <summary>
    /// Drops the values that the context covers and adds one with a new dot. The context is joined into <see cref="Seen"/>, so
    /// that values that it replaced on other replicas are dropped when the sets are merged.
    /// </summary>
    /// <param name="dot">A new dot, greater than every counter of its writer in the set and in the context.</param>
    public SiblingSet Put(VersionVector context, Dot dot, ValueContent content)
    {
        Invariant.Require(!Seen.Covers(dot), "a new dot is one that the set has not seen", dot);
        Invariant.Require(!context.Covers(dot), "a new dot is one that the context does not cover", dot);
        Invariant.Require(!HasPaths, "a set with paths is changed by a structured write", dot);
        (var values, int count) = (new VersionedValue[CountUnseenBy(context) + 1], 0);
        foreach (VersionedValue value in _plain)
        {
            if (!context.Covers(value.Dot))
                values[count++] = value;
        }

        for (; count > 0 && values[count - 1].Dot > dot; count--)
            values[count] = values[count - 1];
        values[count] = new VersionedValue(dot, content);
        return new SiblingSet(Seen.Join(context).With(dot), values);
    }

    /// <summary>
    /// This set after the tombstones and the values expired at this wall-clock time were overwritten. They stay covered by
    /// <see cref="Seen"/>, and so does everything that they replaced: none of it returns by a merge.
    /// </summary>
    /// <remarks>A structured value keeps its bookkeeping.</remarks>
    public SiblingSet WithoutHidden(long nowMillis) => VisibleAt(nowMillis) == Count ? this : CopyVisible(nowMillis);

    /// <summary>This set with a marker in the place of each plain value that has expired; the same instance if there is none.</summary>
    /// <remarks>A marker is a tombstone with the value's dot and times. It is the same version, so no replica needs to be told.</remarks>
    public SiblingSet WithExpiryMarkers(long nowMillis)
    {
        return Array.Exists(StoredPlain, HasExpired)
            ? new SiblingSet(Seen, Array.ConvertAll(StoredPlain, Marked), StoredEntries, Intent)
            : this;

        bool HasExpired(VersionedValue one) => !one.Content.IsTombstone && !one.Content.IsVisibleAt(nowMillis);

        VersionedValue Marked(VersionedValue one) =>
            HasExpired(one) ? one with { Content = one.Content with { Payload = default, ContentType = null, IsTombstone = true } } : one;
    }

    /// <summary>True when this set has the marker of a value that the other set shows at this wall-clock time.</summary>
    internal bool HasMarkerFor(SiblingSet other, long nowMillis)
    {
        foreach (VersionedValue value in StoredPlain)
        {
            if (value.Content.IsTombstone && other.PlainWith(value.Dot) is { } same && same.Content.IsVisibleAt(nowMillis))
                return true;
        }

        return false;
    }

    /// <summary>True when a write that the vector does not cover has added more than tombstones.</summary>
    public bool AddsValueTo(VersionVector seen)
    {
        foreach (VersionedValue value in _plain)
        {
            if (!value.Content.IsTombstone && !seen.Covers(value.Dot))
                return true;
        }

        return Entries.Any(Entries.All, new DotFilter(seen, IsCovered: false) { SkipsTombstones = true });
    }

    /// <summary>This set with the sizes of the plain values in their place. The size of a structured one depends on its entries.</summary>
    public SiblingSet WithoutPayloads() => new(Seen, Array.ConvertAll(StoredPlain, static value => value with
    {
        Content = value.Content with { Payload = default, OmittedBytes = value.Content.Payload.Length + value.Content.OmittedBytes },
    }), StoredEntries, Intent[..Math.Min(1, Intent.Length)]);

    /// <summary>Keeps each value that both sides hold, and each value that one side holds and the other has not seen.</summary>
    public SiblingSet Merge(SiblingSet other) =>
        (StoredEntries.Count >= other.StoredEntries.Count ? new SetMerge(this, other) : new SetMerge(other, this)).Finish();

    /// <summary>True when merging the other set would not change this one, except by markers of expired values.</summary>
    public bool Includes(SiblingSet other)
    {
        if (!Seen.Covers(other.Seen) || (BecomesPagedBy(other) && other.Seen.Covers(Seen)))
            return false;

        // The merge would drop a value that the other set has seen overwritten.
        foreach (VersionedValue value in StoredPlain)
        {
            if (!Survives(value, other) && other.PlainWith(value.Dot) is null)
                return false;
        }

        return StoredEntries.Count == 0 || StoredEntries == other.StoredEntries || !SetMerge.RemovesEntries(this, other);
    }

    /// <summary>The number of plain values that the context does not cover.</summary>
    public int CountUnseenBy(VersionVector context)
    {
        int unseen = 0;
        foreach (VersionedValue value in _plain)
            unseen += context.Covers(value.Dot) ? 0 : 1;
        return unseen;
    }

    /// <summary>The bytes of the values that a writer made, without those in pages.</summary>
    public long BytesOf(ulong writer)
    {
        long bytes = 0;
        foreach (VersionedValue value in IsPaged ? Plain : Values)
            bytes += value.Dot.Writer == writer ? value.Content.Payload.Length : 0;
        return bytes;
    }

    /// <summary>The number of values that are visible to clients at this wall-clock time.</summary>
    public int VisibleAt(long nowMillis)
    {
        int visible = Entries.Summary.Live;
        foreach (VersionedValue value in _plain)
            visible += value.Content.IsVisibleAt(nowMillis) ? 1 : 0;
        return visible;
    }

    public SiblingSet WithIntent(ReadOnlyMemory<byte> intent) =>
        intent.IsEmpty && Intent.IsEmpty ? this : new SiblingSet(Seen, StoredPlain, StoredEntries, intent);

    public override string ToString() => $"{Seen} [{string.Join(", ", (IsPaged ? Plain : Values).ToArray().Select(value => value.Dot))}]";

    internal SiblingSet With(EntryTree stored) => stored == StoredEntries ? this : new SiblingSet(Seen, StoredPlain, stored, Intent);

    // Of two forms of the same entries the paged one wins, so that the replicas end with the same version.
    internal bool BecomesPagedBy(SiblingSet other) => !IsPaged && StoredEntries.Bytes > other.StoredEntries.Source?.Shape.InlineBytesMax;

    internal VersionedValue? PlainWith(Dot dot) =>
        StoredPlain.AsSpan().BinarySearch(new DotSearch(dot)) is >= 0 and var at ? StoredPlain[at] : null;

    /// <summary>For a value of this set that the other one lacks.</summary>
    internal bool Survives(VersionedValue value, SiblingSet other) =>
        value.IsOrdered ? Ballot > other.Ballot : !other.Seen.Covers(value.Dot);

    private SiblingSet CopyVisible(long nowMillis) => new(
        Seen, Array.FindAll(_plain, value => value.Content.IsVisibleAt(nowMillis)), Entries.Summary.Live > 0 ? Entries : EntryTree.Empty);

    private static VersionedValue[] Concat(VersionedValue[] plain, EntryTree entries) => entries.Count == 0 ? plain
        : plain.Length == 0 && entries.Root.Height == 0 ? entries.Root.Entries : [.. plain, .. entries.In(entries.All)];

    private readonly struct DotSearch(Dot dot) : IComparable<VersionedValue>
    {
        public int CompareTo(VersionedValue? other) => dot.CompareTo(other!.Dot);
    }
}
