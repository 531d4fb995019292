using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Stores;
using AkkaKv.Persistence.Sql.Hints;
using AkkaKv.Persistence.Sql.Placement;
using AkkaKv.Persistence.Sql.Tests.Hints;
using AkkaKv.Persistence.Sql.Tests.Support;
using AkkaKv.Storage;
using AkkaKv.Storage.Disk;
using Microsoft.Data.Sqlite;

namespace AkkaKv.Persistence.Sql.Tests.Placement;

/// <summary>Where a node's hints are, and that no change of the place leaves a hint behind.</summary>
public sealed class HintPlacementTests : IDisposable
{
    private static readonly (string, string)[] Sqlite = [("Akka:Hints", "sqlite")];

    private static readonly Address Requester = new(new NodeId("solo"), ActorRole.Hints, 0);

    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_node_finds_its_database_again_and_accepts_no_other()
    {
        await RunAsync(Sqlite);
        HintLocation.ReadFrom(_directory.Path).ShouldNotBeNull().Kind.ShouldBe("sqlite");
        File.Exists(Path.Combine(_directory.Path, "hints.db")).ShouldBeTrue();
        AkkaKv.Storage.Disk.PrivateFiles.IsShared(Path.Combine(_directory.Path, "hints.db")).ShouldBeFalse();
        await RunAsync(Sqlite);

        (await RefusalAsync([.. Sqlite, ("Akka:HintDatabase", _directory.DatabaseIn("other.db"))]))
            .ShouldContain("a database that has never held hints of this node");
        (await RefusalAsync(("Akka:Hints", "postgresql"), ("Akka:HintDatabase", "Host=nowhere")))
            .ShouldContain("says that hints are in a database of sqlite");
    }

    [Fact]
    public async Task Hints_in_the_database_are_not_left_behind()
    {
        await RunAsync(Sqlite);
        HintLocation location = HintLocation.ReadFrom(_directory.Path).ShouldNotBeNull();
        await StoreInDatabaseAsync(location, new byte[] { 1 });

        (await RefusalAsync()).ShouldContain("1 keys with hints for other nodes are in the database of sqlite");
        (await RefusalAsync(("Akka:HintDatabase", _directory.DatabaseIn("other.db"))))
            .ShouldContain("a database that has never held hints of this node");
        await StoreInDatabaseAsync(location, default);
        await RunAsync();
        HintLocation.ReadFrom(_directory.Path).ShouldBeNull();
        await RunAsync(Sqlite);
    }

