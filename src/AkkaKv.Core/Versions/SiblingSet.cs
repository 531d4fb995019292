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
    private readonly VersionedValue[] _stored;
    private readonly VersionedValue[] _values;

    internal SiblingSet(VersionVector seen, VersionedValue[] values)
    {
        Seen = seen;
        Ballot = seen.CounterOf(OrderBallot.Writer);
        _stored = values;
        _values = Ballot == 0 ? values : Layers.Unmasked(values);
    }

    /// <summary>A key that was never written.</summary>
    public static SiblingSet Empty { get; } = new(VersionVector.Empty, []);

    /// <summary>All writes seen, including overwritten ones. Clients get it as the context.</summary>
    public VersionVector Seen { get; }

    /// <summary>The concurrent values, including tombstones, and then the entries with paths.</summary>
    public ReadOnlySpan<VersionedValue> Values => _values;

    public int Count => _values.Length;

    /// <summary>The <see cref="OrderBallot"/> of the latest ordered write; 0 for none.</summary>
    public ulong Ballot { get; }

    /// <summary>The values with the masks of <see cref="Layers"/>, and with those that they hide.</summary>
    internal ReadOnlySpan<VersionedValue> Stored => _stored;

    /// <summary>True when there are entries of a structured value, or of its bookkeeping.</summary>
    public bool HasPaths => _values is [.., { Path.IsEmpty: false }];

    /// <summary>The values with paths.</summary>
    internal ArraySegment<VersionedValue> Entries => new ArraySegment<VersionedValue>(_values)[PlainCount..];

    private int PlainCount => HasPaths ? Array.FindIndex(_values, static value => !value.Path.IsEmpty) : _values.Length;

    /// <summary>The plain values alone, for readers. Stored, it would remove the entries.</summary>
    public SiblingSet WithoutEntries() => HasPaths ? new SiblingSet(Seen, _values[..PlainCount]) : this;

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
        var kept = new List<VersionedValue>(_values.Length + 1);
        foreach (VersionedValue value in _values)
        {
            if (!context.Covers(value.Dot))
                kept.Add(value);
        }

        int place = kept.FindIndex(value => value.Dot > dot);
        kept.Insert(place < 0 ? kept.Count : place, new VersionedValue(dot, content));
        return new SiblingSet(Seen.Join(context).With(dot), kept.ToArray());
    }

    /// <summary>
    /// This set after the tombstones and the values expired at this wall-clock time were overwritten. They stay covered by
    /// <see cref="Seen"/>, and so does everything that they replaced: none of it returns by a merge.
    /// </summary>
    public SiblingSet WithoutHidden(long nowMillis) => VisibleAt(nowMillis) == Count
        ? this
        : new SiblingSet(Seen, Array.FindAll(_values, value => value.Content.IsVisibleAt(nowMillis)));

    /// <summary>This set with a marker in the place of each plain value that has expired; the same instance if there is none.</summary>
    /// <remarks>A marker is a tombstone with the value's dot and times. It is the same version, so no replica needs to be told.</remarks>
    public SiblingSet WithExpiryMarkers(long nowMillis)
    {
        return !Array.Exists(_stored, HasExpired) ? this : new SiblingSet(Seen, Array.ConvertAll(_stored, value => HasExpired(value)
            ? value with { Content = value.Content with { Payload = default, ContentType = null, IsTombstone = true } }
            : value));

        bool HasExpired(VersionedValue one) =>
            one is { Path.IsEmpty: true, Content.IsTombstone: false } && !one.Content.IsVisibleAt(nowMillis);
    }

    /// <summary>True when a write that the vector does not cover has added more than tombstones.</summary>
    public bool AddsValueTo(VersionVector seen)
    {
        foreach (VersionedValue value in _values)
        {
            if (!value.Content.IsTombstone && !seen.Covers(value.Dot))
                return true;
        }

        return false;
    }

    /// <summary>This set with the sizes of the plain values in their place. The size of a structured one depends on its entries.</summary>
    public SiblingSet WithoutPayloads() => new(Seen, Array.ConvertAll(_stored, static value => !value.Path.IsEmpty ? value : value with
    {
        Content = value.Content with { Payload = default, OmittedBytes = value.Content.Payload.Length + value.Content.OmittedBytes },
    }));

    /// <summary>Keeps each value that both sides hold, and each value that one side holds and the other has not seen.</summary>
    public SiblingSet Merge(SiblingSet other)
    {
        var kept = new List<VersionedValue>(_stored.Length + other._stored.Length);
        int left = 0, right = 0;
        while (left < _stored.Length || right < other._stored.Length)
        {
            int order = Order(left, other, right);
            if (order == 0)
            {
                // One side may have the marker of an expired value.
                kept.Add(other._stored[right].Content.IsTombstone ? other._stored[right] : _stored[left]);
                (left, right) = (left + 1, right + 1);
            }
            else if (order < 0)
            {
                KeepUnseen(_stored[left++], other, kept);
            }
            else
            {
                other.KeepUnseen(other._stored[right++], this, kept);
            }
        }

        VersionVector seen = Seen.Join(other.Seen);
        return new SiblingSet(seen, Ballot == 0 && other.Ballot == 0 ? kept.ToArray() : Layers.WithoutRemoved(seen, kept.ToArray()));
    }

    /// <summary>True when merging the other set would not change this one, except by markers of expired values.</summary>
    public bool Includes(SiblingSet other)
    {
        if (!Seen.Covers(other.Seen))
            return false;

        // The merge would drop a value that the other set has seen overwritten.
        int right = 0;
        for (int left = 0; left < _stored.Length; left++)
        {
            int order;
            while ((order = Order(left, other, right)) > 0)
                right++;
            if (order < 0 && !Survives(_stored[left], other))
                return false;
        }

        return true;
    }

    /// <summary>The number of values that the context does not cover.</summary>
    public int CountUnseenBy(VersionVector context)
    {
        int unseen = 0;
        foreach (VersionedValue value in _values)
            unseen += context.Covers(value.Dot) ? 0 : 1;
        return unseen;
    }

    /// <summary>The bytes of the values that a writer made.</summary>
    public long BytesOf(ulong writer)
    {
        long bytes = 0;
        foreach (VersionedValue value in _values)
            bytes += value.Dot.Writer == writer ? value.Content.Payload.Length : 0;
        return bytes;
    }

    /// <summary>The number of values that are visible to clients at this wall-clock time.</summary>
    public int VisibleAt(long nowMillis)
    {
        int visible = 0;
        foreach (VersionedValue value in _values)
            visible += value.Content.IsVisibleAt(nowMillis) ? 1 : 0;
        return visible;
    }

    public override string ToString() => $"{Seen} [{string.Join(", ", _values.Select(value => value.Dot))}]";

    private int Order(int left, SiblingSet other, int right)
    {
        if (left == _stored.Length)
            return 1;
        return right == other._stored.Length ? -1 : VersionedValue.Compare(_stored[left], other._stored[right]);
    }

    // For a value of this set that the other one lacks.
    private bool Survives(VersionedValue value, SiblingSet other) =>
        value.IsOrdered ? Ballot > other.Ballot : !other.Seen.Covers(value.Dot);

    private void KeepUnseen(VersionedValue value, SiblingSet other, List<VersionedValue> kept)
    {
        if (Survives(value, other))
            kept.Add(value);
    }
}
