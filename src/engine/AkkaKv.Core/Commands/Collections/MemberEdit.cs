using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Collections;

/// <summary>The place in one order of a source at which a member is added, or removed.</summary>
/// <param name="Added">Null for a removal.</param>
internal sealed record EditPlace(byte[] Key, int SourceRank, Member[]? Added);

/// <summary>The net change of one member since its collection was read.</summary>
/// <param name="read">Null when it was absent.</param>
/// <param name="item">Null when it is removed.</param>
internal sealed class MemberEdit(byte[] name, Item? read, Item? item)
{
    // Later versions of the collection share the edit, and so its searches.
    private (MemberOrder Order, List<EditPlace>? All) _places;

    public byte[] Name => name;

    public Item? Read => read;

    public Item? Item => item;

    public List<EditPlace> PlacesIn(ICollectionSource source, MemberOrder order)
    {
        if (_places.Order == order && _places.All is { } known)
            return known;
        var places = new List<EditPlace>(2);
        if (read is not null && SortKey.Of(order, new Member(name, read)) is var before)
            places.Add(new EditPlace(before, source.RankOf(order, before), Added: null));
        if (item is not null && SortKey.Of(order, new Member(name, item)) is var after)
            places.Add(new EditPlace(after, source.RankOf(order, after), [new Member(name, item)]));
        _places = (order, places);
        return places;
    }

    /// <summary>Adds the increment and the change of expiry that lead from one item to another. Unlike a new item, they merge.</summary>
    /// <param name="field">Null for the whole value.</param>
    /// <returns>False for an item that replaces the one that was read.</returns>
    public static bool TryAddSteps(List<Change> changes, byte[]? field, Item? read, Item? changed)
    {
        if (read is null || !ReferenceEquals(changed?.Origin, read))
            return false;
        (long before, long after) = (0, 0);
        if (changed.Value != read.Value && !(Request.TryParseInteger(read.Value, out before)
            && Request.TryParseInteger(changed.Value, out after) && (Int128)after - before == after - before))
            return false;

        // The field may expire before the update arrives. A new expiry is refused then; the old one must also end the increment.
        if (changed.ExpiresAt != read.ExpiresAt)
            changes.Add(new Change.Expiry(field, changed.ExpiresAt));
        if (changed.Value != read.Value)
            changes.Add(new Change.Increment(field, after - before));
        if (changed.ExpiresAt is not null && changed.ExpiresAt == read.ExpiresAt)
            changes.Add(new Change.Expiry(field, changed.ExpiresAt));
        return true;
    }
}
