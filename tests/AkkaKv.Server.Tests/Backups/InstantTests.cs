using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Security;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;
using AkkaKv.Tests.Shared;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>Backups and exports of one instant, by the command line and by a program.</summary>
public sealed class InstantTests(ITestOutputHelper output) : IDisposable
{
    private readonly ScratchDirectory _files = new();

    private string Backups => _files.File("backups");

    public void Dispose() => _files.Dispose();

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public Task Exports_under_load_have_the_right_total_and_whole_histories() => CheckUnderLoadAsync(3, 3, ["export"], "import");

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task Backups_of_five_nodes_under_load_restore_into_three() => CheckUnderLoadAsync(5, 5, ["backup", "create", "--to"], "restore");

    [Fact]
    public async Task A_backup_is_of_one_instant_with_one_member_down_and_is_less_only_on_request()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(nodes: 3);
        await cluster.StopLastAsync();
        foreach (IAkkaKvNode node in cluster.Nodes)
            await Wait.UntilAsync("the member is missed", async () => (await node.RingAsync()).Value.Members.Any(member => !member.Reachable));
        await cluster.RunAsync("put", "k", "v");
        string[] create = ["backup", "create", "--to", Backups], alone = [.. create, "--without", "n1", "--without", "n2"];

        (await cluster.RunAsync([.. create, "--without-unreachable"])).ShouldMatch(@"(?s)values of 1 keys.*without n2\s+it is of one instant");
        (await cluster.RunAsync([.. alone, "--best-effort"])).ShouldContain("it is not of one instant");
        (await cluster.TryAsync(alone)).Code.ShouldBe(5);
        await Should.ThrowAsync<AkkaKvUnavailableException>(() => cluster.Api.BackupAsync(Backups, new BackupOptions { Without = ["n1", "n2"] }));
        (await cluster.RunAsync("export", "-")).ShouldMatch("(?s)the export is of one instant.*exported 1 keys");

        // The absent member may have acknowledged a write of this bucket alone.
        await cluster.RunAsync("bucket", "set", "quick", "--w", "1");
        (await cluster.TryAsync([.. create, "--without", "n2"])).Error.ShouldContain("leave out 0 members");

        (await cluster.RunAsync("backup", "list", Backups)).ShouldMatch(@"2 of 3.*yes\s+.*1 of 3.*no\s*$");
    }

    [Fact]
    public async Task A_node_continues_without_the_coordinator_of_a_cut_and_reports_that()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        var pause = new BackupOrder(BackupAction.Pause, [], "cut");
        (await cluster.Node.OwnBackups.ServeAsync(pause)).Error.ShouldBeNull();

        (await cluster.RedisAsync("SET k v")).ShouldBe("+OK +OK ");

        (await cluster.Node.OwnBackups.ServeAsync(pause with { Action = BackupAction.Resume })).Error!.Detail.ShouldContain("has continued");
        (await cluster.Node.BackupAsync(Backups)).IsInstant.ShouldBeTrue();
    }

    [Fact]
    public async Task Members_without_a_URL_are_backed_up_and_are_shown_as_ready()
    {
        await using LocalCluster cluster = await LocalCluster.StartEmbeddedAsync(nodes: 3);
        await cluster.RedisAsync(LocalCluster.CommandOf("SET", "k", new string('v', 200_000)));
        (await cluster.RunAsync("backup", "create", "--to", Backups)).ShouldContain("it is of one instant");
        (await cluster.RunAsync("status")).ShouldMatch("(?s)The last good backup began.*3 of 3 nodes are ready");
        cluster.Requests.Clear();

        BackupResult made = await cluster.Nodes[2].BackupAsync(Backups, new BackupOptions { Keep = 1 });
        await cluster.RedisAsync("MSET k wrong later wrong");
        RestoreResult restored = await cluster.Nodes[1].RestoreAsync(Backups, new RestoreOptions { DeleteOthers = true });

        Directory.GetDirectories(Backups).ShouldBe([made.Folder]);
        (restored.Written, restored.Failed, restored.Deleted).ShouldBe((1, 0, 1));
        (await cluster.RedisAsync("STRLEN k", "EXISTS later")).ShouldBe(":200000 :0 +OK ");
        cluster.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task The_age_of_the_last_backup_outlives_a_restart_and_an_export_is_no_backup()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        await cluster.RunAsync("export", _files.File("all"));
        (await cluster.RunAsync("status")).ShouldNotContain("good backup");
        Directory.GetFileSystemEntries(Path.GetDirectoryName(Backups)!).ShouldBe([_files.File("all")]);

        (await cluster.Node.OwnBackups.ServeAsync(new BackupOrder(BackupAction.Confirm, [], AgeMillis: 30 * 3_600_000))).Error.ShouldBeNull();
        (await cluster.RunAsync("status")).ShouldContain("The last good backup began 1d 6h ago.");
        await cluster.RestartAsync();

        string age = (await cluster.Node.HealthAsync()).Value.Store["backupAgeSeconds"];
        (long.Parse(age, CultureInfo.InvariantCulture) / 3_600).ShouldBe(30);
    }

    [Fact]
    public async Task A_program_restores_the_users_of_a_secure_cluster()
    {
        using TestAccess authority = await TestAccess.StartAsync();
        await using LocalCluster old = await LocalCluster.StartAsync(authority: authority.PathOf("own"));
        await using LocalCluster fresh = await LocalCluster.StartAsync(authority: authority.PathOf("own"));
        ILogin admin = (await old.Access.LoginAsync("admin", TestAccess.Password, TestAccess.Source, default)).Value;
        await old.Access.Admin.ChangeAsync(admin, new(AccessAction.SetUser, "ann") { Password = TestAccess.Password, Roles = ["admin"] }, TestAccess.Source);
        await old.Api.BackupAsync(Backups);

        RestoreResult restored = await fresh.Api.RestoreAsync(Backups);

        (restored.Users, restored.Numbers).ShouldBe((true, true));
        (await fresh.Access.LoginAsync("ann", TestAccess.Password, TestAccess.Source, default)).Error.ShouldBeNull();
    }

    private async Task CheckUnderLoadAsync(int nodes, int copies, string[] save, string load)
    {
        (int seed, var acknowledged) = (Random.Shared.Next(), new List<int[]>());
        output.WriteLine($"seed {seed}");
        await using (LocalCluster source = await LocalCluster.StartAsync(nodes))
        {
            await using LiveLoad clients = await LiveLoad.StartAsync(source, seed);
            await Wait.UntilAsync("all actors have persisted", () => clients.Persisted.Min() > 20);
            for (int copy = 0; copy < copies; copy++)
            {
                acknowledged.Add(clients.Persisted);
                await source.RunAsync([.. save, _files.File($"{copy}")]);
            }
        }

        foreach ((int copy, int[] before) in acknowledged.Index())
        {
            await using LocalCluster target = await LocalCluster.StartAsync(nodes: 3);
            await target.RunAsync(load, _files.File($"{copy}"));
            await LiveLoad.CheckAsync(target, before);
        }
    }
}
