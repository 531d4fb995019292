namespace AkkaKv.Commands.Values;

/// <summary>Bounds the time for which one write keeps an event loop.</summary>
/// <param name="DenseBytesMax">
/// A write of very many elements may add only this much. The limit of a write is higher for large elements alone.
/// </param>
internal sealed record WorkLimits(int DenseBytesMax)
{
    /// <summary>
    /// A collection up to this size may be written as an update in JSON. A larger one is written as its changes, also where an update
    /// could not express them, such as the trim of a stream.
    /// </summary>
    public const int UpdatedBytesMax = 16 << 10;

    /// <summary>Away from the data. The limit of a value is the only bound there.</summary>
    public static WorkLimits OfValues { get; } = new(int.MaxValue);

    /// <summary>Commands that have committed must have their effect.</summary>
    public static WorkLimits OfReplay { get; } = OfValues with { TrimsUnread = true };

    /// <summary>A stream drops a long run of entries without reading them.</summary>
    public bool TrimsUnread { get; private init; }

    /// <summary>A long <see cref="Walk"/> or removal is refused. Its client then runs it in pieces.</summary>
    public bool AsksForPieces { get; init; }

    /// <summary>The arguments of a write. No element takes less than a dozen bytes for each of its own.</summary>
    public int PartsMax => DenseBytesMax / 12;

    /// <summary>At a leader.</summary>
    public static WorkLimits OfPrimary(int denseBytesMax) => new(denseBytesMax) { TrimsUnread = true, AsksForPieces = true };
}
