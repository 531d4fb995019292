namespace AkkaKv.Commands.Collections;

/// <summary>Removes elements of a list from an index on, and inserts others in their place.</summary>
internal readonly record struct ListRange(int At, int Removed, List<Item> Added);

/// <summary>One step from a value as it was read to the value after some commands.</summary>
internal abstract record Change
{
    /// <summary>Removes all that the read has covered.</summary>
    public sealed record Removal : Change;

    /// <param name="Field">Null for the whole value.</param>
    /// <param name="AtMillis">Unix milliseconds; null removes the expiry.</param>
    public sealed record Expiry(byte[]? Field, long? AtMillis) : Change;

    /// <param name="Field">Null for the whole value.</param>
    public sealed record Increment(byte[]? Field, long By) : Change;

    /// <summary>Adds or removes members of a set.</summary>
    public sealed record Members(bool Adds, byte[][] Names) : Change;

    /// <summary>Replaces fields of a hash or a stream, or scores of a sorted set. A null removes one.</summary>
    public sealed record Fields(CollectionType Type, List<(byte[] Name, Item? Item)> Items) : Change;

    /// <summary>Removes rows of a stream from a rank on. No update in JSON can express it.</summary>
    public sealed record Trim(int Start, int Count) : Change;

    public sealed record Push(bool IsAtFront, List<Item> Added) : Change;

    /// <param name="Length">The length that the list was read with.</param>
    /// <param name="Ranges">Ascending; they do not touch.</param>
    public sealed record Splice(int Length, List<ListRange> Ranges) : Change;
}
