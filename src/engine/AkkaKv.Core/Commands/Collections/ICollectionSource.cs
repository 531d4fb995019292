namespace AkkaKv.Commands.Collections;

/// <summary>Gets a member for a reply. The bytes are valid only during the call.</summary>
internal delegate void MemberVisitor(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value);

/// <summary>A collection as it was read. Each call costs a search, and the items that it returns.</summary>
internal interface ICollectionSource
{
    int Count { get; }

    /// <summary>At most its stored size.</summary>
    long Bytes { get; }

    /// <summary>About the size of the members that it has decoded so far.</summary>
    long ReadBytes { get; }

    /// <returns>The same instance for the same name; null for an absent one.</returns>
    Item? Find(byte[] name);

    bool Contains(ReadOnlySpan<byte> name) => Find(name.ToArray()) is not null;

    /// <summary>The number of members whose <see cref="SortKey"/> is below this one.</summary>
    int RankOf(MemberOrder order, byte[] key);

    IEnumerable<Member> From(MemberOrder order, int rank);

    /// <summary>Visits members in the order of their names, where they are stored. It makes no object for each.</summary>
    /// <returns>False when it has visited none, and the caller must use <see cref="From"/>.</returns>
    bool TryVisit(int rank, int count, MemberVisitor visit) => false;
}
