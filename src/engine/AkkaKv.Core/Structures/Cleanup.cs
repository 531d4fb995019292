using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>Finds and removes the bytes of values that an object keeps although no reader sees them. See ADR 166.</summary>
internal static class Cleanup
{
    // Reading more ids would keep an event loop, so all of them then count as results with values.
    private const int ExaminedIdsMax = 4096;

    /// <summary>The values that readers see, after the sweep with which a write would begin; null when it removes nothing.</summary>
    /// <param name="write">The dot of the bookkeeping that the sweep adds.</param>
    public static SiblingSet? Swept(StoreKey key, SiblingSet held, Dot write, long nowMillis, RecentTimes recent)
    {
        var draft = new Draft(new DotView(held.Entries), write, nowMillis, addedBytesMax: long.MaxValue)
        {
            ForgetsIds = !recent.IsPartial,
            Recent = recent,
        };
        Sweep.Run(draft);

        // A hash without fields is no key of Redis, so no client would ever delete it.
        if (RedisDatabases.Contains(key.Bucket) && StructuredValue.IsEmptiedAt(held, nowMillis))
        {
            Slots.Clear(draft, draft.Root, Slots.Everything);
            draft.Commit();
        }

        EntryTree left = draft.Root.Tree;
        if (left.Count == held.Entries.Count && left.Digest == held.Entries.Digest && Layers.Committed(held) == held)
            return null;

        // The tombstone lets the key be reaped. It yields, because no client has deleted anything.
        VersionedValue[] plain = held.Plain.IsEmpty && left.Summary.Live == 0
            ? [new(write, new ValueContent(default, null, nowMillis, IsTombstone: true) { Yields = true })]
            : [.. held.Plain];
        return new SiblingSet(held.Seen, plain, left);
    }

    /// <summary>True when a mask of one of these writes is stored. It has the names of the values that it hides.</summary>
    public static bool HasMasked(SiblingSet set, VersionVector writes) => Layers.Committed(set) != set
        && Masks.RangeIn(set.StoredEntries) is var masks
        && (masks.Count == 0 || set.StoredEntries.Any(masks, new DotFilter(writes, IsCovered: true)));

    /// <summary>True when a reader at this time skips entries: expired ones, or those of an update that has run twice.</summary>
    public static bool HasExpired(SiblingSet set, long millis) =>
        set.Entries.Summary.Live > 0 && StructuredValue.VisibleOf(set, millis).Summary.Live < set.Entries.Summary.Live;

    /// <summary>True when a write may drop the resets of removed counters, which have their names and totals.</summary>
    public static bool HasOldResets(SiblingSet set, long nowMillis) => set.Entries.Summary.Resets > 0
        && Counters.MayForget(new Draft(new DotView(set.Entries), dot: default, nowMillis, long.MaxValue), set.Entries.Summary);

    /// <summary>The time of the latest id before this time whose result has a value; 0 for none.</summary>
    /// <param name="hasValue">Examines the payload of an id's entry.</param>
    public static long LatestResultIn(EntryTree entries, long beforeMillis, Func<ReadOnlyMemory<byte>, bool> hasValue)
    {
        if (!entries.Summary.Has(EntryKinds.UpdateId) || new DotView(entries)[Part.UpdateIds] is not { Count: > 0 } ids)
            return 0;
        if (ids.Count > ExaminedIdsMax)
            return ids.Summary.OldestIdMillis < beforeMillis ? Math.Min(ids.Summary.ChangedAtMillis, beforeMillis) : 0;
        return ids.From(0).Select(static id => id.Content).Where(id => id.WrittenAtMillis < beforeMillis && hasValue(id.Payload))
            .Select(static id => Math.Max(1, id.WrittenAtMillis)).DefaultIfEmpty().Max();
    }

    /// <summary>True for the results of an update that has popped an element. All other results are numbers, null or <c>[]</c>.</summary>
    public static bool HasElement(ReadOnlyMemory<byte> results) => results.Span.Count((byte)'[') > 1 + results.Span.Count("[]"u8);
}
