using AkkaKv.Api.Backups;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>Damage in a directory of backups is reported, and stops only what needs the damaged files.</summary>
public sealed class DamagedFolderTests : IDisposable
{
    private const int Damaged = 10;

    private readonly ScratchDirectory _files = new();

    private string Backups => _files.File("backups");

    public void Dispose() => _files.Dispose();

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Verify_names_every_missing_or_shortened_file_of_a_whole_and_of_a_continuous_backup()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        await cluster.Api.BackupAsync(Backups);
        await using (var follower = new RunningFollower(cluster, Backups))
        {
            await follower.NextInstantAsync();
            await FillSegmentAsync(cluster);
            await follower.NextInstantAsync();
        }

        await cluster.Api.BackupAsync(Backups, new BackupOptions { Full = true });
        string[] files = [.. Directory.GetDirectories(Backups).SelectMany(one => Directory.GetFiles(one, "*", SearchOption.AllDirectories))];
        files.Count(file => file.EndsWith(".tail", StringComparison.Ordinal)).ShouldBeGreaterThan(1, "the follower passes a segment");
        await cluster.RunAsync("backup", "verify", Backups);

        foreach (string file in files)
        {
            // Each backup is verified alone, and the older whole one also as part of the directory.
            string backup = Directory.GetDirectories(Backups).Single(one => file.StartsWith(one + Path.DirectorySeparatorChar, StringComparison.Ordinal));
            byte[] bytes = await File.ReadAllBytesAsync(file);
            int lastLine = Array.LastIndexOf(bytes, (byte)'\n', bytes.Length - 2) + 1;
            foreach (int? length in new int?[] { null, 0, bytes.Length / 2, bytes.Length - 1, bytes.Length - 8, lastLine })
            {
                File.Delete(file);
                if (length is { } kept)
                    await File.WriteAllBytesAsync(file, bytes.AsMemory(0, kept));
                CliRun run = await cluster.TryAsync("backup", "verify", backup);
                run.Code.ShouldBe(Damaged, $"{file} with {length} bytes: {run.Error}");
                run.Error.ShouldContain(file.Replace(".tail", "", StringComparison.Ordinal));
            }

            if (backup == Directory.GetDirectories(Backups).Min() && file.EndsWith(".log", StringComparison.Ordinal))
                (await cluster.TryAsync("backup", "verify", Backups)).Code.ShouldBe(Damaged);
            await File.WriteAllBytesAsync(file, bytes);
        }
    }

    [Fact]
    public async Task Lost_instants_are_not_replaced_by_an_older_one_and_the_follower_leaves_their_base_alone()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        await cluster.RedisAsync("SET k old");
        DateTimeOffset last;
        await using (var follower = new RunningFollower(cluster, Backups))
        {
            await follower.NextInstantAsync();
            await cluster.RedisAsync("SET k new");
            last = await follower.NextInstantAsync();
        }

        string instants = Path.Combine(Directory.GetDirectories(Backups).Single(), "instants");
        await File.WriteAllTextAsync(instants, $"{(await File.ReadAllLinesAsync(instants))[0]}\nhalf");
        (await RefusedAsync()).ShouldContain("ends before its last instant");
        await RefusedAsync("--at", last.ToString("O"));
        File.Delete(instants);
        string remedy = (await RefusedAsync()).Split("give --at ")[1].Trim();
        (await cluster.RedisAsync("GET k")).ShouldBe("$3 new +OK ");

        await cluster.RunAsync("restore", Backups, "--at", remedy);
        (await cluster.RedisAsync("GET k")).ShouldBe("$3 old +OK ");
        await using (var follower = new RunningFollower(cluster, Backups))
            await follower.NextInstantAsync();
        File.Exists(instants).ShouldBeFalse();
        (await cluster.RunAsync("restore", Backups)).ShouldContain($"warning: {instants}");

        async Task<string> RefusedAsync(params string[] flags)
        {
            CliRun run = await cluster.TryAsync(["restore", Backups, .. flags]);
            run.Code.ShouldBe(Damaged, run.Error);
            return run.Error;
        }
    }

    [Fact]
    public async Task A_damaged_manifest_is_reported_and_stops_only_the_restore_of_its_own_backup()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        string older = (await cluster.Api.BackupAsync(Backups)).Folder, old = (await cluster.Api.BackupAsync(Backups)).Folder;
        string manifest = Path.Combine(old, "backup.json");
        await File.WriteAllTextAsync(manifest, (await File.ReadAllTextAsync(manifest))[..100]);
        CliRun ofNewest = await cluster.TryAsync("restore", Backups);
        (ofNewest.Code, ofNewest.Error.Contains($"name {older}", StringComparison.Ordinal)).ShouldBe((Damaged, true), ofNewest.Error);
        await cluster.RedisAsync("SET k v");

        (await cluster.RunAsync("backup", "create", "--to", Backups, "--keep", "1")).ShouldContain($"warning: {manifest} is damaged");
        await using (var follower = new RunningFollower(cluster, Backups))
            await follower.NextInstantAsync();
        (await cluster.RunAsync("backup", "list", Backups)).ShouldMatch("(?s)backup.json is damaged.*1 of 1.*1 of 1");
        (await cluster.RunAsync("restore", Backups)).ShouldMatch("(?s)backup.json is damaged.*restored 1 keys");
        CliRun verify = await cluster.TryAsync("backup", "verify", Backups);

        (verify.Code, verify.Out.Split("is verified").Length - 1).ShouldBe((Damaged, 2));
        verify.Error.ShouldContain($"{manifest} is damaged");
        (Directory.Exists(older), Directory.Exists(old)).ShouldBe((false, true));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task A_new_backup_copies_a_file_again_that_is_damaged_in_the_last_one()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        await FillSegmentAsync(cluster);
        BackupResult last = await Wait.ForAsync(
            "two backups share a file", async () => await cluster.Api.BackupAsync(Backups) is { BytesLinked: > 0 } made ? made : null);
        using (FileStream shared = File.OpenWrite(Directory.GetFiles(last.Folder, "*.log", SearchOption.AllDirectories).Min()!))
            shared.SetLength(1000);

        (await cluster.RunAsync("backup", "create", "--to", Backups)).ShouldMatch("(?s)so all files are copied.*; 0 are shared");
    }

    private static Task<string> FillSegmentAsync(LocalCluster cluster) =>
        cluster.RedisAsync([.. Enumerable.Range(0, 170).Select(key => LocalCluster.CommandOf("SET", $"{key}", new string('v', 50_000)))]);
}
