using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Core.Eviction;
using AkkaKv.Persistence;
using AkkaKv.Server.Tests.Purging;
using Microsoft.Extensions.Logging.Abstractions;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>A restore does what its dry run says, or is refused and changes nothing.</summary>
public sealed class PlanTests : IAsyncLifetime
{
    private readonly ScratchDirectory _files = new();
    private readonly MovedClock _clock = new();
    private LocalCluster _cluster = null!;

    private string Backups => _files.File("backups");

    public async ValueTask InitializeAsync() => _cluster = await LocalCluster.StartAsync(nodes: 1, _clock, actors => actors with
    {
        Eviction = EvictionScope.Caches, Membership = actors.Membership with { SetsClusterClock = false },
    });

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _files.Dispose();
    }

    [Fact]
    public async Task A_restore_undoes_a_size_that_was_set_by_mistake_or_is_refused()
    {
        await FillAsync("k", 500);
        await _cluster.RunAsync("backup", "create", "--to", Backups);
        await _cluster.RunAsync("export", _files.File("all"));
        await _cluster.RunAsync("bucket", "set", "db0", "--evict-above", "100KB");
        await Wait.UntilAsync("the bucket has evicted", async () => (await BucketAsync()).Bytes <= 100_000);

        (await RefusalAsync("restore", Backups)).ShouldMatch("bucket db0 would evict keys.*--delete-others");
        (await RefusalAsync("restore", Backups, "--delete-others", "--skip", "settings")).ShouldContain("would evict keys");
        (await RefusalAsync("import", _files.File("all"))).ShouldContain("akkakv bucket set db0 --evict-above");
        (await CountsAsync("restore", Backups, "--bucket", "db0", "--delete-others")).ShouldBe("500 written, 0 expired, 0 deleted");

        (await BucketAsync()).Keys.ShouldBe(500);
        (await BucketAsync()).Settings.ShouldBeNull();
    }

    [Fact]
    public async Task A_bucket_with_keys_keeps_its_settings_unless_the_others_are_deleted()
    {
        await _cluster.RunAsync("bucket", "set", "db0", "--evict-above", "200KB", "--ttl", "1h");
        await FillAsync("old", 100);
        await _cluster.RunAsync("backup", "create", "--to", Backups);
        BucketSettings? saved = (await BucketAsync()).Settings;
        await _cluster.RunAsync("bucket", "set", "db0", "--replace", "--history", "2h");
        await FillAsync("new", 300);

        (await _cluster.RunAsync("restore", Backups)).ShouldContain("db0 keeps '--history 2h'; the backup has '--ttl 1h --evict-above 200000B'");
        ((await BucketAsync()).Keys, (await BucketAsync()).Settings).ShouldBe((400L, new BucketSettings { History = TimeSpan.FromHours(2) }));

        (await CountsAsync("restore", Backups, "--delete-others")).ShouldBe("100 written, 0 expired, 300 deleted");
        ((await BucketAsync()).Keys, (await BucketAsync()).Settings).ShouldBe((100L, saved));
    }

    [Fact]
    public async Task A_cache_takes_its_own_keys_again_if_they_fit_beside_its_newer_ones()
    {
        await _cluster.RunAsync("bucket", "set", "db0", "--evict-above", "200KB");
        await FillAsync("old", 100);
        await _cluster.RunAsync("export", _files.File("all"));
        await FillAsync("new", 10);

        (await CountsAsync("import", _files.File("all"))).ShouldBe("100 written, 0 expired, 0 deleted");

        (await BucketAsync()).Keys.ShouldBe(110);
    }

    // The command line's own clock stays behind that of the cluster.
    [Theory]
    [InlineData(0)]
    [InlineData(16)]
    public async Task An_expired_value_replaces_no_live_one_and_its_deletion_is_counted(int database)
    {
        string[] keys = [$"SELECT {database}", "SET order pending EX 600", "SET gone v EX 600", "HSET hash f v", "HEXPIRE hash 600 FIELDS 1 f"];
        await _cluster.RedisAsync([.. keys, "SET lasting v"]);
        await _cluster.RunAsync("backup", "create", "--to", Backups);
        await _cluster.RunAsync("export", _files.File("all"));
        await _cluster.RedisAsync(keys[0], "SET order paid", "HSET hash g v");
        _clock.Advance(TimeSpan.FromMinutes(11));

        (await CountsAsync("restore", Backups)).ShouldBe("1 written, 3 expired, 0 deleted");
        (await CountsAsync("import", _files.File("all"))).ShouldBe("1 written, 3 expired, 0 deleted");
        (await _cluster.RedisAsync(keys[0], "GET order", "HGET hash g")).ShouldBe("+OK $4 paid $1 v +OK ");

        (await CountsAsync("restore", Backups, "--delete-others")).ShouldBe("1 written, 3 expired, 2 deleted");
        (await _cluster.RedisAsync(keys[0], "EXISTS order gone hash lasting")).ShouldBe("+OK :1 +OK ");
    }

    [Fact]
    public async Task An_offset_goes_back_only_with_all_that_its_projection_may_have_written()
    {
        IBucket<long> offsets = _cluster.Api.Bucket<long>(new ProjectionOptions("counts").Bucket), counts = _cluster.Api.Bucket<long>("strong:counts");
        await offsets.PutAsync("counts", 1);
        await _cluster.RunAsync("backup", "create", "--to", Backups);
        await _cluster.RunAsync("export", _files.File("all"));
        await offsets.PutAsync("counts", 6);
        await counts.PutAsync("a", 5);

        (await RefusalAsync("restore", Backups)).ShouldMatch("newer keys stay in strong:counts.*--delete-others");
        (await RefusalAsync("import", _files.File("all"), "--replace-journals")).ShouldContain("could count events twice");
        (await offsets.GetAsync("counts")).ShouldBe(6);

        (await CountsAsync("restore", Backups, "--delete-others")).ShouldBe("1 written, 0 expired, 1 deleted");
        (await offsets.GetAsync("counts"), await counts.GetAsync("a")).ShouldBe((1L, 0L));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task A_running_projection_of_a_bucket_continues_from_its_restored_cursor()
    {
        // A history needs the clock on which the members agree.
        await _cluster.DisposeAsync();
        _cluster = await LocalCluster.StartAsync();
        IBucket<int> orders = _cluster.Api.Bucket<int>("orders"), copy = _cluster.Api.Bucket<int>("strong:copy");
        await _cluster.RunAsync("bucket", "set", "orders", "--history", "1h");
        using var projection = new Copying(_cluster.Api, orders, copy);
        await projection.StartAsync(CancellationToken.None);
        await ProjectAsync("a", 1);
        await _cluster.RunAsync("backup", "create", "--to", Backups);
        await ProjectAsync("a", 2);

        await _cluster.RunAsync("restore", Backups, "--bucket", "strong:copy");
        await _cluster.RunAsync("restore", Backups, "--bucket", "strong:projections");
        await ProjectAsync("b", 1);

        await Wait.UntilAsync("the copy has the later value again", async () => await copy.GetAsync("a") == 2);
        await projection.StopAsync(CancellationToken.None);

        async Task ProjectAsync(string key, int value)
        {
            await orders.PutAsync(key, value);
            await Wait.UntilAsync($"the copy has {key}", async () => await copy.GetAsync(key) == value);
        }
    }

    private async Task<BucketInfo> BucketAsync() => (await _cluster.Api.Buckets.GetAsync("db0")).Value;

    private Task<string> FillAsync(string prefix, int keys) =>
        _cluster.RedisAsync([.. Enumerable.Range(0, keys).Select(number => $"SET {prefix}{number} {new string('v', 1000)}")]);

    /// <summary>Requires that the command and its dry run are refused alike.</summary>
    private async Task<string> RefusalAsync(params string[] command)
    {
        CliRun dry = await _cluster.TryAsync([.. command, "--dry-run"]), real = await _cluster.TryAsync(command);
        (dry.Code, real.Code).ShouldBe((2, 2), real.Error);
        return real.Error;
    }

    /// <summary>Requires that the command counts as its dry run does.</summary>
    private async Task<string> CountsAsync(params string[] command)
    {
        string planned = await RunAsync(["--dry-run"]);
        (await RunAsync([])).ShouldBe(planned);
        return planned;

        async Task<string> RunAsync(string[] flags)
        {
            CliRun run = await _cluster.TryAsync([.. command, .. flags, "-o", "json"]);
            run.Code.ShouldBe(0, run.Error);
            return string.Join(", ", "written expired deleted".Split(' ').Select(name => $"{JsonElement.Parse(run.Out).GetProperty(name)} {name}"));
        }
    }

    private sealed class Copying(IAkkaKvClient client, IBucket<int> source, IBucket<int> target)
        : BucketProjectionService<int>(client, source, new ProjectionOptions("copy"), NullLogger.Instance)
    {
        protected override Task HandleAsync(Entry<int> entry, KvTransaction transaction, CancellationToken cancellationToken)
        {
            transaction.Put(target, entry.Key, entry.Value);
            return Task.CompletedTask;
        }

        protected override Task ResetAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
