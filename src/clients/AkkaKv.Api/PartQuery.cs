namespace AkkaKv.Api;

/// <summary>Selects a part of a structured value: the value at a path and, if that is a collection, a page of its items.</summary>
/// <remarks>
/// A list is ordered by position, a sorted set by score and then by name, and a map or a set by name. The bounds select a range of that
/// order, <see cref="Start"/> or <see cref="Cursor"/> a place in the range, and <see cref="Limit"/> the items from there on.
/// </remarks>
/// <param name="Path">A JSON Pointer; "" for the whole value. <c>/a/$conflict/1</c> is the second value of a conflict at <c>/a</c>.</param>
public sealed record PartQuery(string Path = "")
{
    /// <summary>The largest <see cref="Limit"/>.</summary>
    public const int LimitMax = 1000;

    /// <summary>A page ends with the item that takes its names and values past this size.</summary>
    public const int PageBytes = 48 << 10;

    /// <summary>The most characters of each text of a query.</summary>
    public const int TextCharsMax = 24 << 10;

    internal const int DefaultLimit = 100;

    /// <summary>The time for which a <see cref="Snapshot"/> remains after its last use, unless its node stops or has too many.</summary>
    public static TimeSpan SnapshotLifetime { get; } = TimeSpan.FromSeconds(30);

    /// <summary>The most items to return. With 0 the read returns only the kind and the size.</summary>
    public int Limit { get; init; } = DefaultLimit;

    /// <summary>The items of the range to skip, in the direction of reading. With -n the read begins n items before the end.</summary>
    public long Start { get; init; }

    /// <summary>Reads from the last item of the range to the first.</summary>
    public bool Reverse { get; init; }

    /// <summary>The <see cref="ValuePart.NextCursor"/> of the previous page. It takes the place of <see cref="Start"/>.</summary>
    public string? Cursor { get; init; }

    /// <summary>For a map, a set or a sorted set: only the item of this name.</summary>
    public string? Member { get; init; }

    /// <summary>For a map or a set: the first name of the range.</summary>
    public string? From { get; init; }

    /// <summary>For a map or a set: the first name after the range.</summary>
    public string? To { get; init; }

    /// <summary>For a sorted set: the lowest score of the range.</summary>
    public double? MinScore { get; init; }

    /// <summary>For a sorted set: the highest score of the range.</summary>
    public double? MaxScore { get; init; }

    /// <summary>Keeps the version that is read for further reads, and returns its <see cref="ValuePart.Snapshot"/>.</summary>
    public bool BeginsSnapshot { get; init; }

    /// <summary>
    /// Reads a kept version instead of the current one. If it is gone, the error is <see cref="KvErrorCode.PreconditionFailed"/>.
    /// </summary>
    public string? Snapshot { get; init; }

    /// <summary>Takes the place of all else. The result is the <see cref="ValuePart.Effect"/>.</summary>
    internal CommandQuery? Command { get; init; }
}
