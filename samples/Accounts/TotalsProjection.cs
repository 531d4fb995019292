using System.Text.Json;
using Akka.Actor;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Persistence;

namespace Accounts;

public sealed record Totals(long Offset, long Bookings, long Balance);

/// <summary>Adds up all accounts. The sums and their offset are one value, so each event counts once, though every server runs this.</summary>
public sealed class TotalsProjection(ActorSystem system, IAkkaKvClient client, ILogger<TotalsProjection> log) : BackgroundService
{
    private const string Key = "totals";

    private readonly IStrongBucket _bucket = client.StrongBucket("strong:projections");

    public async Task<(Totals Totals, long Version)> ReadAsync(CancellationToken cancellation)
    {
        StepResult stored = (await _bucket.GetAsync(Key, cancellation)).Value;
        return (stored.Version == 0 ? new Totals(0, 0, 0) : JsonSerializer.Deserialize<Totals>(stored.Value.Span)!, stored.Version);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var journal = system.ReadJournalFor<AkkaKvReadJournal>(AkkaKvReadJournal.Identifier);
        while (true)
        {
            try
            {
                Offset offset = Offset.Sequence((await ReadAsync(stoppingToken)).Totals.Offset);
                var batches = journal.EventsByTag(Tagger.Tag, offset).GroupedWithin(1000, TimeSpan.FromMilliseconds(200));
                await foreach (IEnumerable<EventEnvelope> batch in batches.RunAsAsyncEnumerable(system).WithCancellation(stoppingToken))
                    await AddAsync([.. batch], stoppingToken);
            }
            catch (AkkaKvException failure)
            {
                log.LogWarning("The projection will resume from its stored offset. {Reason}", failure.Message);
                await Task.Delay(TimeSpan.FromSeconds(1), stoppingToken);
            }
        }
    }

    private static Totals Add(Totals totals, EventEnvelope next) => next.Offset is Sequence { Value: var offset } && offset > totals.Offset
        ? new Totals(offset, totals.Bookings + 1, totals.Balance + ((Booked)next.Event).Amount)
        : totals;

    private async Task AddAsync(EventEnvelope[] batch, CancellationToken cancellation)
    {
        while (true)
        {
            (Totals before, long version) = await ReadAsync(cancellation);
            Totals after = batch.Aggregate(before, Add);
            if (after == before
                || (await _bucket.PutAsync(Key, JsonSerializer.SerializeToUtf8Bytes(after), version, id: null, cancellation)).Value.Succeeded)
                return;
        }
    }
}
