using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>Continuous backups, and restores to a time.</summary>
public sealed class FollowTests : IDisposable
{
    private const int Usage = 2;
    private const int Damaged = 10;

    private readonly ScratchDirectory _files = new();

    private string Backups => _files.File("backups");

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task A_restore_goes_back_to_a_time_for_one_bucket_or_for_all()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(nodes: 3);
        await using var follower = new RunningFollower(cluster, Backups);
        await follower.NextInstantAsync();
        await cluster.RedisAsync("SET k good", "SELECT 16", "SET k good");
        DateTimeOffset good = await follower.NextInstantAsync();
        await cluster.RedisAsync("MSET k bad later bad", "SELECT 16", "SET k bad");
        await follower.NextInstantAsync();
        string[] restore = ["restore", Backups, "--delete-others", "--at", good.ToOffset(TimeSpan.FromHours(2)).ToString("O")];

        (await cluster.RunAsync([.. restore, "--dry-run"])).ShouldMatch("(?s)restoring the instant.*1 others would be deleted");
        (await ValuesAsync()).ShouldBe("*2 $3 bad $3 bad +OK $3 bad +OK ");
        await cluster.RunAsync([.. restore, "--bucket", "db0"]);
        (await ValuesAsync()).ShouldBe("*2 $4 good $-1 +OK $3 bad +OK ");
        (await cluster.RunAsync(restore)).ShouldNotContain("warning");
        (await ValuesAsync()).ShouldBe("*2 $4 good $-1 +OK $4 good +OK ");

        (await cluster.RunAsync("status")).ShouldMatch("(?s)The last good backup began.*The continuous backup is .*s behind");
        (await cluster.RunAsync("backup", "verify", Backups)).ShouldMatch("(?s)is verified, with the records of all.*COVERED FROM");
        Directory.GetDirectories(Backups).ShouldHaveSingleItem();

