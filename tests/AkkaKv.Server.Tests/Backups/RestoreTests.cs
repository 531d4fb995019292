using System.Security.Cryptography.X509Certificates;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Core.Ring;
using AkkaKv.Tests.Shared;

namespace AkkaKv.Server.Tests.Backups;

public sealed class RestoreTests(ITestOutputHelper output) : IDisposable
{
    private static readonly EntryKey Sequence = EntryKey.FromText("strong:sequences", "orders");

    private readonly ScratchDirectory _files = new();

    private string Backups => _files.File("backups");

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task A_new_cluster_takes_the_users_and_no_restore_revives_a_revoked_credential()
    {
        using TestAccess authority = await TestAccess.StartAsync();
        using X509Certificate2 stolen = authority.Certificate("admin"), later = authority.Certificate("ann");
        await using LocalCluster old = await LocalCluster.StartAsync(authority: authority.PathOf("own"));
        await using LocalCluster fresh = await LocalCluster.StartAsync(authority: authority.PathOf("own"));
        await ChangeAsync(old, new(AccessAction.SetRole, "shop") { Grants = ["read@carts"] });
        await ChangeAsync(old, new(AccessAction.SetUser, "ann") { Password = TestAccess.Password, Roles = ["shop"] });
        await ChangeAsync(old, new(AccessAction.RevokeCertificate, stolen.SerialNumber));
        AccessChanged token = await ChangeAsync(old, new(AccessAction.CreateToken, "admin"));
        await old.RunAsync("backup", "create", "--to", Backups);
        fresh.Access.Login(stolen, TestAccess.Source).Error.ShouldBeNull();

        (await fresh.RunAsync("restore", Backups)).ShouldContain("Restored 2 users");

        (await LoginAsync(fresh, "ann", TestAccess.Password)).Value.Principal!.Grants.ShouldHaveSingleItem().ToString().ShouldBe("read@carts");
        foreach (LocalCluster cluster in new[] { fresh, old })
        {
            cluster.Access.Login(stolen, TestAccess.Source).IsSuccess.ShouldBeFalse();
            (await LoginAsync(cluster, null, token.Secret!)).Error.ShouldBeNull();
            await ChangeAsync(cluster, new(AccessAction.RevokeToken, token.Token!.Id));
            await ChangeAsync(cluster, new(AccessAction.RevokeCertificate, later.SerialNumber));
            await ChangeAsync(cluster, new(AccessAction.RemoveUser, "ann"));

            (await cluster.RunAsync("restore", Backups)).ShouldContain("keeps its users");

            (await LoginAsync(cluster, null, token.Secret!)).IsSuccess.ShouldBeFalse();
            (IReadOnlyList<UserSummary> users, _, _, IReadOnlyList<string> revoked) = cluster.Access.Known;
            (users.Count, revoked.Count).ShouldBe((1, 2));
        }
    }

    [Fact]
    public async Task Revocations_after_the_restored_time_hold_in_a_new_cluster_and_their_loss_refuses_the_restore()
    {
        using TestAccess authority = await TestAccess.StartAsync();
        using X509Certificate2 stolen = authority.Certificate("ann");
        await using LocalCluster old = await LocalCluster.StartAsync(authority: authority.PathOf("own"));
        await using LocalCluster fresh = await LocalCluster.StartAsync(authority: authority.PathOf("own"));
        await ChangeAsync(old, new(AccessAction.SetUser, "ann") { Password = TestAccess.Password, Roles = ["readonly"] });
        AccessChanged token = await ChangeAsync(old, new(AccessAction.CreateToken, "ann"));
        old.Access.Login(stolen, TestAccess.Source).Error.ShouldBeNull();
        await old.RunAsync("put", "k", "before");
        DateTimeOffset before;
        await using (var follower = new RunningFollower(old, Backups))
        {
            before = await follower.NextInstantAsync();
            await ChangeAsync(old, new(AccessAction.RevokeToken, token.Token!.Id));
            await ChangeAsync(old, new(AccessAction.RevokeCertificate, stolen.SerialNumber));
            await old.RunAsync("del", "k");
            await follower.NextInstantAsync();
        }

        string[] restore = ["restore", Backups, "--at", before.ToString("O")];
        string instants = Path.Combine(Directory.GetDirectories(Backups).Single(), "instants");
        await old.RunAsync("backup", "create", "--to", Backups);
        string newest = Directory.GetDirectories(Backups).Max(StringComparer.Ordinal)!;
        await RefuseAsync(Path.Combine(newest, "backup.json"));
        Directory.Delete(newest, recursive: true);
        await RefuseAsync(instants);

        await fresh.RunAsync(restore);

        (await TextAsync(fresh, EntryKey.FromText("default", "k"))).ShouldBe("before");
        (await LoginAsync(fresh, "ann", TestAccess.Password)).Error.ShouldBeNull();
        ((await LoginAsync(fresh, null, token.Secret!)).IsSuccess, fresh.Access.Login(stolen, TestAccess.Source).IsSuccess).ShouldBe((false, false));

        async Task RefuseAsync(string damaged)
        {
            byte[] whole = await File.ReadAllBytesAsync(damaged);
            await File.WriteAllBytesAsync(damaged, whole[..^10]);
            CliRun refused = await fresh.TryAsync(restore);
            refused.Code.ShouldBe(10, refused.Error);
            refused.Error.ShouldContain($"the newest revocations cannot be read: {damaged}");
            await fresh.RunAsync([.. restore, "--skip", "users", "--dry-run"]);
            await File.WriteAllBytesAsync(damaged, whole);
        }
    }

