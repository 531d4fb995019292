using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Query;
using AkkaKv.Api;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence;
using AkkaKv.Server.Tests.Purging;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>Imports and restores beside running persistent actors.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class JournalTests : IAsyncLifetime
{
    private const string Marker = ".akkakv-journal/";

    private readonly ScratchDirectory _files = new();
    private readonly List<ActorSystem> _systems = [];
    private LocalCluster _cluster = null!;

    private string Export => _files.File("all.jsonl");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_import_replaces_a_journal_only_on_request_and_stops_its_running_actors(bool isPiped)
    {
        IActorRef running = await ExportAsync();
        (await PersistAsync(running, "undone"), await PersistAsync(Start("later"), "undone")).ShouldBe(("exported undone", "undone"));
        string[] lines = await File.ReadAllLinesAsync(Export);

        (await ImportAsync(lines, isPiped)).Error.ShouldContain("repeat the command with --replace-journals");
        (await ImportAsync(lines, isPiped, "--replace-journals", "--dry-run")).Error.ShouldContain("would delete the present journal");
        (await PersistAsync(running, "kept")).ShouldBe("exported undone kept");
        CliRun replaced = await ImportAsync(lines, isPiped, "--replace-journals");

        replaced.Code.ShouldBe(0, replaced.Error);
        replaced.Error.ShouldContain("restart the processes");
        (await PersistAsync(running, "lost")).ShouldContain("Restart the process");
        (await PersistAsync(Start("a"), "new"), await PersistAsync(Start("later"), "new")).ShouldBe(("exported new", "new"));
    }

    [Fact]
    public async Task No_actor_recovers_from_an_interrupted_import_until_it_is_repeated()
    {
        await ExportAsync();
        string[] lines = await File.ReadAllLinesAsync(Export), cut = [.. lines.Where(line => !line.Contains("\"events/a\"", StringComparison.Ordinal)), "{"];

        (await ImportAsync(cut, isPiped: false, "--replace-journals")).Code.ShouldNotBe(0);
        (await PersistAsync(Start("a"), "kept")).ShouldBe("exported kept");
        (await ImportAsync(cut, isPiped: true, "--replace-journals")).Code.ShouldNotBe(0);
        (await PersistAsync(Start("a"), "lost")).ShouldContain("is being restored or imported");

        (await ImportAsync(lines, isPiped: false)).Code.ShouldBe(0);
        (await PersistAsync(Start("a"), "new")).ShouldBe("exported new");
    }

    [Fact]
    public async Task An_import_fails_if_an_actor_began_a_journal_in_its_bucket_before_the_markers_came()
    {
        string first = """{"bucket":"strong:journal.akkakv","key":"first","siblings":[{"value":"x"}]}""";
        string marker = $$"""{"bucket":"strong:journal.akkakv","key":"{{Marker}}0","siblings":[{"value":"ready "}]}""";
        var input = new System.IO.Pipelines.Pipe();
        Task<CliRun> import = Task.Run(() => CliRun.RunAsync(
            ["import", "-", "-e", _cluster.Url], time: TimeProvider.System, adjust: terminal => terminal with { In = input.Reader.AsStream() }));

        // A repeated key ends a batch, and the filler ends what the import reads ahead.
        string filler = $$"""{"bucket":"b","key":"k","siblings":[{"value":"{{new string('v', 200_000)}}"}]}""";
        await input.Writer.WriteAsync(Encoding.UTF8.GetBytes($"{first}\n{filler}\n{filler}\n{filler}\n"));
        await Wait.UntilAsync("the first key is written", async () => (await _cluster.Node.GetAsync(EntryKey.FromText("strong:journal.akkakv", "first"))).Value.Found);
        (await PersistAsync(Start("a"), "early")).ShouldBe("early");
        await input.Writer.WriteAsync(Encoding.UTF8.GetBytes(marker));
        await input.Writer.CompleteAsync();

        (await import).Error.ShouldContain("is damaged and stays closed");
        (await PersistAsync(Start("a"), "lost")).ShouldContain("is being restored or imported");
    }

    [Fact]
    public async Task A_restore_stops_the_actors_of_a_journal_that_is_younger_than_its_backup()
    {
        await _cluster.RunAsync("put", "k", "v");
        await _cluster.RunAsync("backup", "create", "--to", _files.File("backups"));
        IActorRef running = Start("a");
        (await PersistAsync(running, "undone")).ShouldBe("undone");

        (await _cluster.RunAsync("restore", _files.File("backups"), "--delete-others")).ShouldContain("restart the processes");

        (await PersistAsync(running, "lost")).ShouldContain("Restart the process");
        (await PersistAsync(Start("a"), "new")).ShouldBe("new");
    }

    [Theory]
    [InlineData("import", "copy.jsonl")]
    [InlineData("restore", "backups")]
    [Trait(Tier.Name, Tier.Full)]
    public async Task Without_flags_only_a_journal_that_would_be_mixed_is_left_out(string command, string source)
    {
        await PersistAsync(Start("a"), "saved");
        await _systems[0].Terminate();
        await _cluster.RunAsync("put", "k", "v");
        await _cluster.RunAsync("export", _files.File("copy.jsonl"));
        await _cluster.RunAsync("backup", "create", "--to", _files.File("backups"));

        await _cluster.RunAsync(command, _files.File(source));
        (await PersistAsync(Start("a"), "new"), await PersistAsync(Start("later"), "new")).ShouldBe(("saved new", "new"));

        await _cluster.RunAsync("del", "k");
        CliRun partly = await _cluster.TryAsync(command, _files.File(source));
        partly.Code.ShouldBe(7, partly.Error);
        partly.Error.ShouldContain("the journal in strong:journal.akkakv is left out");
        await _cluster.RunAsync("get", "k");
        (await PersistAsync(Start("a"), "kept")).ShouldBe("saved new kept");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task After_an_erasure_and_a_purge_no_file_and_no_new_backup_has_the_events()
    {
        (IActorRef erased, IActorRef kept) = (Start("erased"), Start("kept"));
        for (int number = 0; number < 300; number++)
            await Task.WhenAll(PersistAsync(erased, MarkedValues.Of("event") + new string('x', number)), PersistAsync(kept, MarkedValues.Of("other")));
        await _systems[0].Terminate();
        await _systems[1].ReadJournalFor<AkkaKvReadJournal>(AkkaKvReadJournal.Identifier).EraseAsync(["erased"]);
        MarkedValues.FoundIn(_cluster.DataDirectory, ["event", "other"]).ShouldBe(["event", "other"]);

        await _cluster.RunAsync("purge");

        MarkedValues.FoundIn(_cluster.DataDirectory, ["event", "other"]).ShouldBe(["other"]);
        await _cluster.RunAsync("backup", "create", "--to", _files.File("backups"));
        MarkedValues.FoundIn(_files.File("backups"), ["event", "other"]).ShouldBe(["other"]);
    }

    public async ValueTask InitializeAsync() => _cluster = await LocalCluster.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_systems.Select(system => system.Terminate()));
        await _cluster.DisposeAsync();
        _files.Dispose();
    }

    private static Task<string> PersistAsync(IActorRef actor, string text) => actor.Ask<string>(text, Wait.Long);

    private async Task<IActorRef> ExportAsync()
    {
        IActorRef running = Start("a");
        (await PersistAsync(running, "exported")).ShouldBe("exported");
        (await _cluster.RunAsync("export", Export)).ShouldContain("the export is of one instant");
        return running;
    }

    private Task<CliRun> ImportAsync(string[] lines, bool isPiped, params string[] options)
    {
        string text = string.Join('\n', lines);
        return CliRun.RunAsync(
            ["import", isPiped ? "-" : _files.Write("in.jsonl", text), .. options, "-e", _cluster.Url], Encoding.UTF8.GetBytes(text), time: TimeProvider.System);
    }

    // Each actor has its own process.
    private IActorRef Start(string id)
    {
        _systems.Add(ActorSystem.Create("program", BootstrapSetup.Create()
            .WithConfig(ConfigurationFactory.ParseString("akka.loglevel = off").WithFallback(new AkkaKvPersistenceOptions().ToConfig()))
            .And(new AkkaKvPersistenceSetup(_ => _cluster.Node))));
        return _systems[^1].ActorOf(Props.Create(() => new Supervisor(id)));
    }

    /// <summary>Replies with the entity's events, or with the failure of its recovery or its write.</summary>
    private sealed class Supervisor : ReceiveActor
    {
        public Supervisor(string id) => Receive<string>(text =>
        {
            IActorRef caller = Sender;
            if (!Context.GetChildren().Any(child => child.Path.Name == id))
                Context.ActorOf(Props.Create(() => new Entity(id, caller)), id);
            Context.Child(id).Forward(text);
        });
    }

    private sealed class Entity : ReceivePersistentActor
    {
        private readonly IActorRef _firstCaller;

        public Entity(string id, IActorRef firstCaller)
        {
            (PersistenceId, _firstCaller, var events) = (id, firstCaller, new List<string>());
            Recover<string>(events.Add);
            Command<string>(text => Persist(text, _ =>
            {
                events.Add(text);
                Sender.Tell(string.Join(' ', events));
            }));
        }

        public override string PersistenceId { get; }

        protected override void OnRecoveryFailure(Exception reason, object? message = null) => _firstCaller.Tell(reason.Message);

        protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => Sender.Tell(cause.Message);
    }
}
