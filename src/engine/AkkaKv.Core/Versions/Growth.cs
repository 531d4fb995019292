using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Values;

namespace AkkaKv.Core.Versions;

/// <summary>Tells the writes that add a client's data from those by which clients get rid of it.</summary>
/// <remarks>
/// No data are: tombstones, a new expiry of a value, the rows by which a stream tracks its consumers, and the version of a strong key.
/// Each is bounded by the data that it describes.
/// </remarks>
internal static class Growth
{
    /// <param name="examinesEntries">False counts each new entry, which reads fewer pages.</param>
    public static bool AddsData(SiblingSet before, SiblingSet after, bool examinesEntries = true)
    {
        foreach (VersionedValue value in after.Plain)
        {
            if (!value.Content.IsTombstone && !before.Seen.Covers(value.Dot) && !HasWithOtherExpiry(before, value.Content))
                return true;
        }

        var added = new DotFilter(before.Seen, IsCovered: false) { SkipsTombstones = true };
        return after.Entries.Any(after.Entries.All, added) && (!examinesEntries || AddsData(before.Entries, after.Entries));
    }

    /// <remarks>A writer's dots only rise, so an entry is new if its dot is above those of the earlier tree.</remarks>
    public static bool AddsData(EntryTree before, EntryTree after)
    {
        if (before.Count == 0)
            return after.Summary.Live > 0;
        return after.Select([after.All], new DotFilter(before.NewestDots, IsCovered: false) { SkipsTombstones = true })
            .SelectMany(after.In).Any(static entry => IsData(entry.Path.Span));
    }

    public static bool DifferOnlyInExpiry(ValueContent before, ValueContent after) =>
        !before.IsTombstone && before.ExpiresAtMillis != after.ExpiresAtMillis && before.Payload.Length == after.Payload.Length
        && (EditedString.TryGetRuns(before.Payload, after.Payload, out ReadOnlySpan<byte> runs)
            ? runs.IsEmpty
            : before.Payload.Span.SequenceEqual(after.Payload.Span));

    private static bool HasWithOtherExpiry(SiblingSet set, ValueContent content)
    {
        foreach (VersionedValue value in set.Plain)
        {
            if (DifferOnlyInExpiry(value.Content, content))
                return true;
        }

        return false;
    }

    private static bool IsData(ReadOnlySpan<byte> path)
    {
        var slot = new EntryPath(path);
        for (bool isInStream = false; slot.TryDescend(); isInStream = slot.Name.SequenceEqual(CollectionReader.StreamName))
        {
            if (isInStream)
                return !StreamRows.IsBookkeeping(slot.Name);
        }

        // The list at the root of a register counts its keys.
        return slot.Part != Part.KeyHead && path is not [1, (byte)Part.List];
    }
}