    [Fact]
    public async Task Hints_in_the_log_are_not_left_behind()
    {
        await RunAsync();
        await WriteLogAsync(new StoreWriteRequest(HintRig.Key(1), new byte[] { 1 }, 1, Requester, StoreSpace.Hints));
        (await RefusalAsync(Sqlite)).ShouldContain("1 keys with hints for other nodes are in the log of");

        HintLocation.ReadFrom(_directory.Path).ShouldBeNull();
        await WriteLogAsync(new StoreRemoveRequest(HintRig.Key(1), 1, Requester, StoreSpace.Hints));
        await RunAsync(Sqlite);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task A_database_that_is_down_prevents_only_the_first_start()
    {
        (string, string)[] impatient = [.. Sqlite, ("Akka:HintDatabase", _directory.HintDatabase + ";Default Timeout=1")];
        await using var holder = new SqliteConnection(_directory.HintDatabase + ";Pooling=false");
        await holder.OpenAsync();
        await SqliteHintTests.ExecuteAsync(holder, "BEGIN EXCLUSIVE");
        (await RefusalAsync(impatient)).ShouldContain("The first start with Akka:Hints=sqlite needs the database");
        await SqliteHintTests.ExecuteAsync(holder, "ROLLBACK");
        await RunAsync(Sqlite);

        await SqliteHintTests.ExecuteAsync(holder, "BEGIN EXCLUSIVE");
        await RunAsync(impatient);
        _directory.Log.ShouldContain(line => line.Contains("The node starts without it", StringComparison.Ordinal));
        await SqliteHintTests.ExecuteAsync(holder, "ROLLBACK");
    }

    [Fact]
    public async Task Without_the_package_the_settings_and_the_directory_are_refused()
    {
        string[] advice = ["AkkaKv.Persistence.Sql", "WithAkkaKvSql()", "-p:WithSql=true"];
        AkkaKvConfigurationException settings = await Should.ThrowAsync<AkkaKvConfigurationException>(
            () => OpenWithoutPackageAsync([.. Sqlite, ("Akka:ShardState", "sqlite")]));
        settings.Reasons.Count.ShouldBe(2);
        settings.Reasons[0].ShouldContain("Akka:Hints=sqlite keeps hints in a database");
        settings.Reasons[1].ShouldContain("Akka:ShardState=sqlite keeps the shards' state in a database");
        settings.Reasons.ShouldAllBe(reason => advice.All(text => reason.Contains(text, StringComparison.Ordinal)));

        await RunAsync(Sqlite);
        StoreOpenException directory = await Should.ThrowAsync<StoreOpenException>(() => OpenWithoutPackageAsync());
        directory.Message.ShouldContain("says that the node's hints are in a database of sqlite");
        advice.ShouldAllBe(text => directory.Message.Contains(text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_node_that_cannot_take_its_port_releases_its_database_of_hints()
    {
        await RunAsync(Sqlite);
        using System.Net.Sockets.Socket held = AkkaKv.Cluster.Tests.Processes.FreePorts.Hold();
        var settings = _directory.OptionsOf(Sqlite).Settings;
        settings = settings with { Node = settings.Node with { PeerListen = (System.Net.IPEndPoint)held.LocalEndPoint! } };
        await Should.ThrowAsync<System.Net.Sockets.SocketException>(() => NodeOpening.OpenAsync(
            settings, SoloNode.SecurityOf(settings), new Sql.Hosting.SqlNodePersistence(), _directory.Write, isInProgram: true,
            store => Task.FromResult((store.Configuration, false))));
        await RunAsync(Sqlite);
    }

    [Fact]
    public void A_database_and_its_kind_must_fit()
    {
        Should.Throw<AkkaKvConfigurationException>(() => _directory.OptionsOf(("Akka:Hints", "postgresql")))
            .Message.ShouldContain("needs the connection string of the database in Akka:HintDatabase");
        Should.Throw<AkkaKvConfigurationException>(() => _directory.OptionsOf([.. Sqlite, ("Store:Kind", "memory")]))
            .Message.ShouldContain("found Store:Kind memory");
        Should.Throw<AkkaKvConfigurationException>(() => _directory.OptionsOf(("Akka:Hints", "oracle"))).Message.ShouldContain("oracle");
        HintsHocon.Of(_directory.OptionsOf().Settings).IsEmpty.ShouldBeTrue();
    }

    [Fact]
    public void A_location_file_that_cannot_be_read_is_refused()
    {
        var location = new HintLocation("sqlite", "akkakv-hints-1", 16);
        location.WriteTo(_directory.Path);
        HintLocation.ReadFrom(_directory.Path).ShouldBe(location);
        foreach (string damaged in new[] { "", "sqlite\n", "sqlite\nx\nmany\n", "\n\n\n", "sqlite\n\u00ff\n16\n", "sqlite\nx\n16\n\n" })
        {
            File.WriteAllText(Path.Combine(_directory.Path, HintLocation.FileName), damaged, System.Text.Encoding.Latin1);
            Should.Throw<StoreOpenException>(() => HintLocation.ReadFrom(_directory.Path)).Message.ShouldContain(HintLocation.FileName);
        }
    }

    private Task RunAsync(params (string Name, string Value)[] more) => SoloNode.RunAsync(_directory, more);

    private async Task<string> RefusalAsync(params (string Name, string Value)[] more) =>
        (await Should.ThrowAsync<AkkaKvConfigurationException>(() => RunAsync(more))).Message;

    private async Task OpenWithoutPackageAsync(params (string Name, string Value)[] more)
    {
        await using KvNode node = await SoloNode.OpenAsync(_directory, persistence: null, more);
    }

    // Into the journal of the node's first partition, as the node does; an empty record removes the key.
    private async Task StoreInDatabaseAsync(HintLocation location, ReadOnlyMemory<byte> record)
    {
        var hints = new SqlHintStore(new HintJournalPlan(location.Owner), location.Partitions, 1 << 20, static _ => { });
        var layer = new SqlHintLayer(HintRig.SystemOn(isSqlite: true, _directory.HintDatabase), hints);
        var done = new TaskCompletionSource<Message>(TaskCreationOptions.RunContinuationsAsynchronously);
        layer.Start((_, message) => done.TrySetResult(message), static _ => { });
        hints.Submit(0, record.IsEmpty
            ? new StoreRemoveRequest(HintRig.Key(1), 1, Requester, StoreSpace.Hints)
            : new StoreWriteRequest(HintRig.Key(1), record, 1, Requester, StoreSpace.Hints));
        ((StoreWriteResponse)await done.Task.WaitAsync(Waiting.Max)).Outcome.ShouldBe(StoreOutcome.Done);
        await layer.StopAsync();
    }

    private async Task WriteLogAsync(Message request)
    {
        var options = new StoreOptions { Node = "solo", Cluster = "akkakv", Time = TimeProvider.System, DrawId = static () => 7 };
        using LogStore store = LogStore.Open(_directory.Path, options, 1, static _ => 0);
        var written = new TaskCompletionSource<StoreCompletion>(TaskCreationOptions.RunContinuationsAsynchronously);
        IStorePort port = store.OpenPort(0, written.SetResult);
        port.Submit(request, static (_, _) => { });
        port.EndTurn();
        port.Complete(await written.Task.WaitAsync(Waiting.Max), static (_, _) => { });
    }
}
