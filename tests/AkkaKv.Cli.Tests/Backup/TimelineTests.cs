using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Folders;
using AkkaKv.Cli.Tests.Shell;

namespace AkkaKv.Cli.Tests.Backup;

/// <summary>Which instant a time means, and which periods the instants cover.</summary>
public sealed class TimelineTests : IDisposable
{
    private static readonly DateTimeOffset Noon = new(2030, 1, 31, 12, 0, 0, TimeSpan.Zero);

    private readonly ScratchDirectory _files = new();

    // The second base begins while the first still gets instants.
    public TimelineTests()
    {
        WriteBase("first", cluster: "c", 0, 10, 24, 39, 49);
        WriteBase("second", cluster: "c", 45, 59);
    }

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(0, 0)]
    [InlineData(23, 10)]
    [InlineData(38, 24)]
    [InlineData(46, 45)]
    [InlineData(50, 49)]
    [InlineData(73, 59)]
    public void A_time_means_the_last_instant_up_to_it(double second, int instant) => SecondAt(second).ShouldBe(instant);

    [Theory]
    [InlineData(-0.001, "give --at 2030-01-31T12:00:00.000Z")]
    [InlineData(38.5, "give --at 2030-01-31T12:00:24.000Z or --at 2030-01-31T12:00:39.000Z")]
    [InlineData(120, "give --at 2030-01-31T12:00:59.000Z")]
    public void A_time_that_no_instant_covers_is_refused_with_the_nearest_ones(double second, string nearest) =>
        Should.Throw<BackupException>(() => SecondAt(second)).Message.ShouldEndWith(nearest);

    [Fact]
    public void A_whole_backup_covers_the_time_after_its_cut_and_one_of_an_older_release_is_only_named_by_its_start()
    {
        WriteWhole("new", startedAt: 100, "The last instant of this backup is 2030-01-31T12:01:42.000Z.\n");
        WriteWhole("old", startedAt: 105, "This backup is of one instant.\n");

        Should.Throw<BackupException>(() => SecondAt(101));
        (SecondAt(102), SecondAt(105), SecondAt(116)).ShouldBe((102, 105, 102));
        Should.Throw<BackupException>(() => SecondAt(117));
    }

    [Fact]
    public void A_time_that_two_clusters_cover_is_refused()
    {
        WriteBase("other", cluster: "d", 70);

        (SecondAt(69), SecondAt(74)).ShouldBe((59, 70));
        Should.Throw<BackupException>(() => SecondAt(71)).Message.ShouldContain("several clusters cover");
    }

    [Fact]
    public async Task The_list_shows_the_periods_and_the_gaps_between_them()
    {
        CliRun run = await CliRun.RunAsync(["backup", "list", _files.File("")]);

        run.Out.ShouldMatch(@"12:00:00.000Z \S+12:00:24.000Z 3 15s c \S+12:00:39.000Z \S+12:00:59.000Z 4\s*$".Replace(" ", @"[\s│|]+"));
    }

    [Theory]
    [InlineData("2030-01-31T12:00:00")]
    [InlineData("2030-01-31")]
    [InlineData("yesterday")]
    public async Task A_time_without_a_zone_is_refused(string time)
    {
        CliRun run = await CliRun.RunAsync(["restore", _files.File(""), "--at", time]);

        (run.Code, run.Error.Contains("--at must be a time with its zone", StringComparison.Ordinal)).ShouldBe((2, true));
    }

    [Fact]
    public void A_torn_last_line_is_overwritten_and_an_earlier_damaged_one_is_reported()
    {
        (string folder, string path) = (_files.File("second"), Path.Combine(_files.File("second"), "instants"));
        File.AppendAllText(path, $"0123{new string('\0', 500)}}}\n4567");
        new InstantFile(folder, Noon).Append(InstantAt(69));
        (new InstantFile(folder, Noon).Instants.Count, new InstantFile(folder, Noon).Lost.Count).ShouldBe((3, 0));

        File.WriteAllText(path, File.ReadAllText(path).Replace("12:00:59", "12:00:58", StringComparison.Ordinal));

        var damaged = new InstantFile(folder, Noon);
        damaged.Instants.Select(instant => instant.Time).ShouldBe([Noon.AddSeconds(45), Noon.AddSeconds(69)]);
        damaged.Lost.ShouldHaveSingleItem();
        Should.Throw<BackupException>(() => SecondAt(60)).IsDamage.ShouldBeTrue();
        (SecondAt(49), SecondAt(70)).ShouldBe((49, 69));
    }

    private static BackupInstant InstantAt(int second) =>
        new(Noon.AddSeconds(second), IntervalMillis: 10_000, new Dictionary<string, ulong> { ["n"] = (1UL << 32) + 64 }, Without: []);

    private int SecondAt(double second) =>
        (int)(BackupChoice.Of(_files.File(""), Noon.AddSeconds(second), _ => { }).Manifest.StartedAt - Noon).TotalSeconds;

    private void WriteWhole(string name, int startedAt, string marker)
    {
        string folder = Directory.CreateDirectory(_files.File(name)).FullName;
        var manifest = new BackupManifest(BackupFolder.SettlingFormat, Noon.AddSeconds(startedAt), "c", [new CheckpointInfo("id", "n", 1, [])], []);
        File.WriteAllBytes(Path.Combine(folder, "backup.json"), new BackupFolder(folder, manifest, Instant: true).EncodeManifest());
        File.WriteAllText(Path.Combine(folder, "one-instant.txt"), marker);
    }

    private void WriteBase(string name, string cluster, params int[] seconds)
    {
        string folder = Directory.CreateDirectory(_files.File(name)).FullName;
        var manifest = new BackupManifest(BackupFolder.ContinuousFormat, Noon.AddSeconds(seconds[0]), cluster, [new CheckpointInfo("id", "n", 1, [])], [])
        {
            Logs = [new LogEnd("n", "lineage", PurgeStamp: 0, Segment: 1, Offset: 64, MayLackWrites: false)],
        };
        File.WriteAllBytes(Path.Combine(folder, "backup.json"), new BackupFolder(folder, manifest, Instant: true).EncodeManifest());
        var instants = new InstantFile(folder, Noon);
        Array.ForEach(seconds, second => instants.Append(InstantAt(second)));
    }
}
