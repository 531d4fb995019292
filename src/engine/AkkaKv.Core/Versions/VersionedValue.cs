namespace AkkaKv.Core.Versions;

/// <summary>The content of a write, without its dot.</summary>
/// <param name="Payload">The bytes; empty for a tombstone.</param>
/// <param name="ContentType">The content type; null when the client set none.</param>
/// <param name="WrittenAtMillis">Wall clock of the coordinating node, Unix milliseconds. Merges never use it.</param>
/// <param name="ExpiresAtMillis">
/// When the value expires, Unix milliseconds; 0 for never. Part of the version, so that all replicas agree.
/// </param>
/// <param name="IsTombstone">True for a delete.</param>
public record ValueContent(
    ReadOnlyMemory<byte> Payload,
    string? ContentType,
    long WrittenAtMillis,
    long ExpiresAtMillis = 0,
    bool IsTombstone = false)
{
    /// <summary>The latest time that a value can have.</summary>
    public const long LastMillis = YearTenThousandMillis - 1;

    private const long YearOneMillis = -62_135_596_800_000;
    private const long YearTenThousandMillis = 253_402_300_800_000;

    /// <summary>The size of a payload that a summary leaves out; 0 for a whole value.</summary>
    public int OmittedBytes { get; init; }

    /// <summary>A command has written it without a majority, so it ranks below a concurrent ordered write or delete.</summary>
    public bool Yields { get; init; }

    /// <summary>It is an earlier value with another expiry, so a context that lacks its dot may still mean it.</summary>
    public bool IsRenewed { get; init; }

    /// <summary>True when both times are in the years 1 to 9999. Other times can't be represented in replies.</summary>
    public bool HasCalendarTimes => IsCalendarTime(WrittenAtMillis) && IsCalendarTime(ExpiresAtMillis);

    /// <summary>True when the value is visible to clients at this wall-clock time.</summary>
    public bool IsVisibleAt(long nowMillis) => !IsTombstone && (ExpiresAtMillis == 0 || nowMillis < ExpiresAtMillis);

    /// <summary>When the value expires; null for never.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is not in the years 1 to 9999.</exception>
    public DateTimeOffset? ExpiryTime() => ExpiresAtMillis == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(ExpiresAtMillis);

    private static bool IsCalendarTime(long millis) => millis is >= YearOneMillis and < YearTenThousandMillis;
}

/// <summary>A renewed value that names the write of its bytes. A put that has read that write replaces this value too.</summary>
/// <remarks>It is a type of its own, so that no other value takes the memory for that dot.</remarks>
internal sealed record RenewedContent : ValueContent
{
    public RenewedContent(ValueContent content, Dot origin)
        : base(content) => Origin = origin;

    public Dot Origin { get; }
}

/// <summary>One of a key's concurrent plain values, or one entry of its structured value. A dot and a path name it permanently.</summary>
public sealed record VersionedValue(Dot Dot, ValueContent Content)
{
    /// <summary>By path, then by dot. So the plain values come first.</summary>
    public static Comparer<VersionedValue> Order { get; } = Comparer<VersionedValue>.Create(Compare);

    /// <summary>The names that lead to an entry; empty for a plain value.</summary>
    public ReadOnlyMemory<byte> Path { get; init; }

    /// <summary>True when a leader has written it. See <see cref="Layers"/>.</summary>
    public bool IsOrdered => Dot.Writer == OrderBallot.Writer;

    /// <inheritdoc cref="Order"/>
    public static int Compare(VersionedValue left, VersionedValue right) =>
        left.Path.Span.SequenceCompareTo(right.Path.Span) is not 0 and var order ? order : left.Dot.CompareTo(right.Dot);
}
