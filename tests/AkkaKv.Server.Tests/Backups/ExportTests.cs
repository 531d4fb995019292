using System.Text;
using AkkaKv.Api;
using AkkaKv.Architecture.Tests;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>An export is whole, and an import notices when its file is not.</summary>
public sealed class ExportTests : IAsyncLifetime
{
    private const string LineOfVersion1 =
        """{"bucket":"strong:names","key":"ada","context":"AwEAAQAAAAAApnlurw","siblings":[{"value":"user 1","contentType":"text/plain"}]}""";

    private readonly ScratchDirectory _files = new();
    private LocalCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await LocalCluster.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _files.Dispose();
    }

    [Theory]
    [InlineData("--instant")]
    [InlineData("--key-by-key")]
    public async Task An_export_that_is_cut_at_any_line_is_refused_and_changes_nothing(string way)
    {
        await _cluster.RedisAsync([.. Enumerable.Range(0, 20).Select(number => $"SET k{number} saved")]);
        string[] lines = (await _cluster.TryAsync("export", "-", way)).Out.Split('\n')[..^1];
        await _cluster.RedisAsync("FLUSHALL");

        foreach (bool isPiped in new[] { false, true })
        {
            for (int count = 1; count < lines.Length; count++)
                (await ImportAsync(lines[..count], isPiped)).ShouldMatch("^2 (?s).*the file was cut");
            (await _cluster.RedisAsync("DBSIZE")).ShouldBe(":0 +OK ");
        }

        (await ImportAsync(lines[..5])).ShouldContain("""there: {"end":{"keys":4}}.""");
        (await ImportAsync([.. lines[..5], """{"end":{"keys":4}}"""])).ShouldMatch("^0 (?s).*imported 4 keys");
        (await ImportAsync(lines[5..])).ShouldMatch("^2 (?s).*first line is missing");
        (await ImportAsync([.. lines[..5], .. lines[6..]])).ShouldMatch("^2 (?s).*counts 20 keys, and 19");
        (await ImportAsync([.. lines[..5], .. lines])).ShouldMatch("^2 (?s).*cut before line 6");
        (await ImportAsync([.. lines, .. lines])).ShouldMatch("^0 (?s).*imported 40 keys");
        (await ImportAsync(lines[3..7], isPiped: false, way == "--key-by-key" ? ["--skip", "numbers"] : [])).ShouldMatch("^0 (?s).*imported 4 keys");
    }

    [Fact]
    public async Task An_export_of_a_newer_release_is_refused() =>
        (await ImportAsync(["""{"export":{"version":4,"cluster":"c","time":"2027-01-01T00:00:00Z","instant":true}}"""]))
            .ShouldMatch("^2 .*reads exports of version 3");

    [Fact]
    public async Task An_export_has_no_expired_value_and_an_empty_one_imports()
    {
        await _cluster.RedisAsync("SET k v PX 1");
        await Wait.UntilAsync("it has expired", async () => await _cluster.RedisAsync("EXISTS k") == ":0 +OK ");

        (await _cluster.RunAsync("export", _files.File("all"))).ShouldContain("exported 0 keys");

        (await _cluster.RunAsync("import", _files.File("all"))).ShouldContain("imported 0 keys");
    }

    [Fact]
    public async Task An_RDB_export_names_the_buckets_that_it_cannot_have()
    {
        await _cluster.RedisAsync("SET k v");
        await _cluster.RunAsync("put", "alice", "milk", "-b", "carts");

        CliRun run = await _cluster.TryAsync("export", _files.File("all.rdb"));

        (run.Code, run.Out.Trim()).ShouldBe((7, "exported 1 keys; 1 failed"));
        run.Error.ShouldContain("bucket 'carts' is left out");
        await _cluster.RunAsync("export", _files.File("db0.rdb"), "-b", "db0");
    }

    [Fact]
    public async Task An_export_deletes_what_a_killed_one_has_left()
    {
        _files.Write("all.partial", "half of a line");
        Directory.CreateDirectory(_files.File("all.partial.backup/copy"));

        await _cluster.RunAsync("export", _files.File("all"));

        Directory.GetFileSystemEntries(_files.File("")).ShouldBe([_files.File("all")]);
    }

    // The cluster of these files had Ids:TicketsFrom=4000000000000000, which is above the estimate from the calendar.
    [Theory]
    [InlineData("export-2.jsonl")]
    [InlineData("export-2.rdb")]
    public async Task An_export_of_version_2_brings_its_keys_and_its_floors(string name)
    {
        string path = Path.Combine(SourceTree.Root, "tests", "Released", name);
        await _cluster.RunAsync("import", path, "--dry-run");
        await _cluster.RunAsync("import", path, "--skip", "numbers");
        (await NextTicketAsync()).ShouldBe(1);

        await _cluster.RunAsync("import", path);

        (await _cluster.RedisAsync("GET greeting", "LRANGE jobs 0 -1", "SELECT 16", "GET strong")).ShouldBe("$5 hello *2 $1 a $1 b +OK $3 yes +OK ");
        (await NextTicketAsync()).ShouldBeGreaterThan(4_000_000_000_000_000);
    }

    [Fact]
    public async Task An_export_of_version_3_brings_the_fencing_token_of_a_deleted_key()
    {
        await _cluster.RunAsync("import", Path.Combine(SourceTree.Root, "tests", "Released", "export-3.jsonl"));

        var stale = new StrongStep(StepKind.Put, "deleted"u8.ToArray()) { FencingToken = 5 };
        (await _cluster.Node.ExecuteAsync(new StrongRequest("strong:b", [stale]))).Value.Succeeded.ShouldBeFalse();
    }

    [Fact]
    public async Task An_export_without_a_header_raises_the_numbers_of_an_empty_cluster()
    {
        (await ImportAsync([LineOfVersion1])).ShouldStartWith("0 ");

        (await NextTicketAsync()).ShouldBeGreaterThan(1_000_000_000_000);
    }

    [Fact]
    public async Task An_export_without_a_header_needs_a_choice_about_the_numbers_of_a_cluster_with_keys()
    {
        await _cluster.RunAsync("put", "k", "v");

        (await ImportAsync([LineOfVersion1])).ShouldMatch("^2 (?s).*--raise-numbers.*--skip numbers.*Nothing was changed");
        (await ImportAsync([LineOfVersion1], isPiped: false, "--skip", "numbers")).ShouldStartWith("0 ");
        (await NextTicketAsync()).ShouldBe(1);
        (await ImportAsync([LineOfVersion1], isPiped: false, "--raise-numbers")).ShouldStartWith("0 ");
        (await NextTicketAsync()).ShouldBeGreaterThan(1_000_000_000_000);
    }

    [Fact]
    public async Task An_invalid_line_changes_nothing_and_a_valid_one_gets_no_default_lifetime()
    {
        const string Line = """{"bucket":"db0","key":"k","siblings":[{"value":"v"}]}""";
        await _cluster.RunAsync("bucket", "set", "db0", "--ttl", "1h");

        (await ImportAsync([Line, Line, "invalid"], isPiped: true)).ShouldMatch("^2 .*line 3.*Nothing was imported");
        (await _cluster.RedisAsync("EXISTS k")).ShouldBe(":0 +OK ");
        (await ImportAsync([Line])).ShouldStartWith("0 ");
        (await _cluster.RedisAsync("TTL k")).ShouldBe(":-1 +OK ");
    }

    private async Task<long> NextTicketAsync() => long.Parse((await _cluster.Node.Ids.NextAsync(IdScheme.Ticket)).Value.Ids[0]);

    /// <returns>The exit code, and both outputs.</returns>
    private async Task<string> ImportAsync(string[] lines, bool isPiped = false, params string[] flags)
    {
        string text = string.Join('\n', lines) + '\n';
        CliRun run = await CliRun.RunAsync(
            ["import", isPiped ? "-" : _files.Write("in", text), .. flags, "-e", _cluster.Url], Encoding.UTF8.GetBytes(text), time: TimeProvider.System);
        return $"{run.Code} {run.Error}{run.Out}";
    }
}
