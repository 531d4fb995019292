using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence;

/// <summary>The queries of a journal. Each sees all events that were acknowledged before it began, and waits during an outage.</summary>
/// <remarks>An offset is a <see cref="Sequence"/> that grows in the order of the commits, with gaps. A query resumes after it.</remarks>
public sealed class AkkaKvReadJournal :
    IPersistenceIdsQuery,
    ICurrentPersistenceIdsQuery,
    IEventsByPersistenceIdQuery,
    ICurrentEventsByPersistenceIdQuery,
    IEventsByTagQuery,
    ICurrentEventsByTagQuery
{
    /// <summary>The plugin id for the default <see cref="AkkaKvPersistenceOptions.Identifier"/>.</summary>
    public const string Identifier = "akka.persistence.query.journal.akkakv";

    private readonly PluginContext _plugin;
    private readonly EventAdapters _adapters;
    private readonly TimeSpan _refresh;

    internal AkkaKvReadJournal(ActorSystem system, Config config)
    {
        string journal = config.GetString("write-plugin");
        _plugin = PluginContext.Of(system, system.Settings.Config.GetConfig(journal));
        _adapters = Akka.Persistence.Persistence.Instance.Apply(system).AdaptersFor(journal);
        _refresh = config.GetTimeSpan("refresh-interval");
    }

    /// <inheritdoc/>
    public Source<string, NotUsed> PersistenceIds() => Ids(_refresh);

    /// <inheritdoc/>
    public Source<string, NotUsed> CurrentPersistenceIds() => Ids(refresh: null);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> EventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        Query(_plugin.StreamOf(persistenceId), fromSequenceNr, toSequenceNr, _refresh, Envelopes);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> CurrentEventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        Query(_plugin.StreamOf(persistenceId), fromSequenceNr, toSequenceNr, refresh: null, Envelopes);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> EventsByTag(string tag, Offset offset) => ByTag(tag, offset, _refresh);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> CurrentEventsByTag(string tag, Offset offset) => ByTag(tag, offset, refresh: null);

    /// <summary>Deletes a tag's copies of events, up to and including an offset. An actor's own deletions leave them.</summary>
    public Task DeleteEventsByTagAsync(string tag, Offset toOffset, CancellationToken cancellationToken = default) =>
        _plugin.Events.DeleteAsync(_plugin.Bucket.KeyOf(StreamNames.Tags, tag), PositionOf(toOffset)).WaitAsync(cancellationToken);

    private static long PositionOf(Offset? offset) => offset switch
    {
        null or NoOffset => 0,
        Sequence sequence => Math.Min(sequence.Value, long.MaxValue - 1),
        _ => throw new ArgumentException($"The offset must be NoOffset or a Sequence; found {offset.GetType().Name}.", nameof(offset)),
    };

    private Source<string, NotUsed> Ids(TimeSpan? refresh) =>
        Query(StreamNames.Ids, 0, long.MaxValue, refresh, static stored => new[] { stored.PersistenceId });

    private Source<EventEnvelope, NotUsed> ByTag(string tag, Offset offset, TimeSpan? refresh) =>
        Query(_plugin.Bucket.KeyOf(StreamNames.Tags, tag), PositionOf(offset) + 1, long.MaxValue, refresh, Envelopes);

    // The source notices its end only when it is asked for more. The buffer asks, so a query completes without further demand.
    private Source<T, NotUsed> Query<T>(string stream, long from, long to, TimeSpan? refresh, Func<StoredEvent, IEnumerable<T>> show) =>
        Source.From(() => _plugin.Events.QueryAsync(stream, from, to, refresh, CancellationToken.None))
            .SelectMany(show)
            .Buffer(1, OverflowStrategy.Backpressure);

    // If an adapter splits an event, only the last part has its offset. So a reader that resumes between the parts skips none.
    private IEnumerable<EventEnvelope> Envelopes(StoredEvent stored)
    {
        object payload = _plugin.Deserialize(stored.Payload);
        object[] parts = [.. _adapters.Get(payload.GetType()).FromJournal(payload, stored.AdapterManifest).Events];
        return parts.Select((part, index) => new EventEnvelope(
            Offset.Sequence(index == parts.Length - 1 ? stored.Offset : stored.Offset - 1),
            stored.PersistenceId,
            stored.SequenceNr,
            part,
            stored.Ticks,
            [.. stored.Tags]));
    }
}

internal sealed class ReadJournalProvider(ExtendedActorSystem system, Config config) : IReadJournalProvider
{
    public IReadJournal GetReadJournal() => new AkkaKvReadJournal(system, config);
}
