using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Query;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Buckets;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;
using AkkaKv.Persistence;
using AkkaKv.Server.Tests.Purging;
using Microsoft.Extensions.Logging.Abstractions;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>Imports and restores beside running persistent actors.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class JournalTests : IAsyncLifetime
{
    private const string Journal = "strong:journal.akkakv";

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
        (await ImportAsync(lines, isPiped, "--replace-journals", "--dry-run")).Out.ShouldContain($"journal in {Journal}, and replace it");
        (await PersistAsync(running, "kept")).ShouldBe("exported undone kept");
        CliRun replaced = await ImportAsync(lines, isPiped, "--replace-journals");

        replaced.Code.ShouldBe(0, replaced.Error);
        replaced.Error.ShouldContain("restart the processes");
        (await PersistAsync(running, "lost")).ShouldContain("Restart the process");
        (await PersistAsync(Start("a"), "new"), await PersistAsync(Start("later"), "new")).ShouldBe(("exported new", "new"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Half_an_export_leaves_a_journal_as_it_is(bool isPiped)
    {
        IActorRef running = await ExportAsync();
        string[] lines = await File.ReadAllLinesAsync(Export);

        (await ImportAsync(lines[..^1], isPiped, "--replace-journals")).Code.ShouldBe(2);

        (await PersistAsync(running, "kept"), await PersistAsync(Start("a"), "too")).ShouldBe(("exported kept", "exported kept too"));
    }

    [Fact]
    public async Task An_export_that_has_left_out_keys_does_not_replace_a_journal()
    {
        IActorRef running = await ExportAsync();
        await PersistAsync(Start("missed"), "kept");
        string[] lines = [.. (await File.ReadAllLinesAsync(Export)).Select(line => line.Replace("\"failed\":0", "\"failed\":1", StringComparison.Ordinal))];

        CliRun refused = await ImportAsync(lines, isPiped: false, "--replace-journals");

        refused.Error.ShouldContain("the copy is not whole");
        (refused.Code, await PersistAsync(running, "new")).ShouldBe((2, "exported new"));
    }

    [Fact]
    public async Task No_actor_recovers_from_an_interrupted_restore_until_it_is_repeated()
    {
        await PersistAsync(Start("a"), "saved");
        string backup = (await _cluster.Api.BackupAsync(_files.File("backups"))).Folder;
        var last = EntryKey.FromText(Journal, JournalMarker.KeyOf(JournalMarker.Copies - 1));
        using var stop = new CancellationTokenSource();
        string[] restore = ["restore", backup, "--delete-others", "-e", _cluster.Url];

        // The restore's first timer after its last marker is its wait for the running actors.
        var clock = new OnTimer(() =>
        {
            if (_cluster.Node.GetAsync(last).AsTask().GetAwaiter().GetResult().Value.Siblings[0].Value.Span.StartsWith("replacing"u8))
                _ = stop.CancelAsync();
        });
        (await CliRun.RunAsync(restore, time: clock, cancellation: stop.Token)).Code.ShouldNotBe(0);

        (await PersistAsync(Start("a"), "lost")).ShouldContain("is being restored or imported");

        await _cluster.RunAsync(restore[..3]);
        (await PersistAsync(Start("a"), "new")).ShouldBe("saved new");
    }

    [Fact]
    public async Task A_restore_fails_if_an_actor_has_begun_a_journal_in_a_bucket_that_it_writes()
    {
        await using LocalCluster old = await LocalCluster.StartAsync();
        await old.RunAsync("put", "first", "x", "-b", Journal);
        string backup = (await old.Api.BackupAsync(_files.File("backups"))).Folder;
        var afterPlan = new OnLine("plan: raise", () => PersistAsync(Start("a"), "early").GetAwaiter().GetResult().ShouldBe("early"));

        Exception? failure = await Record.ExceptionAsync(() => _cluster.Api.RestoreAsync(backup, progress: afterPlan));

        failure.ShouldNotBeNull().Message.ShouldContain("is damaged and stays closed");
        (await PersistAsync(Start("a"), "lost")).ShouldContain("is being restored or imported");
    }

    [Fact]
    public async Task A_restore_that_would_let_a_projection_count_events_twice_is_refused_before_any_write()
    {
        IActorRef running = Start("a");
        using var projection = new Counting(_systems[0], _cluster.Node);
        await projection.StartAsync(CancellationToken.None);
        await CountAsync(events: 1, total: 1);
        await _cluster.RunAsync("backup", "create", "--to", _files.File("backups"));
        await CountAsync(events: 5, total: 6);

        CliRun refused = await _cluster.TryAsync("restore", _files.File("backups"));

        (refused.Code, refused.Error.Contains($"the journal in {Journal} has other events", StringComparison.Ordinal)).ShouldBe((2, true), refused.Error);
        await CountAsync(events: 1, total: 7);
        await projection.StopAsync(CancellationToken.None);

        async Task CountAsync(int events, long total)
        {
            for (int number = 0; number < events; number++)
                await PersistAsync(running, "event");
            await Wait.UntilAsync("the projection has all events", async () => await projection.GetLagAsync() == TimeSpan.Zero);
            (await projection.Counts.GetAsync("a")).ShouldBe(total);
        }
    }

    [Fact]
    public async Task A_journal_is_not_replaced_beside_an_offset_that_its_copy_lacks()
    {
        IBucket<long> offsets = _cluster.Api.Bucket<long>("strong:projections");
        await offsets.PutAsync("idle", 1);
        IActorRef running = await ExportAsync();
        await _cluster.RunAsync("backup", "create", "--to", _files.File("backups"));
        await offsets.PutAsync("later", 2);
        string[][] commands = [["import", Export, "--replace-journals"], ["restore", _files.File("backups"), "--bucket", Journal, "--delete-others"]];

        foreach (string[] command in commands)
        {
            CliRun refused = await _cluster.TryAsync(command);
            refused.Code.ShouldBe(2, refused.Error);
            refused.Error.ShouldContain("the offsets strong:projections/later stay");
        }

        (await PersistAsync(running, "kept")).ShouldBe("exported kept");
        await offsets.DeleteAsync("later");
        foreach (string[] command in commands)
            await _cluster.RunAsync([.. command, "--dry-run"]);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task An_event_after_the_plan_refuses_a_restore_before_it_changes_a_setting()
    {
        await PersistAsync(Start("a"), "saved");
        await _systems[0].Terminate();
        await _cluster.RunAsync("bucket", "set", "empty", "--ttl", "1h");
        string backup = (await _cluster.Api.BackupAsync(_files.File("backups"))).Folder;
        await _cluster.RunAsync("bucket", "set", "empty", "--ttl", "2h");
        var afterPlan = new OnLine("plan: change bucket empty", () => PersistAsync(Start("a"), "late").GetAwaiter().GetResult());

        Exception? failure = await Record.ExceptionAsync(() => _cluster.Api.RestoreAsync(backup, progress: afterPlan));

        failure.ShouldNotBeNull().Message.ShouldMatch("has other events.*Nothing was changed");
        (await _cluster.Api.Buckets.GetAsync("empty")).Value.Settings!.DefaultTtl.ShouldBe(TimeSpan.FromHours(2));
        (await PersistAsync(Start("a"), "new")).ShouldBe("saved late new");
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
    public async Task Without_flags_an_unchanged_journal_is_written_and_a_changed_one_refuses_all(string command, string source)
    {
        await PersistAsync(Start("a"), "saved");
        await _systems[0].Terminate();
        await _cluster.RunAsync("put", "k", "v");
        await _cluster.RunAsync("export", _files.File("copy.jsonl"));
        await _cluster.RunAsync("backup", "create", "--to", _files.File("backups"));

        await _cluster.RunAsync(command, _files.File(source));
        (await PersistAsync(Start("a"), "new"), await PersistAsync(Start("later"), "new")).ShouldBe(("saved new", "new"));

        await _cluster.RunAsync("del", "k");
        CliRun refused = await _cluster.TryAsync(command, _files.File(source));
        refused.Code.ShouldBe(2, refused.Error);
        refused.Error.ShouldContain($"the journal in {Journal} has other events");
        (await _cluster.TryAsync("get", "k")).Code.ShouldBe(1);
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

    private sealed class OnTimer(Action act) : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            act();
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }

    private sealed class OnLine(string start, Action act) : IProgress<string>
    {
        public void Report(string value)
        {
            if (value.StartsWith(start, StringComparison.Ordinal))
                act();
        }
    }

    private sealed class Counting(ActorSystem system, IAkkaKvClient client)
        : ProjectionService(system, client, new ProjectionOptions("counts"), NullLogger.Instance)
    {
        public IBucket<long> Counts { get; } = client.Bucket<long>("strong:counts");

        protected override Task HandleAsync(EventEnvelope envelope, KvTransaction transaction, CancellationToken cancellationToken) =>
            transaction.UpdateAsync(Counts, envelope.PersistenceId, count => count + 1);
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
