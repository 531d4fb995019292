using System.Threading.Channels;
using Akka.Actor;
using Akka.Persistence.Query;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Api.Strong;
using AkkaKv.Locks;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Persistence;

/// <summary>A stored event, and the events that its adapter makes of it.</summary>
internal sealed record ProjectedEvent(long Offset, EventEnvelope[] Parts);

/// <summary>A hosted service that hands the events of a query to a handler, in one process at a time.</summary>
/// <remarks>
/// The handler's writes commit with the offset, on the condition of the offset's version. So each event counts once in them, even while
/// a deposed leader still runs. After any failure the process gives up the lead, and the next leader resumes from the stored offset.
/// </remarks>
public abstract class ProjectionService : LeaderService
{
    private readonly ActorSystem _system;
    private readonly IAkkaKvClient _client;
    private readonly ProjectionOptions _options;
    private readonly IBucket<long> _offsets;
    private readonly ProjectionLag _lag;

    /// <summary>Creates the service. Register it with <c>AddHostedService</c> in every process.</summary>
    /// <param name="system">Has the journal.</param>
    /// <param name="client">Stores the offset. The handler's buckets must be from this client.</param>
    /// <param name="options">The name and the query.</param>
    /// <param name="log">Receives the changes of the leadership, and failures.</param>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    protected ProjectionService(ActorSystem system, IAkkaKvClient client, ProjectionOptions options, ILogger log)
        : base(client.StrongBucket(options.Checked().Bucket), $"{options.Name}/leader", log)
    {
        (_system, _client, _options, _offsets) = (system, client, options, client.Bucket<long>(options.Bucket));
        _lag = new ProjectionLag(options.Name, GetLagAsync);
    }

    private AkkaKvReadJournal Journal => _system.ReadJournalFor<AkkaKvReadJournal>(_options.ReadJournal);

    /// <summary>The age of the oldest event that the projection lacks; zero if it has all. Any process can ask.</summary>
    public async Task<TimeSpan> GetLagAsync(CancellationToken cancellationToken = default) =>
        await Journal.AgeOfNextAsync(_options, await _offsets.GetAsync(_options.Name, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    public override void Dispose()
    {
        _lag.Dispose();
        base.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Handles one event. After an exception it gets the same event again, so the projection skips none.</summary>
    /// <param name="envelope">The events come in the order of their offsets.</param>
    /// <param name="transaction">Its writes take effect once. Any other effect of the handler happens at least once.</param>
    /// <param name="cancellationToken">The lead is lost, or the host stops.</param>
    protected abstract Task HandleAsync(EventEnvelope envelope, KvTransaction transaction, CancellationToken cancellationToken);

    /// <inheritdoc/>
    protected sealed override async Task LeadAsync(long fencingToken, CancellationToken cancellationToken)
    {
        while (true)
            await FollowAsync(await _offsets.GetAsync(_options.Name, cancellationToken), cancellationToken);
    }

    // Returns when another client has changed the offset: an earlier leader with a late commit, an operator, or a restore.
    private async Task FollowAsync(long offset, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var events = Channel.CreateBounded<ProjectedEvent>(_options.BatchEventsMax);
        Task reading = ReadAheadAsync(offset, events.Writer, ended.Token);
        try
        {
            for (List<ProjectedEvent> batch = []; batch.Count > 0 || await events.Reader.WaitToReadAsync(cancellation);)
            {
                while (batch.Count < _options.BatchEventsMax && events.Reader.TryRead(out ProjectedEvent? next))
                    batch.Add(next);
                if (await CommitAsync(offset, batch, cancellation) is not (> 0 and var done))
                    return;
                offset = batch[done - 1].Offset;
                batch.RemoveRange(0, done);
            }
        }
        finally
        {
            await ended.CancelAsync();
            await reading.WithoutThrowing();
        }
    }

    // The reader gets the failure of the query after the events before it.
    private async Task ReadAheadAsync(long offset, ChannelWriter<ProjectedEvent> events, CancellationToken cancellation)
    {
        try
        {
            await foreach (ProjectedEvent next in Journal.FollowAsync(_options, offset, cancellation))
                await events.WriteAsync(next, cancellation);
        }
        catch (MissedEventsException missed)
        {
            events.Complete(new InvalidOperationException(
                $"The projection {_options.Name} has stopped, because {missed.Message}. To continue without that, put {missed.Offset} "
                + $"into the key {_options.Name} of {_options.Bucket}, or set {nameof(ProjectionOptions.SkipsDeletedEvents)}."));
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            events.Complete(failure);
        }
    }

    /// <returns>The number of the batch's first events that have committed; 0 if the stored offset is another one.</returns>
    private async Task<int> CommitAsync(long offset, List<ProjectedEvent> batch, CancellationToken cancellation)
    {
        for (int count = batch.Count, handled = 0; ;)
        {
            try
            {
                // The stored offset shows the outcome of a commit whose reply was lost, so it needs no id.
                return await new TransactionRun(_client, cancellation) { UsesId = false }.RunAsync(async transaction =>
                {
                    handled = 0;
                    if (await transaction.GetAsync(_offsets, _options.Name) != offset)
                        return 0;
                    for (; handled < count && (handled == 0 || !transaction.IsHalfFull); handled++)
                        await HandlePartsAsync(batch[handled], transaction, cancellation);
                    transaction.Put(_offsets, _options.Name, batch[handled - 1].Offset);
                    return handled;
                });
            }
            catch (HandlerException) when (handled > 0)
            {
                // The events before a failing one still commit, so the projection stops exactly there.
                count = handled;
            }
            catch (AkkaKvException failure) when (failure is AkkaKvRequestException or AkkaKvConflictException && handled > 1)
            {
                // A smaller batch fits into a commit, and meets fewer writes of other clients.
                count = handled / 2;
            }
        }
    }

    private async Task HandlePartsAsync(ProjectedEvent next, KvTransaction transaction, CancellationToken cancellation)
    {
        foreach (EventEnvelope part in next.Parts)
        {
            try
            {
                await HandleAsync(part, transaction, cancellation);
            }
            catch (Exception cause) when (cause is not AkkaKvUnavailableException && !cancellation.IsCancellationRequested)
            {
                throw new HandlerException(
                    $"The projection {_options.Name} has failed at event {part.SequenceNr} of '{part.PersistenceId}', and will try it "
                    + $"again. To skip it, put {next.Offset} into the key {_options.Name} of {_options.Bucket}.",
                    cause);
            }
        }
    }

    private sealed class HandlerException(string message, Exception cause) : Exception(message, cause);
}
