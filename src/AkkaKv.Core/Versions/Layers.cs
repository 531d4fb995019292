using AkkaKv.Api;

namespace AkkaKv.Core.Versions;

/// <summary>Lets ordered and unordered writes share a key. See ADR 84.</summary>
/// <remarks>
/// The values of ordered writes are one layer of a set, and a merge takes all of that layer from the side with the later ballot. So the
/// write of a deposed primary disappears with all its effects. The other values merge by their dots.
/// Invariants: an ordered write only masks unordered values, until it is committed. An unordered write never changes the ballot; it records
/// which ordered values it has removed, so that a later ordered layer does not bring them back.
/// </remarks>
public static class Layers
{
    /// <summary>The set to store after an ordered write.</summary>
    /// <param name="changed">The result of the write on the values that readers see.</param>
    public static SiblingSet AfterOrdered(SiblingSet held, SiblingSet changed, Dot write)
    {
        List<VersionedValue> unordered = MissingFrom(held, changed);
        unordered.RemoveAll(static value => value.IsOrdered);
        List<VersionedValue> masked = unordered.FindAll(static value => !Masks.IsMask(value));
        return new SiblingSet(held.Seen.With(write), Joined(changed, unordered, masked, write));
    }

    /// <summary>The set to store after an unordered write.</summary>
    /// <param name="changed">The result of the write on the values that readers see.</param>
    /// <param name="replaces">The writes that it replaces as a whole; empty for an update.</param>
    public static SiblingSet AfterUnordered(SiblingSet held, SiblingSet changed, Dot write, VersionVector replaces)
    {
        if (OrderBallot.LatestOf(changed.Seen) == 0)
            return changed;
        VersionVector seen = changed.Seen.Without(OrderBallot.Writer)
            .With(new Dot(OrderBallot.Writer, held.Ballot))
            .With(new Dot(OrderBallot.ReplacedWriter, replaces.CounterOf(OrderBallot.Writer)));
        var masks = new Masks(held.Stored);
        List<VersionedValue> missing = MissingFrom(held, changed);
        List<VersionedValue> masked = missing.FindAll(value => value.IsOrdered && !Masks.IsMask(value) && !IsReplaced(value, seen));
        return new SiblingSet(seen, WithoutRemoved(seen, Joined(changed, missing.FindAll(Stays), masked, write)));

        // The write has not seen a masked value, which returns if the mask's primary was deposed.
        bool Stays(VersionedValue value) => value.IsOrdered ? Masks.IsMask(value)
            : !replaces.Covers(value.Dot) && (Masks.IsMask(value) || masks.Cover(value));
    }

    /// <summary>The same values under a later ballot, which shuts out every earlier write that the set lacks.</summary>
    /// <param name="tombstone">Is added to a set without values, so that the key can be reaped.</param>
    public static SiblingSet WrittenBack(SiblingSet held, Dot write, ValueContent tombstone) =>
        AfterOrdered(held, new SiblingSet(held.Seen, held.Count > 0 ? [.. held.Values] : [new VersionedValue(write, tombstone)]), write);

    /// <summary>A set whose ballot a majority has accepted needs no masks: every later ordered layer follows from it.</summary>
    public static SiblingSet Committed(SiblingSet set) =>
        set.Stored.Length == set.Count ? set : new SiblingSet(set.Seen, [.. set.Values]);

    /// <summary>The unordered layer alone. Merging it leaves the ballot as it is.</summary>
    public static SiblingSet UnorderedOf(SiblingSet set) =>
        new(set.Seen.Without(OrderBallot.Writer), Array.FindAll([.. set.Stored], static value => !value.IsOrdered));

    /// <summary>A value of the set for readers, who choose by time. One that yields appears before the ordered ones beside it.</summary>
    /// <remarks>A structured value yields to an ordered plain one, which would have replaced it if they were not concurrent.</remarks>
    public static ValueContent Ranked(SiblingSet set, ValueContent content)
    {
        SiblingSet rivals = content.Yields ? set : content.ContentType == ContentTypes.Structured ? set.WithoutEntries() : SiblingSet.Empty;
        foreach (VersionedValue rival in rivals.Values)
        {
            if (rival is { IsOrdered: true, Content: { IsTombstone: false, WrittenAtMillis: > 0 and var at } }
                && at <= content.WrittenAtMillis)
                content = content with { WrittenAtMillis = at - 1 };
        }

        return content;
    }

    /// <summary>True when an unordered write of the other set has removed a value with a later ballot than this.</summary>
    public static bool HasRemovedAfter(ulong ballot, SiblingSet written, SiblingSet other)
    {
        var masks = new Masks(other.Stored);
        return Array.Exists(
            [.. written.Values],
            value => value.IsOrdered && value.Dot.Counter > ballot && (IsReplaced(value, other.Seen) || masks.Cover(value)));
    }

    /// <summary>The values that readers and writes see.</summary>
    internal static VersionedValue[] Unmasked(VersionedValue[] stored)
    {
        if (stored is [] or [{ Path.IsEmpty: true }])
            return stored;
        var masks = new Masks(stored);

        // The marker of an expired value is no delete.
        bool isDeleted = Array.Exists(stored, static value =>
            value is { IsOrdered: true, Path.IsEmpty: true, Content: { IsTombstone: true, Yields: false, ExpiresAtMillis: 0 } });
        return masks.IsEmpty && !isDeleted ? stored
            : Array.FindAll(stored, value => !Masks.IsMask(value) && !masks.Cover(value) && !(isDeleted && value.Content.Yields));
    }

    /// <summary>Drops the ordered values that unordered writes have removed. Those writes are never undone.</summary>
    internal static VersionedValue[] WithoutRemoved(VersionVector seen, VersionedValue[] stored)
    {
        var masks = new Masks(stored);
        return masks.IsEmpty && seen.CounterOf(OrderBallot.ReplacedWriter) == 0 ? stored
            : Array.FindAll(stored, value => !value.IsOrdered || !(IsReplaced(value, seen) || masks.Cover(value)));
    }

    // The bookkeeping of a structured value outlives the value.
    private static bool IsReplaced(VersionedValue ordered, VersionVector seen) =>
        ordered.Dot.Counter <= seen.CounterOf(OrderBallot.ReplacedWriter) && (ordered.Path.IsEmpty || !ordered.Content.IsTombstone);

    private static List<VersionedValue> MissingFrom(SiblingSet held, SiblingSet changed)
    {
        List<VersionedValue> missing = [];
        ReadOnlySpan<VersionedValue> rest = changed.Stored;
        foreach (VersionedValue value in held.Stored)
        {
            int order = 1;
            while (!rest.IsEmpty && (order = VersionedValue.Compare(rest[0], value)) < 0)
                rest = rest[1..];
            if (order != 0)
                missing.Add(value);
        }

        return missing;
    }

    private static VersionedValue[] Joined(SiblingSet changed, List<VersionedValue> hidden, List<VersionedValue> masked, Dot write)
    {
        if (masked.Count > 0)
            hidden.Add(Masks.Of(write, masked));
        VersionedValue[] all = [.. changed.Stored, .. hidden];
        if (hidden.Count > 0)
            Array.Sort(all, VersionedValue.Order);
        return all;
    }
}
