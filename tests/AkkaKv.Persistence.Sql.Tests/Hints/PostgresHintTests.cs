using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Persistence.Sql.Hints;
using AkkaKv.Persistence.Sql.Tests.Support;
using Npgsql;

namespace AkkaKv.Persistence.Sql.Tests.Hints;

/// <summary>Hints through Akka.Persistence.Sql, on a PostgreSQL server of the test.</summary>
public sealed class PostgresHintTests
{
    [Fact]
    public Task Acknowledged_hints_are_there_after_a_restart() =>
        OnServerAsync((contract, _) => contract.Acknowledged_hints_are_there_after_a_restart());

    [Fact]
    public Task Writes_of_a_key_keep_their_order_and_old_events_are_removed() =>
        OnServerAsync((contract, _) => contract.Writes_of_a_key_keep_their_order_and_old_events_are_removed());

    [Fact]
    public Task Writes_beyond_the_pending_bound_are_refused() => OnServerAsync((contract, _) => contract.Writes_beyond_the_pending_bound_are_refused());

    [Fact]
    public Task While_the_database_is_down_writes_are_refused_and_nothing_is_lost() => OnServerAsync((contract, server) =>
        contract.While_the_database_is_down_writes_are_refused_and_nothing_is_lost(server.StopAsync, server.StartAgainAsync));

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task A_database_that_is_down_at_the_start_is_checked_when_it_is_back()
    {
        await using PostgresServer server = await PostgresServer.StartAsync();
        await using (HintRig first = HintRig.Start(isSqlite: false, server.ConnectionString))
            (await first.WriteAsync(1, [1])).ShouldBe(StoreOutcome.Done);
        await server.StopAsync();

        await using HintRig unconfirmed = HintRig.Start(isSqlite: false, server.ConnectionString, isConfirmed: false);
        Task<IReadOnlyList<StoreKey>> scan = unconfirmed.ScanAsync();
        (await unconfirmed.WriteAsync(1, [2])).ShouldBe(StoreOutcome.Busy);
        (await unconfirmed.ReadAsync(1)).Outcome.ShouldBe(StoreOutcome.Busy);
        await Wait.UntilAsync("the outage is noticed", () => unconfirmed.Log.Any(line => line.Contains("refuses hints", StringComparison.Ordinal)));
        scan.IsCompleted.ShouldBeFalse();
        await server.StartAgainAsync();

        // This database has hints of the owner, but not its mark.
        await Wait.UntilAsync("it is refused", () => unconfirmed.Log.Any(line => line.Contains("has never held hints of this node", StringComparison.Ordinal)));
        await HintDatabase.MarkAsync(unconfirmed.System, new HintJournalPlan("owner"), Waiting.Max);
        await server.StopAsync();
        await using HintRig confirmed = HintRig.Start(isSqlite: false, server.ConnectionString, isConfirmed: false);
        scan = confirmed.ScanAsync();
        await Wait.UntilAsync("the outage is noticed", () => confirmed.Log.Any(line => line.Contains("refuses hints", StringComparison.Ordinal)));
        await server.StartAgainAsync();
        (await scan.WaitAsync(Waiting.Max)).ShouldBe([HintRig.Key(1)]);
        (await confirmed.WriteAsync(1, [2])).ShouldBe(StoreOutcome.Done);
    }

    private static async Task OnServerAsync(Func<HintDatabaseContract, PostgresServer, Task> test)
    {
        await using PostgresServer server = await PostgresServer.StartAsync();
        await test(
            new HintDatabaseContract(
                (owner, room) => HintRig.Start(isSqlite: false, server.ConnectionString, owner, room),
                () => new NpgsqlConnection(server.ConnectionString)),
            server);
        NpgsqlConnection.ClearAllPools();
    }
}