        Task<string> ValuesAsync() => cluster.RedisAsync("MGET k later", "SELECT 16", "GET k");
    }

    [Fact]
    public async Task A_program_follows_members_without_a_URL_and_a_dead_one_is_left_out()
    {
        await using LocalCluster cluster = await LocalCluster.StartEmbeddedAsync(nodes: 3);
        await using var follower = new RunningFollower(cluster.Api, Backups);
        await follower.NextInstantAsync();
        await cluster.RedisAsync(LocalCluster.CommandOf("SET", "k", new string('v', 200_000)));
        DateTimeOffset whole = await follower.NextInstantAsync();

        await cluster.StopLastAsync();
        await Wait.UntilAsync("a write succeeds without the member", async () => await cluster.RedisAsync("SET k short") == "+OK +OK ");
        DateTimeOffset without = await follower.NextInstantAsync();

        await Wait.UntilAsync("the missing member is reported", () => follower.Text.Contains(", without n2", StringComparison.Ordinal));
        (await cluster.Api.RestoreAsync(Backups, new RestoreOptions { At = whole })).At.ShouldBe(whole);
        (await cluster.RedisAsync("STRLEN k")).ShouldBe(":200000 +OK ");
        await cluster.Api.RestoreAsync(Backups, new RestoreOptions { At = without });
        (await cluster.RedisAsync("GET k")).ShouldBe("$5 short +OK ");
        cluster.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task No_instant_is_added_without_a_member_that_may_have_acknowledged_a_write_alone()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(nodes: 3);
        await cluster.RunAsync("bucket", "set", "quick", "--w", "1");
        await using var follower = new RunningFollower(cluster.Api, Backups);
        await follower.NextInstantAsync();

        await cluster.StopLastAsync();

        await Wait.UntilAsync("the gap is reported", () => follower.Text.Contains("may be only on n2", StringComparison.Ordinal));
        follower.Text.ShouldNotContain("without n2");
    }

    [Fact]
    public async Task A_follower_continues_its_base_after_its_own_restart_and_after_that_of_the_nodes()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        await using (var first = new RunningFollower(cluster, Backups))
        {
            await Wait.UntilAsync("the node knows an instant", async () => await HasLagAsync(cluster));
            CliRun second = await cluster.TryAsync("backup", "follow", "--to", Backups);
            (second.Code, second.Error.Contains("in use by another follower", StringComparison.Ordinal)).ShouldBe((Usage, true));
        }

        string folder = Directory.GetDirectories(Backups).Single();
        Directory.CreateDirectory(Path.Combine(Backups, "20300131T120000.000Z-follow", "n0"));
        await cluster.RedisAsync("SET k meanwhile");
        await cluster.RestartAsync();
        (await HasLagAsync(cluster)).ShouldBeTrue();

        // The node has another port now, so the follower reads through the relay.
        await using (var again = new RunningFollower(cluster, Backups))
            await again.NextInstantAsync();

        Directory.GetDirectories(Backups).ShouldBe([folder]);
        await cluster.RedisAsync("SET k lost");
        await cluster.RunAsync("restore", Backups);
        (await cluster.RedisAsync("GET k")).ShouldBe("$9 meanwhile +OK ");
    }

    [Fact]
    public async Task The_folder_grows_with_the_bytes_written_and_damage_in_them_is_found()
    {
        const int ValueBytes = 100_000;
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        await WriteAsync("old", 100);
        await using (var follower = new RunningFollower(cluster, Backups))
        {
            await follower.NextInstantAsync();
            long withBase = FolderBytes();
            for (int round = 0; round < 5; round++)
            {
                await WriteAsync($"new{round}", 20);
                await follower.NextInstantAsync();
            }

            // A store has each ordered write twice: in its entry of the replicated log, and under its key.
            (FolderBytes() - withBase).ShouldBeInRange(2 * 100 * ValueBytes, 2 * 101 * ValueBytes);
        }

        using (FileStream tail = File.OpenWrite(Directory.GetFiles(Backups, "*.tail", SearchOption.AllDirectories).Min()!))
            tail.Write("damage"u8);
        (await cluster.TryAsync("backup", "verify", Backups)).Code.ShouldBe(Damaged);
        (await cluster.TryAsync("restore", Backups)).Code.ShouldBe(Damaged);

        long FolderBytes() => new DirectoryInfo(Backups).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);

        Task WriteAsync(string prefix, int keys) => cluster.RedisAsync(
            [.. Enumerable.Range(0, keys).Select(key => LocalCluster.CommandOf("SET", $"{prefix}-{key}", new string('v', ValueBytes)))]);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task Old_bases_are_deleted_but_no_instant_within_the_limit_and_no_scheduled_backup()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        string scheduled = (await cluster.Api.BackupAsync(Backups)).Folder;
        await using (var follower = new RunningFollower(cluster, Backups, "100ms", "--keep-for", "1s"))
        {
            await follower.NextInstantAsync();
            string first = Directory.GetDirectories(Backups, "*-follow").Min()!;
            await Wait.UntilAsync("the first base is deleted", () => !Directory.Exists(first));
        }

        (DateTimeOffset From, DateTimeOffset To)[] periods = await RunningFollower.PeriodsAsync(Backups);
        periods[0].From.ShouldBeLessThan(periods[^1].To.AddSeconds(-1));
        (await cluster.Api.BackupAsync(Backups, new BackupOptions { Keep = 1 })).Deleted.ShouldBe([scheduled]);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task Old_bases_are_deleted_also_while_no_instant_is_possible_and_the_last_one_stays()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(nodes: 3);
        await cluster.RunAsync("bucket", "set", "quick", "--w", "1");
        await using var follower = new RunningFollower(cluster, Backups, "100ms", "--keep-for", "1s");
        await follower.NextInstantAsync();
        await Wait.UntilAsync("there are two bases", async () => (await RunningFollower.PeriodsAsync(Backups)).Length > 1);

        await cluster.StopLastAsync();

        await Wait.UntilAsync("one base is left", () => Directory.GetDirectories(Backups).Length == 1);
        await cluster.RunAsync("backup", "verify", Backups);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task After_a_purge_one_new_base_follows_without_a_lost_log_and_lacks_the_deleted_value()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(nodes: 3);
        await using (var follower = new RunningFollower(cluster.Api, Backups))
        {
            await follower.NextInstantAsync();
            await cluster.RedisAsync("SET kept v", "SET k MARKED-VALUE");
            await cluster.RedisAsync("DEL k");

            await cluster.RunAsync("purge");

            await Wait.UntilAsync("a second base has begun", () => Directory.GetDirectories(Backups).Length > 1);
            string second = Directory.GetDirectories(Backups).Max()!;
            await Wait.UntilAsync("it gets the instants", () => follower.Text.Contains($"to {second}", StringComparison.Ordinal));
            await follower.NextInstantAsync();
            follower.Text.ShouldContain("has purged its files");
            follower.Text.ShouldNotContain("does not continue");
        }

        Directory.GetDirectories(Backups).Order().Select(HasMark).ShouldBe([true, false]);
        await cluster.RedisAsync("DEL kept");
        await cluster.RunAsync("restore", Backups);
        (await cluster.RedisAsync("MGET kept k")).ShouldBe("*2 $1 v $-1 +OK ");

        static bool HasMark(string folder) => Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
            .Any(file => File.ReadAllBytes(file).AsSpan().IndexOf("MARKED-VALUE"u8) >= 0);
    }

    [Fact]
    public async Task A_follower_whose_base_was_moved_away_makes_a_new_one()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        await using var follower = new RunningFollower(cluster.Api, Backups);
        await follower.NextInstantAsync();

        Directory.Move(Directory.GetDirectories(Backups).Single(), _files.File("away"));

        await follower.NextInstantAsync();
        await cluster.RunAsync("backup", "verify", Backups);
    }

    [Fact]
    public async Task Invalid_options_are_refused()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        string[] follow = ["backup", "follow", "--to", Backups];

        (await cluster.TryAsync([.. follow, "--interval", "2m"])).Error.ShouldContain("--interval must be from 100ms to 1m; found 2m");
        (await cluster.TryAsync([.. follow, "--keep-for", "1s"])).Error.ShouldContain("--keep-for must be at least the interval");
    }

    [Fact]
    public async Task A_whole_backup_counts_as_an_instant_and_a_time_that_none_covers_is_refused_with_the_nearest()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        await cluster.RedisAsync("SET early v");
        await using (var follower = new RunningFollower(cluster, Backups))
            await follower.NextInstantAsync();
        await cluster.RedisAsync("SET later v");
        await cluster.RunAsync("backup", "create", "--to", Backups);
        await cluster.RedisAsync("SET wrong v");
        string[] restore = ["restore", Backups, "--delete-others", "--at"];

        CliRun refused = await cluster.TryAsync([.. restore, DateTimeOffset.UtcNow.AddMinutes(1).ToString("O")]);
        (refused.Code, await cluster.RedisAsync("EXISTS early later wrong")).ShouldBe((Usage, ":3 +OK "));
        string nearest = refused.Error.Split("For the nearest, give --at ")[1].Trim();

        string later = DateTimeOffset.Parse(nearest, CultureInfo.InvariantCulture).AddSeconds(10).ToString("O");
        (await cluster.RunAsync([.. restore, later])).ShouldContain($"restoring the instant {nearest}");
        (await cluster.RedisAsync("MGET early later wrong")).ShouldBe("*3 $1 v $1 v $-1 +OK ");
    }

    [Fact]
    public async Task A_time_that_only_the_lost_cluster_covers_is_restored_after_the_follower_has_begun_a_base_of_the_new_one()
    {
        DateTimeOffset before;
        await using (LocalCluster lost = await LocalCluster.StartAsync())
        {
            await lost.RedisAsync("SET k v");
            await using var follower = new RunningFollower(lost, Backups);
            before = await follower.NextInstantAsync();
        }

        await using LocalCluster fresh = await LocalCluster.StartAsync();
        await using var restarted = new RunningFollower(fresh, Backups);
        await restarted.NextInstantAsync();

        (await fresh.TryAsync("restore", Backups)).Error.ShouldContain("several clusters");
        await fresh.RunAsync("restore", Backups, "--at", before.ToString("O"));
        (await fresh.RedisAsync("GET k")).ShouldBe("$1 v +OK ");
        (await fresh.RunAsync("backup", "verify", Backups)).Split("is verified").Length.ShouldBe(3);
    }

    [Fact]
    public async Task Where_a_lock_does_not_hold_a_second_follower_makes_its_own_base_and_the_first_one_stops()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        Task<CliRun> first = cluster.TryAsync("backup", "follow", "--to", Backups, "--interval", "100ms");
        await Wait.UntilAsync("the node knows an instant", async () => await HasLagAsync(cluster));

        // As on another machine, the second follower's lock does not meet that of the first.
        File.Move(Path.Combine(Backups, "lock"), _files.File("lock"));
        await using (var second = new RunningFollower(cluster, Backups))
        {
            CliRun stopped = await first;
            (stopped.Code, stopped.Error.Contains("another follower has taken over", StringComparison.Ordinal)).ShouldBe((Usage, true));
            await second.NextInstantAsync();
        }

        (await cluster.RunAsync("backup", "verify", Backups)).Split("is verified").Length.ShouldBe(3);
    }

    [Fact]
    public async Task The_status_the_doctor_and_the_overview_all_warn_of_a_follower_that_is_behind()
    {
        const string Problem = "The continuous backup is 10m";
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        (await cluster.Node.OwnBackups.ServeAsync(new BackupOrder(BackupAction.ConfirmInstant, [], AgeMillis: 600_000))).Error.ShouldBeNull();
        using var client = AkkaKvClient.Connect(new Uri(cluster.Url));

        string status = await cluster.RunAsync("status");
        (status.Split(Problem).Length - 1, status.Contains($"! {Problem}", StringComparison.Ordinal)).ShouldBe((1, true));
        (await cluster.RunAsync("doctor", "--to", _files.File("report"))).ShouldContain($"warning: {Problem}");
        (await client.OverviewAsync(default)).Value.Problems.ShouldContain(one => one.Text.StartsWith(Problem, StringComparison.Ordinal));
    }

    private static async Task<bool> HasLagAsync(LocalCluster cluster) =>
        (await cluster.Node.HealthAsync()).Value.Store.ContainsKey("backupLagSeconds");
}