    [Theory]
    [InlineData("--bucket", "orders", 1)]
    [InlineData("--skip", "keys", 0)]
    public async Task HiLo_sequences_continue_after_a_restore_of_a_part(string flag, string part, int written)
    {
        await using LocalCluster old = await LocalCluster.StartAsync(), fresh = await LocalCluster.StartAsync();
        await old.RunAsync("put", "1", "milk", "-b", "orders");
        await old.Node.PutAsync(Sequence, new PutRequest("100"u8.ToArray()));
        await old.RunAsync("backup", "create", "--to", Backups);

        (await fresh.RunAsync("restore", Backups, flag, part)).ShouldContain($"restored {written} keys");

        (await TextAsync(fresh, Sequence)).ShouldBe("10000100");
    }

    [Theory]
    [InlineData("backup create --to", "restore")]
    [InlineData("export", "import")]
    public async Task Deleted_and_expired_keys_keep_their_fencing_tokens_in_a_new_cluster(string save, string load)
    {
        await using LocalCluster old = await LocalCluster.StartAsync(), fresh = await LocalCluster.StartAsync();
        StrongStep[] puts = [.. "deleted {tag}deleted expired".Split(' ').Select(name =>
            new StrongStep(StepKind.Put, Encoding.UTF8.GetBytes(name)) { Value = "v"u8.ToArray(), FencingToken = 9 })];
        foreach (StrongStep put in puts[..2])
        {
            await RunAsync(old, put);
            await RunAsync(old, new StrongStep(StepKind.Delete, put.Key));
        }

        await RunAsync(old, puts[2] with { ExpiresAt = DateTimeOffset.UtcNow.AddMinutes(-1) });
        await old.RunAsync([.. save.Split(' '), Backups]);

        (await fresh.RunAsync(load, Backups)).ShouldContain("ed 0 keys; 0 failed");

        foreach (StrongStep put in puts)
            ((await RunAsync(fresh, put with { FencingToken = 5 })).Succeeded, (await RunAsync(fresh, put)).Succeeded).ShouldBe((false, true));
    }

    [Fact]
    public async Task A_large_restore_replaces_the_few_keys_of_its_cluster_and_is_listed_in_order()
    {
        await using LocalCluster old = await LocalCluster.StartAsync(), fresh = await LocalCluster.StartAsync();
        string[] names = [.. Enumerable.Range(10_000, 4500).Select(number => $"k{number}")];
        await File.WriteAllLinesAsync(_files.File("keys.jsonl"), names.Select(name => $$"""{"key":"{{name}}","value":"saved"}"""));
        await old.RunAsync("load", _files.File("keys.jsonl"), "--key", "key");
        await old.RunAsync("backup", "create", "--to", Backups);
        await fresh.RunAsync("put", names[7], "present");

        await fresh.RunAsync("restore", Backups);

        (await fresh.RunAsync("get", names[7])).ShouldNotContain("present");
        (await fresh.RunAsync("keys", "--sorted")).Split('\n', StringSplitOptions.RemoveEmptyEntries).ShouldBe(names);
        (await fresh.RunAsync("count", "--from", names[100], "--before", names[350])).Trim().ShouldBe("250");
    }

