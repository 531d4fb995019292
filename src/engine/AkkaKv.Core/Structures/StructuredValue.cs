using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>The entries of an object as readers see them: one value beside the plain ones.</summary>
public static class StructuredValue
{
    /// <summary>The value as JSON.</summary>
    /// <param name="nowMillis">Unix milliseconds.</param>
    /// <returns>Null when the object has no such value at that time.</returns>
    public static ValueContent? Read(SiblingSet set, long nowMillis) => VisibleOf(set, nowMillis) is { Exists: true } root
        ? ContentOf(root, ValueReader.Read(root))
        : null;

    /// <summary>The tag of a value that was read. It has many dots, so the tag is a hash of its content.</summary>
    public static string TagOf(ValueContent value) => $"s-{StableHash.Of(value.Payload.Span, (ulong)value.ExpiresAtMillis):x16}";

    /// <summary>True when a reader sees a structured value at that time, in Unix milliseconds.</summary>
    public static bool ExistsAt(SiblingSet set, long millis)
    {
        // The entry of the root's container outlives all inner expiries, so these need no sweep.
        var root = new DotView(set.Entries);
        bool isLasting = set.Entries.Summary.Has(EntryKinds.InnerExpiry) && Slots.ExpiryOf(root) is var end && (end == 0 || end > millis)
            && root[Part.Map].Own.Count + root[Part.List].Own.Count > 0 && UpdateIds.RepeatedIn(root).Count == 0;
        return isLasting || (set.Entries.Summary.Live > 0 && (set.Entries.Summary.BookkeepingBytes == 0 || VisibleOf(root, millis).Exists));
    }

    /// <summary>True when a reader sees a plain or a structured value at that time.</summary>
    public static bool HasAnyValue(SiblingSet set, long nowMillis) =>
        set.WithoutEntries().VisibleAt(nowMillis) > 0 || ExistsAt(set, nowMillis);

    /// <summary>True for a map whose fields have all expired. It stops at the first one that has not.</summary>
    internal static bool IsEmptiedAt(SiblingSet set, long millis) =>
        set.Entries.Summary.HasExpiryBy(millis) && set.WithoutEntries().VisibleAt(millis) == 0
        && new DotView(set.Entries)[Part.Map] is { Exists: true } map
        && map.Children().All(one => !one.View.Exists || (Slots.ExpiryOf(one.View) is not 0 and var end && end <= millis))
        && CommandView.SourceOf(VisibleOf(set, millis)) is { Count: 0 };

    internal static ValueContent ContentOf(DotView root, ReadOnlyMemory<byte> payload) =>
        new(payload, ContentTypes.Structured, root.Summary.WrittenAtMillis, Slots.ExpiryOf(root));

    internal static DotView VisibleOf(SiblingSet set, long nowMillis) => VisibleOf(new DotView(set.Entries), nowMillis);

    internal static DotView VisibleOf(DotView root, long nowMillis)
    {
        // A read removes only what has expired, the effects of repeated updates, and the bookkeeping of a value that is gone.
        RangeSummary all = root.Tree.Summary;
        if (all.BookkeepingBytes == 0
            || (root.Count == all.Count && all.Live > 0 && !all.Has(EntryKinds.UpdateId) && !all.HasExpiryBy(nowMillis)))
            return root;
        var draft = new Draft(root, dot: default, nowMillis, addedBytesMax: long.MaxValue);
        Sweep.Run(draft);
        return draft.Root;
    }
}
