using AkkaKv.Api;

namespace AkkaKv.Persistence;

/// <summary>The query of a <see cref="ProjectionService"/>, and the place of its offset.</summary>
/// <param name="Name">The key of its offset. All processes use the same name, and a new name begins at the first event.</param>
/// <param name="Tag">Null for all events. Only a tag keeps the events that their actors delete.</param>
public sealed record ProjectionOptions(string Name, string? Tag = null)
{
    /// <summary>The strong bucket with its offset, and with the lock <c>NAME/leader</c>.</summary>
    public string Bucket { get; init; } = "strong:projections";

    /// <summary>The plugin id of the read journal.</summary>
    public string ReadJournal { get; init; } = AkkaKvReadJournal.Identifier;

    /// <summary>The most events of one commit: 1 to 10,000. A batch does not wait for further events.</summary>
    public int BatchEventsMax { get; init; } = 500;

    /// <summary>Continues past events that were deleted or trimmed before it has handled them. Default: it stops there.</summary>
    public bool SkipsDeletedEvents { get; init; }

    internal ProjectionOptions Checked()
    {
        ArgumentException.ThrowIfNullOrEmpty(Name);
        if (!StrongNames.IsStrong(Bucket))
            throw new ArgumentException(StrongErrors.NotStrong(Bucket).Detail);
        return BatchEventsMax is >= 1 and <= 10_000
            ? this
            : throw new ArgumentException($"{nameof(BatchEventsMax)} must be from 1 to 10,000; found {BatchEventsMax}.");
    }
}
