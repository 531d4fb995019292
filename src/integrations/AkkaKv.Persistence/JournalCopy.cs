using Akka.Actor;
using Akka.Persistence.Query;

namespace AkkaKv.Persistence;

/// <summary>Moves persistent actors between two plugins of Akka.Persistence. See docs/using/persistence.md.</summary>
public static class JournalCopy
{
    /// <summary>Copies events, tags and snapshots in their order, and compares both sides. A repeated call adds what is missing.</summary>
    /// <param name="system">With both plugins and the serializers of the events, and without event adapters.</param>
    /// <param name="options">The two sides, and the offsets to translate.</param>
    /// <param name="cancellationToken">Ends the copy. What it has written stays.</param>
    /// <exception cref="ArgumentException">A plugin is missing or unsuitable, or the source needs <c>MoreIds</c>.</exception>
    /// <exception cref="InvalidDataException">The sides differ, for example because the source's actors still run.</exception>
    public static async Task<JournalCopyResult> CopyJournalAsync(
        this ActorSystem system, JournalCopyOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(system);
        ArgumentNullException.ThrowIfNull(options);
        if (options.From.Journal == options.To.Journal)
            throw new ArgumentException($"From and To must be two journals; found {options.To.Journal} twice.", nameof(options));
        if (!options.HasMoreIds && IsSql(system, options.From))
        {
            throw new ArgumentException(
                "Akka.Persistence.Sql does not list entities whose events are all deleted, so their snapshots would stay behind. Set "
                + "MoreIds to the result of 'select persistence_id from snapshot union select persistence_id from journal'.",
                nameof(options));
        }

        PluginClient source = new(system, options.From, cancellationToken), target = new(system, options.To, cancellationToken);
        JournalCopyResult result = await new Copier(source, target).RunAsync(options.MoreIds);
        var offsets = new Dictionary<ProjectionOffset, TranslatedOffset>();
        foreach (ProjectionOffset projection in options.Offsets)
            offsets[projection] = await OffsetTranslation.OfAsync(source, target, projection);
        return result with { Offsets = offsets };
    }

    private static bool IsSql(ActorSystem system, PersistencePlugins plugins) =>
        system.Settings.Config.GetString($"{plugins.Journal}.class", "").StartsWith("Akka.Persistence.Sql.", StringComparison.Ordinal);
}

/// <summary>The plugin ids of one side of a copy.</summary>
/// <param name="Journal">Such as <c>akka.persistence.journal.sql</c>.</param>
/// <param name="SnapshotStore">Such as <c>akka.persistence.snapshot-store.sql</c>.</param>
/// <param name="ReadJournal">It must have the current queries of all events, of tags and of ids.</param>
public sealed record PersistencePlugins(string Journal, string SnapshotStore, string ReadJournal)
{
    /// <summary>The usual ids for an identifier, such as <c>akkakv</c> or <c>sql</c>.</summary>
    public static PersistencePlugins Named(string identifier) => new(
        $"akka.persistence.journal.{identifier}",
        $"akka.persistence.snapshot-store.{identifier}",
        $"akka.persistence.query.journal.{identifier}");
}

/// <summary>What to copy.</summary>
/// <param name="From">It is only read.</param>
/// <param name="To">It may have other entities, and an earlier copy.</param>
public sealed record JournalCopyOptions(PersistencePlugins From, PersistencePlugins To)
{
    private readonly IReadOnlyList<string>? _moreIds;

    /// <summary>The stored offsets of projections.</summary>
    public IReadOnlyList<ProjectionOffset> Offsets { get; init; } = [];

    /// <summary>Entities that the source does not list. Required for Akka.Persistence.Sql, even if it is empty.</summary>
    public IReadOnlyList<string> MoreIds { get => _moreIds ?? []; init => _moreIds = value; }

    internal bool HasMoreIds => _moreIds is not null;
}

/// <summary>How far a projection has read the source.</summary>
/// <param name="Tag">Null for the query of all events.</param>
/// <param name="Offset">That of the last event that it has handled.</param>
public sealed record ProjectionOffset(string? Tag, Offset Offset);

/// <summary>Where a projection continues in the target without skipping an event.</summary>
/// <param name="Offset">For the same query.</param>
/// <param name="Repeated">The handled events that it gets again. 0 if its query has the order of the source's query of all events.</param>
public sealed record TranslatedOffset(Offset Offset, long Repeated);

/// <summary>What both sides have after a copy.</summary>
/// <param name="Entities">The persistence ids.</param>
/// <param name="Events">Those that were compared.</param>
/// <param name="Snapshots">Those that were compared.</param>
/// <param name="Written">The events that this call has added.</param>
public sealed record JournalCopyResult(long Entities, long Events, long Snapshots, long Written)
{
    /// <summary>The events whose manifest of an event adapter the target has not kept.</summary>
    public long LostManifests { get; init; }

    /// <summary>One for each of <see cref="JournalCopyOptions.Offsets"/>.</summary>
    public IReadOnlyDictionary<ProjectionOffset, TranslatedOffset> Offsets { get; init; } =
        new Dictionary<ProjectionOffset, TranslatedOffset>();
}