    [Fact]
    public async Task A_backup_without_users_restores_with_a_warning()
    {
        using TestAccess authority = await TestAccess.StartAsync();
        await using LocalCluster old = await LocalCluster.StartAsync(), fresh = await LocalCluster.StartAsync(authority: authority.PathOf("own"));
        await old.RunAsync("put", "k", "v");
        await old.RunAsync("backup", "create", "--to", Backups);

        (await fresh.RunAsync("restore", Backups)).ShouldMatch("(?s)warning: the backup has no users.*restored 1 keys");
    }

    [Fact]
    public async Task A_restore_that_cannot_raise_the_numbers_fails_unless_they_are_skipped()
    {
        await using LocalCluster old = await LocalCluster.StartAsync(), target = await LocalCluster.StartAsync();
        await old.RunAsync("put", "k", "v");
        await old.RunAsync("backup", "create", "--to", Backups);

        CliRun refused = await RestoreAsync();

        refused.Code.ShouldNotBe(0);
        refused.Error.ShouldMatch("(?s)could repeat.*clocks of the caller and of the node differ.*--skip numbers");
        (await target.TryAsync("get", "k")).Code.ShouldNotBe(0);
        (await RestoreAsync("--skip", "numbers")).Code.ShouldBe(0);
        (await target.RunAsync("get", "k")).ShouldStartWith("v");

        Task<CliRun> RestoreAsync(params string[] flags) =>
            CliRun.RunAsync(["restore", Backups, .. flags, "-e", target.Url], time: new ClockAhead());
    }

    [Fact]
    public async Task A_restore_that_cannot_bring_the_users_is_refused_until_they_are_skipped()
    {
        using TestAccess authority = await TestAccess.StartAsync();
        await using LocalCluster old = await LocalCluster.StartAsync(authority: authority.PathOf("own")), open = await LocalCluster.StartAsync();
        await old.RunAsync("put", "k", "v");
        await old.RunAsync("backup", "create", "--to", Backups);

        CliRun run = await open.TryAsync("restore", Backups);

        (run.Code, run.Error.Contains("--skip users", StringComparison.Ordinal)).ShouldBe((2, true), run.Error);
        ((await open.TryAsync("get", "k")).Code, await NextAsync(open, IdScheme.Ticket)).ShouldBe((1, 1L));
        (await open.RunAsync("restore", Backups, "--skip", "users")).ShouldContain("restored 1 keys");
    }

    [Theory]
    [InlineData("backup create --to", "restore")]
    [InlineData("export", "import")]
    public Task Numbers_continue_above_those_that_were_issued_after_the_copy(string save, string load) => CheckNumbersAsync(nodes: 1, save, load);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task Numbers_continue_on_three_nodes() => CheckNumbersAsync(nodes: 3, "backup create --to", "restore");

    [Theory]
    [InlineData("backup create --to", "restore")]
    [InlineData("export", "import")]
    public async Task A_copy_of_the_same_cluster_sets_no_number_back_and_skips_none(string save, string load)
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        long stale = (await IssueAsync(cluster))[0];
        await cluster.Node.PutAsync(Sequence, new PutRequest("100"u8.ToArray()));
        await cluster.RunAsync([.. save.Split(' '), Backups]);
        await IssueAsync(cluster);
        await cluster.Node.PutAsync(Sequence, new PutRequest("200"u8.ToArray()));

        await cluster.RunAsync(load, Backups);

