using System.IO.Compression;
using System.Text;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Settings;
using AkkaKv.Node.Tests.Hosting;
using AkkaKv.Persistence.Sql.Sharding;
using AkkaKv.Persistence.Sql.Tests.Support;
using Microsoft.Data.Sqlite;

namespace AkkaKv.Persistence.Sql.Tests.Hosting;

/// <summary>Programs that call <c>WithAkkaKvSql</c>.</summary>
public sealed class SqlHostingTests : IDisposable
{
    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_hint_in_the_database_survives_a_restart_and_is_delivered()
    {
        await using var programs = new SqlProgram(_directory.Path, 3, options => (options.N, options.R, options.W) = (2, 1, 2));
        ProgramNode first = await programs.StartAsync(0);
        ProgramNode second = await programs.StartAsync(1, addSqlFirst: true);
        for (int key = 0; key < 30; key++)
            await PutAsync(first.Api, $"key-{key}");
        long? stored = null;
        await Wait.UntilAsync("hints are stored", async () => (stored = await SqlProgram.HintsForAsync(first, "node-3")) > 0);
        await programs.StopAsync(second);
        await programs.StopAsync(first);

        first = await programs.StartAsync(0);
        await Wait.UntilAsync("the hints are read", async () => await SqlProgram.HintsForAsync(first, "node-3") == stored);
        ProgramNode third = await programs.StartAsync(2);
        await Wait.UntilAsync("the hints are delivered", async () => await SqlProgram.HintsForAsync(first, "node-3") == 0);
        (await third.Api.HealthAsync()).Value.Store.Single(fact => fact.Key == "keys").Value.ShouldNotBe("0");
    }

    [Fact]
    public async Task The_state_of_AkkaKvs_shards_is_in_its_database_and_other_regions_keep_their_settings()
    {
        await using var programs = new SqlProgram(_directory.Path, 1, options =>
        {
            (options.N, options.R, options.W) = (1, 1, 1);
            options.ShardState = ShardStateStore.Sqlite;
            options.ShardDatabase = _directory.DatabaseIn("shards.db");
        });
        ProgramNode node = await programs.StartAsync(0, more: builder => builder.WithShardRegion<EchoActor>(
            "echo", _ => Props.Create(() => new EchoActor()), new EchoExtractor(), new ShardOptions { StateStoreMode = StateStoreMode.DData }));
        IActorRef region = AkkaKvExtension.Of(node.System).Region;
        (await region.Ask<KvWriteResponse>(new KvPut("b", "k", new byte[] { 1 }), Waiting.Max)).Error.ShouldBeNull();
        long before = 0;
        await Wait.UntilAsync("the coordinator has written", async () => (before = await EventsAsync()) > 0);

        IActorRef echo = ActorRegistry.For(node.System).Get<EchoActor>();
        (await echo.Ask<string>("one/hello", Waiting.Max)).ShouldBe("hello");
        (await PersistenceIdsAsync()).ShouldAllBe(id => id.Contains("akkakv-replica", StringComparison.Ordinal));
        ClusterShardingSettings.Create(node.System).JournalPluginId.ShouldBeNullOrEmpty();
        node.System.Settings.Config.GetString("akka.persistence.journal.plugin").ShouldNotContain("akkakv");

        // The next coordinator continues from the database.
        await programs.StopAsync(node);
        node = await programs.StartAsync(0);
        region = AkkaKvExtension.Of(node.System).Region;
        (await region.Ask<KvGetResponse>(new KvGet("b", "k"), Waiting.Max)).Siblings.ShouldHaveSingleItem();
        await Wait.UntilAsync("it has written more", async () => await EventsAsync() > before);
    }

