using System.Collections.Immutable;
using System.Text.Json;
using Akka.Actor;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Persistence;

namespace AkkaKv.Soak.Actors;

public sealed record ProjectedAccount(long SequenceNr, AccountState State);

public sealed record Totals(long Offset, ImmutableDictionary<string, ProjectedAccount> Accounts);

/// <summary>Adds up each account from the tagged events. It filters no event, so one that the query skips or repeats changes a sum.</summary>
public sealed class Projection(ActorSystem system, IAkkaKvClient client, FailureQueue failures) : BackgroundService
{
    private const string Key = "totals";
    private const int BatchesPerTrim = 50;

    private readonly IStrongBucket _bucket = client.StrongBucket("strong:projections");

    public async Task<Totals> ReadAsync(CancellationToken cancellation) => TotalsOf((await _bucket.GetAsync(Key, cancellation)).Value);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            try
            {
                await FollowAsync(stoppingToken);
            }
            catch (AkkaKvException failure)
            {
                failures.Add("the projection", failure);
                await Task.Delay(TimeSpan.FromSeconds(1), stoppingToken);
            }
        }
    }

    private static Totals TotalsOf(StepResult stored) =>
        stored.Version == 0 ? new Totals(0, []) : JsonSerializer.Deserialize<Totals>(stored.Value.Span)!;

    private static Totals Add(Totals totals, EventEnvelope next)
    {
        AccountState before = totals.Accounts.GetValueOrDefault(next.PersistenceId)?.State ?? AccountState.Empty;
        var after = new ProjectedAccount(next.SequenceNr, before.After((Booked)next.Event));
        return new Totals(((Sequence)next.Offset).Value, totals.Accounts.SetItem(next.PersistenceId, after));
    }

    /// <summary>Returns when an earlier write with an unknown outcome has changed the stored totals.</summary>
    private async Task FollowAsync(CancellationToken cancellation)
    {
        var journal = system.ReadJournalFor<AkkaKvReadJournal>(AkkaKvReadJournal.Identifier);
        StepResult stored = (await _bucket.GetAsync(Key, cancellation)).Value;
        (Totals totals, long version, long batches) = (TotalsOf(stored), stored.Version, 0);
        var query = journal.EventsByTag(AccountActor.Tag, Offset.Sequence(totals.Offset)).GroupedWithin(1000, TimeSpan.FromMilliseconds(200));
        await foreach (IEnumerable<EventEnvelope> batch in query.RunAsAsyncEnumerable(system).WithCancellation(cancellation))
        {
            totals = batch.Aggregate(totals, Add);
            var written = (await _bucket.PutAsync(Key, JsonSerializer.SerializeToUtf8Bytes(totals), version, id: null, cancellation)).Value;
            if (!written.Succeeded)
                return;
            version = written.Steps[0].Version;
            if (++batches % BatchesPerTrim != 0)
                continue;
            await journal.DeleteEventsByTagAsync(AccountActor.Tag, Offset.Sequence(totals.Offset), cancellation);
            await journal.TrimAllEventsAsync(Offset.Sequence(totals.Offset), cancellation);
        }
    }
}
