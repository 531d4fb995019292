using System.Runtime.CompilerServices;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence;

/// <summary>The queries of a journal. Each sees all events that were acknowledged before it began, and waits during an outage.</summary>
/// <remarks>An offset is a <see cref="Sequence"/> that grows, with gaps. A query resumes after it.</remarks>
public sealed class AkkaKvReadJournal :
    IPersistenceIdsQuery,
    ICurrentPersistenceIdsQuery,
    IEventsByPersistenceIdQuery,
    ICurrentEventsByPersistenceIdQuery,
    IEventsByTagQuery,
    ICurrentEventsByTagQuery,
    IAllEventsQuery,
    ICurrentAllEventsQuery
{
    /// <summary>The plugin id for the default <see cref="AkkaKvPersistenceOptions.Identifier"/>.</summary>
    public const string Identifier = "akka.persistence.query.journal.akkakv";

    private readonly PluginContext _plugin;
    private readonly PluginContext _snapshots;
    private readonly PayloadCodec _codec;
    private readonly EventAdapters _adapters;
    private readonly TimeSpan _refresh;

    internal AkkaKvReadJournal(ActorSystem system, Config config)
    {
        string journal = config.GetString("write-plugin");
        _plugin = PluginContext.Of(system, system.Settings.Config.GetConfig(journal));
        _snapshots = _plugin.OfPlugin(journal.Replace(".journal.", ".snapshot-store.", StringComparison.Ordinal));
        _codec = new PayloadCodec(system, journal);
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

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> AllEvents(Offset offset) => ByOffset(StreamNames.All, offset, _refresh);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> CurrentAllEvents(Offset offset) => ByOffset(StreamNames.All, offset, refresh: null);

    /// <summary>Gives a journal of an earlier release the present layout now, and not at its next write. It may be repeated.</summary>
    /// <remarks>It needs the permission to write. Actors may keep running.</remarks>
    public Task MigrateAsync(CancellationToken cancellationToken = default) => _plugin.Events.MigrateAsync(cancellationToken);

    /// <summary>Removes the events of entities, their tagged copies, their snapshots and their ids. Stop their actors first.</summary>
    /// <remarks>It reads all tags from the oldest entity's first event on, so pass many ids at once. Repeat it after a failure.</remarks>
    public async Task EraseAsync(IEnumerable<string> persistenceIds, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(persistenceIds);
        string[] ids = [.. persistenceIds.Distinct()];

        // A snapshot store with its own bucket has its own list of ids. It accepts snapshots until the events are erased.
        PluginContext[] plugins = _snapshots == _plugin ? [_plugin] : [_snapshots, _plugin, _snapshots];
        foreach (PluginContext plugin in plugins)
        {
            string[] streams = [.. ids.Select(plugin.StreamOf)];
            MultiLogStore store = await plugin.Events.MigrateAsync(cancellationToken);
            await new Erasure(store, plugin.Snapshots, cancellationToken).RunAsync(streams).WaitAsync(cancellationToken);
        }
    }

    /// <summary>Frees the index of <see cref="AllEvents"/> up to an offset. The events stay with their actors and their tags.</summary>
    public async Task TrimAllEventsAsync(Offset toOffset, CancellationToken cancellationToken = default)
    {
        long to = PositionOf(toOffset);
        MultiLogStore store = await _plugin.Events.MigrateAsync(cancellationToken);
        await Task.WhenAll(store.DeleteAsync(StreamNames.Earlier, to), store.DeleteAsync(StreamNames.All, to)).WaitAsync(cancellationToken);
    }

    /// <summary>Deletes a tag's copies of events, up to and including an offset. An actor's own deletions leave them.</summary>
    public Task DeleteEventsByTagAsync(string tag, Offset toOffset, CancellationToken cancellationToken = default) =>
        _plugin.Events.DeleteAsync(_plugin.Bucket.KeyOf(StreamNames.Tags, tag), PositionOf(toOffset)).WaitAsync(cancellationToken);

    /// <summary>The live query of a projection. The parts into which an adapter splits an event stay together.</summary>
    /// <param name="projection">Its query.</param>
    /// <param name="after">The offset of the last event that the projection has.</param>
    /// <param name="cancellation">Ends the query.</param>
    internal IAsyncEnumerable<ProjectedEvent> FollowAsync(ProjectionOptions projection, long after, CancellationToken cancellation) =>
        EventsOf(projection, after, _refresh, cancellation).Select(stored => new ProjectedEvent(stored.Offset, [.. Envelopes(stored)]));

    /// <summary>The age of the first event after an offset; zero if there is none.</summary>
    internal async Task<TimeSpan> AgeOfNextAsync(ProjectionOptions projection, long after, CancellationToken cancellation)
    {
        long? ticks;
        try
        {
            ticks = (await EventsOf(projection, after, refresh: null, cancellation).FirstOrDefaultAsync(cancellation))?.Ticks;
        }
        catch (MissedEventsException missed)
        {
            // Only the offset of a deleted event is left, which is about its Unix time in microseconds.
            ticks = DateTimeOffset.UnixEpoch.UtcTicks + (missed.Offset * TimeSpan.TicksPerMicrosecond);
        }

        // The event has the time of its writer's clock, which may be ahead. A tick still shows that it waits.
        return ticks is { } written ? new TimeSpan(Math.Max(1, _plugin.Bucket.Clock.GetUtcNow().UtcTicks - written)) : TimeSpan.Zero;
    }

    private static long PositionOf(Offset? offset) => offset switch
    {
        null or NoOffset => 0,
        Sequence sequence => Math.Min(sequence.Value, long.MaxValue - 1),
        _ => throw new ArgumentException($"The offset must be NoOffset or a Sequence; found {offset.GetType().Name}.", nameof(offset)),
    };

    private IAsyncEnumerable<StoredEvent> EventsOf(ProjectionOptions options, long after, TimeSpan? refresh, CancellationToken stop) =>
        _plugin.Events.QueryAsync(StreamOf(options.Tag), after + 1, long.MaxValue, refresh, !options.SkipsDeletedEvents, stop);

    private string StreamOf(string? tag) => tag is null ? StreamNames.All : _plugin.Bucket.KeyOf(StreamNames.Tags, tag);

    private Source<string, NotUsed> Ids(TimeSpan? refresh) =>
        Query(StreamNames.Ids, 0, long.MaxValue, refresh, static stored => new[] { stored.PersistenceId });

    private Source<EventEnvelope, NotUsed> ByTag(string tag, Offset offset, TimeSpan? refresh) =>
        ByOffset(_plugin.Bucket.KeyOf(StreamNames.Tags, tag), offset, refresh);

    private Source<EventEnvelope, NotUsed> ByOffset(string stream, Offset offset, TimeSpan? refresh) => offset is FromEnd last
        ? SourceOf(() => LastAsync(stream, last.Count, refresh, CancellationToken.None), Envelopes)
        : Query(stream, PositionOf(offset) + 1, long.MaxValue, refresh, Envelopes);

    private async IAsyncEnumerable<StoredEvent> LastAsync(
        string stream, int count, TimeSpan? refresh, [EnumeratorCancellation] CancellationToken cancellation)
    {
        long from = await _plugin.Events.StartOfLastAsync(stream, count, cancellation);
        IAsyncEnumerable<StoredEvent> events = _plugin.Events.QueryAsync(stream, from, long.MaxValue, refresh, cancellation);
        await foreach (StoredEvent stored in (refresh is null ? events.Take(count) : events).WithCancellation(cancellation))
            yield return stored;
    }

    private Source<T, NotUsed> Query<T>(string stream, long from, long to, TimeSpan? refresh, Func<StoredEvent, IEnumerable<T>> show) =>
        SourceOf(() => _plugin.Events.QueryAsync(stream, from, to, refresh, CancellationToken.None), show);

    // The source notices its end only when it is asked for more. The buffer asks, so a query completes without further demand.
    private static Source<T, NotUsed> SourceOf<T>(Func<IAsyncEnumerable<StoredEvent>> events, Func<StoredEvent, IEnumerable<T>> show) =>
        Source.From(events).SelectMany(show).Buffer(1, OverflowStrategy.Backpressure);

    // If an adapter splits an event, only the last part has its offset. So a reader that resumes between the parts skips none.
    private IEnumerable<EventEnvelope> Envelopes(StoredEvent stored)
    {
        object[] parts = PartsOf(stored);
        return parts.Select((part, index) => new EventEnvelope(
            Offset.Sequence(index == parts.Length - 1 ? stored.Offset : stored.Offset - 1),
            stored.PersistenceId,
            stored.SequenceNr,
            part,
            stored.Ticks,
            [.. stored.Tags]));
    }

    private object[] PartsOf(StoredEvent stored)
    {
        try
        {
            object payload = _codec.Deserialize(stored.Payload);
            return [.. _adapters.Get(payload.GetType()).FromJournal(payload, stored.AdapterManifest).Events];
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            throw PayloadCodec.Unreadable($"Event {stored.SequenceNr} of '{stored.PersistenceId}' at offset {stored.Offset}", cause);
        }
    }
}

internal sealed class ReadJournalProvider(ExtendedActorSystem system, Config config) : IReadJournalProvider
{
    public IReadJournal GetReadJournal() => new AkkaKvReadJournal(system, config);
}