        (await WriteFencedAsync(cluster, stale)).Succeeded.ShouldBeFalse();
        (await TextAsync(cluster, Sequence), await NextAsync(cluster, IdScheme.Ticket)).ShouldBe(("200", 3L));
    }

    [Fact]
    public async Task The_operator_may_choose_the_next_ticket_and_a_wrong_clock_raises_nothing()
    {
        await using LocalCluster old = await LocalCluster.StartAsync(), fresh = await LocalCluster.StartAsync();
        await NextAsync(old, IdScheme.Ticket);
        await old.RunAsync("backup", "create", "--to", Backups);
        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        foreach (FloorsOrder order in new FloorsOrder[] { new(0, 0, now, now + 3_600_000), new(0, 0, now + 3_600_000, now) })
            (await ((IFloorAdmin)fresh.Node).RaiseFloorsAsync(order, default)).Error!.Detail.ShouldContain("clock");

        (await fresh.TryAsync("restore", Backups, "--tickets-from", "2")).Error.ShouldContain("must continue at 10002 or above");
        await fresh.RunAsync("restore", Backups, "--tickets-from", "50000");

        (await NextAsync(fresh, IdScheme.Ticket)).ShouldBe(50_000);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Bulk_commands_send_batches_and_a_backup_takes_the_space_of_its_data()
    {
        const int Keys = 40 * Batch.KeysMax;
        await using LocalCluster old = await LocalCluster.StartAsync(), fresh = await LocalCluster.StartAsync();
        string records = _files.Write("in.csv", "id\n" + string.Join('\n', Enumerable.Range(0, Keys)));

        (await CountAsync(old, "load", records, "--key", "id")).ShouldBeInRange(80, Keys / 4);
        await old.RunAsync("backup", "create", "--to", Backups);
        (await CountAsync(fresh, "restore", Backups)).ShouldBe(41, "one for each batch, and one for the quorum");
        (await TextAsync(fresh, EntryKey.FromText("default", "77"))).ShouldBe("""{"id":"77"}""");
        (await CountAsync(fresh, "import", ExportOf(Keys))).ShouldBe(81, "two for each batch");

        (await TextAsync(fresh, EntryKey.FromText("default", "77"))).ShouldBe("new");

        // The store still has the entries of these writes, beside their keys.
        Directory.GetFiles(Backups, "*", SearchOption.AllDirectories).Sum(file => new FileInfo(file).Length).ShouldBeLessThan(250 * Keys);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task An_import_reads_only_the_keys_that_the_cluster_has_or_that_its_file_repeats()
    {
        const int Keys = 40 * Batch.KeysMax;
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        (await cluster.Node.PutAsync(EntryKey.FromText("default", "3000"), new PutRequest("old"u8.ToArray()))).Error.ShouldBeNull();
        string lines = string.Join('\n', Enumerable.Range(0, Keys).Append(77).Select(static (key, at) =>
            $$"""{"bucket":"default","key":"{{key}}","siblings":[{"value":"{{at}}{{new string(' ', 1000)}}"}]}"""));

        await CountAsync(cluster, "import", _files.Write("all.jsonl", lines));

        cluster.Requests.Count(static path => path == "/batch/get").ShouldBe(3, "the batches with 77, 3000, and 77 again");
        cluster.Requests.Count(static path => path.StartsWith("/kv/", StringComparison.Ordinal)).ShouldBe(1, "for the quorum");
        (await TextAsync(cluster, EntryKey.FromText("default", "77"))).ShouldStartWith($"{Keys} ");
        (await TextAsync(cluster, EntryKey.FromText("default", "3000"))).ShouldStartWith("3000 ");
    }

    [Fact]
    public async Task Lower_limits_hide_no_key_from_an_export_and_fail_no_batch()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        string name = new('k', 100);
        foreach (string bucket in new[] { "db0", "strong:b" })
            (await cluster.Node.PutAsync(EntryKey.FromText(bucket, name), new PutRequest("v"u8.ToArray()))).Error.ShouldBeNull();

        await cluster.RestartAsync(new KvLimits(KeyBytesMax: 16, ValueBytesMax: 4096));

        // The restart has changed the node's port, but not the URL that it announces.
        (await cluster.RunAsync("export", "-")).ShouldMatch("(?s)its URL has failed.*exported 2 keys; 0 failed");
        (await cluster.RunAsync("export", "-", "--key-by-key")).ShouldContain("exported 2 keys; 0 failed");
        (await cluster.RunAsync("import", ExportOf(200))).ShouldContain("imported 200 keys; 0 failed");
        (await cluster.RedisAsync($"GET {name}", $"DEL {name}")).ShouldBe("$1 v :1 +OK ");
    }

    private string ExportOf(int keys) => _files.Write("all.jsonl", string.Join('\n', Enumerable.Range(0, keys)
        .Select(key => $$"""{"bucket":"default","key":"{{key}}","siblings":[{"value":"new"}]}""")));

    private async Task<int> CountAsync(LocalCluster cluster, params string[] command)
    {
        cluster.Requests.Clear();
        await cluster.RunAsync(command);
        int count = cluster.Requests.Count(path => path.Split('/')[1] is "kv" or "batch");
        output.WriteLine($"{command[0]}: {count} of {cluster.Requests.Count} requests were for keys");
        return count;
    }

    private async Task CheckNumbersAsync(int nodes, string save, string load)
    {
        await using LocalCluster old = await LocalCluster.StartAsync(), fresh = await LocalCluster.StartAsync(nodes);
        long stale = (await IssueAsync(old))[0];
        await IssueAsync(old);
        await old.Node.PutAsync(Sequence, new PutRequest("100"u8.ToArray()));
        await old.RunAsync([.. save.Split(' '), Backups]);
        await old.RestartAsync();
        long[] last = await IssueAsync(old);
        await fresh.RedisAsync("SET k of-a-low-term");

        (await fresh.RunAsync(load, Backups)).ShouldNotContain("warning");

        (await WriteFencedAsync(fresh, stale)).Succeeded.ShouldBeFalse();
        (await TextAsync(fresh, Sequence)).ShouldBe("10000100");
        (await IssueAsync(fresh)).Zip(last).ShouldAllBe(pair => pair.First > pair.Second);
        await fresh.RestartAsync();
        long.Parse((await fresh.Nodes[^1].Ids.NextAsync(IdScheme.Increment)).Value.Ids[0]).ShouldBeGreaterThan(last[3]);
        await Wait.UntilAsync("Snowflake ids continue", async () => (await fresh.Node.Ids.NextAsync(IdScheme.Snowflake)).IsSuccess);
        var lease = await fresh.Node.Ids.LeaseWorkerAsync(Guid.NewGuid(), DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), default);
        lease.Error.ShouldNotBeNull().Detail.ShouldContain("until all earlier leases have ended");
    }

    /// <summary>A fencing token, a version, a ticket, an increment, and the ballot of an ordered write.</summary>
    private static async Task<long[]> IssueAsync(LocalCluster cluster)
    {
        var release = new StrongStep(StepKind.Release, "lock"u8.ToArray()) { Owner = "me" };
        long token = (await RunAsync(cluster, release with { Kind = StepKind.Acquire, Lease = TimeSpan.FromMinutes(1) })).Steps[0].Version;
        StrongResult written = await WriteFencedAsync(cluster, token);
        written.Succeeded.ShouldBeTrue();
        await RunAsync(cluster, release);
        (await cluster.RedisAsync("GETSET k v")).ShouldStartWith("$");
        string tag = (await cluster.Node.GetAsync(EntryKey.FromText("db0", "k"))).Value.Siblings.ShouldHaveSingleItem().Tag;
        (long ticket, long increment) = (await NextAsync(cluster, IdScheme.Ticket), await NextAsync(cluster, IdScheme.Increment));
        return [token, written.Steps[0].Version, ticket, increment, long.Parse(tag.Split('-')[1])];
    }

    private static async Task<long> NextAsync(LocalCluster cluster, IdScheme scheme) =>
        long.Parse((await cluster.Node.Ids.NextAsync(scheme)).Value.Ids[0]);

    private static Task<StrongResult> WriteFencedAsync(LocalCluster cluster, long token) =>
        RunAsync(cluster, new StrongStep(StepKind.Put, "guarded"u8.ToArray()) { Value = "v"u8.ToArray(), FencingToken = token });

    private static async Task<StrongResult> RunAsync(LocalCluster cluster, StrongStep step) =>
        (await cluster.Node.ExecuteAsync(new StrongRequest("strong:b", [step]))).Value;

    private static async Task<string> TextAsync(LocalCluster cluster, EntryKey key) =>
        Encoding.UTF8.GetString((await cluster.Node.GetAsync(key)).Value.Siblings.ShouldHaveSingleItem().Value.Span);

    private static async Task<KvResult<ILogin>> LoginAsync(LocalCluster cluster, string? user, string secret) =>
        await cluster.Access.LoginAsync(user, secret, TestAccess.Source, default);

    private static async Task<AccessChanged> ChangeAsync(LocalCluster cluster, AccessChange change) =>
        (await cluster.Access.Admin.ChangeAsync((await LoginAsync(cluster, "admin", TestAccess.Password)).Value, change, TestAccess.Source)).Value;

    private sealed class ClockAhead : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddHours(1);
    }
}
