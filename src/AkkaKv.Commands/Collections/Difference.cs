using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Collections;

/// <summary>The update that turns a value as it was read into the value after some commands. It leaves the rest to other writers.</summary>
internal sealed class Difference
{
    public List<Change> Changes { get; } = [];

    /// <summary>False when no update can express it, and the value must be written as a whole.</summary>
    public bool IsComplete { get; private set; } = true;

    /// <param name="read">Of the same type; empty when the key was absent.</param>
    public void Add(Collection read, Collection changed)
    {
        if (changed.Type == CollectionType.List)
        {
            AddElements(read, changed);
            return;
        }

        byte[][] removed = [.. read.Members.Keys.Where(name => changed[name] is null)];
        (byte[] Name, Item? Item)[] written =
            [.. changed.Members.Where(one => !ReferenceEquals(one.Value, read[one.Key])).Select(static one => (one.Key, (Item?)one.Value))];
        if (changed.Type == CollectionType.Set)
        {
            AddMembers(adds: false, removed);
            AddMembers(adds: true, [.. written.Select(static one => one.Name)]);
            return;
        }

        List<(byte[] Name, Item? Item)> patch = [.. removed.Select(static name => (name, (Item?)null))];
        patch.AddRange(written.Where(one => !TryAdd(one.Name, read[one.Name], one.Item!)));

        // A merge would drop the nulls of a copied document, and keep the old fields of its maps.
        IsComplete &= !patch.Exists(static one => one.Item?.Json is [(byte)'n' or (byte)'{', ..]);
        if (patch.Count > 0)
            Changes.Add(new Change.Fields(changed.Type, patch));
    }

    /// <param name="read">Null when the key was absent.</param>
    public void Add(Item? read, Item counter)
    {
        if (read is null && Request.TryParseInteger(counter.Value, out long start))
            Changes.Add(new Change.Increment(Field: null, start));
        else
            IsComplete = ReferenceEquals(read, counter) || TryAdd(field: null, read, counter);
    }

    // False for an item that replaces the one that was read.
    private bool TryAdd(byte[]? field, Item? read, Item changed)
    {
        if (read is null || !ReferenceEquals(changed.Origin, read))
            return false;
        (long before, long after) = (0, 0);
        if (changed.Value != read.Value && !(Request.TryParseInteger(read.Value, out before)
            && Request.TryParseInteger(changed.Value, out after) && (Int128)after - before == after - before))
            return false;

        // The field may expire before the update arrives. A new expiry is refused then; the old one must also end the increment.
        if (changed.ExpiresAt != read.ExpiresAt)
            Changes.Add(new Change.Expiry(field, changed.ExpiresAt));
        if (changed.Value != read.Value)
            Changes.Add(new Change.Increment(field, after - before));
        if (changed.ExpiresAt is not null && changed.ExpiresAt == read.ExpiresAt)
            Changes.Add(new Change.Expiry(field, changed.ExpiresAt));
        return true;
    }

    private void AddElements(Collection read, Collection changed)
    {
        List<ListRange> ranges = RangesOf([.. read.Elements], changed);
        if (!ranges.TrueForAll(range => range.Removed == 0 && (range.At == 0 || range.At == read.Count)))
        {
            Changes.Add(new Change.Splice(read.Count, ranges));
            return;
        }

        // Unlike a splice, a push is never refused because of a concurrent removal.
        foreach ((int at, _, List<Item> added) in ranges)
            Changes.Add(new Change.Push(IsAtFront: at < read.Count, added));
    }

    private static List<ListRange> RangesOf(Item[] read, Collection changed)
    {
        var old = new HashSet<Item>(read, ReferenceEqualityComparer.Instance);
        var ranges = new List<ListRange>();
        (int next, List<Item> added) = (0, []);
        foreach (Item? element in changed.Elements.Append(null))
        {
            if (element is not null && !old.Contains(element))
            {
                added.Add(element);
                continue;
            }

            int kept = element is null ? read.Length : Array.FindIndex(read, next, one => ReferenceEquals(one, element));
            if (kept > next || added.Count > 0)
            {
                ranges.Add(new ListRange(next, kept - next, added));
                added = [];
            }

            next = kept + 1;
        }

        return ranges;
    }

    private void AddMembers(bool adds, byte[][] names)
    {
        if (names.Length > 0)
            Changes.Add(new Change.Members(adds, names));
    }
}