    [Fact]
    public void Shard_state_in_the_members_memory_adds_no_setting()
    {
        ShardStateHocon.Of(_directory.OptionsOf().Settings).IsEmpty.ShouldBeTrue();
        ShardStateHocon.Of(_directory.OptionsOf(("Akka:ShardState", "postgresql"), ("Akka:ShardDatabase", "Host=\"db\"")).Settings)
            .GetString("akka.persistence.journal.akkakv-shards.connection-string").ShouldBe("Host=\"db\"");
        Should.Throw<AkkaKvConfigurationException>(() => _directory.OptionsOf(("Akka:ShardState", "postgresql")))
            .Message.ShouldContain("needs the connection string of the database in Akka:ShardDatabase");
    }

    /// <summary>
    /// node-1 of three, written by the release with protocol version 1: N = 2, 16 partitions, hints and shard state in SQLite. Of 20 keys
    /// in the bucket "golden", 4 have a hint for node-3, which never ran.
    /// </summary>
    [Fact]
    public async Task A_directory_of_an_older_release_opens_with_its_hints_and_delivers_them()
    {
        Unpack(Path.Combine(_directory.Path, "node-1"));
        DateTimeOffset now = DateTimeOffset.UtcNow;
        await using var programs = new SqlProgram(_directory.Path, 3, options =>
        {
            (options.N, options.R, options.W) = (2, 1, 1);
            options.ShardState = ShardStateStore.Sqlite;

            // Outside its window, anti-entropy does not bring node-3 the keys that have no hint.
            options.Settings["AntiEntropy:Window"] = FormattableString.Invariant($"{now.AddHours(6):HH:mm}-{now.AddHours(7):HH:mm}");
        });
        ProgramNode first = await programs.StartAsync(0);
        await Wait.UntilAsync("the hints are read", async () => await SqlProgram.HintsForAsync(first, "node-3") == 4);

        ProgramNode third = await programs.StartAsync(2);
        await Wait.UntilAsync("the hints are delivered", async () => await SqlProgram.HintsForAsync(first, "node-3") == 0);
        (await third.Api.HealthAsync()).Value.Store.Single(fact => fact.Key == "keys").Value.ShouldBe("4");
    }

    private static void Unpack(string directory)
    {
        Directory.CreateDirectory(directory);
        foreach (string packed in Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Golden", "release-1"), "*.gz"))
        {
            using var unpacking = new GZipStream(File.OpenRead(packed), CompressionMode.Decompress);
            using FileStream file = File.Create(Path.Combine(directory, Path.GetFileNameWithoutExtension(packed)));
            unpacking.CopyTo(file);
        }
    }

    private static async Task PutAsync(IKeyValueStore store, string key)
    {
        using var over = new CancellationTokenSource(Waiting.Max);
        KvResult<WriteReceipt> written;
        do
            written = await store.PutAsync(EntryKey.FromText("b", key), new PutRequest(Encoding.UTF8.GetBytes(key)), cancellationToken: over.Token);
        while (written.Error is { Retryable: true } && !over.IsCancellationRequested);
        written.Error.ShouldBeNull();
    }

    // The journal creates its tables when the first coordinator starts.
    private async Task<long> EventsAsync()
    {
        IReadOnlyList<long> tables = await QueryAsync("SELECT COUNT(*) FROM sqlite_master WHERE name = 'journal'", static row => row.GetInt64(0));
        return tables[0] == 0 ? 0 : (await QueryAsync("SELECT COUNT(*) FROM journal", static row => row.GetInt64(0)))[0];
    }

    private Task<IReadOnlyList<string>> PersistenceIdsAsync() => QueryAsync("SELECT DISTINCT persistence_id FROM journal", static row => row.GetString(0));

    private async Task<IReadOnlyList<T>> QueryAsync<T>(string text, Func<SqliteDataReader, T> read)
    {
        await using var connection = new SqliteConnection(_directory.DatabaseIn("shards.db"));
        await connection.OpenAsync();
        await using SqliteCommand command = connection.CreateCommand();
        command.CommandText = text;
        await using SqliteDataReader rows = await command.ExecuteReaderAsync();
        var all = new List<T>();
        while (await rows.ReadAsync())
            all.Add(read(rows));
        return all;
    }
}
